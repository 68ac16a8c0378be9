/* SPDX-License-Identifier: Apache-2.0 */
/* Trigger for push notifications. Passes the rows of the change feed that may wake a device to
 * the push service (node/push/push_service.h). Also counts the archived messages that no client
 * has acknowledged some time after their commit: when one is due, it looks for the inbox row,
 * which is deleted on acknowledgement.
 *
 * Only the leader does this, so each row is handled once per cluster. A new leader counts the
 * messages due in the last PUSH_TRIGGER_GAP_MS, and repeats the rows due in the last
 * PUSH_TRIGGER_REPEAT_MS.
 *
 * Cost: a few bytes of memory and one read per message. Each worker checks its own users.
 *
 * Threads: the owning worker. */
#pragma once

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

/* A message or subscription request for a user of this worker, a room event of such a user, or
 * a message in any room. Borrowed for the call. */
struct push_trigger_event {
    uint64_t index;
    const Store__FeedRow *row;
    const Store__MessageRow *message; /* of a MESSAGE or ROOM_MESSAGE row */
    uint64_t age_ms;                  /* of a message that a new leader repeats; else 0 */
};
typedef void (*push_trigger_fn)(void *arg, const struct push_trigger_event *event);

struct push_trigger {
    struct im_worker *worker;
    struct wheel_timer timer;
    /* Records of index and NUL-terminated user, by arrival time. The extra slot is the one
     * being filled. */
    struct strbuf slots[PUSH_TRIGGER_SLOTS + 1];
    unsigned now;
    bool is_leading, is_push_on;
    bool is_asleep; /* the slots are empty, and the timer waits for a change of the leader */
    bool is_interested; /* in every recipient (commit_interest.h) */
    struct metric *count;
    push_trigger_fn notify;
    void *arg;
};

void push_trigger_open(struct push_trigger *u, struct im_worker *w);
void push_trigger_close(struct push_trigger *u);

/* NULL detaches. */
void push_trigger_attach(struct push_trigger *u, push_trigger_fn notify, void *arg);

/* While push is on, the leader's worker is woken at once also for recipients without a session.
 */
void push_trigger_set_push(struct push_trigger *u, bool is_on);

/* Call for each row of the change feed. message may be NULL. */
void push_trigger_row(struct push_trigger *u, uint64_t index, const Store__FeedRow *row,
                      const Store__MessageRow *message);
