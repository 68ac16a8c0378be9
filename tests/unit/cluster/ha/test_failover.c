/* SPDX-License-Identifier: Apache-2.0 */
/* The pairs of node states that Cisco's administrators know, each reached as Cisco's manual
 * describes. A scenario is a list of events for n1, the failing node, and n2, its partner.
 * After each event the state machine runs until it is stable. The final pair of states must
 * match the row. */
#include "tests/support/unit.h"

#include <string.h>

#include "cluster/ha/failover.h"

enum {
    SECOND_US = 1000 * 1000,
    START_US = 1000 * SECOND_US,
    STEPS_MAX = 10,
    FALLBACK_US = 300 * SECOND_US,
};

enum event {
    END_OF_EVENTS,
    /* Node health, as recorded in the log. */
    ONE_GONE,
    ONE_STOPPED,
    ONE_STARTS, /* a new process, not up yet */
    ONE_HANGS,  /* one of its threads */
    ONE_LAGS,   /* its database lags */
    ONE_IS_HEALTHY,
    ONE_RESTARTS, /* too fast to be marked down */
    TWO_GONE,
    TWO_HANGS,
    TWO_LAGS,
    TWO_IS_HEALTHY,
    TWO_RESTARTS,
    BOTH_HANG,
    BOTH_GONE,
    BOTH_LAG,
    /* An administrator's commands for n1. */
    FAILOVER,
    FALLBACK,
    RECOVER,
    TWO_FAILOVER, /* failover of n2 */
    /* Time passes. */
    CLIENTS_LEAVE,
    ONE_STEP, /* the preceding event gets only one step */
    TEN_SECONDS,
    HALF_A_MINUTE,
    FIVE_MINUTES,
};

struct pair {
    enum failover_state state;
    enum failover_reason reason;
};

