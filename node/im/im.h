/* SPDX-License-Identifier: Apache-2.0 */
/* IM core: who talks to whom. Knows users, sessions and messages, and no protocol.
 *
 * Every online user is an actor on one worker, chosen by the hash of the bare address; all
 * sessions of the user live there. Users meet only by messages between workers, on one
 * worker too. The durable truth is the replica's; each worker follows its change feed.
 *
 * Threads: im_new(), im_lifecycle_free() by the owner while no worker is open;
 * im_lifecycle_open_worker() and what takes a worker on that worker's loop; the rest from any.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/span.h"
#include "base/strbuf.h"
#include "node/im/session.h"
#include "replication/realm.h"

struct cluster_post;
struct im;
struct im_worker;
struct loop;
struct replica;
struct statedb_view;

struct im_settings {
    uint32_t sessions_max;      /* a user's; over it one is replaced: 20 */
    uint32_t resume_window_ms;  /* 300,000 */
    uint32_t reach;             /* people whom one session tells something a second: 5,000 */
    uint32_t work_ms;           /* of a worker that a client may take in a second: 250 */
    uint32_t roster_max;        /* items a user: 2,000 */
    bool has_auto_accept;       /* nobody is asked who may see his presence: false */
    uint32_t blocked_max;       /* items a user: 1,000 */
    uint32_t inbox_max;         /* messages waiting for a user: 10,000 */
    uint32_t item_nodes_max;    /* nodes that a user publishes to: 256 */
    uint32_t items_max;         /* items kept in one of them: 1,000 */
    uint64_t items_size_max;    /* bytes of all that a user has published: 16 MiB */
    uint32_t unreached_ms;      /* see unreached.h: 10,000 */
    uint32_t silence_ms;        /* of a client; then it is asked for a sign of life: 600,000 */
    uint32_t answer_ms;         /* for a client to acknowledge what it was sent: 60,000 */
    uint32_t unread_stanzas;    /* that may wait for one client, see outbound.h: 5,000 */
    uint64_t unread_max;        /* bytes of them: 4 MiB */
    bool has_messages;          /* users may send any: true */
    bool has_offline;           /* they wait for who is not there: true */
    bool has_archive;           /* of who has no policy of its own: true */
    bool has_rooms;             /* true */
    bool may_create_rooms;      /* whoever enters one that is not there: true */
    uint32_t rooms_max;         /* of the cluster: 10,000 */
    uint32_t rooms_made_max;    /* by one user, that are there: 100 */
    uint32_t occupants_max;     /* of a room: 1,000 */
    uint32_t rooms_entered_max; /* by one session: 200 */
    uint32_t history_max;       /* messages that who enters a room is shown: 50 */
};
/* The defaults above. */
void im_settings_init(struct im_settings *ret_settings);

struct im_config {
    struct replica *replica; /* borrowed, outlives the core */
    const char *domain;      /* the only one served here */
    uint64_t node_id, node_epoch;
    struct loop *const *loops; /* of the workers; borrowed until im_lifecycle_free() */
    unsigned worker_count;
    /* Fills in the current settings; called on each worker when it opens and whenever a
     * setting has changed. NULL: the defaults. */
    void (*load_settings)(struct im_settings *ret_settings, void *arg);
    /* The node table has changed, or is seen for the first time; on each worker. May be NULL.
     */
    void (*nodes_changed)(void *arg);
    /* Carries live messages to the other nodes (cluster_post()); any thread. NULL: there are
     * none, and never will be. */
    void (*post)(struct cluster_post *post, void *arg);
    void *arg;
};

int im_new(const struct im_config *config, struct im **ret_im);

/* The worker that serves a user, and its loop. Any thread. */
struct im_worker *im_worker_of(struct im *im, struct span user);
struct loop *im_loop_of(struct im *im, struct span user);
struct loop *im_worker_loop(const struct im_worker *w);
struct im *im_worker_im(const struct im_worker *w);
/* Those of now; on its thread. */
const struct im_settings *im_worker_settings(const struct im_worker *w);

struct replica *im_replica(const struct im *im);
const struct statedb_view *im_view(const struct im *im); /* for reads, any thread */
struct span im_domain(const struct im *im); /* the default one: it names rooms and uploads */
/* Does the address belong to a domain of the cluster? And if not, to whom? */
bool im_is_local(const struct im *im, struct span address);
enum realm im_realm(const struct im *im, struct span address);
/* Whose worker concerns itself with an address: the bare one of ours, or its domain. */
struct span im_actor(const struct im *im, struct span address);
/* Parts of an address in its prepared form. */
struct span im_bare(struct span address);
struct span im_resource(struct span address); /* SPAN_NONE when bare */

/* Numbers of now, for metrics. Any thread; a little old. */
struct im_counts {
    uint64_t users, sessions, detached;
};
void im_counts(const struct im *im, struct im_counts *ret_counts);
