/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a node that connects is still a member, and what this node does if it is not. */
#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/cluster_core.h"
#include "replication/read/read.h"
#include "replication/read/read_generations.h"

enum link_server_verdict cluster_judge(uint64_t node_id, void *arg)
{
    const struct cluster *c = arg;
    const struct statedb_view *view = replica_view(c->replica);
    const struct node_view_sighting *seen = node_view_sighting(&c->view, node_id);
    READ_OWNED Store__NodeRow *row = NULL;
    const enum link_server_verdict of_member =
        seen && seen->has_diverged ? LINK_SERVER_REPLACEABLE : LINK_SERVER_WELCOME;
    if (read_node(view, node_id, &row) != 1)
        return of_member;
    if (row->takeover && (!row->is_removed || row->replaced_by))
        return LINK_SERVER_REPLACEABLE;
    if (!node_view_has_left(&c->view, view, node_id))
        return of_member;
    if (row->replaced_by != 0)
        return LINK_SERVER_REPLACED;
    if (row->is_lost)
        return LINK_SERVER_LOST;
    /* Until the configuration without it is committed, an election may need its vote. */
    return c->group.is_committed ? LINK_SERVER_REMOVED : LINK_SERVER_UNDECIDED;
}

static void cluster_note_diverged(struct cluster *c, uint64_t peer, uint64_t boot_id)
{
    const Store__NodeRow *row = node_view_find(&c->view, peer);
    if (node_view_diverged(&c->view, peer, boot_id, loop_now_ms(c->loop)))
        log_error("cluster: this node and another have diverged, and both keep their data",
                  LOG_STR("peer", row ? row->name : "unknown"),
                  LOG_STR("hint", "presencectl cluster status"));
}

/* A new process may have another data_dir, so its next Hello is accepted, and Raft compares the
 * logs again. */
static enum link_server_verdict cluster_judge_diverged(struct cluster *c,
                                                       const Link__Hello *hello)
{
    const struct node_view_sighting *seen = node_view_sighting(&c->view, hello->node_id);
    const uint64_t boot_id = hello->history->boot_id;
    if (seen && seen->has_diverged &&
        (seen->diverged_boot_id == 0 || seen->diverged_boot_id == boot_id)) {
        cluster_note_diverged(c, hello->node_id, boot_id);
        return LINK_SERVER_DIVERGED;
    }
    node_view_forget_diverged(&c->view, hello->node_id);
    return LINK_SERVER_REPLACEABLE;
}

enum link_server_verdict cluster_judge_compare(const Link__Hello *hello, void *arg)
{
    struct cluster *c = arg;
    const struct statedb_view *view = replica_view(c->replica);
    const Link__History *stated = hello->history;
    CLEANUP(generations_done) struct generations generations = {0};
    READ_OWNED Store__NodeRow *row = NULL;
    if (!stated || read_generations(view, &generations) < 0)
        return LINK_SERVER_REPLACEABLE;
    if (read_node(view, hello->node_id, &row) != 1 || !row->takeover)
        return cluster_judge_diverged(c, hello);
    const struct pair_history history = {.index = stated->index,
                                         .term = stated->term,
                                         .is_voter = stated->is_voter,
                                         .partner = stated->partner,
                                         .commit_index = stated->commit_index,
                                         .generation = stated->generation,
                                         .digest = stated->digest,
                                         .is_waiting = stated->is_waiting};
    const bool has_digest = c->group.digest_index == stated->commit_index;
    if (!pair_has_diverged(&history, row->takeover, &generations,
                           has_digest ? c->group.digest : 0)) {
        c->digest_index = stated->commit_index;
        if (stated->digest && !has_digest)
            return LINK_SERVER_REPLACEABLE; /* the next check reads it */
        node_view_forget_diverged(&c->view, hello->node_id);
        return LINK_SERVER_REPLACED;
    }
    if (row->replaced_by !=
        0) /* another machine has its place; it stops, and keeps its files */
        return LINK_SERVER_REMOVED;
    cluster_note_diverged(c, hello->node_id, stated->boot_id);
    return LINK_SERVER_DIVERGED;
}

void cluster_judge_state_history(struct cluster *c)
{
    const struct replica_group *group = &c->group;
    Link__History stated = LINK__HISTORY__INIT;
    stated.index = group->history.index;
    stated.term = group->history.term;
    stated.is_voter = group->history.is_voter;
    stated.partner = group->history.partner;
    stated.commit_index = group->history.commit_index;
    stated.generation = group->history.generation;
    stated.is_waiting = group->history.is_waiting;
    stated.digest = group->history.digest;
    stated.boot_id = group->boot_id;
    links_set_history(c->links, &stated);
    for (size_t i = 0; i < group->diverged_count; i++)
        cluster_note_diverged(c, group->diverged[i].node_id, group->diverged[i].boot_id);
    for (size_t i = 0; i < c->view.sighting_count; i++) {
        const struct node_view_sighting *seen = &c->view.sightings[i];
        if (seen->has_diverged &&
            node_view_has_left(&c->view, replica_view(c->replica), seen->id))
            node_view_forget_diverged(&c->view, seen->id);
    }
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
        cluster_note_diverged(c, peer, 0);
    else if (rc == ERR_FOREIGN || rc == ERR_REMOVED)
        replica_exclude(c->replica, rc == ERR_FOREIGN);
    else if (rc == ERR_CORRUPT && c->config.replaced && !cluster_is_only_member(c))
        c->config.replaced("its partner has taken over, or data_dir is from before this node "
                           "last joined again",
                           c->config.arg);
}
