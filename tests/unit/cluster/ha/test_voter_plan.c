/* SPDX-License-Identifier: Apache-2.0 */
/* Voter selection. A cluster is written as one line with a word for each node, leader first:
 *
 *   the id; then V voter, S standby, P spare or - not a member; then any of
 *   d dead for long   j just died   n dead since an unknown time
 *   r just recovered   b its log is behind   q stopping
 *   w witness   x removed from the node table   @G in group G   /S in site S
 *   s steady: healthy for long. The leader prefers site p. */
#include "tests/support/unit.h"

#include <stdio.h>

#include "base/sys/prng.h"
#include "base/util/strbuf.h"
#include "cluster/ha/voter_plan.h"

enum { NOW = 1000000, GRACE = 300000, SETTLE = 60000, STEPS_MAX = 64, ROUNDS = 20000 };

struct world {
    struct voter_plan_node nodes[VOTER_PLAN_NODES_MAX];
    char groups[VOTER_PLAN_NODES_MAX][2], sites[VOTER_PLAN_NODES_MAX][2];
    struct membership members;
    struct voter_plan plan;
};

static void world_plan(struct world *w, size_t count, uint64_t leader)
{
    w->plan = (struct voter_plan){.nodes = w->nodes,
                                  .node_count = count,
                                  .members = &w->members,
                                  .leader = leader,
                                  .leader_site = "p",
                                  .now_ms = NOW,
                                  .grace_ms = GRACE,
                                  .settle_ms = SETTLE};
}

static void world_flag(struct voter_plan_node *node, char flag)
{
    node->is_witness = node->is_witness || flag == 'w';
    node->is_removed = node->is_removed || flag == 'x';
    node->is_stopping = node->is_stopping || flag == 'q';
    node->is_steady = node->is_steady || flag == 's';
    node->is_caught_up = node->is_caught_up && flag != 'b';
    if (flag == 'd' || flag == 'j' || flag == 'n')
        node->is_alive = false;
    if (flag == 'd')
        node->since_ms = NOW - GRACE;
    if (flag == 'j')
        node->since_ms = NOW - GRACE + 1;
    if (flag == 'r')
        node->since_ms = NOW - SETTLE + 1;
}

static void world_parse(struct world *w, const char *text)
{
    static const char roles[] = "SVP"; /* in the order of the enum */
    size_t count = 0;

    *w = (struct world){.members = {.count = 0}};
    while (*text) {
        struct voter_plan_node *node = &w->nodes[count];
        char *site = w->sites[count], *group = w->groups[count++];
        *node = (struct voter_plan_node){.id = (uint64_t)(text[0] - '0'),
                                         .group = group,
                                         .site = site,
                                         .is_alive = true,
                                         .is_caught_up = true};
        const char *role = strchr(roles, text[1]);
        if (role)
            assert_int_equal(
                membership_set(&w->members, node->id, (enum membership_role)(role - roles)), 0);
        for (text += 2; *text && *text != ' '; text++) {
            if (*text == '@')
                group[0] = *++text;
            else if (*text == '/')
                site[0] = *++text;
            else
                world_flag(node, *text);
        }
        text += *text == ' ';
    }
    world_plan(w, count, w->nodes[0].id);
}

static const char *step_text(struct voter_plan_step step)
{
    static char text[32];
    static const char *const words[] = {"nothing", "add",    "catch up", "promote",
                                        "demote",  "remove", "transfer"};
    (void)snprintf(text, sizeof(text), step.node ? "%s %d" : "%s", words[step.action],
                   (int)step.node);
    return text;
}

/* ---- One step --------------------------------------------------------------------------- */

