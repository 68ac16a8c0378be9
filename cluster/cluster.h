/* SPDX-License-Identifier: Apache-2.0 */
/* This node's part in the cluster. It maintains the links to the other nodes, carries the
 * replica's messages, admits new nodes and tracks their health. On the leader it also marks
 * nodes down (liveness.h) and adjusts the voters to the node table (voters.h).
 *
 * A node without a cluster listens but refuses all connections until it bootstraps a cluster
 * (`cluster init`) or joins one.
 *
 * Threads: it has its own. cluster_new(), _open(), _close() and _free() on the main thread; the
 * rest from any. */
#pragma once

#include "cluster/ha/cluster_status.h"

struct cluster;
struct file_service;
struct link_forward;
struct loop;
struct replica;

/* Creates its loop; strings are copied. */
int cluster_new(const struct cluster_config *config, struct cluster **ret_cluster);

/* For replica_events.send: sends a message to another node's replica. */
void cluster_send(struct cluster *c, uint64_t to, struct span message);

/* For replica_events.wanted: fetches a snapshot from another node. */
void cluster_want_state(struct cluster *c, uint64_t index, uint64_t from);

/* Opens the port and starts the thread. The replica is borrowed until closed(). On failure, why
 * gets an error message. */
int cluster_open(struct cluster *c, struct replica *replica, struct strbuf *why);
void cluster_close(struct cluster *c);
/* cluster_halt() closes the cluster if needed and blocks until it has stopped. Then free the
 * replica, and the cluster last, because the replica may send until it is freed. NULL is fine
 * for both. */
void cluster_halt(struct cluster *c);
void cluster_free(struct cluster *c);

struct loop *cluster_loop(const struct cluster *c);
uint16_t cluster_port(const struct cluster *c);
struct file_service *cluster_files(struct cluster *c);   /* uploaded files */
struct link_forward *cluster_forward(struct cluster *c); /* admin calls between nodes */

/* ---- Node status ----------------------------------------------------------------------- */

/* At most a second old; release it with cluster_nodes_release(). NULL before the first
 * check, or if c is NULL. */
struct cluster_nodes *cluster_nodes(struct cluster *c);
static inline void cluster_nodes_release(struct cluster_nodes **nodes)
{
    if (*nodes)
        shared_ref_unref(&(*nodes)->value);
}

/* Live messages: opaque, transient messages (such as presence) between the upper layers of the
 * nodes. Each node has one stream to every other node, ordered and without loss or duplicates
 * while it lasts. When it breaks (link lost, route changed, the other node restarted or fell
 * behind) it restarts and both ends are notified: the sender resends its full state, and the
 * receiver drops whatever is not resent.
 *
 * Nodes without a direct link use a third node as relay. Witnesses have no streams. An epoch is
 * the number that the log assigns to an incarnation of a node; a node that starts without a
 * quorum uses the number that it will get. */

/* Starts the streams once the upper layers are ready. Call once, from any thread. The callbacks
 * run on the cluster thread and must not block. */
void cluster_set_live(struct cluster *c, const struct cluster_live *live);

/* Any thread; posts from one thread keep their order. Never refuses: the caller limits its
 * outstanding posts and is thus paced by the fastest node. A node with 64 MiB of queued
 * broadcasts has fallen behind. After cluster_close() all posts return with is_taken false. */
void cluster_post(struct cluster *c, struct cluster_post *p);

/* ---- Joining ---------------------------------------------------------------------------- */

/* Joins this node, which must not be in a cluster, to the given one. joined() is called when
 * its credentials are on disk; the log and the state then arrive over the links. */
void cluster_join(struct cluster *c, struct cluster_join *join);

/* See formation_hold(). Any thread; accepts NULL. */
enum cluster_hold cluster_join_hold_formation(struct cluster *c);
