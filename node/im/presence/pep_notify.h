/* SPDX-License-Identifier: Apache-2.0 */
/* PEP notifications (XEP-0163) for published items (replication/read/read_item.h).
 *
 * Every node reads changes from its own feed and notifies its own sessions, so there is no
 * inter-node message to lose. A client is notified if it has a +notify interest in the pubsub
 * node and access to it. On coming online or adding an interest it also gets the node's last
 * item. The front end discovers the interests; events are queued meanwhile.
 *
 * A resumed session sees no gaps or duplicates. On another node it is sent what was published
 * since it may have missed events (takeover.h), except for the events that its live record
 * lists as sent (live_session.h).
 *
 * Threads: the worker of the given user or session. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "presenced/store/v1/store.pb-c.h"

struct im_worker;
struct packet;
struct session;
struct statedb_view;
struct user;

enum {
    PEP_NOTIFY_WAITING_MAX = 64, /* queued events per session; the oldest are dropped */
    PEP_NOTIFY_WAITING_SIZE_MAX = 256 << 10, /* their bytes, excluding the newest */
};

enum pep_notify_state {
    PEP_NOTIFY_OFF,     /* no interests, or unavailable */
    PEP_NOTIFY_ASKING,  /* discovering interests; events are queued */
    PEP_NOTIFY_RESUMED, /* the same after a takeover; events are read from the feed */
    PEP_NOTIFY_ON,
};

/* Per-session state. */
struct pep_notify {
    enum pep_notify_state state;
    struct strbuf interests; /* +notify interests: NUL-terminated node names */
    struct packet **waiting;
    size_t waiting_count, waiting_size;
    uint64_t since_index;     /* RESUMED: the client may lack events after this index */
    uint64_t resumed_h;       /* RESUMED: stanzas that the client has received */
    uint64_t notified_number; /* events up to this number were handled */
    bool has_new_contact;     /* RESUMED: it is owed last items */
    bool is_unreported;       /* written events are not yet reported to other nodes */
    bool is_telling;          /* more events are about to be written */
};

void pep_notify_done(struct pep_notify *e);

/* The front end has started to discover the client's interests. */
void pep_notify_ask(struct session *s);
/* Sets the client's interests. nodes: NUL-terminated node names; empty for none. */
void pep_notify_set_interests(struct session *s, struct span nodes);
bool pep_notify_has_interest(const struct session *s, struct span node);
/* Whether such a list of interests names the event's node. */
bool pep_notify_is_wanted(struct span nodes, const struct packet *event);
/* The session resumes on this node. bind_index: the log entry that created it. since_ms: see
 * takeover_catch_up(). */
void pep_notify_take_over(struct session *s, uint64_t bind_index, uint64_t since_ms);

/* Records an event written under seq. All of them are reported to other nodes at the end of an
 * output pump. */
void pep_notify_written(struct session *s, uint64_t event_number, uint64_t seq);
void pep_notify_send_written(struct session *s);

/* Handles an ITEM row from the change feed. Only the publisher's worker acts on it. */
void pep_notify_changed(struct im_worker *w, uint64_t index, const Store__FeedRow *row);
/* Delivers an event to a user who has access to it. */
void pep_notify_received(struct im_worker *w, struct span user, struct packet *p);
/* An event from a peer cluster for a bare or full JID. */
void pep_notify_remote(struct im_worker *w, struct span to, const Peering__Event *event);
/* Sends last items to a remote JID. is_subscribed: it has just subscribed to the owner. */
void pep_notify_answer_remote(struct im_worker *w, const Peering__LastItemsRequest *request,
                              bool is_subscribed);
/* The session's user has gained a subscription to the contact's presence. */
void pep_notify_subscribed(struct session *s, struct span contact);

/* Whether the reader has access to a pubsub node with these options. */
bool pep_notify_may_see(const struct statedb_view *view, struct span owner, struct span node,
                        const Store__ItemOptions *options, struct span reader);
/* Whether the reader is subscribed to the owner's presence and not blocked by the owner. */
bool pep_notify_is_trusted(const struct statedb_view *view, struct span owner,
                           struct span reader);
