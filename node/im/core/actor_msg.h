/* SPDX-License-Identifier: Apache-2.0 */
/* Message from one user's actor to another's, on the same or another worker; both cases share
 * one code path.
 *
 * The receiving worker follows its feed up to after_index before it handles the message, so a
 * transient stanza never overtakes a stored one (rules.md: M2).
 *
 * Threads: actor_msg_post() on the sending worker, or on any thread if `from` is NULL. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/event/mailbox.h"
#include "base/util/strbuf.h"
#include "node/im/message/receipt_relay.h"
#include "node/im/session/session.h"
#include "node/im/stream/send_marks.h"

struct im;
struct im_worker;
struct packet;
struct presence;

enum actor_msg_kind {
    ACTOR_MSG_PACKET,    /* a transient packet */
    ACTOR_MSG_BOUNCE,    /* a packet from this user bounced; see reason */
    ACTOR_MSG_PRESENCE,  /* another entity's presence */
    ACTOR_MSG_PROBE,     /* presence->from (full JID) probes this user */
    ACTOR_MSG_WITHDRAW,  /* presence->from (full JID) may have missed a revocation by this user
                          */
    ACTOR_MSG_EVENT,     /* a PACKET_EVENT from a contact that this user is subscribed to */
    ACTOR_MSG_RESERVE,   /* asks the user's sessions to reserve a number for the packet */
    ACTOR_MSG_RESERVED,  /* a session's answer */
    ACTOR_MSG_ROOM,      /* a status or chat state in a room (room_status.h), for `worker` */
    ACTOR_MSG_RELEASED,  /* the message for the reservation `by` never entered the log */
    ACTOR_MSG_RECEIPT,   /* a relayed receipt for this user */
    ACTOR_MSG_CONFIRMED, /* a client has acknowledged this user's relayed receipt */
    ACTOR_MSG_DECLINED,  /* a session will not confirm it */
    ACTOR_MSG_BLOCKED,   /* presence->from has blocked this user */
    ACTOR_MSG_UNBLOCKED, /* presence->from has unblocked this user */
    ACTOR_MSG_HIDDEN, /* unavailable presence of a resource that this user has just blocked */
    ACTOR_MSG_WALLED, /* a new wall hides this user from presence->from */
};

struct actor_msg {
    struct message message;
    enum actor_msg_kind kind;
    struct im_worker *worker; /* the recipients' worker; set when posted */
    struct strbuf users;      /* NUL-terminated bare JIDs, local or remote */
    struct packet *packet;
    struct presence *presence;
    uint64_t after_index;
    uint64_t revoked_index; /* of the change that unavailable presence results from, or 0 */
    const char *reason;     /* static */
    uint64_t since_ms;      /* probe: see availability_probed() */
    bool is_held;           /* ACTOR_MSG_ROOM: it waits for a message of its sender */
    bool is_directed;       /* presence: deliver regardless of subscription */
    bool is_withdrawal;     /* unavailable presence that crosses a new wall */
    /* ACTOR_MSG_RESERVED: stanza n of session sender_id, and the recipient and its sequence
     * number. */
    char sender_id[SESSION_ID_SIZE];
    uint64_t n;
    uint64_t epoch; /* ACTOR_MSG_ROOM: the sender's at stanza n */
    struct send_marks_mark by;
    struct receipt_relay_origin origin; /* of a relayed receipt */
    size_t count;                       /* ACTOR_MSG_RESERVED: sessions that were asked */
    struct actor_msg *next;             /* in an outbox */
};

/* Retry queue for presence that a full mailbox refused. One per receiving worker. */
struct actor_msg_outbox {
    struct actor_msg *head, *tail;
    size_t count;
};
enum { ACTOR_MSG_OUTBOX_MAX = 100000 }; /* beyond it presence is dropped and this is logged */

struct actor_msg *actor_msg_new(enum actor_msg_kind kind);
/* An ACTOR_MSG_PACKET for the packet's recipient, with a new reference. */
struct actor_msg *actor_msg_of_packet(struct packet *p);
void actor_msg_add_user(struct actor_msg *n, struct span user);
void actor_msg_free(struct actor_msg *n); /* accepts NULL */
/* The first recipient, which selects the worker. Points into n. */
struct span actor_msg_user(const struct actor_msg *n);

/* Posts to the worker of the first recipient; all recipients must be on it. Returns 0 and takes
 * ownership, or ERR_FULL or ERR_CLOSED and the caller keeps n. */
int actor_msg_post(struct im *im, struct im_worker *from, struct actor_msg *n);

/* Posts presence or a probe, and queues it for retry if the mailbox is full. */
void actor_msg_send(struct im_worker *from, struct actor_msg *n);
/* For a session that was taken over and may have missed the revocation at this index: has the
 * contact's worker call group_backlog_withdraw(). */
void actor_msg_ask_withdrawal(const struct session *s, struct span contact, uint64_t index,
                              uint64_t since_ms);
/* Retries the queued messages. Returns false if some remain. */
bool actor_msg_flush(struct im_worker *from);

/* Fan-out of one presence or event, batched into one actor message per worker. */
struct actor_msg_fan {
    struct im_worker *from;
    enum actor_msg_kind kind;
    struct presence *presence; /* borrowed, or NULL */
    struct packet *packet;     /* borrowed, or NULL */
    uint64_t after_index, since_ms;
    bool is_directed;
    struct actor_msg **msgs; /* indexed by worker */
};
void actor_msg_fan_open(struct actor_msg_fan *fan);
void actor_msg_fan_add(struct actor_msg_fan *fan, struct span user);
void actor_msg_fan_close(struct actor_msg_fan *fan); /* sends the messages */

/* Probes the contact on behalf of each local session of the user. */
struct user;
void actor_msg_ask_presence(const struct user *u, struct span contact);
