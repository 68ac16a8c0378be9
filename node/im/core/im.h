/* SPDX-License-Identifier: Apache-2.0 */
/* IM core: protocol-independent routing between users and sessions.
 *
 * Each online user is an actor on one worker, chosen by the hash of the bare JID, and all of
 * the user's sessions live there. Actors communicate only by messages, even within one worker.
 * The replica holds the durable state, and each worker follows its change feed.
 *
 * Threads: the owner calls im_new() and im_lifecycle_free() while no worker is open.
 * im_lifecycle_open_worker() and functions that take a worker run on that worker's loop; the
 * rest on any thread. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "node/im/session/session.h"
#include "replication/read/routing.h"

struct cluster_post;
struct im;
struct im_worker;
struct loop;
struct replica;
struct spool;
struct statedb_view;

struct im_settings {
    uint32_t sessions_max;      /* per user; beyond it one is replaced: 20 */
    uint32_t resume_window_ms;  /* 300,000 */
    uint32_t reach;             /* recipients per session and second: 5,000 */
    uint32_t work_ms;           /* worker time per client and second: 250 */
    uint32_t roster_max;        /* items per user: 2,000 */
    bool has_auto_accept;       /* approve subscription requests automatically: false */
    bool shows_offline_phone;   /* show the phones of users who are signed out: false */
    bool refuses_calls;         /* calls.enabled is off: false */
    bool has_blf_pickup;        /* busy lamps get the details of calls: false */
    uint32_t blf_watchers;      /* enum cluster_settings_blf: contacts */
    uint32_t blocked_max;       /* items per user: 1,000 */
    uint32_t inbox_max;         /* waiting messages per user: 10,000 */
    uint64_t spool_size_max;    /* bytes, see spool.h: 256 MiB */
    uint32_t item_nodes_max;    /* PEP nodes per user: 256 */
    uint32_t items_max;         /* items per PEP node: 1,000 */
    uint64_t items_size_max;    /* published bytes per user: 16 MiB */
    uint32_t unreached_ms;      /* see push_trigger.h: 10,000 */
    uint32_t silence_ms;        /* idle time before a client is pinged: 600,000 */
    uint32_t answer_ms;         /* timeout for a client's acknowledgement: 60,000 */
    uint32_t unread_stanzas;    /* queued per client, see outbound_queue.h: 5,000 */
    uint64_t unread_max;        /* queued bytes per client: 4 MiB */
    bool has_messages;          /* users may send messages: true */
    bool has_offline;           /* store messages for offline users: true */
    bool pings_components;      /* xmpp.component_ping: false */
    bool keeps_receipts;        /* receipts and chat markers are archived: false */
    bool has_archive;           /* default for users without their own policy: true */
    bool has_rooms;             /* true */
    bool may_create_rooms;      /* joining a missing room creates it: true */
    uint32_t rooms_max;         /* per cluster: 10,000 */
    uint32_t rooms_made_max;    /* existing rooms created by one user: 100 */
    uint32_t occupants_max;     /* per room: 1,000 */
    uint32_t rooms_entered_max; /* per session: 200 */
    bool has_temporary;         /* temporary presence subscriptions: false */
    uint32_t temporary_max;     /* per user: 200 */
    uint32_t temporary_ms;      /* their lifetime: 86,400,000 */
    uint32_t history_max;       /* history messages sent on join: 50 */
};
/* Sets the defaults listed above. */
void im_settings_init(struct im_settings *ret_settings);

struct im_config {
    struct replica *replica; /* borrowed, outlives the core */
    struct spool *spool;     /* borrowed; NULL: messages wait in memory without a quorum */
    const char *domain;      /* the default domain */
    uint64_t node_id, node_epoch;
    bool is_epoch_assumed; /* the node started without a quorum, so the log has no epoch yet */
    struct loop *const *loops; /* one per worker; borrowed until im_lifecycle_free() */
    unsigned worker_count;
    struct loop *replication_loop; /* for load_probe.h; may be NULL */
    /* Fills in the current settings; called on each worker when it opens and whenever a
     * setting has changed. NULL: the defaults. */
    void (*load_settings)(struct im_settings *ret_settings, void *arg);
    /* Called on each worker when the node table is first read or changes. May be NULL. */
    void (*nodes_changed)(void *arg);
    /* Sends notes (Live__Note) to other nodes with cluster_post(); called from any thread. NULL
     * if there will never be other nodes. */
    void (*post)(struct cluster_post *post, void *arg);
    void *arg;
};

int im_new(const struct im_config *config, struct im **ret_im);

/* The worker that serves a user, and its loop. Any thread. */
struct im_worker *im_worker_of(struct im *im, struct span user);
struct loop *im_loop_of(struct im *im, struct span user);
struct im_worker *im_worker_at(const struct im *im, unsigned index);
struct loop *im_worker_loop(const struct im_worker *w);
struct im *im_worker_im(const struct im_worker *w);
/* The current settings. Call on the worker's thread. */
const struct im_settings *im_worker_settings(const struct im_worker *w);

struct replica *im_replica(const struct im *im);
const struct statedb_view *im_view(const struct im *im); /* for reads, any thread */
struct span im_domain(const struct im *im); /* default domain; base of room and upload names */
/* Whether the JID belongs to a domain of the cluster, and otherwise what serves it. */
bool im_is_local(const struct im *im, struct span address);
enum routing im_realm(const struct im *im, struct span address);
/* The peer cluster that hosts a JID, or 0. Such a JID is not local. Its domain may be a peer's
 * key (remote_peer_is_api_probe()). */
uint64_t im_peer_of(const struct im *im, struct span address);
/* Enables the lookup of peer clusters; until then im_peer_of() does not read the store. */
void im_set_peered(struct im *im);
/* The key that identifies a peer cluster in place of a remote domain (remote_domain.h). It is
 * never a valid domain name. */
#define IM_PEER_KEY_PREFIX "peer:"
enum { IM_PEER_KEY_SIZE = 24 };
struct span im_peer_key(uint64_t peer, char key[IM_PEER_KEY_SIZE]);
/* The key that selects a JID's worker, and that worker. The key is the bare JID if it is local,
 * otherwise its domain or its peer's key. */
struct span im_actor(const struct im *im, struct span address, char key[IM_PEER_KEY_SIZE]);
struct im_worker *im_worker_for(struct im *im, struct span address);
/* Parts of a normalized JID. */
struct span im_bare(struct span address);
struct span im_resource(struct span address); /* SPAN_NONE when bare */

/* Current counts for metrics. Any thread; may be slightly stale. */
struct im_counts {
    uint64_t users, sessions, detached;
};
void im_counts(const struct im *im, struct im_counts *ret_counts);

struct metric;
enum im_gauge { IM_GAUGE_USERS, IM_GAUGE_SESSIONS, IM_GAUGE_DETACHED };
enum { IM_GAUGE_COUNT = 3 };

/* The process-wide gauge. */
struct metric *im_gauge(enum im_gauge which);
