/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/sys/prng.h"
#include "cluster/ha/self_check.h"

enum { DISK = IMPAIRMENT_BIT(IMPAIRMENT_DISK_HUNG) };

static struct cluster_nodes nodes;

/* This node follows node 2, which is healthy. */
static struct self_check_input pair(void)
{
    nodes = (struct cluster_nodes){
        .count = 2,
        .nodes = {{.id = 1, .is_self = true, .is_up = true},
                  {.id = 2, .is_up = true, .report = {.is_ready = true, .is_serving = true}}}};
    return (struct self_check_input){.is_serving = true, .leader_id = 2, .nodes = &nodes};
}

static void pass(struct self_check *s, const struct self_check_input *in, uint64_t ms)
{
    for (; ms >= SELF_CHECK_STEP_MS; ms -= SELF_CHECK_STEP_MS)
        self_check_step(s, in);
}

static void clients_go_only_to_a_node_that_can_serve(void **state)
{
    static const struct {
        const char *name;
        struct cluster_node other;
        bool is_releasing;
    } rows[] = {
        {"healthy", {.report = {.is_ready = true, .is_serving = true}}, true},
        {"without a quorum", {.report = {.is_serving = true, .trouble = "no leader"}}, true},
        {"below the floor", {.report = {.is_ready = true}}, false},
        {"starting", {.report = {.trouble = "starting up"}}, false},
        {"stopping", {.report = {.is_serving = true, .is_leaving = true}}, false},
        {"impaired",
         {.report = {.is_serving = true, .impairment = IMPAIRMENT_DISK_RESERVE}},
         false},
        {"silent", {.silent_ms = 5000, .report = {.is_serving = true}}, false},
        {"witness", {.is_witness = true, .report = {.is_ready = true}}, false},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct self_check s = {0};
        struct self_check_input in = pair();
        nodes.nodes[1] = rows[i].other;
        in.impairments = DISK;
        pass(&s, &in, SELF_CHECK_SHARED_MS);
        if (s.verdict.reason != IMPAIRMENT_DISK_HUNG ||
            s.verdict.is_releasing != rows[i].is_releasing)
            fail_msg("%s", rows[i].name);
        in.impairments |= IMPAIRMENT_BIT(IMPAIRMENT_DUPLICATE);
        self_check_step(&s, &in);
        assert_true(s.verdict.reason == IMPAIRMENT_DUPLICATE && s.verdict.is_releasing);
    }
}

static void the_other_nodes_reports_give_a_reason(void **state)
{
    static const struct {
        const char *name;
        uint64_t leader_id, late_ms;
        bool is_linked, is_polled, is_other_ready;
        enum impairment reason;
    } rows[] = {
        {"healthy", 2, 0, true, false, true, IMPAIRMENT_NONE},
        {"no quorum anywhere", 0, 0, true, false, false, IMPAIRMENT_NONE},
        {"no leader here", 0, 0, true, false, true, IMPAIRMENT_NO_PROGRESS},
        {"lagging", 2, 6000, true, false, true, IMPAIRMENT_NO_PROGRESS},
        {"cannot send", 2, 0, false, false, true, IMPAIRMENT_NO_PROGRESS},
        {"cannot receive", 0, 0, true, true, false, IMPAIRMENT_UNREACHABLE},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct self_check s = {0};
        struct self_check_input in = pair();
        in.leader_id = rows[i].leader_id;
        nodes.nodes[0].late_ms = rows[i].late_ms;
        nodes.nodes[1].is_up = rows[i].is_linked;
        nodes.nodes[1].report.is_polled = rows[i].is_polled;
        nodes.nodes[1].report.is_ready = rows[i].is_other_ready;
        pass(&s, &in, SELF_CHECK_GRACE_MS - SELF_CHECK_STEP_MS);
        assert_int_equal(s.verdict.reason, IMPAIRMENT_NONE);
        self_check_step(&s, &in);
        if (s.verdict.reason != rows[i].reason)
            fail_msg("%s", rows[i].name);
        in = pair();
        pass(&s, &in, SELF_CHECK_HOLD_MS);
        assert_int_equal(s.verdict.reason, IMPAIRMENT_NONE);
    }
}

/* The other node finds the cause up to 3.5 s later, and may recover first. */
static void a_shared_cause_releases_nothing(void **state)
{
    static const enum impairment causes[] = {IMPAIRMENT_DISK_HUNG, IMPAIRMENT_STALLED,
                                             IMPAIRMENT_DISK_RESERVE};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(causes); i++) {
        struct self_check s = {0};
        struct self_check_input in = pair();
        for (uint64_t ms = 0; ms < 20000; ms += SELF_CHECK_STEP_MS) {
            in.impairments = ms < 10000 ? IMPAIRMENT_BIT(causes[i]) : 0;
            nodes.nodes[1].report.impairment =
                ms >= 3500 && ms < 9000 ? causes[i] : IMPAIRMENT_NONE;
            self_check_step(&s, &in);
            assert_false(s.verdict.is_releasing);
        }
        in.impairments = IMPAIRMENT_BIT(causes[i]);
        pass(&s, &in, SELF_CHECK_SHARED_MS);
        assert_true(s.verdict.is_releasing);
    }
}

/* A link that fails and recovers at random. */
static void a_reason_covers_its_cause_and_does_not_flap(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 200; seed++) {
        struct self_check s = {0};
        struct self_check_input in = pair();
        struct prng prng;
        unsigned release_count = 0;
        prng_seed(&prng, seed);
        for (int second = 0; second < 120; second++) {
            const bool was_releasing = s.verdict.is_releasing;
            in.impairments =
                prng_below(&prng, 5) == 0 ? IMPAIRMENT_BIT(IMPAIRMENT_UNREACHABLE) : 0;
            pass(&s, &in, 1000);
            assert_true(s.verdict.is_releasing || !in.impairments);
            release_count += s.verdict.is_releasing && !was_releasing;
        }
        assert_in_range(release_count, 1, 6);
        in.impairments = 0;
        pass(&s, &in, SELF_CHECK_HOLD_MAX_MS);
        assert_false(s.verdict.is_releasing);
        pass(&s, &in, SELF_CHECK_STEADY_MS);
        in.impairments = DISK;
        self_check_step(&s, &in);
        assert_int_equal(s.hold_ms, SELF_CHECK_HOLD_MS);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(clients_go_only_to_a_node_that_can_serve),
        cmocka_unit_test(the_other_nodes_reports_give_a_reason),
        cmocka_unit_test(a_shared_cause_releases_nothing),
        cmocka_unit_test(a_reason_covers_its_cause_and_does_not_flap),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
