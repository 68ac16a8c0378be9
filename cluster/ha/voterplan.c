/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/ha/voterplan.h"

#include <assert.h>
#include <string.h>

/* A set of nodes is a uint32_t: bit i stands for nodes[i]. */
_Static_assert(VOTERPLAN_NODES_MAX <= 32, "a bit for each node");

enum { VOTERPLAN_VOTERS_MAX = 5, VOTERPLAN_SPREAD_FROM = 5 /* nodes */ };

static const struct voterplan_step voterplan_nothing = {VOTERPLAN_NOTHING, 0};

/* ---- Node properties --------------------------------------------------------------------- */

static const struct voterplan_node *voterplan_find(const struct voterplan *p, uint64_t id)
{
    for (size_t i = 0; i < p->node_count; i++)
        if (p->nodes[i].id == id)
            return &p->nodes[i];
    return NULL;
}

static bool voterplan_is_voter(const struct voterplan *p, uint64_t id)
{
    const struct membership_member *m = membership_find(p->members, id);
    return m && m->role == MEMBERSHIP_VOTER;
}

static bool voterplan_is_alive(const struct voterplan *p, uint64_t id)
{
    const struct voterplan_node *node = voterplan_find(p, id);
    return id == p->leader || (node && node->is_alive);
}

/* Whether the node is a live full node, which has the state and can become leader. */
static bool voterplan_is_copy(const struct voterplan *p, uint64_t id)
{
    const struct voterplan_node *node = voterplan_find(p, id);
    return node && !node->is_witness && voterplan_is_alive(p, id);
}

static bool voterplan_is_gone(const struct voterplan *p, const struct voterplan_node *node)
{
    return !voterplan_is_alive(p, node->id) && node->since_ms != 0 &&
           p->now_ms - node->since_ms >= p->grace_ms;
}

/* Whether the node is reliable enough to vote. The grace and settle times keep a flapping node
 * from causing membership changes. */
static bool voterplan_is_sound(const struct voterplan *p, const struct voterplan_node *node)
{
    if (voterplan_is_voter(p, node->id))
        return !voterplan_is_gone(p, node);
    return node->is_alive &&
           (node->since_ms == 0 || p->now_ms - node->since_ms >= p->settle_ms);
}

/* ---- Choosing the voters ----------------------------------------------------------------- */

static bool voterplan_is_candidate(const struct voterplan *p, const struct voterplan_node *node)
{
    return !node->is_removed &&
           (voterplan_is_voter(p, node->id) || voterplan_is_sound(p, node));
}

static size_t voterplan_size(uint32_t set)
{
    return (size_t)__builtin_popcount(set);
}

/* How many nodes of the set are in this node's redundancy group; 0 if it has none. */
static size_t voterplan_count_group(const struct voterplan *p, uint32_t set,
                                    const struct voterplan_node *node)
{
    size_t count = 0;

    for (size_t i = 0; i < p->node_count && node->group[0]; i++)
        count += (set >> i & 1) && strcmp(p->nodes[i].group, node->group) == 0;
    return count;
}

static size_t voterplan_count_sound(const struct voterplan *p, uint32_t set)
{
    size_t count = 0;

    for (size_t i = 0; i < p->node_count; i++)
        count += (set >> i & 1) && voterplan_is_sound(p, &p->nodes[i]);
    return count;
}

/* Higher is better. In order of importance: reliable, a full node, already a voter, the
 * leader. */
static unsigned voterplan_rank(const struct voterplan *p, const struct voterplan_node *node)
{
    return (unsigned)voterplan_is_sound(p, node) << 3 | (unsigned)!node->is_witness << 2 |
           (unsigned)voterplan_is_voter(p, node->id) << 1 | (node->id == p->leader);
}

static bool voterplan_is_better(const struct voterplan *p, uint32_t chosen,
                                const struct voterplan_node *a, const struct voterplan_node *b)
{
    const unsigned rank_a = voterplan_rank(p, a), rank_b = voterplan_rank(p, b);
    if (rank_a != rank_b)
        return rank_a > rank_b;
    const size_t group_a = voterplan_count_group(p, chosen, a);
    const size_t group_b = voterplan_count_group(p, chosen, b);
    return group_a != group_b ? group_a < group_b : a->id < b->id;
}