static const struct scenario {
    const char *name;
    enum event events[8];
    struct pair one, two;
} scenarios[] = {
    {"healthy",
     {END_OF_EVENTS},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON}},
    {"manual failover running",
     {FAILOVER},
     {FAILOVER_FAILING_OVER, FAILOVER_ADMIN_REQUEST},
     {FAILOVER_TAKING_OVER, FAILOVER_ADMIN_REQUEST}},
    {"manual failover done",
     {FAILOVER, CLIENTS_LEAVE},
     {FAILOVER_IDLE, FAILOVER_ADMIN_REQUEST},
     {FAILOVER_BACKUP, FAILOVER_ADMIN_REQUEST}},
    {"failover completes although clients remain",
     {FAILOVER, HALF_A_MINUTE},
     {FAILOVER_IDLE, FAILOVER_ADMIN_REQUEST},
     {FAILOVER_BACKUP, FAILOVER_ADMIN_REQUEST}},
    {"a manual failover has no automatic fallback",
     {FAILOVER, CLIENTS_LEAVE, FIVE_MINUTES, FIVE_MINUTES},
     {FAILOVER_IDLE, FAILOVER_ADMIN_REQUEST},
     {FAILOVER_BACKUP, FAILOVER_ADMIN_REQUEST}},
    {"manual fallback running",
     {FAILOVER, CLIENTS_LEAVE, FALLBACK, ONE_STEP},
     {FAILOVER_TAKING_BACK, FAILOVER_ADMIN_REQUEST},
     {FAILOVER_FALLING_BACK, FAILOVER_ADMIN_REQUEST}},
    {"manual fallback done",
     {FAILOVER, CLIENTS_LEAVE, FALLBACK},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON}},
    {"fallback during a failover",
     {FAILOVER, FALLBACK},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON}},
    {"n1 restarted while idle",
     {FAILOVER, CLIENTS_LEAVE, ONE_RESTARTS},
     {FAILOVER_IDLE, FAILOVER_INITIALIZATION},
     {FAILOVER_BACKUP, FAILOVER_ADMIN_REQUEST}},
    {"n1 down for long while idle",
     {FAILOVER, CLIENTS_LEAVE, ONE_GONE, ONE_IS_HEALTHY, FIVE_MINUTES},
     {FAILOVER_IDLE, FAILOVER_INITIALIZATION},
     {FAILOVER_BACKUP, FAILOVER_ADMIN_REQUEST}},
    {"both restarted during a manual failover",
     {FAILOVER, CLIENTS_LEAVE, ONE_RESTARTS, TWO_RESTARTS},
     {FAILOVER_IDLE, FAILOVER_INITIALIZATION},
     {FAILOVER_BACKUP, FAILOVER_INITIALIZATION}},
    {"n2 restarted without being marked down",
     {FAILOVER, CLIENTS_LEAVE, TWO_RESTARTS},
     {FAILOVER_IDLE, FAILOVER_ADMIN_REQUEST},
     {FAILOVER_BACKUP, FAILOVER_INITIALIZATION}},
    {"n2 restarted while taking over",
     {FAILOVER, TWO_RESTARTS},
     {FAILOVER_FAILING_OVER, FAILOVER_ADMIN_REQUEST},
     {FAILOVER_TAKING_OVER, FAILOVER_INITIALIZATION}},
    {"n1 restarted while taking back",
     {FAILOVER, CLIENTS_LEAVE, FALLBACK, ONE_STEP, ONE_RESTARTS, ONE_STEP},
     {FAILOVER_TAKING_BACK, FAILOVER_INITIALIZATION},
     {FAILOVER_FALLING_BACK, FAILOVER_ADMIN_REQUEST}},
    {"n1 restarted while taking back, and fallback completes",
     {FAILOVER, CLIENTS_LEAVE, FALLBACK, ONE_STEP, ONE_RESTARTS},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON}},
    {"automatic fallback running",
     {ONE_GONE, ONE_IS_HEALTHY, FIVE_MINUTES, ONE_STEP},
     {FAILOVER_TAKING_BACK, FAILOVER_AUTOMATIC_FALLBACK},
     {FAILOVER_FALLING_BACK, FAILOVER_AUTOMATIC_FALLBACK}},
    {"automatic fallback done",
     {ONE_GONE, ONE_IS_HEALTHY, FIVE_MINUTES},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON}},
    {"services are back, but not long enough for fallback",
     {ONE_HANGS, ONE_IS_HEALTHY, HALF_A_MINUTE},
     {FAILOVER_FAILED_OVER, FAILOVER_CRITICAL_SERVICE_DOWN},
     {FAILOVER_BACKUP, FAILOVER_CRITICAL_SERVICE_DOWN}},
    {"services are back after a restart",
     {ONE_HANGS, ONE_STARTS, ONE_RESTARTS, ONE_IS_HEALTHY},
     {FAILOVER_FAILED_OVER, FAILOVER_INITIALIZATION},
     {FAILOVER_BACKUP, FAILOVER_CRITICAL_SERVICE_DOWN}},
    {"a critical service is down",
     {ONE_HANGS},
     {FAILOVER_FAILED_OVER_NO_SERVICES, FAILOVER_CRITICAL_SERVICE_DOWN},
     {FAILOVER_BACKUP, FAILOVER_CRITICAL_SERVICE_DOWN}},
    {"the database fails",
     {ONE_LAGS},
     {FAILOVER_FAILED_OVER_NO_SERVICES, FAILOVER_DATABASE_FAILURE},
     {FAILOVER_BACKUP, FAILOVER_DATABASE_FAILURE}},
    {"services fail while taking back, and n2 fails as well",
     {FAILOVER, CLIENTS_LEAVE, FALLBACK, ONE_STEP, BOTH_HANG},
     {FAILOVER_FAILED_MODE, FAILOVER_START_FAILED},
     {FAILOVER_FAILED_MODE, FAILOVER_START_FAILED}},
    {"the backup loses a critical service",
     {ONE_HANGS, TWO_HANGS},
     {FAILOVER_FAILED_MODE, FAILOVER_CRITICAL_SERVICE_DOWN},
     {FAILOVER_FAILED_MODE, FAILOVER_CRITICAL_SERVICE_DOWN}},
    {"down, or cut off",
     {ONE_GONE},
     {FAILOVER_DOWN, FAILOVER_LOST},
     {FAILOVER_BACKUP, FAILOVER_PEER_DOWN}},
    {"stopped cleanly",
     {ONE_STOPPED},
     {FAILOVER_DOWN, FAILOVER_STOPPED},
     {FAILOVER_BACKUP, FAILOVER_PEER_REBOOT}},
    {"n2 did not see n1 when it started",
     {BOTH_GONE, TWO_IS_HEALTHY, TEN_SECONDS},
     {FAILOVER_DOWN, FAILOVER_LOST},
     {FAILOVER_BACKUP, FAILOVER_PEER_DOWN_DURING_INITIALIZATION}},
    {"n2 started alone, and n1 starts later",
     {BOTH_GONE, TWO_IS_HEALTHY, TEN_SECONDS, ONE_STARTS},
     {FAILOVER_FAILED_OVER_NO_SERVICES, FAILOVER_INITIALIZATION},
     {FAILOVER_BACKUP, FAILOVER_PEER_DOWN_DURING_INITIALIZATION}},
    {"n2 started alone, and n1 becomes healthy later",
     {BOTH_GONE, TWO_IS_HEALTHY, TEN_SECONDS, ONE_STARTS, ONE_IS_HEALTHY},
     {FAILOVER_FAILED_OVER, FAILOVER_INITIALIZATION},
     {FAILOVER_BACKUP, FAILOVER_PEER_DOWN_DURING_INITIALIZATION}},
    {"users cannot be taken over",
     {FAILOVER, BOTH_HANG},
     {FAILOVER_FAILED_MODE, FAILOVER_TAKE_OVER_FAILED},
     {FAILOVER_FAILED_MODE, FAILOVER_TAKE_OVER_FAILED}},
    {"users cannot be taken back",
     {FAILOVER, CLIENTS_LEAVE, FALLBACK, ONE_STEP, BOTH_LAG},
     {FAILOVER_FAILED_MODE, FAILOVER_TAKE_BACK_FAILED},
     {FAILOVER_FAILED_MODE, FAILOVER_TAKE_BACK_FAILED}},
    {"restarted while the other had failed",
     {BOTH_HANG, ONE_RESTARTS, ONE_HANGS, TWO_RESTARTS, TWO_HANGS},
     {FAILOVER_FAILED_MODE, FAILOVER_UNKNOWN_REASON},
     {FAILOVER_FAILED_MODE, FAILOVER_UNKNOWN_REASON}},
    {"the backup's database fails, and n1 can take over",
     {ONE_GONE, ONE_IS_HEALTHY, TWO_LAGS, ONE_STEP},
     {FAILOVER_BACKUP_ACTIVATED, FAILOVER_AUTO_RECOVER_DATABASE_FAILURE},
     {FAILOVER_AFFECTED, FAILOVER_AUTO_RECOVER_DATABASE_FAILURE}},
    {"a service of the backup fails, and n1 can take over",
     {ONE_GONE, ONE_IS_HEALTHY, TWO_HANGS, ONE_STEP},
     {FAILOVER_BACKUP_ACTIVATED, FAILOVER_AUTO_RECOVER_CRITICAL_SERVICE_DOWN},
     {FAILOVER_AFFECTED, FAILOVER_AUTO_RECOVER_CRITICAL_SERVICE_DOWN}},
    {"a service of the backup failed, and n1 has taken over",
     {ONE_GONE, ONE_IS_HEALTHY, TWO_HANGS},
     {FAILOVER_BACKUP, FAILOVER_CRITICAL_SERVICE_DOWN},
     {FAILOVER_FAILED_OVER_NO_SERVICES, FAILOVER_CRITICAL_SERVICE_DOWN}},

    /* Cases that Cisco's manual leaves to the administrator. */
    {"an idle node serves when the other dies",
     {FAILOVER, CLIENTS_LEAVE, TWO_GONE},
     {FAILOVER_BACKUP, FAILOVER_PEER_DOWN},
     {FAILOVER_DOWN, FAILOVER_LOST}},
    {"the formerly idle node keeps serving when the other returns",
     {FAILOVER, CLIENTS_LEAVE, TWO_GONE, TWO_IS_HEALTHY, FIVE_MINUTES, HALF_A_MINUTE},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON}},
    {"n2 dies while it takes over",
     {FAILOVER, TWO_GONE},
     {FAILOVER_BACKUP, FAILOVER_PEER_DOWN},
     {FAILOVER_DOWN, FAILOVER_LOST}},
    {"n1 dies while it fails over",
     {FAILOVER, ONE_GONE},
     {FAILOVER_DOWN, FAILOVER_LOST},
     {FAILOVER_BACKUP, FAILOVER_PEER_DOWN}},
    {"n1 dies while it takes back",
     {FAILOVER, CLIENTS_LEAVE, FALLBACK, ONE_STEP, ONE_GONE},
     {FAILOVER_DOWN, FAILOVER_LOST},
     {FAILOVER_BACKUP, FAILOVER_PEER_DOWN}},
    {"the backup cannot be failed over",
     {FAILOVER, CLIENTS_LEAVE, TWO_FAILOVER, HALF_A_MINUTE},
     {FAILOVER_IDLE, FAILOVER_ADMIN_REQUEST},
     {FAILOVER_BACKUP, FAILOVER_ADMIN_REQUEST}},
    {"both were down, and return at about the same time",
     {BOTH_GONE, TWO_IS_HEALTHY, ONE_IS_HEALTHY},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON}},
    {"n2 waits for n1",
     {BOTH_GONE, TWO_IS_HEALTHY},
     {FAILOVER_DOWN, FAILOVER_LOST},
     {FAILOVER_INITIALIZING, FAILOVER_INITIALIZATION}},
    {"a recover command ends n2's wait for n1",
     {BOTH_GONE, TWO_IS_HEALTHY, RECOVER},
     {FAILOVER_DOWN, FAILOVER_LOST},
     {FAILOVER_BACKUP, FAILOVER_PEER_DOWN_DURING_INITIALIZATION}},
    {"failover ordered before the pair has started",
     {BOTH_GONE, FAILOVER, ONE_IS_HEALTHY, TWO_IS_HEALTHY},
     {FAILOVER_FAILING_OVER, FAILOVER_ADMIN_REQUEST},
     {FAILOVER_TAKING_OVER, FAILOVER_ADMIN_REQUEST}},
    {"a failed pair recovers by itself",
     {BOTH_HANG, ONE_IS_HEALTHY, TWO_IS_HEALTHY},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON}},
    {"manual fallback before the automatic one",
     {ONE_GONE, ONE_IS_HEALTHY, FALLBACK},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON}},
    {"a flapping node",
     {ONE_GONE, ONE_IS_HEALTHY, HALF_A_MINUTE, ONE_GONE, ONE_IS_HEALTHY, HALF_A_MINUTE},
     {FAILOVER_FAILED_OVER, FAILOVER_INITIALIZATION},
     {FAILOVER_BACKUP, FAILOVER_PEER_DOWN}},
};

