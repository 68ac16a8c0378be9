/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a node that connects is still a member, and what this node does if it is not. */
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/cluster_core.h"
#include "replication/read/read.h"

enum link_server_verdict cluster_judge(uint64_t node_id, void *arg)
{
    const struct cluster *c = arg;
    const struct statedb_view *view = replica_view(c->replica);
    const struct node_view_sighting *seen = node_view_sighting(&c->view, node_id);
    READ_OWNED Store__NodeRow *row = NULL;
    if (read_node(view, node_id, &row) != 1)
        return LINK_SERVER_WELCOME;
    if (row->takeover && (!row->is_removed || row->replaced_by))
        return LINK_SERVER_REPLACEABLE;
    if (!node_view_has_left(&c->view, view, node_id))
        return seen && seen->has_diverged ? LINK_SERVER_DIVERGED : LINK_SERVER_WELCOME;
    if (row->replaced_by != 0)
        return LINK_SERVER_REPLACED;
    if (row->is_lost)
        return LINK_SERVER_LOST;
    /* Until the configuration without it is committed, an election may need its vote. */
    return c->group.is_committed ? LINK_SERVER_REMOVED : LINK_SERVER_UNDECIDED;
}

static void cluster_note_diverged(struct cluster *c, uint64_t peer)
{
    const Store__NodeRow *row = node_view_find(&c->view, peer);
    if (node_view_diverged(&c->view, peer))
        log_error("cluster: this node and its partner have diverged since a takeover, and both "
                  "keep their data",
                  LOG_STR("peer", row ? row->name : "unknown"),
                  LOG_STR("hint", "presencectl cluster status"));
}

enum link_server_verdict cluster_judge_compare(const Link__Hello *hello, void *arg)
{
    struct cluster *c = arg;
    const Link__History *stated = hello->history;
    READ_OWNED Store__NodeRow *row = NULL;
    if (!stated || read_node(replica_view(c->replica), hello->node_id, &row) != 1 ||
        !row->takeover)
        return LINK_SERVER_REPLACEABLE;
    const struct pair_history history = {.index = stated->index,
                                         .term = stated->term,
                                         .is_voter = stated->is_voter,
                                         .partner = stated->partner};
    if (!pair_has_diverged(&history, row->takeover))
        return LINK_SERVER_REPLACED;
    if (row->replaced_by !=
        0) /* another machine has its place; it stops, and keeps its files */
        return LINK_SERVER_REMOVED;
    cluster_note_diverged(c, hello->node_id);
    return LINK_SERVER_DIVERGED;
}

void cluster_judge_state_history(struct cluster *c)
{
    Link__History stated = LINK__HISTORY__INIT;
    stated.index = c->group.history.index;
    stated.term = c->group.history.term;
    stated.is_voter = c->group.history.is_voter;
    stated.partner = c->group.history.partner;
    links_set_history(c->links, &stated);
}

/* It may have taken over since its Hello. */
static bool cluster_is_only_member(const struct cluster *c)
{
    struct replica_status status;
    replica_status(c->replica, &status);
    return status.is_needed && !status.is_in_pair;
}

void cluster_judge_refused(struct cluster *c, uint64_t peer, int rc)
{
    const Store__NodeRow *row = node_view_find(&c->view, peer);
    if (rc == ERR_DIVERGED || (rc == ERR_FOREIGN && row && row->takeover))
        cluster_note_diverged(c, peer);
    else if (rc == ERR_FOREIGN || rc == ERR_REMOVED)
        replica_exclude(c->replica, rc == ERR_FOREIGN);
    else if (rc == ERR_CORRUPT && c->config.replaced && !cluster_is_only_member(c))
        c->config.replaced("its partner has taken over, or data_dir is from before this node "
                           "last joined again",
                           c->config.arg);
}
