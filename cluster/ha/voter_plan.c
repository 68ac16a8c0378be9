/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/ha/voter_plan.h"

#include <assert.h>
#include <string.h>

/* A set of nodes is a uint32_t: bit i stands for nodes[i]. */
static_assert(VOTER_PLAN_NODES_MAX <= 32, "a bit for each node");

enum { VOTER_PLAN_VOTERS_MAX = 5, VOTER_PLAN_SPREAD_FROM = 5 /* nodes */ };

static const struct voter_plan_step voter_plan_nothing = {VOTER_PLAN_NOTHING, 0};

/* ---- Node properties --------------------------------------------------------------------- */

static const struct voter_plan_node *voter_plan_find(const struct voter_plan *p, uint64_t id)
{
    for (size_t i = 0; i < p->node_count; i++)
        if (p->nodes[i].id == id)
            return &p->nodes[i];
    return NULL;
}

static bool voter_plan_is_voter(const struct voter_plan *p, uint64_t id)
{
    return membership_is_voter(p->members, id);
}

static bool voter_plan_is_alive(const struct voter_plan *p, uint64_t id)
{
    const struct voter_plan_node *node = voter_plan_find(p, id);
    return id == p->leader || (node && node->is_alive);
}

/* Whether the node is a live full node, which has the state and can become leader. */
static bool voter_plan_is_copy(const struct voter_plan *p, uint64_t id)
{
    const struct voter_plan_node *node = voter_plan_find(p, id);
    return node && !node->is_witness && voter_plan_is_alive(p, id);
}

static bool voter_plan_is_gone(const struct voter_plan *p, const struct voter_plan_node *node)
{
    return !voter_plan_is_alive(p, node->id) && node->since_ms != 0 &&
           p->now_ms - node->since_ms >= p->grace_ms;
}

/* Whether the node is reliable enough to vote. The grace and settle times keep a flapping node
 * from causing membership changes. */
static bool voter_plan_is_sound(const struct voter_plan *p, const struct voter_plan_node *node)
{
    if (voter_plan_is_voter(p, node->id))
        return !voter_plan_is_gone(p, node);
    return node->is_alive && !node->is_stopping &&
           (node->since_ms == 0 || p->node_count == 2 ||
            p->now_ms - node->since_ms >= p->settle_ms);
}

/* ---- Sites ------------------------------------------------------------------------------- */

static bool voter_plan_is_in(const struct voter_plan_node *node, const char *site)
{
    return strcmp(node->site ? node->site : "", site ? site : "") == 0;
}

static bool voter_plan_is_preferred(const struct voter_plan *p,
                                    const struct voter_plan_node *node)
{
    return p->leader_site && p->leader_site[0] && voter_plan_is_in(node, p->leader_site);
}

/* The nodes in this node's site. */
static uint32_t voter_plan_site(const struct voter_plan *p, const struct voter_plan_node *node)
{
    uint32_t set = 0;

    for (size_t i = 0; i < p->node_count; i++)
        set |= (uint32_t)voter_plan_is_in(&p->nodes[i], node->site) << i;
    return set;
}

static bool voter_plan_has_sites(const struct voter_plan *p)
{
    const struct voter_plan_node *first = NULL;

    for (size_t i = 0; i < p->node_count; i++) {
        if (p->nodes[i].is_removed)
            continue;
        if (first && !voter_plan_is_in(&p->nodes[i], first->site))
            return true;
        first = &p->nodes[i];
    }
    return false;
}

static size_t voter_plan_size(uint32_t set)
{
    return (size_t)__builtin_popcount(set);
}

/* The number of sites without which the nodes of `up` are no majority of the voters. */
static size_t voter_plan_count_indispensable(const struct voter_plan *p, uint32_t voters,
                                             uint32_t up)
{
    uint32_t seen = 0;
    size_t count = 0;

    for (size_t i = 0; i < p->node_count; i++) {
        const uint32_t site = voter_plan_site(p, &p->nodes[i]);
        count += !(seen & site) &&
                 voter_plan_size(voters & up & ~site) <= voter_plan_size(voters) / 2;
        seen |= site;
    }
    return count;
}