struct fixture {
    struct failover_node one, two;
    uint64_t now_us;
};

static bool fixture_step(struct fixture *s)
{
    const struct failover_node one = s->one, two = s->two;
    s->now_us += SECOND_US / 2;
    failover_step(&s->one, &s->two, FALLBACK_US, s->now_us);
    if (s->one.is_order_done)
        s->one.order = FAILOVER_ORDER_NONE;
    if (s->two.is_order_done)
        s->two.order = FAILOVER_ORDER_NONE;
    return one.state != s->one.state || one.reason != s->one.reason ||
           two.state != s->two.state || two.reason != s->two.reason ||
           one.epoch != s->one.epoch || two.epoch != s->two.epoch;
}

static void set_health(struct failover_node *node, enum failover_health health, uint64_t now_us)
{
    if (health == FAILOVER_HEALTH_OK && node->health != FAILOVER_HEALTH_OK)
        node->up_us = now_us;
    node->health = health;
}

static void fixture_apply(struct fixture *s, enum event h)
{
    static const struct {
        enum event event;
        bool is_two;
        enum failover_health health;
    } healths[] = {
        {ONE_GONE, false, FAILOVER_HEALTH_GONE},
        {ONE_STOPPED, false, FAILOVER_HEALTH_STOPPED},
        {ONE_STARTS, false, FAILOVER_HEALTH_STARTING},
        {ONE_HANGS, false, FAILOVER_HEALTH_SERVICE},
        {ONE_LAGS, false, FAILOVER_HEALTH_STORE},
        {ONE_IS_HEALTHY, false, FAILOVER_HEALTH_OK},
        {TWO_GONE, true, FAILOVER_HEALTH_GONE},
        {TWO_HANGS, true, FAILOVER_HEALTH_SERVICE},
        {TWO_LAGS, true, FAILOVER_HEALTH_STORE},
        {TWO_IS_HEALTHY, true, FAILOVER_HEALTH_OK},
        {BOTH_HANG, false, FAILOVER_HEALTH_SERVICE},
        {BOTH_HANG, true, FAILOVER_HEALTH_SERVICE},
        {BOTH_GONE, false, FAILOVER_HEALTH_GONE},
        {BOTH_GONE, true, FAILOVER_HEALTH_GONE},
        {BOTH_LAG, false, FAILOVER_HEALTH_STORE},
        {BOTH_LAG, true, FAILOVER_HEALTH_STORE},
    };
    for (size_t i = 0; i < COUNT_OF(healths); i++)
        if (healths[i].event == h)
            set_health(healths[i].is_two ? &s->two : &s->one, healths[i].health, s->now_us);
    s->one.epoch_now += h == ONE_RESTARTS;
    s->two.epoch_now += h == TWO_RESTARTS;
    if (h == CLIENTS_LEAVE)
        s->one.has_users = false;
    if (h == FAILOVER)
        s->one.order = FAILOVER_ORDER_FAILOVER;
    if (h == FALLBACK)
        s->one.order = FAILOVER_ORDER_FALLBACK;
    if (h == RECOVER)
        s->one.order = FAILOVER_ORDER_RECOVER;
    if (h == TWO_FAILOVER)
        s->two.order = FAILOVER_ORDER_FAILOVER;
    s->now_us += h == TEN_SECONDS     ? 10ULL * SECOND_US
                 : h == HALF_A_MINUTE ? 30ULL * SECOND_US
                 : h == FIVE_MINUTES  ? 300ULL * SECOND_US
                                      : 0;
}