/* The best `count` candidates, at most group_max per group; fewer if there are not enough. */
static uint32_t voterplan_choose(const struct voterplan *p, size_t count, size_t group_max)
{
    uint32_t chosen = 0;

    while (voterplan_size(chosen) < count) {
        const struct voterplan_node *best = NULL;
        for (size_t i = 0; i < p->node_count; i++) {
            const struct voterplan_node *node = &p->nodes[i];
            if (!(chosen >> i & 1) && voterplan_is_candidate(p, node) &&
                voterplan_count_group(p, chosen, node) < group_max &&
                (!best || voterplan_is_better(p, chosen, node, best)))
                best = node;
        }
        if (!best)
            break;
        chosen |= (uint32_t)1 << (best - p->nodes);
    }
    return chosen;
}

/* Chooses voters so that no redundancy group has a majority, using fewer voters if necessary.
 * Returns the empty set if that would put an unreliable voter in place of a reliable one. */
static uint32_t voterplan_spread(const struct voterplan *p, uint32_t unspread)
{
    const size_t sound = voterplan_count_sound(p, unspread);

    for (size_t count = voterplan_size(unspread); count >= 3; count -= 2) {
        const uint32_t chosen = voterplan_choose(p, count, (count - 1) / 2);
        if (voterplan_size(chosen) == count &&
            voterplan_count_sound(p, chosen) >= (sound < count ? sound : count))
            return chosen;
    }
    return 0;
}

static uint32_t voterplan_goal(const struct voterplan *p)
{
    size_t nodes = 0, count = 0;

    for (size_t i = 0; i < p->node_count; i++) {
        nodes += !p->nodes[i].is_removed;
        count += voterplan_is_candidate(p, &p->nodes[i]);
    }
    if (count > VOTERPLAN_VOTERS_MAX)
        count = VOTERPLAN_VOTERS_MAX;
    if (count > 2 && count % 2 == 0)
        count--;
    const uint32_t best = voterplan_choose(p, count, SIZE_MAX);
    const uint32_t spread = nodes >= VOTERPLAN_SPREAD_FROM ? voterplan_spread(p, best) : best;
    return spread ? spread : best;
}

static bool voterplan_is_goal(const struct voterplan *p, uint32_t goal, uint64_t id)
{
    const struct voterplan_node *node = voterplan_find(p, id);
    return node && (goal >> (node - p->nodes) & 1);
}

/* ---- Steps ------------------------------------------------------------------------------ */

/* Whether the live voters are a majority after removing the voter `without` (0: none). */
static bool voterplan_has_quorum(const struct voterplan *p, uint64_t without)
{
    size_t voters = 0, living = 0;

    for (size_t i = 0; i < p->members->count; i++) {
        const struct membership_member *m = &p->members->members[i];
        if (m->role != MEMBERSHIP_VOTER || m->id == without)
            continue;
        voters++;
        living += voterplan_is_alive(p, m->id);
    }
    return living > voters / 2;
}

/* Whether a voter other than `without` is a live full node. */
static bool voterplan_has_copy(const struct voterplan *p, uint64_t without)
{
    for (size_t i = 0; i < p->members->count; i++) {
        const struct membership_member *m = &p->members->members[i];
        if (m->role == MEMBERSHIP_VOTER && m->id != without && voterplan_is_copy(p, m->id))
            return true;
    }
    return false;
}

static bool voterplan_can_leave(const struct voterplan *p, uint64_t id)
{
    return id != p->leader && voterplan_has_quorum(p, id) &&
           (!voterplan_is_copy(p, id) || voterplan_has_copy(p, id));
}

/* The successor for a leader that is a witness or was removed: a live full voter, preferably
 * one that has caught up. */
static const struct voterplan_node *voterplan_successor(const struct voterplan *p,
                                                        uint32_t goal)
{
    const struct voterplan_node *successor = NULL;
    unsigned successor_rank = 0;

    for (size_t i = 0; i < p->node_count; i++) {
        const struct voterplan_node *node = &p->nodes[i];
        const unsigned rank = 1 + (unsigned)node->is_caught_up * 2 + (goal >> i & 1);
        if (node->id != p->leader && !node->is_removed && voterplan_is_voter(p, node->id) &&
            voterplan_is_copy(p, node->id) && rank > successor_rank) {
            successor = node;
            successor_rank = rank;
        }
    }
    return successor;
}

