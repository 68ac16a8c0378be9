/* SPDX-License-Identifier: Apache-2.0 */
/* The worker's end of a hub (im_hub.h), and the calls that travel between the two.
 *
 * Messages in each direction keep their order. The hub creates a link for each worker, and from
 * then on only that worker uses it. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/event/mailbox.h"
#include "base/event/wheel.h"
#include "base/util/hashmap.h"
#include "base/util/list.h"
#include "base/util/span.h"
#include "node/im/presence/composition.h"
#include "node/im/record/record_peers.h"
#include "presenced/live/v1/live.pb-c.h"

struct im_hub;
struct im_worker;
struct loop;

struct hub_link {
    struct im_worker *worker;
    struct im_hub *hub; /* NULL once it is detached */
    struct loop *hub_loop;
    SLIST_ENTRY(hub_link) entry; /* in the worker's list */
    struct hashmap watched;      /* set of bare JIDs */
    struct hashmap contacts;     /* see hub_contact.h */
    struct hashmap observed;     /* signed-in user to whether DND is set */
    struct hashmap receivers;    /* id to struct hub_receiver_session */
    struct hashmap changed;      /* set of bare JIDs; see hub_read_changed() */
    struct wheel_timer report;   /* of those */
    struct hashmap states;       /* online user to public state, from a read until it changes */
    size_t call_count;           /* running calls; the link outlives them */
    bool is_observing, wants_states;
};

/* A request from the hub, or an event from the worker. Embed it in a heap object. */
struct hub_link_call {
    struct message message;
    /* On the worker; NULL in an event. It must lead to hub_link_return() if there is a
     * done(). */
    void (*run)(struct hub_link_call *call);
    /* On the hub's loop; may be NULL. is_closed: the hub is closing, and the worker may still
     * be writing the results. */
    void (*done)(struct hub_link_call *call, bool is_closed);
    /* Frees the object, on either thread. */
    void (*release)(struct hub_link_call *call);
    struct hub_link *link;           /* for run() */
    struct im_hub *hub;              /* for done() */
    LIST_ENTRY(hub_link_call) entry; /* the hub's unanswered requests */
};

/* ---- On the hub's loop ------------------------------------------------------------------ */

struct hub_link *hub_link_attach(struct im_hub *hub, struct loop *loop, struct im_worker *w);
/* The hub must not use the link afterwards. Delivers `detached` after the link's last event. */
void hub_link_detach(struct hub_link *link, struct message *detached);
/* Passes a request to the worker, which takes ownership. */
void hub_link_post(struct hub_link *link, struct hub_link_call *call);
/* Starts or stops reporting a user's composed state. The current state is reported first. A key
 * of hub_contact.h in place of the user names a remote contact. */
void hub_link_watch(struct hub_link *link, struct span user, bool is_watched);
void hub_link_add_lamp(struct hub_link *link, struct span key); /* see hub_contact.h */
void hub_link_observe(struct hub_link *link, bool is_observing, bool wants_states);

/* ---- On the worker ---------------------------------------------------------------------- */

/* Takes ownership of the call: a finished request, or a new event. */
void hub_link_return(struct hub_link_call *call);
void hub_link_emit(const struct hub_link *link, struct hub_link_call *event);

/* Whether a hub needs the user's composed state. */
bool hub_link_wants(const struct im_worker *w, struct span user);
void hub_link_composed(struct im_worker *w, struct span user, const struct composition *c);
/* See im_hub_observer.lamp_leased. */
void hub_link_lamp_leased(struct im_worker *w, struct span user);

/* The user's roster item for the contact changed. With SPAN_NONE: the account or its block
 * list. Any worker may report any user. */
void hub_link_reauthorize(struct im_worker *w, struct span user, struct span contact);
/* The same for all watchers, after a change of the walls. */
void hub_link_reauthorize_all(struct im_worker *w);

/* Passes input from other nodes to the worker's publications and to the hubs' tables. */
void hub_link_set_peer(struct im_worker *w, struct record_peers_node node);
void hub_link_receive_record(struct im_worker *w, uint64_t from, const Live__Record *m);
