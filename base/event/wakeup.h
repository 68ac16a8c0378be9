/* SPDX-License-Identifier: Apache-2.0 */
/* Cross-thread notification to a loop that carries one increasing number.
 *
 * Sends before the loop's next iteration are coalesced into one call with the largest value.
 * The change feed uses it to signal the applied index. There is no queue to overflow or lose
 * data; the receiver reads the data elsewhere.
 *
 * Threads: wakeup_send(), wakeup_ref() and wakeup_unref() from any; open and close on the
 * loop's own thread (or before it runs). The opener holds one reference, which wakeup_close()
 * releases; a sender that may outlive it takes its own. */
#pragma once

#include <stdint.h>

struct loop;
struct wakeup; /* opaque */

/* Returns 0 or a negative error. woken is called on the loop, never from inside a send. */
int wakeup_open(struct loop *loop, void (*woken)(uint64_t value, void *arg), void *arg,
                struct wakeup **ret_wakeup);

/* Does nothing if the wakeup is closed or the value is not the largest so far. The first value
 * must be above 0. */
void wakeup_send(struct wakeup *w, uint64_t value);

/* woken is not called after this. NULL is fine. */
void wakeup_close(struct wakeup *w);

struct wakeup *wakeup_ref(struct wakeup *w);
void wakeup_unref(struct wakeup *w);
