/* SPDX-License-Identifier: Apache-2.0 */
/* The failure detector: which nodes are down, and which only seem to be. Each scenario has
 * three nodes. n1 runs the detector, and a list of timed phases describes n3's behavior. */
#include "tests/support/unit.h"

#include "cluster/ha/liveness.h"

enum { SELF = 1, START_MS = 100000, STEP_MS = 500, COMMIT = 1000 };

/* n3's behavior from from_ms on. After the first phase, from_ms 0 marks an unused one. */
struct phase {
    uint64_t from_ms;
    bool is_silent;      /* it sends no reports */
    uint64_t stall_ms;   /* of its most stalled thread */
    bool is_slow;        /* it has stopped applying entries */
    bool is_unlinked;    /* our link to it is down */
    bool is_refused;     /* it refuses our connections */
    bool is_calling;     /* it still has a link to us */
    bool is_missed;      /* n2 also reports it as gone */
    bool has_next_epoch; /* it reports the next epoch */
    bool has_no_epoch;   /* it reports no epoch yet */
    uint64_t term;       /* in which n1 is leader; 0 means 1 */
    bool is_following;   /* n1 is not the leader */
};

struct scenario {
    const char *name;
    bool is_down; /* n3 is already marked as down */
    struct phase phases[4];
    uint64_t down_ms; /* expected time of the verdict; 0: never */
    uint64_t up_ms;
};

#define CUT .is_silent = true, .is_unlinked = true

static const struct scenario scenarios[] = {
    {"healthy", false, {{.from_ms = 0}}, 0, 0},
    {"cut off", false, {{.from_ms = 0}, {10000, CUT}}, 13500, 0},
    {"its machine is frozen, but the link stays up",
     false,
     {{.from_ms = 0}, {10000, .is_silent = true}},
     13500,
     0},
    {"a short silence", false, {{.from_ms = 0}, {10000, CUT}, {.from_ms = 13000}}, 0, 0},
    {"killed, and all nodes notice",
     false,
     {{.from_ms = 0}, {10000, CUT, .is_refused = true, .is_missed = true}},
     10000,
     0},
    {"killed, and n2 sees it later",
     false,
     {{.from_ms = 0},
      {10000, CUT, .is_refused = true},
      {11000, CUT, .is_refused = true, .is_missed = true}},
     11000,
     0},
    {"a firewall refuses only our connections",
     false,
     {{.from_ms = 0}, {10000, .is_unlinked = true, .is_refused = true}},
     0,
     0},
    {"a firewall refuses all, but it has links to us",
     false,
     {{.from_ms = 0},
      {10000, .is_unlinked = true, .is_refused = true, .is_calling = true, .is_missed = true}},
     0,
     0},
    {"a thread hangs", false, {{.from_ms = 0}, {10000, .stall_ms = 5000}}, 13500, 0},
    {"a thread is only busy", false, {{.from_ms = 0}, {10000, .stall_ms = 4000}}, 0, 0},
    {"it applies nothing", false, {{.from_ms = 0}, {10000, .is_slow = true}}, 19000, 0},
    {"it lags, but within the limit",
     false,
     {{.from_ms = 0}, {10000, .is_slow = true}, {.from_ms = 15000}},
     0,
     0},
    {"restarted, and not up in time",
     false,
     {{.from_ms = 0}, {10000, .has_no_epoch = true}},
     13500,
     0},
    {"restarted, with an epoch that is not in the table yet",
     false,
     {{.from_ms = 0}, {10000, .has_next_epoch = true}},
     0,
     0},
    {"a new leader has no reports and no link",
     false,
     {{.is_following = true}, {10000, CUT, .is_following = true}, {13000, CUT, .term = 2}},
     14500,
     0},
    {"a new leader has no reports, but a link",
     false,
     {{.is_following = true},
      {10000, .is_silent = true, .is_following = true},
      {13000, .is_silent = true, .term = 2}},
     17000,
     0},
    {"the leader itself was killed",
     false,
     {{.is_following = true},
      {10000, CUT, .is_refused = true, .is_missed = true, .is_following = true},
      {11000, CUT, .is_refused = true, .is_missed = true, .term = 2}},
     11000,
     0},
    {"a follower gives no verdict",
     false,
     {{.is_following = true}, {10000, CUT, .is_following = true}},
     0,
     0},
    {"back after a partition", true, {{0, CUT}, {.from_ms = 10000}}, 0, 11000},
    {"back, and cut off again", true, {{0, CUT}, {.from_ms = 10000}, {10400, CUT}}, 0, 0},
    {"back, and its thread still hangs", true, {{0, CUT}, {10000, .stall_ms = 5000}}, 0, 0},
    {"back with a new epoch, which it logs itself",
     true,
     {{0, CUT}, {10000, .has_next_epoch = true}},
     0,
     0},
};