static const struct step_case {
    const char *name, *cluster, *step;
} steps[] = {
    {"one node", "1V", "nothing"},
    {"a second joins", "1V 2-", "add 2"},
    {"the second catches up", "1V 2Sb", "catch up 2"},
    {"the second is promoted", "1V 2S", "promote 2"},
    {"the second need not settle", "1V 2Sr", "promote 2"},
    {"a stopping node is not promoted", "1V 2Sq", "nothing"},
    {"the last voter keeps its vote", "1Vq 2Sj", "nothing"},
    {"a spare becomes a standby first", "1V 2P", "add 2"},
    {"three voters", "1V 2V 3V", "nothing"},
    {"the fourth stays a standby", "1V 2V 3V 4S", "nothing"},
    {"an even number of voters is reduced", "1V 2V 3V 4V", "demote 4"},
    {"a caught-up standby is promoted first", "1V 2V 3V 4Sb 5S", "promote 5"},
    {"a dead node is not promoted", "1V 2V 3V 4Sd 5S", "nothing"},

    {"a voter has just died", "1V 2V 3Vj 4S", "nothing"},
    {"a voter has not been seen yet", "1V 2V 3Vn 4S", "nothing"},
    {"a voter is dead: a standby catches up", "1V 2V 3Vd 4Sb", "catch up 4"},
    {"a voter is dead: it is demoted", "1V 2V 3Vd 4S", "demote 3"},
    {"a voter is dead: the standby is promoted", "1V 2V 3Sd 4S", "promote 4"},
    {"a voter is dead, and there is no standby", "1V 2V 3Vd", "nothing"},
    {"a voter is dead, and so is the standby", "1V 2V 3Vd 4Sd", "nothing"},
    {"the standby has just come back", "1V 2V 3Vd 4Sr", "nothing"},
    {"a voter has just come back", "1V 2V 3Vr 4S", "nothing"},
    {"a former voter is back, but there are enough voters", "1V 2V 3S 4V", "nothing"},

    {"a removed standby leaves", "1V 2Sx", "remove 2"},
    {"a removed voter leaves", "1V 2V 3Vx", "remove 3"},
    {"removed, never a member", "1V 2-x", "nothing"},
    {"a removed voter stays until others are promoted", "1V 2V 3Vx 4S 5S 6S", "promote 4"},
    {"a removed voter is needed for the majority", "1V 2Vx 3Vj", "nothing"},
    {"a dead voter is demoted before a removed one leaves", "1V 2Vx 3Vd", "demote 3"},
    {"a removed leader transfers leadership", "1Vx 2V 3V", "transfer 2"},
    {"a removed leader promotes a successor first", "1Vx 2S", "promote 2"},

    {"a witness votes if there is no other node", "1V 2V 3Sw", "promote 3"},
    {"a full node is preferred to a witness", "1V 2V 3Vw 4S", "promote 4"},
    {"and then replaces it", "1V 2V 3Vw 4V", "demote 3"},
    {"a witness is preferred to a dead node", "1V 2V 3Vd 4Sw", "demote 3"},
    {"a witness transfers leadership", "1Vw 2V 3V", "transfer 2"},
    {"leadership goes to a caught-up voter", "1Vw 2Vb 3V", "transfer 3"},
    {"leadership does not go to a witness", "1Vw 2Vw 3V", "transfer 3"},
    {"a transfer waits for a caught-up voter", "1Vw 2Vb 3Vj", "nothing"},
    {"the last full voter stays until another is promoted", "1Vw 2Vw 3Vx 4S", "promote 4"},

    {"five nodes: a pair with two of three votes", "1V@a 2V@a 3V@b 4Sd@b 5S", "promote 5"},
    {"and then gives one up", "1V@a 2V@a 3V@b 4Sd@b 5V", "demote 2"},
    {"a group with three of five votes", "1V@a 2V@a 3V@a 4V@b 5V@b 6S@c", "demote 3"},
    {"a dead voter is replaced before groups are balanced", "1V@a 2V@a 3V@b 4Vd 5Sd@b",
     "demote 4"},
    {"the groups cannot be balanced", "1V@a 2V@a 3V@a 4V@a 5V@b", "nothing"},
    {"four nodes: groups do not matter", "1V@a 2V@a 3V@b 4S@b", "nothing"},

    {"one site: as without sites", "1V/a 2V/a 3Vw/a 4S/a", "promote 4"},
    {"a witness in a third site keeps its vote", "1V/a 2V/b 3Vw/c 4S/a", "nothing"},
    {"both new voters catch up first", "1V/a 2V/b 3Vw/c 4S/a 5Sb/b", "catch up 5"},
    {"a site has just been lost", "1V/a 2V/a 3Vj/b 4Vj/b 5Vw/c 6S/a 7Sj/b", "nothing"},
    {"a lost site without a substitute", "1V/a 2Vd/b 3Vw/c", "nothing"},
    {"a site has just come back", "1V/a 2V/a 3Sr/b 4Sr/b 5Vw/c", "nothing"},
    {"promoting first is safer", "1V/a 2V/a 3V/b 4V/b 5Vx/c 6S/c", "promote 6"},
    {"the leader moves to the preferred site", "1V/a 2Vs/p 3Vws/c", "transfer 2"},
    {"not before that voter is steady", "1V/a 2V/p 3Vws/c", "nothing"},
    {"not to a witness", "1V/a 2Vs/b 3Vws/p", "nothing"},
    {"not to a standby", "1V/a 2V/p 3Vw/c 4Ss/p", "nothing"},
    {"not within that site", "1V/p 2Vs/p 3Vs/a", "nothing"},

    {"no majority is alive", "1V 2Vd 3Vd 4S 5S", "nothing"},
};