/* ---- Choosing the voters ----------------------------------------------------------------- */

static bool voter_plan_is_candidate(const struct voter_plan *p,
                                    const struct voter_plan_node *node)
{
    return !node->is_removed &&
           (voter_plan_is_voter(p, node->id) || voter_plan_is_sound(p, node));
}

/* How many nodes of the set are in this node's redundancy group; 0 if it has none. */
static size_t voter_plan_count_group(const struct voter_plan *p, uint32_t set,
                                     const struct voter_plan_node *node)
{
    size_t count = 0;

    for (size_t i = 0; i < p->node_count && node->group[0]; i++)
        count += (set >> i & 1) && strcmp(p->nodes[i].group, node->group) == 0;
    return count;
}

static size_t voter_plan_count_sound(const struct voter_plan *p, uint32_t set)
{
    size_t count = 0;

    for (size_t i = 0; i < p->node_count; i++)
        count += (set >> i & 1) && voter_plan_is_sound(p, &p->nodes[i]);
    return count;
}

/* The round in which a node gets a vote: the number of chosen nodes in its site. Witnesses come
 * last once a further one would make them a majority of `count`, which could accept no change.
 */
static size_t voter_plan_round(const struct voter_plan *p, uint32_t chosen, size_t count,
                               const struct voter_plan_node *node)
{
    size_t witnesses = 1;

    for (size_t i = 0; i < p->node_count; i++)
        witnesses += (chosen >> i & 1) && p->nodes[i].is_witness;
    if (node->is_witness && witnesses > count / 2)
        return VOTER_PLAN_VOTERS_MAX;
    return voter_plan_size(chosen & voter_plan_site(p, node));
}

/* Higher is better. In order of importance: reliable, in an early round, a full node, in the
 * preferred site, already a voter, alive, the leader. Rounds and liveness count only with
 * sites. */
static unsigned voter_plan_rank(const struct voter_plan *p, uint32_t chosen, size_t count,
                                const struct voter_plan_node *node)
{
    const bool has_sites = voter_plan_has_sites(p);
    const size_t round = has_sites ? voter_plan_round(p, chosen, count, node) : 0;
    return (unsigned)voter_plan_is_sound(p, node) << 8 |
           (unsigned)(VOTER_PLAN_VOTERS_MAX - round) << 5 | (unsigned)!node->is_witness << 4 |
           (unsigned)voter_plan_is_preferred(p, node) << 3 |
           (unsigned)voter_plan_is_voter(p, node->id) << 2 |
           (unsigned)(has_sites && voter_plan_is_alive(p, node->id)) << 1 |
           (node->id == p->leader);
}

static bool voter_plan_is_better(const struct voter_plan *p, uint32_t chosen, size_t count,
                                 const struct voter_plan_node *a,
                                 const struct voter_plan_node *b)
{
    const unsigned rank_a = voter_plan_rank(p, chosen, count, a);
    const unsigned rank_b = voter_plan_rank(p, chosen, count, b);
    if (rank_a != rank_b)
        return rank_a > rank_b;
    const size_t group_a = voter_plan_count_group(p, chosen, a);
    const size_t group_b = voter_plan_count_group(p, chosen, b);
    return group_a != group_b ? group_a < group_b : a->id < b->id;
}