static void phase_report(struct liveness *l, const struct phase *p, uint64_t now_ms,
                         uint64_t *applied)
{
    const uint64_t commit = COMMIT + now_ms;
    const uint64_t gone[] = {3};
    const struct liveness_node_report self = {.epoch = 1, .applied_index = commit};
    const struct liveness_node_report second = {
        .epoch = 1, .applied_index = commit, .gone = gone, .gone_count = p->is_missed};
    *applied = p->is_slow ? *applied : commit;
    const struct liveness_node_report third = {.epoch = p->has_no_epoch     ? 0
                                                        : p->has_next_epoch ? 2
                                                                            : 1,
                                               .applied_index = *applied,
                                               .stall_ms = p->stall_ms};
    (void)liveness_report(l, SELF, &self, commit, now_ms);
    (void)liveness_report(l, 2, &second, commit, now_ms);
    if (!p->is_silent)
        (void)liveness_report(l, 3, &third, commit, now_ms);
}

/* Runs a scenario for 30 seconds, and returns the times of the first verdicts on n3. */
static void scenario_run(const struct scenario *s, uint64_t *ret_down_ms, uint64_t *ret_up_ms)
{
    struct liveness l = {.count = 0};
    struct liveness_verdict verdicts[LIVENESS_NODES_MAX];
    uint64_t applied = 0;
    *ret_down_ms = *ret_up_ms = 0;
    for (uint64_t at_ms = 0; at_ms < 30000; at_ms += STEP_MS) {
        const struct phase *p = &s->phases[0];
        for (size_t i = 1; i < COUNT_OF(s->phases); i++)
            if (s->phases[i].from_ms > 0 && s->phases[i].from_ms <= at_ms)
                p = &s->phases[i];
        const struct liveness_node nodes[] = {
            {.id = SELF, .epoch = 1},
            {.id = 2, .epoch = 1, .is_linked = true, .is_calling = true},
            {.id = 3,
             .epoch = 1,
             .is_down = s->is_down,
             .is_linked = !p->is_unlinked,
             .is_calling = !p->is_unlinked || p->is_calling}};
        phase_report(&l, p, START_MS + at_ms, &applied);
        (void)liveness_link(&l, 3, p->is_refused);
        const size_t count = liveness_judge(&l, nodes, 3, SELF,
                                            p->is_following ? 0
                                            : p->term       ? p->term
                                                            : 1,
                                            START_MS + at_ms, verdicts);
        for (size_t i = 0; i < count; i++) {
            assert_int_equal(verdicts[i].id, 3);
            assert_int_equal(verdicts[i].epoch, 1);
            uint64_t *verdict_ms =
                verdicts[i].action == LIVENESS_DOWN ? ret_down_ms : ret_up_ms;
            *verdict_ms = *verdict_ms ? *verdict_ms : at_ms;
        }
    }
}

static void every_scenario_gets_its_verdicts(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(scenarios); i++) {
        uint64_t down_ms, up_ms;
        scenario_run(&scenarios[i], &down_ms, &up_ms);
        if (down_ms != scenarios[i].down_ms || up_ms != scenarios[i].up_ms)
            fail_msg("%s: down after %d ms, up after %d ms", scenarios[i].name, (int)down_ms,
                     (int)up_ms);
    }
}

