/* SPDX-License-Identifier: Apache-2.0 */
/* Cluster: this node among the others. It keeps the links to them and carries the replica's
 * messages, lets new nodes in, knows how each node is, and, where this one leads, says who is
 * down (liveness.h) and brings the votes in line with the node table (voters.h).
 *
 * A node that belongs to no cluster yet has an open port that turns everybody away, until it
 * founds one (`cluster init`) or joins one.
 *
 * Threads: it has one of its own. cluster_new(), _open(), _close() and _free() on the main
 * thread; the rest from any. */
#pragma once

#include "cluster/cluster_status.h"

struct cluster;
struct filedesk;
struct loop;
struct replica;

/* Makes its loop; texts are copied. */
int cluster_new(const struct cluster_config *config, struct cluster **ret_cluster);

/* For replica_events.send: a message of this node's replica to another's. */
void cluster_send(struct cluster *c, uint64_t to, struct span message);

/* For replica_events.wanted: gets it the state of another node. */
void cluster_want_state(struct cluster *c, uint64_t index, uint64_t from);

/* For replica_events.outrun, as it is: warns who runs the cluster. */
void cluster_outrun(void *arg);

/* Opens the port and starts the thread. The replica is borrowed until closed(). A failure adds
 * a sentence to why. */
int cluster_open(struct cluster *c, struct replica *replica, struct strbuf *why);
void cluster_close(struct cluster *c);
/* Waits for its end, closing first if need be; blocks. Then the replica may be freed, and after
 * it, for it may send until then, the cluster. NULL is fine for both. */
void cluster_halt(struct cluster *c);
void cluster_free(struct cluster *c);

struct loop *cluster_loop(const struct cluster *c);
uint16_t cluster_port(const struct cluster *c);
struct filedesk *cluster_files(struct cluster *c); /* uploaded files */

/* ---- How all nodes are ------------------------------------------------------------------ */

/* At most a second old; the caller gives it back by published_unref(&nodes->value). NULL before
 * the first look. */
struct cluster_nodes *cluster_nodes(struct cluster *c);

/* ---- Live messages ----------------------------------------------------------------------
 * What upper floors say to the same floors of the other nodes: presence and what else is never
 * stored. Opaque here. Each node has one stream to each other node: in order, nothing missing,
 * nothing twice, as long as it lasts. When it breaks (link lost, way changed, the peer
 * restarted or did not keep up) it begins anew, and both ends are told: who sends says
 * everything again, who receives forgets what is not said again.
 *
 * Nodes without a link to each other talk over a third one. Witnesses have no streams. An epoch
 * is the number that the log gives to a life of a node; one that starts without a majority says
 * the number that it will get. */

/* The upper floors are ready: streams begin. Once, from any thread. Everything is called on the
 * cluster's thread, which it must not block. */
void cluster_set_live(struct cluster *c, const struct cluster_live *live);

/* Any thread; posts of one thread keep their order. Never refuses: the caller bounds how many
 * it has out, and so paces itself by the fastest of the nodes. A node for which 64 MiB to all
 * wait has not kept up. After cluster_close() all come back with is_taken false. */
void cluster_post(struct cluster *c, struct cluster_post *p);

/* ---- Joining ---------------------------------------------------------------------------- */

/* Makes this node, which must belong to no cluster, one of that cluster: joined() follows when
 * its credentials are on disk; the log and the state come over the links then. */
void cluster_join(struct cluster *c, struct cluster_join *join);
void cluster_join_done(struct cluster_join *join);
