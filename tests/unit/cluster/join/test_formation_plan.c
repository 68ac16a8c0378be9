/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/sys/prng.h"
#include "base/util/cleanup.h"
#include "cluster/join/formation_plan.h"

enum { NODES = 5 };

static const char *const names[NODES] = {"c", "a", "e", "b", "d"};
static uint8_t one[] = {1}, other[] = {2};

struct world {
    Link__SeedState states[NODES];
    struct formation_plan_seed seeds[NODES];
};

static void world_init(struct world *w)
{
    for (size_t i = 0; i < NODES; i++) {
        Link__SeedState *s = &w->states[i];
        link__seed_state__init(s);
        s->node_id = i + 1;
        s->name = UNCONST(names[i]);
        s->seeds_digest = (ProtobufCBinaryData){1, one};
        s->is_empty = true;
        w->seeds[i] = (struct formation_plan_seed){
            .label = names[i], .is_own_address = true, .state = s, .failure = "down"};
    }
}

static void expect_wait(const struct world *w, size_t self, size_t count, const char *text)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    const struct formation_plan plan =
        formation_plan_make(&w->states[self], w->seeds, count, 0, &why);
    assert_int_equal(plan.step, FORMATION_PLAN_WAIT);
    assert_non_null(plan.hint);
    assert_string_equal(why.data, text);
}

static void each_obstacle_is_named(void **state)
{
    struct world w;
    (void)state;
    world_init(&w);
    expect_wait(&w, 0, NODES, "a is to found the cluster");
    expect_wait(&w, 1, 1, "c is to found the cluster"); /* it is not in its own list */
    w.seeds[0].is_own_address = false;
    expect_wait(&w, 0, 1, "the only seed, c, is not in this node's addresses");
    w.states[0].is_witness = true;
    expect_wait(&w, 0, 1, "every seed is a witness");
    w.seeds[4].state = &w.states[2];
    expect_wait(&w, 1, NODES, "the seeds e and d both answer as e");
    w.states[3].domain = UNCONST("other.example");
    w.states[3].kind = UNCONST("central");
    w.states[3].is_empty = false;
    w.states[3].can_enroll = true;
    expect_wait(&w, 1, NODES, "the seed b is a central node of other.example");
    w.states[2].seeds_digest.data = other;
    expect_wait(&w, 1, NODES, "the seed e has another list of seeds");
    w.seeds[0].state = NULL;
    expect_wait(&w, 1, NODES, "the seed c has not answered: down");
    w.states[2].is_empty = false;
    expect_wait(&w, 1, NODES,
                "a seed is not empty, but none that answers has the cluster's data");
    w.states[2].cluster_id = (ProtobufCBinaryData){1, one};
    expect_wait(&w, 1, NODES, "the seeds' cluster has no quorum");
    w.seeds[4].state = &w.states[4];
    w.states[4].is_empty = false;
    w.states[2].can_enroll = w.states[4].can_enroll = true;
    w.states[4].cluster_id = (ProtobufCBinaryData){1, other};
    expect_wait(&w, 1, NODES, "the seeds d and e belong to different clusters");
}

/* Returns how many empty nodes would found a cluster. Each hears a different set of seeds. */
static size_t count_founders(const struct world *w, struct prng *prng, bool is_lossy)
{
    size_t count = 0;
    for (size_t self = 0; self < NODES; self++) {
        CLEANUP(strbuf_done) struct strbuf why = {0};
        struct formation_plan_seed heard[NODES];
        const size_t first = prng_below(prng, NODES);
        bool has_entrance = false;
        for (size_t i = 0; i < NODES; i++) {
            heard[i] = w->seeds[(first + i) % NODES];
            if (is_lossy && prng_below(prng, 8) == 0)
                heard[i].state = NULL;
            has_entrance |= heard[i].state && heard[i].state->can_enroll;
        }
        if (!w->states[self].is_empty)
            continue;
        const struct formation_plan plan =
            formation_plan_make(&w->states[self], heard, NODES, prng_below(prng, 99), &why);
        assert_int_equal(plan.step == FORMATION_PLAN_JOIN, has_entrance);
        assert_true(!has_entrance || heard[plan.seed].state->can_enroll);
        assert_true(plan.step != FORMATION_PLAN_FOUND || !w->states[self].is_witness);
        count += plan.step == FORMATION_PLAN_FOUND;
    }
    return count;
}

static void one_node_founds_and_only_when_all_are_empty(void **state)
{
    struct prng prng;
    (void)state;
    prng_seed(&prng, 56);
    for (int round = 0; round < 5000; round++) {
        struct world w;
        bool has_member = false;
        world_init(&w);
        for (size_t i = 0; i < NODES; i++) {
            w.states[i].is_witness = i > 0 && prng_below(&prng, 3) == 0;
            w.states[i].is_empty = prng_below(&prng, 8) != 0;
            w.states[i].can_enroll = !w.states[i].is_empty && prng_below(&prng, 2) == 0;
            has_member |= !w.states[i].is_empty;
        }
        assert_int_equal(count_founders(&w, &prng, false), !has_member);
        assert_true(count_founders(&w, &prng, true) <= !has_member);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_obstacle_is_named),
        cmocka_unit_test(one_node_founds_and_only_when_all_are_empty),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
