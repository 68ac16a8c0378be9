/* SPDX-License-Identifier: Apache-2.0 */
/* Trigger for push notifications: detects messages that no client has acknowledged some time
 * after their commit, because the user is offline, disconnected or on a sleeping device. A
 * metric counts them, and the push service is notified (node/push/push_service.h).
 *
 * Only the leader checks, so each message is checked once per cluster. When a message is due,
 * it looks for the inbox row, which is deleted on acknowledgement. A new leader counts the
 * messages due in the last PUSH_TRIGGER_GAP_MS, and notifies the push service of those due in
 * the last PUSH_TRIGGER_REPEAT_MS.
 *
 * Cost: a few bytes of memory and one read per message. Each worker checks its own users.
 *
 * Threads: the owning worker. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/event/wheel.h"
#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "presenced/store/v1/store.pb-c.h"

struct im_worker;
struct metric;

enum {
    PUSH_TRIGGER_SLOTS = 10,    /* time slots per delay */
    PUSH_TRIGGER_GAP_MS = 3000, /* typical time without a leader after one fails */
    PUSH_TRIGGER_REPEAT_MS = 60000,
    PUSH_TRIGGER_ENTRIES_MAX = 20000, /* log entries that a new leader scans: 40 ms */
    PUSH_TRIGGER_SIZE_MAX = 16 << 20, /* bytes per slot: 500,000 messages */
};

/* Called when a message is stored, and again if it is still unacknowledged when due. A new
 * leader may repeat either call. */
typedef void (*push_trigger_fn)(void *arg, struct span user, uint64_t index,
                                bool is_unacknowledged);

struct push_trigger {
    struct im_worker *worker;
    struct wheel_timer timer;
    /* Records of index and NUL-terminated user, by arrival time. The extra slot is the one
     * being filled. */
    struct strbuf slots[PUSH_TRIGGER_SLOTS + 1];
    unsigned now;
    bool is_leading;
    struct metric *count;
    push_trigger_fn notify;
    void *arg;
};

void push_trigger_open(struct push_trigger *u, struct im_worker *w);
void push_trigger_close(struct push_trigger *u);

/* NULL detaches. */
void push_trigger_attach(struct push_trigger *u, push_trigger_fn notify, void *arg);

/* Handles a user's new message from the change feed. */
void push_trigger_stored(struct push_trigger *u, uint64_t index, struct span user,
                         const Store__MessageRow *message);