static void step_follows_the_rules(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(steps); i++) {
        struct world w;
        world_parse(&w, steps[i].cluster);
        const char *step = step_text(voter_plan_next(&w.plan));
        if (strcmp(step, steps[i].step) != 0)
            fail_msg("%s: %s: %s, not %s", steps[i].name, steps[i].cluster, step,
                     steps[i].step);
        w.plan.is_changing = true;
        assert_string_equal(step_text(voter_plan_next(&w.plan)), "nothing");
    }
}

/* ---- Many steps ------------------------------------------------------------------------- */

static struct voter_plan_node *world_node(struct world *w, uint64_t id)
{
    for (size_t i = 0; i < w->plan.node_count; i++)
        if (w->nodes[i].id == id)
            return &w->nodes[i];
    return NULL;
}

/* Applies a step as the leader's Raft core would, and checks its preconditions. */
static void world_step(struct world *w, struct voter_plan_step step)
{
    const struct membership before = w->members;
    const struct membership_member *m = membership_find(&before, step.node);
    struct voter_plan_node *node = world_node(w, step.node);

    switch (step.action) {
    case VOTER_PLAN_CATCH_UP:
        assert_true(m && m->role == MEMBERSHIP_STANDBY && node->is_alive);
        node->is_caught_up = true;
        return;
    case VOTER_PLAN_TRANSFER:
        assert_true(m && m->role == MEMBERSHIP_VOTER && node->is_alive && !node->is_witness);
        w->plan.leader = step.node;
        return;
    case VOTER_PLAN_PROMOTE:
        assert_true(m && m->role == MEMBERSHIP_STANDBY && node->is_caught_up && node->is_alive);
        (void)membership_set(&w->members, step.node, MEMBERSHIP_VOTER);
        break;
    case VOTER_PLAN_ADD:
    case VOTER_PLAN_DEMOTE:
        assert_int_equal(membership_set(&w->members, step.node, MEMBERSHIP_STANDBY), 0);
        break;
    case VOTER_PLAN_REMOVE:
        assert_int_equal(membership_remove(&w->members, step.node), 0);
        break;
    case VOTER_PLAN_NOTHING:
        fail();
    }
    assert_true(step.node != w->plan.leader);
    assert_true(membership_is_one_step(&before, &w->members));
}

struct tally {
    size_t voters, living, copies; /* copies: living full voters */
};

static struct tally world_tally(struct world *w)
{
    struct tally t = {0};
    for (size_t i = 0; i < w->members.count; i++) {
        const struct voter_plan_node *node = world_node(w, w->members.members[i].id);
        if (w->members.members[i].role != MEMBERSHIP_VOTER)
            continue;
        t.voters++;
        t.living += node && node->is_alive;
        t.copies += node && node->is_alive && !node->is_witness;
    }
    return t;
}

/* Follows the plan to its end. Returns NULL, or a description of the failure. */
static const char *world_run(struct world *w)
{
    struct tally before = world_tally(w);
    for (int i = 0; i < STEPS_MAX; i++) {
        const struct voter_plan_step step = voter_plan_next(&w->plan);
        if (step.action == VOTER_PLAN_NOTHING)
            return NULL;
        world_step(w, step);
        const struct tally now = world_tally(w);
        if (now.living <= now.voters / 2)
            return "the living voters have lost their majority";
        if (before.copies > 0 && now.copies == 0)
            return "no living full node is a voter any more";
        before = now;
    }
    return "the plan does not end";
}

