/* SPDX-License-Identifier: Apache-2.0 */
/* Message trace: a per-worker ring buffer of recent routing decisions, used to find out what
 * happened to a message. A decision is recorded on the worker of the user concerned: the
 * sender's, or the recipient's on every node. New entries overwrite the oldest.
 *
 * Threads: the owning worker; trace_ask() from any thread. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/event/wheel.h"
#include "base/util/list.h"
#include "base/util/span.h"
#include "presenced/live/v1/live.pb-c.h"

struct admin_hooks_trace;
struct im;
struct im_worker;
struct packet;
struct trace_pending;

enum {
    TRACE_MAX = 2048, /* entries per worker, about half a megabyte */
    TRACE_ADDRESS_SIZE = 96,
    TRACE_RESOURCE_SIZE = 48,
    TRACE_ANSWER_MS = 1000, /* timeout for the other nodes' replies */
};

/* Sent between nodes: never renumber. */
enum trace_what {
    TRACE_KEPT = 1,          /* from the sender: for archive and inbox */
    TRACE_QUEUED = 2,        /* from the sender: for the inbox only */
    TRACE_PASSED = 3,        /* from the sender: transient */
    TRACE_REFUSED = 4,       /* from the sender: bounced */
    TRACE_GIVEN = 5,         /* given to a client on this node */
    TRACE_HELD = 6,          /* held until the client is active (XEP-0352) */
    TRACE_CARBON = 7,        /* sent as a carbon */
    TRACE_OTHER_NODE = 8,    /* routed to a client on another node */
    TRACE_WAITS = 9,         /* recipient offline: in the inbox */
    TRACE_UNDELIVERED = 10,  /* recipient offline, and the message is transient */
    TRACE_ACKNOWLEDGED = 11, /* confirmed by the client */
};
enum { TRACE_WHATS = 12 };

struct trace_entry {
    uint64_t time_us, index;
    enum trace_what what;
    bool has_from_left, has_to_left; /* that user no longer has the address */
    char from[TRACE_ADDRESS_SIZE], to[TRACE_ADDRESS_SIZE], resource[TRACE_RESOURCE_SIZE];
};

struct trace {
    struct trace_entry *entries; /* a ring of TRACE_MAX */
    uint64_t count;              /* total ever added */
    SLIST_HEAD(, trace_pending) queries;
    uint64_t last_ticket;
};

void trace_open(struct trace *t);
void trace_done(struct im_worker *w);

/* Records a decision. resource: the one concerned, or SPAN_NONE. Only messages are recorded. */
void trace_add(struct im_worker *w, enum trace_what what, const struct packet *p,
               struct span resource);

/* Records that a recipient's client confirmed a stored message, known only by its index. */
void trace_acknowledged(struct im_worker *w, uint64_t index, struct span user,
                        struct span resource);

/* The user was removed or renamed, so the entries so far are not the next holder's. */
void trace_forget(struct im_worker *w, struct span user);

/* Handles a trace request or reply from another node. */
void trace_receive(struct im_worker *w, uint64_t from, const Live__Note *note);

/* Queries all nodes about a user; the result arrives through admin_hooks_trace_answer().
 * Returns 0, or a negative error if the request is not accepted. */
int trace_ask(struct im *im, struct admin_hooks_trace *ask);