/* When two nodes die at once, neither can confirm that the other is gone. */
static void two_are_killed_at_once(void **state)
{
    (void)state;
    struct liveness l = {.count = 0};
    struct liveness_verdict verdicts[LIVENESS_NODES_MAX];
    const uint64_t gone[] = {2, 3};
    struct liveness_node nodes[] = {{.id = SELF, .epoch = 1},
                                    {.id = 2, .epoch = 1, .is_linked = true},
                                    {.id = 3, .epoch = 1, .is_linked = true},
                                    {.id = 4, .epoch = 1, .is_linked = true},
                                    {.id = 5, .epoch = 1, .is_linked = true},
                                    {.id = 6, .epoch = 0}, /* never up */
                                    {.id = 7, .epoch = 1, .is_removed = true}};
    struct liveness_node_report report = {.epoch = 1};
    assert_int_equal(liveness_judge(&l, nodes, 7, SELF, 1, START_MS, verdicts), 0);
    for (uint64_t id = 1; id <= 5; id++)
        (void)liveness_report(&l, id, &report, 0, START_MS);
    nodes[1].is_linked = nodes[2].is_linked = false;
    assert_true(liveness_link(&l, 2, true));
    assert_true(liveness_link(&l, 3, true));
    assert_false(liveness_link(&l, 3, true));
    uint64_t found[LIVENESS_GONE_MAX];
    assert_int_equal(liveness_gone(&l, nodes, 7, found), 2);
    assert_true(found[0] == 2 && found[1] == 3);
    report.gone = gone;
    report.gone_count = 2;
    assert_true(liveness_report(&l, 4, &report, 0, START_MS + 200));
    assert_false(liveness_report(&l, 4, &report, 0, START_MS + 210));
    assert_int_equal(liveness_judge(&l, nodes, 7, SELF, 1, START_MS + 220, verdicts), 0);
    (void)liveness_report(&l, 5, &report, 0, START_MS + 230);
    assert_int_equal(liveness_judge(&l, nodes, 7, SELF, 1, START_MS + 240, verdicts), 2);
    /* The verdicts are repeated only if they have had no effect after a while. */
    assert_int_equal(liveness_judge(&l, nodes, 7, SELF, 1, START_MS + 300, verdicts), 0);
    assert_int_equal(liveness_judge(&l, nodes, 7, SELF, 1, START_MS + 1300, verdicts), 2);
}

/* All nodes were suspended, as when a laptop sleeps or a virtual machine migrates. */
static void leases_restart_after_a_suspend(void **state)
{
    (void)state;
    struct liveness l = {.count = 0};
    struct liveness_verdict verdicts[LIVENESS_NODES_MAX];
    const struct liveness_node nodes[] = {{.id = SELF, .epoch = 1},
                                          {.id = 2, .epoch = 1, .is_linked = true}};
    const struct liveness_node_report report = {.epoch = 1};
    (void)liveness_report(&l, 2, &report, 0, START_MS);
    assert_int_equal(liveness_judge(&l, nodes, 2, SELF, 1, START_MS, verdicts), 0);
    const uint64_t awake_ms = START_MS + 3600000;
    assert_int_equal(liveness_judge(&l, nodes, 2, SELF, 1, awake_ms, verdicts), 0);
    for (uint64_t at_ms = STEP_MS; at_ms < LIVENESS_LEASE_MS; at_ms += STEP_MS)
        assert_int_equal(liveness_judge(&l, nodes, 2, SELF, 1, awake_ms + at_ms, verdicts), 0);
    assert_int_equal(
        liveness_judge(&l, nodes, 2, SELF, 1, awake_ms + LIVENESS_LEASE_MS, verdicts), 1);
}