static const struct end_case {
    const char *start;
    const char *voters; /* ids, in order */
} ends[] = {
    {"1V", "1"},
    {"1V 2-", "12"},
    {"1V 2- 3-", "123"},
    {"1V 2- 3- 4-", "123"},
    {"1V 2- 3- 4- 5-", "12345"},
    {"1V 2- 3- 4- 5- 6-", "12345"},
    {"1V 2- 3- 4- 5- 6- 7-", "12345"},
    {"1V@a 2-@a 3-@b 4-@b 5-@c 6-@c 7-", "12357"}, /* one of each group, and one more */
    {"1V 2V 3V 4V 5V 6Sx 7Vx", "12345"},
    {"1V 2V 3Vx 4-", "124"}, /* replaced */
    {"1V 2V 3V 4Vd 5Vd 6S 7S", "12367"},
    {"1V 2V 3V 4V 5Vx", "123"},
    {"1V 2V 3Vw 4- 5-", "12345"},
    {"1V/a 2V/a 3V/a 4V/b 5V/b 6S/b 7Sw/c", "12457"},
    {"1V/a 2S/a 3Vw/b 4Vw/c", "123"}, /* the witnesses get no majority */
    {"1V/a 2V/a 3V/a 4Vw/b 5Vw/c", "12345"},
    {"1V/a 2Vx/a 3Vj/b 4V/b 5Vw/c", "145"},            /* the live voter of a site stays */
    {"1V/a 2V/a 3V/a 4V/b 5Vw/c", "145"},              /* five would need site a */
    {"1V/a 2V/a 3S/a 4Vd/b 5Vd/b 6Sd/b 7Vw/c", "127"}, /* a site is lost */
    {"1V/a 2V/a 3S/a 4S/b 5S/b 6S/b 7Vw/c", "12457"},  /* and returns */
    {"1V/a 2V/a 3S/a 4Vd/b 5V/b 6S/b 7Vw/c", "12567"}, /* replaced within its site */
    {"1V/a 2V/a 3V/a 4V/p 5V/p 6S/p", "12456"}, /* the majority is at the leader's site */
};

static void plan_ends_with_the_expected_voters(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(ends); i++) {
        struct world w;
        char voters[16] = "";
        size_t size = 0;
        world_parse(&w, ends[i].start);
        assert_null(world_run(&w));
        for (uint64_t id = 1; id <= 9; id++) {
            const struct membership_member *m = membership_find(&w.members, id);
            if (m && m->role == MEMBERSHIP_VOTER)
                voters[size++] = (char)('0' + (char)id);
        }
        if (strcmp(voters, ends[i].voters) != 0)
            fail_msg("%s: voters %s", ends[i].start, voters);
    }
}

/* ---- Any state -------------------------------------------------------------------------- */

/* Appends a random node. Groups are pairs, as recommended, or random. */
static void add_random(struct prng *r, struct strbuf *out, int id, int death, bool has_pairs)
{
    static const char roles[] = "VVVSP-";
    strbuf_printf(out, "%s%d%c", id > 1 ? " " : "", id,
                  id == 1 ? 'V' : roles[prng_below(r, sizeof(roles) - 1)]);
    if (id > 1 && (int)prng_below(r, 8) < death)
        strbuf_add_byte(out, "djnr"[prng_below(r, 4)]);
    if (prng_below(r, 6) == 0)
        strbuf_add_byte(out, 'w');
    if (prng_below(r, 6) == 0)
        strbuf_add_byte(out, 'x');
    if (prng_below(r, 3) == 0 && id > 1)
        strbuf_add_byte(out, 'b');
    strbuf_printf(out, "@%c", 'a' + (has_pairs ? (id - 1) / 2 : (int)prng_below(r, 4)));
}

struct groups {
    size_t nodes[8], voters[8]; /* by the letter of the group */
    size_t count;               /* groups that have a node */
    size_t spread;              /* nodes, counting at most two in each group */
    size_t voters_max;
};

static struct groups world_groups(const struct world *w)
{
    struct groups g = {.count = 0};
    for (size_t i = 0; i < w->plan.node_count; i++) {
        const struct membership_member *m = membership_find(&w->members, w->nodes[i].id);
        const size_t group = (size_t)(w->nodes[i].group[0] - 'a');
        g.nodes[group] += !w->nodes[i].is_removed;
        g.voters[group] += m && m->role == MEMBERSHIP_VOTER;
    }
    for (size_t i = 0; i < COUNT_OF(g.nodes); i++) {
        g.count += g.nodes[i] > 0;
        g.spread += MIN(g.nodes[i], 2);
        g.voters_max = MAX(g.voters[i], g.voters_max);
    }
    return g;
}

static const char *check_voters(const struct world *w, size_t nodes, size_t voters)
{
    const struct groups g = world_groups(w);
    if (nodes < 5)
        return voters == (nodes == 4 ? 3 : nodes) ? NULL : "a wrong number of voters";
    if (g.count >= 3 && g.voters_max > voters / 2)
        return "one group has a majority";
    return voters == (g.spread >= 5 || g.count < 3 ? 5 : 3) ? NULL : "a wrong number of voters";
}

