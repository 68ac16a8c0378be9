/* SPDX-License-Identifier: Apache-2.0 */
/* The wake-ups that are notified of the applied index. Plain data of one thread. */
#pragma once

#include <stddef.h>
#include <stdint.h>

struct wakeup;

struct listeners {
    struct wakeup **wakeups;
    size_t count, capacity;
};

void listeners_done(struct listeners *l);

/* Takes over the caller's reference. */
void listeners_add(struct listeners *l, struct wakeup *w);
/* Releases the reference; does nothing if w is not listed. */
void listeners_remove(struct listeners *l, struct wakeup *w);

void listeners_tell(const struct listeners *l, uint64_t applied);
