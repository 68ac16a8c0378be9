/* SPDX-License-Identifier: Apache-2.0 */
/* The wake-ups that are notified of the applied index. Plain data of one thread. */
#pragma once

#include <stddef.h>
#include <stdint.h>

struct wakeup;

struct commit_watch {
    struct wakeup **wakeups;
    size_t count, capacity;
};

void commit_watch_done(struct commit_watch *l);

/* Takes over the caller's reference. */
void commit_watch_add(struct commit_watch *l, struct wakeup *w);
/* Releases the reference; does nothing if w is not listed. */
void commit_watch_remove(struct commit_watch *l, struct wakeup *w);

void commit_watch_tell(const struct commit_watch *l, uint64_t applied);