/* Checks the final configuration, which is predictable only if all nodes have long been
 * alive. */
static const char *check_end(struct world *w, bool has_pairs)
{
    size_t nodes = 0, full = 0, full_voters = 0;
    const struct tally t = world_tally(w);
    for (size_t i = 0; i < w->plan.node_count; i++) {
        const struct voter_plan_node *node = &w->nodes[i];
        const struct membership_member *m = membership_find(&w->members, node->id);
        if (!node->is_alive || node->since_ms != 0)
            return NULL;
        nodes += !node->is_removed;
        full += !node->is_removed && !node->is_witness;
        full_voters += m && m->role == MEMBERSHIP_VOTER && !node->is_witness;
    }
    if (full == 0)
        return NULL; /* the node table does not allow that */
    if (w->members.count != nodes)
        return "members are not the nodes of the table";
    if (has_pairs && full_voters != MIN(full, t.voters))
        return "a witness votes in the place of a full node";
    if (world_node(w, w->plan.leader)->is_witness)
        return "a witness is the leader";
    return check_voters(w, nodes, t.voters);
}

static void random_clusters_converge(void **state)
{
    (void)state;
    struct prng r;
    prng_seed(&r, 4);
    for (int round = 0; round < ROUNDS; round++) {
        struct strbuf text = {0};
        struct world w;
        const int count = 1 + (int)prng_below(&r, 9), death = (int)prng_below(&r, 5);
        const bool has_pairs = round % 2;
        for (int id = 1; id <= count; id++)
            add_random(&r, &text, id, death, has_pairs);
        world_parse(&w, strbuf_span(&text).ptr);
        for (size_t i = 0; i < w.plan.node_count; i++) /* a voter that lags will catch up */
            if (membership_find(&w.members, w.nodes[i].id) &&
                membership_find(&w.members, w.nodes[i].id)->role == MEMBERSHIP_VOTER)
                w.nodes[i].is_caught_up = true;
        const struct tally start = world_tally(&w);
        if (start.living > start.voters / 2) {
            const char *fault = world_run(&w);
            if (!fault)
                fault = check_end(&w, has_pairs);
            if (fault)
                fail_msg("%s: %s", text.data, fault);
        } else {
            assert_int_equal(voter_plan_next(&w.plan).action, VOTER_PLAN_NOTHING);
        }
        strbuf_done(&text);
    }
}

/* ---- Sites, against all possible sets of voters ------------------------------------------ */

enum { SITE_NODES_MAX = 7, SITE_ROUNDS = 3000, SITE_EVENTS = 8 };

static unsigned world_voters(const struct world *w)
{
    unsigned set = 0;
    for (size_t i = 0; i < w->plan.node_count; i++) {
        const struct membership_member *m = membership_find(&w->members, w->nodes[i].id);
        set |= (unsigned)(m && m->role == MEMBERSHIP_VOTER) << i;
    }
    return set;
}

/* The sites without which these voters have no quorum, as bits. */
static unsigned world_fatal_sites(const struct world *w, unsigned voters)
{
    unsigned fatal = 0;
    for (size_t lost = 0; lost < w->plan.node_count; lost++) {
        int left = 0;
        for (size_t i = 0; i < w->plan.node_count; i++)
            left += (voters >> i & 1) && w->nodes[i].is_alive &&
                    w->sites[i][0] != w->sites[lost][0];
        if (left <= __builtin_popcount(voters) / 2)
            fatal |= 1U << (w->sites[lost][0] - 'm');
    }
    return fatal;
}

static bool world_has_full_majority(const struct world *w, unsigned voters)
{
    int full = 0;
    for (size_t i = 0; i < w->plan.node_count; i++)
        full += (voters >> i & 1) && !w->nodes[i].is_witness;
    return full > __builtin_popcount(voters) / 2;
}

/* The most live voters, three or five and mostly full nodes, that survive the loss of any site;
 * or 0. */
static int world_best_count(const struct world *w, unsigned alive)
{
    int best = 0;
    for (unsigned set = 1; set <= alive; set++) {
        const int count = __builtin_popcount(set);
        if (!(set & ~alive) && (count == 3 || count == 5) && world_has_full_majority(w, set) &&
            !world_fatal_sites(w, set))
            best = MAX(best, count);
    }
    return best;
}

