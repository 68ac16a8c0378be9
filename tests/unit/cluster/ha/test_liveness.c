/* SPDX-License-Identifier: Apache-2.0 */
/* Who is down, and who is not though it looks so. Each case is a story of one cluster: n1
 * judges, n2 and n3 are judged; a step is a time and what happens then. */
#include "tests/support/unit.h"

#include "cluster/ha/liveness.h"

enum { SELF = 1, START_MS = 100000, STEP_MS = 500, COMMIT = 1000 };

/* What n3 does from a time on; 0 ends the list. */
struct phase {
    uint64_t from_ms;
    bool is_silent;    /* no report */
    uint64_t stall_ms; /* of its stillest thread */
    bool is_slow;      /* it applies nothing any more */
    bool is_unlinked;  /* our link to it is down */
    bool is_refused;   /* and nobody listens there, as we see it */
    bool is_calling;   /* but it has a link to us */
    bool is_missed;    /* n2 finds it gone, too */
    bool is_reborn;    /* it reports under the next epoch */
    bool is_unborn;    /* or under none yet */
    uint64_t term;     /* in which n1 leads; 0: in 1 */
    bool is_following; /* n1 does not lead */
};

struct story {
    const char *name;
    bool is_down; /* the log said so before */
    struct phase phases[4];
    uint64_t down_ms; /* after the first phase began; 0: never */
    uint64_t up_ms;
};

#define CUT .is_silent = true, .is_unlinked = true

static const struct story stories[] = {
    {"all is well", false, {{.from_ms = 0}}, 0, 0},
    {"cut off", false, {{.from_ms = 0}, {10000, CUT}}, 13500, 0},
    {"its machine stands still, the link does not know",
     false,
     {{.from_ms = 0}, {10000, .is_silent = true}},
     13500,
     0},
    {"a short silence", false, {{.from_ms = 0}, {10000, CUT}, {.from_ms = 13000}}, 0, 0},
    {"killed, and all see it",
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
    {"a firewall refuses us alone",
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
    {"it applies late, not too late",
     false,
     {{.from_ms = 0}, {10000, .is_slow = true}, {.from_ms = 15000}},
     0,
     0},
    {"started again, and is not up in time",
     false,
     {{.from_ms = 0}, {10000, .is_unborn = true}},
     13500,
     0},
    {"started again, and the table does not know",
     false,
     {{.from_ms = 0}, {10000, .is_reborn = true}},
     0,
     0},
    {"a new leader has heard nothing either, and has no link",
     false,
     {{.is_following = true}, {10000, CUT, .is_following = true}, {13000, CUT, .term = 2}},
     14500,
     0},
    {"a new leader has a link",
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
    {"who does not lead says nothing",
     false,
     {{.is_following = true}, {10000, CUT, .is_following = true}},
     0,
     0},
    {"back after a cut", true, {{0, CUT}, {.from_ms = 10000}}, 0, 11000},
    {"back, and away again", true, {{0, CUT}, {.from_ms = 10000}, {10400, CUT}}, 0, 0},
    {"back, and its thread still hangs", true, {{0, CUT}, {10000, .stall_ms = 5000}}, 0, 0},
    {"back in another life, which tells the log itself",
     true,
     {{0, CUT}, {10000, .is_reborn = true}},
     0,
     0},
};

static void story_report(struct liveness *l, const struct phase *p, uint64_t now_ms,
                         uint64_t *applied)
{
    const uint64_t commit = COMMIT + now_ms;
    const uint64_t gone[] = {3};
    const struct liveness_node_report self = {.epoch = 1, .applied_index = commit};
    const struct liveness_node_report second = {
        .epoch = 1, .applied_index = commit, .gone = gone, .gone_count = p->is_missed};
    *applied = p->is_slow ? *applied : commit;
    const struct liveness_node_report third = {.epoch = p->is_unborn   ? 0
                                                        : p->is_reborn ? 2
                                                                       : 1,
                                               .applied_index = *applied,
                                               .stall_ms = p->stall_ms};
    (void)liveness_report(l, SELF, &self, commit, now_ms);
    (void)liveness_report(l, 2, &second, commit, now_ms);
    if (!p->is_silent)
        (void)liveness_report(l, 3, &third, commit, now_ms);
}

/* Plays it for half a minute; the times of the verdicts about n3. */
static void story_play(const struct story *s, uint64_t *ret_down_ms, uint64_t *ret_up_ms)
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
        story_report(&l, p, START_MS + at_ms, &applied);
        (void)liveness_link(&l, 3, p->is_refused);
        const size_t count = liveness_judge(&l, nodes, 3, SELF,
                                            p->is_following ? 0
                                            : p->term       ? p->term
                                                            : 1,
                                            START_MS + at_ms, verdicts);
        for (size_t i = 0; i < count; i++) {
            assert_int_equal(verdicts[i].id, 3);
            assert_int_equal(verdicts[i].epoch, 1);
            uint64_t *told_ms = verdicts[i].action == LIVENESS_DOWN ? ret_down_ms : ret_up_ms;
            *told_ms = *told_ms ? *told_ms : at_ms;
        }
    }
}

static void every_story_ends_as_it_should(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(stories); i++) {
        uint64_t down_ms, up_ms;
        story_play(&stories[i], &down_ms, &up_ms);
        if (down_ms != stories[i].down_ms || up_ms != stories[i].up_ms)
            fail_msg("%s: down after %d ms, up after %d ms", stories[i].name, (int)down_ms,
                     (int)up_ms);
    }
}

