/* SPDX-License-Identifier: Apache-2.0 */
/* Records in the devices' registrations which notification each got last, so that a new leader
 * does not repeat it. One command covers all devices that were notified within
 * PUSH_PROGRESS_DELAY_MS. No notification waits for it. If it is lost, a new leader repeats
 * those notifications.
 *
 * Threads: the given worker. */
#pragma once

#include "base/event/wheel.h"
#include "base/util/arena.h"
#include "base/util/hashmap.h"
#include "presenced/admin/v1/push.pb-c.h"

struct im_worker;

enum { PUSH_PROGRESS_DELAY_MS = 200 };

/* Set `worker`, and zero the rest. */
struct push_progress {
    struct im_worker *worker;
    struct hashmap waiting, proposed; /* by the names of registrations */
    struct wheel_timer timer;
    size_t flight_count;
    bool is_closed;
};

/* The registration with the progress that is not stored yet, or NULL. */
Admin__PushDevice *push_progress_read(const struct push_progress *p, struct span name,
                                      struct arena *arena);
/* pushed_us: 0 if the notification was refused. */
void push_progress_add(struct push_progress *p, struct span name, uint64_t index,
                       uint64_t pushed_us);

/* Proposes what waits. */
void push_progress_close(struct push_progress *p);
/* Call after the worker's loop has ended. */
void push_progress_done(struct push_progress *p);