/* A change of voters may make more sites fatal only if every change towards the end does. */
static void world_check_change(const struct world *w, unsigned before, unsigned end)
{
    const int fatal = __builtin_popcount(world_fatal_sites(w, world_voters(w)));
    if (fatal <= __builtin_popcount(world_fatal_sites(w, before)))
        return;
    for (size_t i = 0; i < w->plan.node_count; i++)
        if ((before ^ end) >> i & 1 && w->nodes[i].id != w->plan.leader)
            assert_true(__builtin_popcount(world_fatal_sites(w, before ^ 1U << i)) >= fatal);
}

static void world_check_sites(struct world *w)
{
    struct world end = *w;
    unsigned alive = 0, full_sites = 0, voting_sites = 0, witness_sites = 0;
    end.plan.nodes = end.nodes;
    end.plan.members = &end.members;
    assert_null(world_run(&end));
    for (struct voter_plan_step step; (step = voter_plan_next(&w->plan)).action;) {
        const unsigned before = world_voters(w);
        world_step(w, step);
        world_check_change(w, before, world_voters(&end));
    }
    const unsigned voters = world_voters(w);
    for (size_t i = 0; i < w->plan.node_count; i++) {
        const unsigned site = (unsigned)w->nodes[i].is_alive << (w->sites[i][0] - 'm');
        alive |= (unsigned)w->nodes[i].is_alive << i;
        *(w->nodes[i].is_witness ? &witness_sites : &full_sites) |= site;
        voting_sites |= voters >> i & 1 ? site : 0;
        if (w->nodes[i].is_alive && !w->nodes[i].is_witness && w->sites[i][0] == 'p')
            assert_string_equal(world_node(w, w->plan.leader)->site, "p");
    }
    if (__builtin_popcount(alive) >= 3)
        assert_int_equal(voters & ~alive, 0);
    if (__builtin_popcount(full_sites) == 2 &&
        __builtin_popcount(witness_sites & ~full_sites) == 1)
        assert_int_equal(voting_sites, full_sites | witness_sites);
    if (world_best_count(w, alive) > 0) {
        assert_int_equal(world_fatal_sites(w, voters), 0);
        assert_true(__builtin_popcount(voters) >= world_best_count(w, alive));
    }
}

/* A node or a whole site fails for long, or returns; unless that costs the quorum. */
static void world_fail(struct world *w, struct prng *r)
{
    const size_t at = prng_below(r, w->plan.node_count);
    const bool is_site = prng_below(r, 2), is_alive = !w->nodes[at].is_alive;
    const struct world before = *w;
    for (size_t i = 0; i < w->plan.node_count; i++) {
        if (i != at && (!is_site || w->sites[i][0] != w->sites[at][0]))
            continue;
        w->nodes[i].is_alive = is_alive;
        w->nodes[i].is_caught_up = world_voters(w) >> i & 1;
        w->nodes[i].since_ms = NOW - GRACE;
    }
    const struct tally t = world_tally(w);
    if (t.living <= t.voters / 2 || t.copies == 0)
        *w = before;
    while (!world_node(w, w->plan.leader)->is_alive ||
           !(world_voters(w) >> (w->plan.leader - 1) & 1))
        w->plan.leader = 1 + prng_below(r, w->plan.node_count);
}

static void random_sites_are_survived(void **state)
{
    (void)state;
    struct prng r;
    prng_seed(&r, 5);
    for (int round = 0; round < SITE_ROUNDS; round++) {
        struct strbuf text = {0};
        struct world w;
        const int count = 3 + (int)prng_below(&r, SITE_NODES_MAX - 2);
        const uint64_t sites = 2 + prng_below(&r, 3), first = prng_below(&r, 4);
        for (int id = 1; id <= count; id++) /* the first two differ; the sites are m to p */
            strbuf_printf(
                &text, "%d%cs%s/%c@%c ", id, id == 1 ? 'V' : "VS"[prng_below(&r, 2)],
                id > 1 && prng_below(&r, 5) == 0 ? "w" : "",
                (char)('m' + (first + (id < 3 ? (uint64_t)id - 1 : prng_below(&r, sites))) % 4),
                (char)('a' + prng_below(&r, 4)));
        world_parse(&w, strbuf_span(&text).ptr);
        for (int event = 0; event < SITE_EVENTS; event++) {
            world_check_sites(&w);
            world_fail(&w, &r);
        }
        strbuf_done(&text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(step_follows_the_rules),
        cmocka_unit_test(plan_ends_with_the_expected_voters),
        cmocka_unit_test(random_clusters_converge),
        cmocka_unit_test(random_sites_are_survived),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
