/* SPDX-License-Identifier: Apache-2.0 */
/* Pending operation for a client's stanza. A stanza takes effect when it has no operations
 * left.
 *
 * Internal to session_input.c, hold_queue.c, receipt_relay.c and degraded_send.c.
 * Threads: the user's worker. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/event/wheel.h"
#include "base/util/list.h"
#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "node/im/core/packet.h"
#include "node/im/session/session.h"
#include "node/im/stream/order_barrier.h"
#include "node/im/stream/send_marks.h"
#include "replication/raft/proposal.h"

struct actor_msg;
struct im_worker;
struct presence;

enum { PENDING_OP_MARKS_MAX = 4 }; /* further recipient sessions may see a message twice */

enum pending_op_kind {
    /* `packet` awaits its result from the log or the spool. So does a transient message, which
     * is delivered once the compliance record has it. */
    PENDING_OP_MESSAGE,
    PENDING_OP_COMMAND, /* `command`, any other durable stanza, awaits its result */
    PENDING_OP_HELD,    /* `msg` is held behind an uncommitted message to the same JID */
    PENDING_OP_RECEIPT, /* the relayed `receipt` awaits its confirmation, or becomes a MESSAGE
                         */
    PENDING_OP_MIRROR,  /* a change in memory is being sent to another node */
};

struct pending_op {
    enum pending_op_kind kind;
    struct proposal proposal;
    uint32_t cost;                 /* for scheduler_hold(); 0 for interactive work */
    TAILQ_ENTRY(pending_op) entry; /* in the session's list, in arrival order */
    struct session *session;       /* NULL: the operation was freed while in flight */
    struct im_worker *worker;
    uint64_t n;
    struct packet *packet;     /* a message for the log */
    Store__Command *command;   /* any other durable stanza */
    uint64_t epoch, safe;      /* as carried by the last proposal */
    struct presence *presence; /* for a Subscribe */
    session_done_fn done;
    struct strbuf ticket;
    struct actor_msg *msg;
    struct span target;                /* bare recipient JID; points into the stanza */
    uint64_t behind;                   /* if transient: n of the message that it waits for */
    struct order_barrier_wait barrier; /* for a message */
    struct wheel_timer overdue;        /* set while it waits for earlier transient stanzas */
    bool has_failed_read;              /* in the loop iteration that made it */
    bool is_proposed;
    bool is_withdrawn; /* from the log's path (degraded_send.h); its answer is ignored */
    bool is_set_aside; /* set_aside.h */
    bool is_spooling;  /* the spool is writing it */
    bool is_recorded;  /* a transient message that may be delivered now */
    /* Sessions that have reserved a number. */
    struct send_marks_mark marks[PENDING_OP_MARKS_MAX];
    size_t mark_count;
    struct wheel_timer reserving; /* set while it waits for reservations */
    size_t reserve_answers;
    bool is_reserve_decided; /* they were requested, or will not be */
    bool is_confirmed;
    struct actor_msg *receipt; /* while it is relayed: a copy of what was posted */
    struct wheel_timer confirming;
    size_t declined_count;
};

/* Creates an operation at the end of the session's list. */
struct pending_op *pending_op_new(struct session *s, enum pending_op_kind kind, uint64_t n);
/* For an operation in flight, the proposal stays until pending_op_free_answered(). */
void pending_op_free(struct session *s, struct pending_op *op);
void pending_op_free_answered(struct pending_op *op);

/* Whether it goes to the log or the spool. */
static inline bool pending_op_is_durable(const struct pending_op *op)
{
    return op->kind == PENDING_OP_MESSAGE || op->kind == PENDING_OP_COMMAND;
}

/* Whether its command may rest on a failed read. The applier alone decides about a message, a
 * subscription and leaving a room. */
static inline bool pending_op_is_doubtful(const struct pending_op *op)
{
    return op->has_failed_read && op->command && !op->presence &&
           op->command->body_case != STORE__COMMAND__BODY_ROOM_LEAVE;
}

static inline bool pending_op_is_transient(const struct pending_op *op)
{
    return op->kind == PENDING_OP_MESSAGE && op->packet->class == PACKET_TRANSIENT;
}

/* Adds a mark for its MessagePut. It replaces a reservation of the same session. */
void pending_op_add_mark(struct pending_op *op, const struct send_marks_mark *by);

bool pending_op_exists(const struct session *s, uint64_t n);
/* The room that it joins, leaves or sends presence to; "" if it leaves all rooms; else NULL. */
const char *pending_op_room(const struct pending_op *op);
/* Whether it waits for a leader instead of being refused, as messages and presence to rooms do.
 */
bool pending_op_waits(const struct pending_op *op);
/* Marks the stanza effective unless it has operations left. n = 0: no stanza. */
void pending_op_finish(struct session *s, uint64_t n);

/* n of the newest uncommitted message or relayed receipt to the bare JID, or 0. before:
 * consider only those before this stanza; 0 for all. */
uint64_t pending_op_barrier(const struct session *s, struct span bare, uint64_t before);
/* n of the newest uncommitted message to any recipient, or 0. */
uint64_t pending_op_newest_message(const struct session *s);
/* Call before an operation is refused: a message may have to wait for the client's
 * confirmation of the error (inbound_seq.h). */
void pending_op_will_refuse(const struct pending_op *op);
/* Whether a stanza behind an unconfirmed refusal is refused too, instead of waiting: the disk
 * is still full, or so many wait that the session would stop reading and miss the confirmation.
 */
bool pending_op_cannot_await_confirmation(const struct pending_op *op);

/* The field for the origin in a command that a session proposes. */
Store__Origin **pending_op_origin(Store__Command *c);
