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

#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "cluster/services/config/cluster_settings.h"
#include "node/im/session/session.h"
#include "proto/auth/address.h"
#include "replication/read/routing.h"

struct cluster_post;
struct im;
struct im_worker;
struct loop;
struct replica;
struct spool;
struct statedb_view;

struct im_config {
    struct replica *replica; /* borrowed, outlives the core */
    struct spool *spool;     /* borrowed; NULL: messages wait in memory without a quorum */
    const char *domain;      /* the default domain */
    uint64_t node_id, node_epoch;
    bool is_epoch_assumed;  /* the node started without a quorum, so the log has no epoch yet */
    bool checks_invariants; /* session_check.h */
    struct loop *const *loops; /* one per worker; borrowed until im_lifecycle_free() */
    unsigned worker_count;
    struct loop *replication_loop; /* for load_probe.h; may be NULL */
    /* Fills in the current settings; called on each worker when it opens and whenever a
     * setting has changed. NULL: the defaults. */
    void (*load_settings)(struct cluster_settings *ret_settings, void *arg);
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
const struct cluster_settings *im_worker_settings(const struct im_worker *w);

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
bool im_is_peered(const struct im *im);
/* The key that identifies a peer cluster in place of a remote domain (remote_domain.h). It is
 * never a valid domain name. */
#define IM_PEER_KEY_PREFIX "peer:"
enum { IM_PEER_KEY_SIZE = 24 };
struct span im_peer_key(uint64_t peer, char key[IM_PEER_KEY_SIZE]);
/* The key that selects a JID's worker, and that worker. The key is the bare JID if it is local,
 * otherwise its domain or its peer's key. */
struct span im_actor(const struct im *im, struct span address, char key[IM_PEER_KEY_SIZE]);
struct im_worker *im_worker_for(struct im *im, struct span address);
/* Of a normalized JID; SPAN_NONE when it is bare. */
struct span im_resource(struct span address);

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
