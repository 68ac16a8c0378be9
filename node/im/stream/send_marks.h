/* SPDX-License-Identifier: Apache-2.0 */
/* Send marks. A message to a resumable client is written only after its mark is applied. The
 * marks of all sessions of a worker are proposed in one batch per loop iteration, with several
 * batches in flight so that a mark seldom waits for earlier ones.
 *
 * A message on a quiet path needs no such commit. Its sender asks the recipient's sessions to
 * reserve their next sequence numbers (hold_queue.h), and the MessagePut carries those marks.
 * That entry may commit at any later time, so a reserved number goes to no other stanza until a
 * cancellation is applied. The first other stanza that is queued proposes one. Without a quorum
 * nothing can be cancelled, so the session waits for the copy from the sender's spool, which
 * takes the number.
 *
 * A room's message has no inbox row to delete, so its mark can stay out of the log: it is part
 * of the session's record (live_session.h), and the message is written once every other full
 * node has that. While a node is down or slow, the marks are committed instead.
 *
 * tests/model/receiver.pml has the rules. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/event/mailbox.h"
#include "base/event/wheel.h"
#include "base/util/strbuf.h"
#include "node/im/core/packet.h"
#include "node/im/session/session.h"

struct im_worker;
struct outbound_queue_item;

enum {
    SEND_MARKS_BATCH_MAX = 1024,
    SEND_MARKS_MIRROR_MS = 100, /* beyond the round trip; a node that takes longer is slow */
    SEND_MARKS_SPOOL_WAIT_MS = 4000, /* the sender's node may notice the outage later */
    SEND_MARKS_FLIGHTS_MAX = 4, /* batches; a slow disk makes them larger, not more numerous */
};

struct send_marks_mark {
    char session_id[SESSION_ID_SIZE];
    uint64_t epoch, seq, message;
    bool is_early;    /* the stanza was an early copy of the message */
    bool is_reserved; /* SendMark.is_reserved */
};

struct send_marks_reservation {
    struct packet *packet; /* the message without its body; NULL: nothing is reserved */
    uint64_t degraded_ms;  /* when it was first found without a quorum, or 0 */
    struct outbound_queue_item *item; /* the message, if it waits in the backlog */
    bool is_cancelling;
    bool was_used;     /* the session has had a reservation */
    bool was_degraded; /* one ended while the log took no entries; it gets no more */
};

struct send_marks {
    struct im_worker *worker;
    struct send_marks_mark *waiting; /* to be proposed */
    size_t count, capacity, flight_count;
    struct message turn; /* proposes at the end of the loop iteration */
    bool is_turn_asked;
    struct wheel_timer retry;
    struct strbuf unsent; /* ids of the sessions with has_unsent_marks */
    /* Totals of records: sent, answered, and sent when `overdue` was set. */
    uint64_t sent_count, answered_count, due_count;
    struct wheel_timer overdue;
    bool is_slow; /* until all are answered */
};

void send_marks_open(struct send_marks *m, struct im_worker *w);
/* Requests the mark of a numbered item. */
void send_marks_add(struct session *s, struct outbound_queue_item *item);
/* The answer to live_send_marks(). s: NULL if the session is gone or has another epoch. */
void send_marks_mirrored(struct send_marks *m, struct session *s, uint64_t seq, bool is_taken);
void send_marks_add_early(struct send_marks *m, const struct session *s, uint64_t seq,
                          uint64_t message);
/* The claim of a provisional session was applied: marks what it has sent without marks. */
void send_marks_add_written(struct session *s);
void send_marks_done(struct send_marks *m); /* nothing may be in flight */

/* Reserves the session's next number for the message. Returns the mark for its MessagePut, with
 * seq 0 if the session is busy. */
struct send_marks_mark send_marks_reserve(struct session *s, struct packet *p);
/* Call when an item was added to the backlog of a session with a reservation. */
void send_marks_queued(struct session *s, struct outbound_queue_item *item);
/* The message for a reservation never entered the log, so its number is free without a
 * cancellation, which a full disk would refuse too. The session may be on another node. */
void send_marks_release(struct im_worker *w, const struct send_marks_mark *mark);
/* Call repeatedly while there is no quorum. Ends the session's reservation if it can. Returns
 * false if stanzas wait behind a message that has not come within SEND_MARKS_SPOOL_WAIT_MS: the
 * stream cannot continue. */
bool send_marks_degrade(struct session *s);
/* Drops the reservation, if any, of a session that has ended or has a new epoch. */
void send_marks_unreserve(struct session *s);
