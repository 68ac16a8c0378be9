/* SPDX-License-Identifier: Apache-2.0 */
/* Actor message (note) from one user's actor to another's, on the same or another worker; both
 * cases share one code path.
 *
 * The receiving worker follows its feed up to after_index before it handles the note, so a
 * transient stanza never overtakes a stored one (rules.md: M2).
 *
 * Threads: note_post() on the sending worker, or on any thread if `from` is NULL. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/event/mailbox.h"
#include "base/util/strbuf.h"
#include "node/im/session/session.h"
#include "node/im/stream/marks.h"

struct im;
struct im_worker;
struct packet;
struct presence;

enum note_kind {
    NOTE_PACKET,   /* a transient packet */
    NOTE_BOUNCE,   /* a packet from this user bounced; see reason */
    NOTE_PRESENCE, /* another entity's presence */
    NOTE_PROBE,    /* presence->from (full JID) probes this user */
    NOTE_EVENT,    /* a PACKET_EVENT from a contact that this user is subscribed to */
    NOTE_TAKEN,    /* a session was sent the early copy of this user's message */
};

struct note {
    struct message message; /* must be first */
    enum note_kind kind;
    struct im_worker *worker; /* the recipients' worker; set when posted */
    struct strbuf users;      /* NUL-terminated bare JIDs, local or remote */
    struct packet *packet;
    struct presence *presence;
    uint64_t after_index;
    const char *reason; /* static */
    uint64_t since_ms;  /* probe: see availability_probed() */
    bool is_directed;   /* presence: deliver regardless of subscription */
    /* NOTE_TAKEN: stanza n of session sender_id, and the recipient and its sequence number. */
    char sender_id[SESSION_ID_SIZE];
    uint64_t n;
    struct marks_mark by;
    struct note *next; /* in an outbox */
};

/* Retry queue for presence that a full mailbox refused. One per receiving worker. */
struct note_outbox {
    struct note *head, *tail;
    size_t count;
};
enum { NOTE_OUTBOX_MAX = 100000 }; /* beyond it presence is dropped and this is logged */

struct note *note_new(enum note_kind kind);
void note_add_user(struct note *n, struct span user);
void note_free(struct note *n); /* accepts NULL */
/* The first recipient, which selects the worker. Points into the note. */
struct span note_user(const struct note *n);

/* Posts to the worker of the first recipient; all recipients must be on it. Returns 0 and takes
 * ownership, or ERR_FULL or ERR_CLOSED and the caller keeps the note. */
int note_post(struct im *im, struct im_worker *from, struct note *n);

/* Posts presence or a probe, and queues it for retry if the mailbox is full. */
void note_send(struct im_worker *from, struct note *n);
/* Retries the queued notes. Returns false if some remain. */
bool note_flush(struct im_worker *from);

/* Fan-out of one presence or event, batched into one note per worker. */
struct note_fan {
    struct im_worker *from;
    enum note_kind kind;
    struct presence *presence; /* borrowed, or NULL */
    struct packet *packet;     /* borrowed, or NULL */
    uint64_t after_index, since_ms;
    bool is_directed;
    struct note **notes; /* indexed by worker */
};
void note_fan_open(struct note_fan *fan);
void note_fan_add(struct note_fan *fan, struct span user);
void note_fan_close(struct note_fan *fan); /* sends the notes */