static void fixture_open(struct fixture *s)
{
    const struct failover_node node = {.epoch_now = 1, .up_us = START_US, .has_users = true};
    *s = (struct fixture){.one = node, .two = node, .now_us = START_US};
    while (fixture_step(s)) {
    }
}

static void every_scenario_ends_in_its_states(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(scenarios); i++) {
        const struct scenario *scenario = &scenarios[i];
        struct fixture s;
        fixture_open(&s);
        for (size_t k = 0; k < COUNT_OF(scenario->events) && scenario->events[k]; k++) {
            const enum event next =
                k + 1 < COUNT_OF(scenario->events) ? scenario->events[k + 1] : END_OF_EVENTS;
            if (scenario->events[k] == ONE_STEP)
                continue;
            fixture_apply(&s, scenario->events[k]);
            int steps = 0;
            while (fixture_step(&s) && next != ONE_STEP)
                if (++steps > STEPS_MAX)
                    fail_msg("%s: the states never settle", scenario->name);
        }
        if (s.one.state != scenario->one.state || s.one.reason != scenario->one.reason ||
            s.two.state != scenario->two.state || s.two.reason != scenario->two.reason)
            fail_msg("%s: %s (%s), %s (%s)", scenario->name, failover_state_text(s.one.state),
                     failover_reason_text(s.one.reason), failover_state_text(s.two.state),
                     failover_reason_text(s.two.reason));
    }
}