/* Removes non-voters that are no longer in the node table, and adds new nodes as standbys. */
static struct voterplan_step voterplan_tidy(const struct voterplan *p)
{
    for (size_t i = 0; i < p->members->count; i++) {
        const struct membership_member *m = &p->members->members[i];
        const struct voterplan_node *node = voterplan_find(p, m->id);
        if (m->role != MEMBERSHIP_VOTER && (!node || node->is_removed))
            return (struct voterplan_step){VOTERPLAN_REMOVE, m->id};
    }
    for (size_t i = 0; i < p->node_count; i++) {
        const struct membership_member *m = membership_find(p->members, p->nodes[i].id);
        if (!p->nodes[i].is_removed && (!m || m->role == MEMBERSHIP_SPARE))
            return (struct voterplan_step){VOTERPLAN_ADD, p->nodes[i].id};
    }
    return voterplan_nothing;
}

/* The next node to promote, preferably one that has caught up; NULL if there is none. */
static const struct voterplan_node *voterplan_choose_promotee(const struct voterplan *p,
                                                              uint32_t goal)
{
    const struct voterplan_node *promotee = NULL;

    for (size_t i = 0; i < p->node_count; i++) {
        const struct voterplan_node *node = &p->nodes[i];
        if ((goal >> i & 1) && !voterplan_is_voter(p, node->id) &&
            (!promotee || (node->is_caught_up && !promotee->is_caught_up)))
            promotee = node;
    }
    return promotee;
}

/* Demotes or removes a voter that is not in the goal set, dead ones first. If the quorum
 * depends on all of those, it demotes a dead voter of the goal set instead. */
static struct voterplan_step voterplan_drop(const struct voterplan *p, uint32_t goal)
{
    uint64_t leaving = 0, dead = 0;
    bool is_blocked = false;

    for (size_t i = 0; i < p->members->count; i++) {
        const struct membership_member *m = &p->members->members[i];
        const struct voterplan_node *node = voterplan_find(p, m->id);
        if (m->role != MEMBERSHIP_VOTER)
            continue;
        if (voterplan_is_goal(p, goal, m->id))
            dead = voterplan_is_gone(p, node) ? m->id : dead;
        else if (!voterplan_can_leave(p, m->id))
            is_blocked = is_blocked || m->id != p->leader;
        else if (leaving == 0 || !voterplan_is_alive(p, m->id))
            leaving = m->id;
    }
    if (leaving == 0)
        leaving = is_blocked ? dead : 0;
    if (leaving == 0)
        return voterplan_nothing;
    const struct voterplan_node *node = voterplan_find(p, leaving);
    const bool is_ours = node && !node->is_removed;
    return (struct voterplan_step){is_ours ? VOTERPLAN_DEMOTE : VOTERPLAN_REMOVE, leaving};
}

struct voterplan_step voterplan_next(const struct voterplan *p)
{
    assert(p->node_count <= VOTERPLAN_NODES_MAX);
    if (p->is_changing || !voterplan_has_quorum(p, 0))
        return voterplan_nothing;
    const uint32_t goal = voterplan_goal(p);

    const struct voterplan_node *leader = voterplan_find(p, p->leader);
    if (!leader || leader->is_witness || leader->is_removed) {
        const struct voterplan_node *successor = voterplan_successor(p, goal);
        if (successor && successor->is_caught_up)
            return (struct voterplan_step){VOTERPLAN_TRANSFER, successor->id};
        if (successor) /* about to catch up: another step would only delay the transfer */
            return voterplan_nothing;
    }
    struct voterplan_step step = voterplan_tidy(p);
    if (step.action != VOTERPLAN_NOTHING)
        return step;

    const struct voterplan_node *promotee = voterplan_choose_promotee(p, goal);
    if (promotee && !promotee->is_caught_up)
        return (struct voterplan_step){VOTERPLAN_CATCH_UP, promotee->id};
    /* To move a vote, demote first and then promote. The voter count is even in between, but
     * only briefly, because the new voter has already caught up. */
    if (!promotee || membership_voter_count(p->members) >= voterplan_size(goal)) {
        step = voterplan_drop(p, goal);
        if (step.action != VOTERPLAN_NOTHING)
            return step;
    }
    return promotee ? (struct voterplan_step){VOTERPLAN_PROMOTE, promotee->id}
                    : voterplan_nothing;
}
