/* SPDX-License-Identifier: Apache-2.0 */
/* The state of a hub, for the modules of this folder. Threads: the hub's loop. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/event/wheel.h"
#include "base/util/hashmap.h"
#include "base/util/list.h"
#include "node/im/hub/hub_link.h"
#include "node/im/hub/im_hub.h"

/* Unanswered requests; further ones get ERR_FULL. Publications are counted separately. */
enum { IM_HUB_CALLS_MAX = 20000 };

struct im_hub {
    struct im *im;
    struct loop *loop;
    struct hub_link **links; /* by worker index */
    LIST_HEAD(, hub_link_call) calls;
    size_t call_count;
    size_t publish_count; /* the part of call_count that is hub_publish.c's */
    struct record_peers peers;
    struct record_table *tables[RECORD_TABLE_KINDS];
    struct im_hub_observer observer;

    struct hashmap groups;          /* presentity to struct watcher_group */
    struct presence_state *offline; /* shared by all users who are offline */
    struct hashmap changed_users;   /* subscribers to authorize again at `sweep` */
    struct wheel_timer sweep;
    uint64_t wall_version; /* read_wall_version() when all watchers were last authorized */
    struct watcher *next_watcher; /* of the iteration in progress */
    bool has_failed_request;      /* a subscription request is to be repeated at `sweep` */

    struct hashmap grant_users; /* for hub_grants_take() */
    uint64_t revocation_index;
    bool collects_grant_users;

    struct hashmap receivers; /* id to struct hub_receiver */
    uint64_t receiver_count;

    size_t closing_count; /* links and tables that have not closed yet */
    void (*closed)(void *arg);
    void *closed_arg;
};

static inline void im_hub_add_grant_user(struct im_hub *hub, struct span user)
{
    if (hub->collects_grant_users)
        (void)hashmap_set(&hub->grant_users, user, hub);
}

/* The link to the worker of a local user or a remote domain. */
struct hub_link *im_hub_link(const struct im_hub *hub, struct span actor);

/* Passes a request with a done() to a worker. Takes ownership. */
void im_hub_call(struct im_hub *hub, struct hub_link *link, struct hub_link_call *call);

/* Input from the links. */
void im_hub_receive(struct hub_link_call *call);
void im_hub_set_peer(struct im_hub *hub, struct record_peers_node node);
void im_hub_receive_record(struct im_hub *hub, uint64_t from, const Live__Record *m);

/* In watcher.c. contact: empty if the user's account or block list changed. */
void watcher_set_state(struct im_hub *hub, struct span user, struct presence_state *state,
                       uint32_t access);
void watcher_reauthorize(struct im_hub *hub, struct span user, struct span contact);
void watcher_reauthorize_all(struct im_hub *hub);