/* From any stored pair of states the machine converges, and a healthy node always serves the
 * users of its failed partner. */
static void every_pair_of_states_recovers(void **state)
{
    (void)state;
    for (int one = 0; one < FAILOVER_STATES; one++)
        for (int two = 0; two < FAILOVER_STATES; two++)
            for (int health = 0; health <= FAILOVER_HEALTH_STORE; health++) {
                struct fixture s;
                fixture_open(&s);
                s.one.state = (enum failover_state)one;
                s.two.state = (enum failover_state)two;
                s.one.health = (enum failover_health)health;
                for (int i = 0; i < 1000; i++)
                    (void)fixture_step(&s);
                assert_int_equal(s.two.state, health ? FAILOVER_BACKUP : FAILOVER_NORMAL);
                assert_true(failover_is_serving(s.one.state) == (health == 0));
                s.one.health = FAILOVER_HEALTH_OK;
                s.one.up_us = s.now_us;
                for (int i = 0; i < 1000; i++)
                    (void)fixture_step(&s);
                assert_int_equal(s.one.state, FAILOVER_NORMAL);
                assert_int_equal(s.two.state, FAILOVER_NORMAL);
            }
}

static void no_automatic_fallback_when_disabled(void **state)
{
    (void)state;
    struct fixture s;
    fixture_open(&s);
    s.one.health = FAILOVER_HEALTH_GONE;
    failover_step(&s.one, &s.two, 0, s.now_us);
    s.one.health = FAILOVER_HEALTH_OK;
    failover_step(&s.one, &s.two, 0, s.now_us + 100ULL * FALLBACK_US);
    failover_step(&s.one, &s.two, 0, s.now_us + 200ULL * FALLBACK_US);
    assert_int_equal(s.one.state, FAILOVER_FAILED_OVER);
}

