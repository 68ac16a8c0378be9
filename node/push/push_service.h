/* SPDX-License-Identifier: Apache-2.0 */
/* Sends push notifications for the users of one worker, on the Raft leader (push_trigger.h).
 *
 * push_select.h decides which devices are notified, and when. Each device gets its
 * notifications one after the other, and has its own back-off. Its registration records the
 * last one, so that a new leader does not repeat it (push_progress.h).
 *
 * Threads: that worker; push_service_free() after its loop has ended. */
#pragma once

struct im;
struct push_service; /* opaque */

enum {
    PUSH_SERVICE_TARGETS_MAX = 100000, /* devices with waiting notifications, per worker */
    PUSH_SERVICE_WAITING_MAX = 16,     /* per device; the oldest is dropped */
    PUSH_SERVICE_EXPIRY_MS = 15 * 60 * 1000,
    PUSH_SERVICE_TTL_S = 86400,   /* at the provider */
    PUSH_SERVICE_CALL_TTL_S = 60, /* of a call, here and at the provider */
};

struct push_service *push_service_open(struct im *im, unsigned worker_index);
void push_service_close(struct push_service *s);
void push_service_free(struct push_service *s); /* accepts NULL */