/* The best `count` candidates, at most group_max per group; fewer if there are not enough. */
static uint32_t voter_plan_choose(const struct voter_plan *p, size_t count, size_t group_max)
{
    uint32_t chosen = 0;

    while (voter_plan_size(chosen) < count) {
        const struct voter_plan_node *best = NULL;
        for (size_t i = 0; i < p->node_count; i++) {
            const struct voter_plan_node *node = &p->nodes[i];
            if (!(chosen >> i & 1) && voter_plan_is_candidate(p, node) &&
                voter_plan_count_group(p, chosen, node) < group_max &&
                (!best || voter_plan_is_better(p, chosen, count, node, best)))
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
static uint32_t voter_plan_spread(const struct voter_plan *p, uint32_t unspread)
{
    const size_t sound = voter_plan_count_sound(p, unspread);

    for (size_t count = voter_plan_size(unspread); count >= 3; count -= 2) {
        const uint32_t chosen = voter_plan_choose(p, count, (count - 1) / 2);
        if (voter_plan_size(chosen) == count &&
            voter_plan_count_sound(p, chosen) >= MIN(sound, count))
            return chosen;
    }
    return 0;
}

/* Reduces five voters to three if only three are reliable, or survive the loss of any site. */
static uint32_t voter_plan_over_sites(const struct voter_plan *p, uint32_t best)
{
    const uint32_t three = voter_plan_choose(p, 3, SIZE_MAX);

    if (voter_plan_size(best) <= 3 || voter_plan_count_sound(p, three) < 3)
        return best;
    return voter_plan_count_sound(p, best) < voter_plan_size(best) ||
                   (voter_plan_count_indispensable(p, best, best) > 0 &&
                    voter_plan_count_indispensable(p, three, three) == 0)
               ? three
               : best;
}

static uint32_t voter_plan_goal(const struct voter_plan *p)
{
    size_t nodes = 0, count = 0;

    for (size_t i = 0; i < p->node_count; i++) {
        nodes += !p->nodes[i].is_removed;
        count += voter_plan_is_candidate(p, &p->nodes[i]);
    }
    if (count > VOTER_PLAN_VOTERS_MAX)
        count = VOTER_PLAN_VOTERS_MAX;
    if (count > 2 && count % 2 == 0)
        count--;
    const uint32_t best = voter_plan_choose(p, count, SIZE_MAX);
    if (voter_plan_has_sites(p))
        return voter_plan_over_sites(p, best);
    const uint32_t spread = nodes >= VOTER_PLAN_SPREAD_FROM ? voter_plan_spread(p, best) : best;
    return spread ? spread : best;
}

static bool voter_plan_is_goal(const struct voter_plan *p, uint32_t goal, uint64_t id)
{
    const struct voter_plan_node *node = voter_plan_find(p, id);
    return node && (goal >> (node - p->nodes) & 1);
}

/* ---- Steps ------------------------------------------------------------------------------ */

/* Whether the live voters are a majority after removing the voter `without` (0: none). */
static bool voter_plan_has_quorum(const struct voter_plan *p, uint64_t without)
{
    size_t voters = 0, living = 0;

    for (size_t i = 0; i < p->members->count; i++) {
        const struct membership_member *m = &p->members->members[i];
        if (m->role != MEMBERSHIP_VOTER || m->id == without)
            continue;
        voters++;
        living += voter_plan_is_alive(p, m->id);
    }
    return living > voters / 2;
}

/* Whether a voter other than `without` is a live full node. */
static bool voter_plan_has_copy(const struct voter_plan *p, uint64_t without)
{
    for (size_t i = 0; i < p->members->count; i++) {
        const struct membership_member *m = &p->members->members[i];
        if (m->role == MEMBERSHIP_VOTER && m->id != without && voter_plan_is_copy(p, m->id))
            return true;
    }
    return false;
}

static bool voter_plan_can_leave(const struct voter_plan *p, uint64_t id)
{
    return id != p->leader && voter_plan_has_quorum(p, id) &&
           (!voter_plan_is_copy(p, id) || voter_plan_has_copy(p, id));
}

/* The successor for a leader that is a witness or was removed: a live full voter, preferably
 * one that has caught up. */
static const struct voter_plan_node *voter_plan_successor(const struct voter_plan *p,
                                                          uint32_t goal)
{
    const struct voter_plan_node *successor = NULL;
    unsigned successor_rank = 0;

    for (size_t i = 0; i < p->node_count; i++) {
        const struct voter_plan_node *node = &p->nodes[i];
        const unsigned rank = 1 + (unsigned)node->is_caught_up * 4 + (goal >> i & 1) * 2 +
                              voter_plan_is_preferred(p, node);
        if (node->id != p->leader && !node->is_removed && voter_plan_is_voter(p, node->id) &&
            voter_plan_is_copy(p, node->id) && rank > successor_rank) {
            successor = node;
            successor_rank = rank;
        }
    }
    return successor;
}

/* Removes non-voters that are no longer in the node table, and adds new nodes as standbys. */
static struct voter_plan_step voter_plan_tidy(const struct voter_plan *p)
{
    for (size_t i = 0; i < p->members->count; i++) {
        const struct membership_member *m = &p->members->members[i];
        const struct voter_plan_node *node = voter_plan_find(p, m->id);
        if (m->role != MEMBERSHIP_VOTER && (!node || node->is_removed))
            return (struct voter_plan_step){VOTER_PLAN_REMOVE, m->id};
    }
    for (size_t i = 0; i < p->node_count; i++) {
        const struct membership_member *m = membership_find(p->members, p->nodes[i].id);
        if (!p->nodes[i].is_removed && (!m || m->role == MEMBERSHIP_SPARE))
            return (struct voter_plan_step){VOTER_PLAN_ADD, p->nodes[i].id};
    }
    return voter_plan_nothing;
}

/* The next node to promote, preferably one that has caught up; NULL if there is none. */
static const struct voter_plan_node *voter_plan_choose_promotee(const struct voter_plan *p,
                                                                uint32_t goal)
{
    const struct voter_plan_node *promotee = NULL;

    for (size_t i = 0; i < p->node_count; i++) {
        const struct voter_plan_node *node = &p->nodes[i];
        if ((goal >> i & 1) && !voter_plan_is_voter(p, node->id) &&
            (!promotee || (node->is_caught_up && !promotee->is_caught_up)))
            promotee = node;
    }
    return promotee;
}

static struct voter_plan_step voter_plan_dismiss(const struct voter_plan *p, uint64_t id)
{
    const struct voter_plan_node *node = voter_plan_find(p, id);
    const bool is_ours = node && !node->is_removed;
    return (struct voter_plan_step){is_ours ? VOTER_PLAN_DEMOTE : VOTER_PLAN_REMOVE, id};
}

/* Demotes or removes a voter that is not in the goal set, dead ones first. If the quorum
 * depends on all of those, it demotes a dead voter of the goal set instead. */
static struct voter_plan_step voter_plan_drop(const struct voter_plan *p, uint32_t goal)
{
    uint64_t leaving = 0, dead = 0;
    bool is_blocked = false;

    for (size_t i = 0; i < p->members->count; i++) {
        const struct membership_member *m = &p->members->members[i];
        const struct voter_plan_node *node = voter_plan_find(p, m->id);
        if (m->role != MEMBERSHIP_VOTER)
            continue;
        if (voter_plan_is_goal(p, goal, m->id))
            dead = voter_plan_is_gone(p, node) ? m->id : dead;
        else if (!voter_plan_can_leave(p, m->id))
            is_blocked = is_blocked || m->id != p->leader;
        else if (leaving == 0 || !voter_plan_is_alive(p, m->id))
            leaving = m->id;
    }
    if (leaving == 0)
        leaving = is_blocked ? dead : 0;
    return leaving ? voter_plan_dismiss(p, leaving) : voter_plan_nothing;
}

/* Replaces a step by another one towards the goal, if that leaves fewer sites indispensable.
 * The new voters first catch up, so that the steps follow each other quickly. */
static struct voter_plan_step voter_plan_safest(const struct voter_plan *p, uint32_t goal,
                                                struct voter_plan_step step)
{
    uint32_t voters = 0, up = 0;
    size_t best = SIZE_MAX;

    for (size_t i = 0; i < p->node_count; i++) {
        voters |= (uint32_t)voter_plan_is_voter(p, p->nodes[i].id) << i;
        up |= (uint32_t)voter_plan_is_alive(p, p->nodes[i].id) << i;
    }
    const uint64_t usual = step.node;
    for (size_t i = 0; i < p->node_count; i++) {
        const struct voter_plan_node *node = &p->nodes[i];
        const uint32_t bit = (uint32_t)1 << i;
        if (!((voters ^ goal) & bit) || (voters & bit && !voter_plan_can_leave(p, node->id)))
            continue;
        if (goal & bit && !node->is_caught_up)
            return (struct voter_plan_step){VOTER_PLAN_CATCH_UP, node->id};
        const size_t risk =
            voter_plan_count_indispensable(p, voters ^ bit, up) * 2 + (node->id != usual);
        if (risk >= best)
            continue;
        best = risk;
        step = goal & bit ? (struct voter_plan_step){VOTER_PLAN_PROMOTE, node->id}
                          : voter_plan_dismiss(p, node->id);
    }
    return step;
}

static bool voter_plan_are_all_alive(const struct voter_plan *p)
{
    for (size_t i = 0; i < p->members->count; i++) {
        const struct membership_member *m = &p->members->members[i];
        if (m->role == MEMBERSHIP_VOTER && !voter_plan_is_alive(p, m->id))
            return false;
    }
    return true;
}

static struct voter_plan_step voter_plan_change(const struct voter_plan *p, uint32_t goal)
{
    const struct voter_plan_node *promotee = voter_plan_choose_promotee(p, goal);
    if (promotee && !promotee->is_caught_up)
        return (struct voter_plan_step){VOTER_PLAN_CATCH_UP, promotee->id};
    /* To move a vote, demote first and then promote. The voter count is even in between, but
     * only briefly, because the new voter has already caught up. Three live voters promote
     * first, because two would not survive the loss of one. */
    const size_t count = membership_voter_count(p->members);
    if (!promotee ||
        (count >= voter_plan_size(goal) && !(count == 3 && voter_plan_are_all_alive(p)))) {
        const struct voter_plan_step step = voter_plan_drop(p, goal);
        if (step.action != VOTER_PLAN_NOTHING)
            return step;
    }
    return promotee ? (struct voter_plan_step){VOTER_PLAN_PROMOTE, promotee->id}
                    : voter_plan_nothing;
}

/* Hands over to the preferred site. */
static struct voter_plan_step voter_plan_prefer(const struct voter_plan *p,
                                                const struct voter_plan_node *leader)
{
    for (size_t i = 0; leader && !voter_plan_is_preferred(p, leader) && i < p->node_count;
         i++) {
        const struct voter_plan_node *node = &p->nodes[i];
        if (voter_plan_is_preferred(p, node) && node->is_steady && !node->is_removed &&
            voter_plan_is_voter(p, node->id) && voter_plan_is_copy(p, node->id))
            return (struct voter_plan_step){VOTER_PLAN_TRANSFER, node->id};
    }
    return voter_plan_nothing;
}

struct voter_plan_step voter_plan_next(const struct voter_plan *p)
{
    assert(p->node_count <= VOTER_PLAN_NODES_MAX);
    if (p->is_changing || !voter_plan_has_quorum(p, 0))
        return voter_plan_nothing;
    const uint32_t goal = voter_plan_goal(p);

    const struct voter_plan_node *leader = voter_plan_find(p, p->leader);
    if (!leader || leader->is_witness || leader->is_removed) {
        const struct voter_plan_node *successor = voter_plan_successor(p, goal);
        if (successor && successor->is_caught_up)
            return (struct voter_plan_step){VOTER_PLAN_TRANSFER, successor->id};
        if (successor) /* about to catch up: another step would only delay the transfer */
            return voter_plan_nothing;
    }
    struct voter_plan_step step = voter_plan_tidy(p);
    if (step.action != VOTER_PLAN_NOTHING)
        return step;
    step = voter_plan_change(p, goal);
    if (step.action == VOTER_PLAN_NOTHING)
        return voter_plan_prefer(p, leader);
    return voter_plan_has_sites(p) ? voter_plan_safest(p, goal, step) : step;
}