/* As after a change to a leader whose clock is behind. */
static void the_clock_may_go_backwards(void **state)
{
    (void)state;
    struct fixture s;
    fixture_open(&s);
    s.one.order = FAILOVER_ORDER_FAILOVER;
    failover_step(&s.one, &s.two, FALLBACK_US, s.now_us);
    failover_step(&s.one, &s.two, FALLBACK_US, s.now_us - SECOND_US);
    assert_int_equal(s.one.state, FAILOVER_FAILING_OVER);
    s.one.order = FAILOVER_ORDER_NONE;
    s.one.state = FAILOVER_FAILED_OVER;
    s.two.state = FAILOVER_BACKUP;
    s.one.up_us = s.now_us;
    failover_step(&s.one, &s.two, FALLBACK_US, s.now_us - SECOND_US);
    assert_int_equal(s.one.state, FAILOVER_FAILED_OVER);
}

static void a_node_without_a_partner(void **state)
{
    (void)state;
    struct failover_node n = {.epoch_now = 1, .has_users = true};
    uint64_t now_us = START_US;
    failover_step_alone(&n, true, now_us);
    assert_true(n.state == FAILOVER_UNKNOWN && n.reason == FAILOVER_HA_NOT_ENABLED);
    failover_step_alone(&n, false, now_us);
    assert_true(n.state == FAILOVER_NORMAL && n.reason == FAILOVER_NO_REASON);
    n.health = FAILOVER_HEALTH_STOPPED;
    failover_step_alone(&n, false, now_us);
    assert_true(n.state == FAILOVER_DOWN && n.reason == FAILOVER_STOPPED);
    n.health = FAILOVER_HEALTH_SERVICE;
    failover_step_alone(&n, false, now_us);
    assert_true(n.state == FAILOVER_FAILED_MODE && n.reason == FAILOVER_CRITICAL_SERVICE_DOWN);
    n.health = FAILOVER_HEALTH_OK;
    failover_step_alone(&n, false, now_us);
    assert_int_equal(n.state, FAILOVER_NORMAL);

    n.order = FAILOVER_ORDER_DRAIN;
    failover_step_alone(&n, false, now_us);
    failover_step_alone(&n, false, now_us + FAILOVER_MOVE_US - 1);
    assert_true(n.state == FAILOVER_FAILING_OVER && !n.is_order_done);
    failover_step_alone(&n, false, now_us + FAILOVER_MOVE_US);
    assert_true(n.state == FAILOVER_IDLE && n.reason == FAILOVER_ADMIN_REQUEST);
    n.epoch_now = 2;
    failover_step_alone(&n, false, now_us);
    failover_step_alone(&n, false, now_us);
    assert_true(n.state == FAILOVER_IDLE && n.reason == FAILOVER_INITIALIZATION);
    n.order = FAILOVER_ORDER_FALLBACK;
    failover_step_alone(&n, false, now_us);
    assert_true(n.state == FAILOVER_NORMAL && n.is_order_done);
}

static void every_state_and_reason_has_a_text(void **state)
{
    (void)state;
    for (int i = 0; i < FAILOVER_STATES; i++)
        assert_true(strlen(failover_state_text((enum failover_state)i)) > 3);
    for (int i = 1; i < FAILOVER_REASONS; i++)
        assert_true(strlen(failover_reason_text((enum failover_reason)i)) > 3);
    assert_string_equal(failover_state_text(FAILOVER_STATES), "?");
    assert_string_equal(failover_reason_text(FAILOVER_REASONS), "?");
    assert_string_equal(failover_reason_text(FAILOVER_NO_REASON), "");
}

static void a_normal_node_brings_its_healthy_partner_back(void **state)
{
    (void)state;
    struct fixture s;
    fixture_open(&s);
    s.two.state = FAILOVER_INITIALIZING;
    failover_step(&s.one, &s.two, 0, s.now_us);
    assert_int_equal(s.two.state, FAILOVER_NORMAL);

    /* Only a pair in which both nodes are normal fails over at once. */
    s.two.state = FAILOVER_INITIALIZING;
    s.two.health = FAILOVER_HEALTH_GONE;
    failover_step(&s.one, &s.two, 0, s.now_us);
    assert_int_equal(s.one.state, FAILOVER_INITIALIZING);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_scenario_ends_in_its_states),
        cmocka_unit_test(every_pair_of_states_recovers),
        cmocka_unit_test(no_automatic_fallback_when_disabled),
        cmocka_unit_test(the_clock_may_go_backwards),
        cmocka_unit_test(a_node_without_a_partner),
        cmocka_unit_test(every_state_and_reason_has_a_text),
        cmocka_unit_test(a_normal_node_brings_its_healthy_partner_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
