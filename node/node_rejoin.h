/* SPDX-License-Identifier: Apache-2.0 */
/* A node whose log is damaged or was set back has forgotten votes and entries, so it must never
 * run under its id again. Nor may one whose partner has taken over. It records that, restarts,
 * and joins under a new id before it opens its store. DATA_DIR/former-ID/ holds the progress,
 * so a crash at any step repeats only that step:
 *
 *   1. cluster/reason   the log of this id is lost
 *   2. cluster/node.pem a quorum has replaced the id (cluster/join/rejoin.h)
 *   3. node-id          the new id; if the node was removed, without step 2
 *   4. raftdb, statedb  moved here from data_dir
 *   5. The credentials and then the id are copied to data_dir.
 *
 * The directory is deleted once the node has caught up. It stays if its log has entries that
 * the cluster lacks (former_log.h), or if a member has reported a damaged state meanwhile. It
 * then gets the file cluster/keep, and loses only cluster/reason. The spool and the uploads
 * stay in place. All functions block on the disk. */
#pragma once

#include <stdint.h>

#include "base/event/atomic_cell.h"
#include "cluster/cluster_damage.h"

struct loop;
struct node_config;
struct pool;
struct replica;

/* What a running node knows about its old files. Zeroed is ready. */
struct node_rejoin {
    struct atomic_cell is_over;    /* it has caught up, or has no old state */
    struct atomic_cell is_kept;    /* the old files must stay */
    struct atomic_cell is_blocked; /* no member can give it a state */
    char hint[160];                /* names the old state; constant once is_kept is set */
};

/* Step 1. Any thread. Returns only if the node cannot join again, and has then logged what to
 * do. */
void node_rejoin_begin(const struct node_config *config, const char *why);

/* The other steps, if they are due; call before the store is opened. Returns 0, or the exit
 * status after logging what to do. */
int node_rejoin_run(const struct node_config *config, const char *version);

/* `presenced --confirm-move`: lets step 2 succeed from any address. Returns the exit status. */
int node_rejoin_confirm(const struct node_config *config);

/* Takes note of the other nodes' damage, until the node has caught up. The cluster thread. */
void node_rejoin_look(struct node_rejoin *r, const char *data_dir, enum cluster_damage damage);

/* Deletes the old files unless they must stay, on the pool. */
void node_rejoin_finish(struct node_rejoin *r, const struct node_config *config,
                        struct replica *replica, struct pool *pool, struct loop *home);

/* Undoes step 1, after a recovery has made this node's log the cluster's. */
void node_rejoin_cancel(const struct node_config *config, uint64_t node_id);