static void a_new_epoch_has_a_new_lease(void **state)
{
    (void)state;
    struct liveness l = {.count = 0};
    struct liveness_verdict verdicts[LIVENESS_NODES_MAX];
    struct liveness_node nodes[] = {{.id = SELF, .epoch = 1}, {.id = 2, .epoch = 1}};
    uint64_t now_ms = START_MS;
    for (; now_ms < START_MS + LIVENESS_LEASE_MS; now_ms += STEP_MS)
        assert_int_equal(liveness_judge(&l, nodes, 2, SELF, 1, now_ms, verdicts), 0);
    nodes[1].epoch = 2;
    for (; now_ms < START_MS + 2 * LIVENESS_LEASE_MS; now_ms += STEP_MS)
        assert_int_equal(liveness_judge(&l, nodes, 2, SELF, 1, now_ms, verdicts), 0);
    assert_int_equal(liveness_judge(&l, nodes, 2, SELF, 1, now_ms, verdicts), 1);
    assert_int_equal(verdicts[0].epoch, 2);
}

/* Over time, more nodes join and leave than the table has slots. */
static void removed_nodes_are_forgotten(void **state)
{
    (void)state;
    struct liveness l = {.count = 0};
    struct liveness_verdict verdicts[LIVENESS_NODES_MAX];
    const struct liveness_node_report report = {.epoch = 1};
    for (uint64_t id = 2; id < 3ULL * LIVENESS_NODES_MAX; id++) {
        const struct liveness_node nodes[] = {{.id = SELF, .epoch = 1}, {.id = id, .epoch = 1}};
        (void)liveness_report(&l, id, &report, 0, START_MS);
        assert_int_equal(liveness_judge(&l, nodes, 2, SELF, 1, START_MS, verdicts), 0);
        assert_int_equal(l.count, 2);
    }
    for (uint64_t id = 2; id < 3ULL * LIVENESS_NODES_MAX; id++)
        (void)liveness_report(&l, id, &report, 0, START_MS);
    assert_int_equal(l.count, LIVENESS_NODES_MAX);
}

static void apply_lag_is_measured(void **state)
{
    (void)state;
    struct liveness l = {.count = 0};
    struct liveness_node_report report = {.epoch = 1, .applied_index = 10};
    assert_int_equal(liveness_late_ms(&l, SELF, START_MS), 0);
    (void)liveness_report(&l, SELF, &report, 20, START_MS);
    assert_int_equal(liveness_late_ms(&l, SELF, START_MS + STEP_MS), 0);
    assert_true(liveness_is_healthy(&l, SELF, START_MS + STEP_MS));
    for (uint64_t at_ms = 0; at_ms <= 10000; at_ms += STEP_MS)
        (void)liveness_report(&l, SELF, &report, 20, START_MS + at_ms);
    assert_int_equal(liveness_late_ms(&l, SELF, START_MS + 10000), 10000);
    assert_false(liveness_is_healthy(&l, SELF, START_MS + 10000));
    report.applied_index = 20;
    (void)liveness_report(&l, SELF, &report, 20, START_MS + 10500);
    assert_int_equal(liveness_late_ms(&l, SELF, START_MS + 10500), 0);
    assert_true(liveness_is_healthy(&l, SELF, START_MS + 10500));
}

/* After a long snapshot transfer, a node has only what was committed when the transfer
 * began. */
static void an_old_commit_index_does_not_end_the_lag(void **state)
{
    (void)state;
    struct liveness l = {.count = 0};
    struct liveness_node_report report = {.epoch = 1};
    for (uint64_t at_ms = 0; at_ms <= 10000; at_ms += STEP_MS)
        (void)liveness_report(&l, SELF, &report, 20 + at_ms, START_MS + at_ms);
    report.applied_index = 1000;
    (void)liveness_report(&l, SELF, &report, 10520, START_MS + 10500);
    assert_int_equal(liveness_late_ms(&l, SELF, START_MS + 10500), 10500);
    report.applied_index = 10520;
    (void)liveness_report(&l, SELF, &report, 11020, START_MS + 11000);
    assert_int_equal(liveness_late_ms(&l, SELF, START_MS + 11000), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_old_commit_index_does_not_end_the_lag),
        cmocka_unit_test(every_scenario_gets_its_verdicts),
        cmocka_unit_test(two_are_killed_at_once),
        cmocka_unit_test(leases_restart_after_a_suspend),
        cmocka_unit_test(a_new_epoch_has_a_new_lease),
        cmocka_unit_test(removed_nodes_are_forgotten),
        cmocka_unit_test(apply_lag_is_measured),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