/* Of two that die at once neither can say that it misses the other. */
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
    struct liveness_node_report told = {.epoch = 1};
    assert_int_equal(liveness_judge(&l, nodes, 7, SELF, 1, START_MS, verdicts), 0);
    for (uint64_t id = 1; id <= 5; id++)
        (void)liveness_report(&l, id, &told, 0, START_MS);
    nodes[1].is_linked = nodes[2].is_linked = false;
    assert_true(liveness_link(&l, 2, true));
    assert_true(liveness_link(&l, 3, true));
    assert_false(liveness_link(&l, 3, true));
    uint64_t found[LIVENESS_GONE_MAX];
    assert_int_equal(liveness_gone(&l, nodes, 7, found), 2);
    assert_true(found[0] == 2 && found[1] == 3);
    told.gone = gone;
    told.gone_count = 2;
    assert_true(liveness_report(&l, 4, &told, 0, START_MS + 200));
    assert_false(liveness_report(&l, 4, &told, 0, START_MS + 210));
    assert_int_equal(liveness_judge(&l, nodes, 7, SELF, 1, START_MS + 220, verdicts), 0);
    (void)liveness_report(&l, 5, &told, 0, START_MS + 230);
    assert_int_equal(liveness_judge(&l, nodes, 7, SELF, 1, START_MS + 240, verdicts), 2);
    /* The log has been told; it is told again only if that was in vain. */
    assert_int_equal(liveness_judge(&l, nodes, 7, SELF, 1, START_MS + 300, verdicts), 0);
    assert_int_equal(liveness_judge(&l, nodes, 7, SELF, 1, START_MS + 1300, verdicts), 2);
}

/* Everybody was asleep: a laptop was closed, a virtual machine moved. */
static void who_has_slept_gives_time(void **state)
{
    (void)state;
    struct liveness l = {.count = 0};
    struct liveness_verdict verdicts[LIVENESS_NODES_MAX];
    const struct liveness_node nodes[] = {{.id = SELF, .epoch = 1},
                                          {.id = 2, .epoch = 1, .is_linked = true}};
    const struct liveness_node_report told = {.epoch = 1};
    (void)liveness_report(&l, 2, &told, 0, START_MS);
    assert_int_equal(liveness_judge(&l, nodes, 2, SELF, 1, START_MS, verdicts), 0);
    const uint64_t awake_ms = START_MS + 3600000;
    assert_int_equal(liveness_judge(&l, nodes, 2, SELF, 1, awake_ms, verdicts), 0);
    for (uint64_t at_ms = STEP_MS; at_ms < LIVENESS_LEASE_MS; at_ms += STEP_MS)
        assert_int_equal(liveness_judge(&l, nodes, 2, SELF, 1, awake_ms + at_ms, verdicts), 0);
    assert_int_equal(
        liveness_judge(&l, nodes, 2, SELF, 1, awake_ms + LIVENESS_LEASE_MS, verdicts), 1);
}

static void a_new_life_has_a_new_lease(void **state)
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

/* Over the years more nodes come and go than there are places. */
static void who_left_is_forgotten(void **state)
{
    (void)state;
    struct liveness l = {.count = 0};
    struct liveness_verdict verdicts[LIVENESS_NODES_MAX];
    const struct liveness_node_report told = {.epoch = 1};
    for (uint64_t id = 2; id < 3ULL * LIVENESS_NODES_MAX; id++) {
        const struct liveness_node nodes[] = {{.id = SELF, .epoch = 1}, {.id = id, .epoch = 1}};
        (void)liveness_report(&l, id, &told, 0, START_MS);
        assert_int_equal(liveness_judge(&l, nodes, 2, SELF, 1, START_MS, verdicts), 0);
        assert_int_equal(l.count, 2);
    }
    for (uint64_t id = 2; id < 3ULL * LIVENESS_NODES_MAX; id++)
        (void)liveness_report(&l, id, &told, 0, START_MS);
    assert_int_equal(l.count, LIVENESS_NODES_MAX);
}

static void lateness_is_told(void **state)
{
    (void)state;
    struct liveness l = {.count = 0};
    struct liveness_node_report told = {.epoch = 1, .applied_index = 10};
    assert_int_equal(liveness_late_ms(&l, SELF, START_MS), 0);
    (void)liveness_report(&l, SELF, &told, 20, START_MS);
    assert_int_equal(liveness_late_ms(&l, SELF, START_MS + STEP_MS), 0);
    assert_true(liveness_is_healthy(&l, SELF, START_MS + STEP_MS));
    for (uint64_t at_ms = 0; at_ms <= 10000; at_ms += STEP_MS)
        (void)liveness_report(&l, SELF, &told, 20, START_MS + at_ms);
    assert_int_equal(liveness_late_ms(&l, SELF, START_MS + 10000), 10000);
    assert_false(liveness_is_healthy(&l, SELF, START_MS + 10000));
    told.applied_index = 20;
    (void)liveness_report(&l, SELF, &told, 20, START_MS + 10500);
    assert_int_equal(liveness_late_ms(&l, SELF, START_MS + 10500), 0);
    assert_true(liveness_is_healthy(&l, SELF, START_MS + 10500));
}

/* After a long copy, a node has what was committed when the copy began. */
static void an_old_commit_index_does_not_end_lateness(void **state)
{
    (void)state;
    struct liveness l = {.count = 0};
    struct liveness_node_report told = {.epoch = 1};
    for (uint64_t at_ms = 0; at_ms <= 10000; at_ms += STEP_MS)
        (void)liveness_report(&l, SELF, &told, 20 + at_ms, START_MS + at_ms);
    told.applied_index = 1000;
    (void)liveness_report(&l, SELF, &told, 10520, START_MS + 10500);
    assert_int_equal(liveness_late_ms(&l, SELF, START_MS + 10500), 10500);
    told.applied_index = 10520;
    (void)liveness_report(&l, SELF, &told, 11020, START_MS + 11000);
    assert_int_equal(liveness_late_ms(&l, SELF, START_MS + 11000), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_old_commit_index_does_not_end_lateness),
        cmocka_unit_test(every_story_ends_as_it_should),
        cmocka_unit_test(two_are_killed_at_once),
        cmocka_unit_test(who_has_slept_gives_time),
        cmocka_unit_test(a_new_life_has_a_new_lease),
        cmocka_unit_test(who_left_is_forgotten),
        cmocka_unit_test(lateness_is_told),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
