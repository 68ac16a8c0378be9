/* SPDX-License-Identifier: Apache-2.0 */
/* The pairs of states that Cisco's administrators know, each reached the way its manual tells.
 * A story is a list of things that happen to n1, the node in trouble, and to n2; after each the
 * machine goes on until it has said what it has to, and the pair is as the row says. */
#include "tests/support/unit.h"

#include <string.h>

#include "cluster/ha/failover.h"

enum {
    SECOND_US = 1000 * 1000,
    START_US = 1000 * SECOND_US,
    STEPS_MAX = 10,
    FALLBACK_US = 300 * SECOND_US,
};

enum happening {
    STORY_ENDS,
    /* What the log says of the nodes. */
    ONE_GONE,
    ONE_STOPPED,
    ONE_STARTS,  /* a new process, not up yet */
    ONE_HANGS,   /* a thread of it */
    ONE_IS_LATE, /* its database */
    ONE_IS_WELL,
    ONE_RESTARTS, /* so soon that nobody missed it */
    TWO_GONE,
    TWO_HANGS,
    TWO_IS_LATE,
    TWO_IS_WELL,
    TWO_RESTARTS,
    BOTH_HANG,
    BOTH_GONE,
    BOTH_ARE_LATE,
    /* What an administrator says of n1. */
    FAILOVER,
    FALLBACK,
    RECOVER,
    TWO_AWAY, /* failover of n2 */
    /* Time goes by. */
    CLIENTS_LEAVE,
    A_LOOK, /* one step only */
    TEN_SECONDS,
    HALF_A_MINUTE,
    FIVE_MINUTES,
};

struct pair {
    enum failover_state state;
    enum failover_reason reason;
};

static const struct story {
    const char *name;
    enum happening happenings[8];
    struct pair one, two;
} stories[] = {
    {"healthy",
     {STORY_ENDS},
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
    {"who does not go is left behind",
     {FAILOVER, HALF_A_MINUTE},
     {FAILOVER_IDLE, FAILOVER_ADMIN_REQUEST},
     {FAILOVER_BACKUP, FAILOVER_ADMIN_REQUEST}},
    {"a manual failover lasts",
     {FAILOVER, CLIENTS_LEAVE, FIVE_MINUTES, FIVE_MINUTES},
     {FAILOVER_IDLE, FAILOVER_ADMIN_REQUEST},
     {FAILOVER_BACKUP, FAILOVER_ADMIN_REQUEST}},
    {"manual fallback running",
     {FAILOVER, CLIENTS_LEAVE, FALLBACK, A_LOOK},
     {FAILOVER_TAKING_BACK, FAILOVER_ADMIN_REQUEST},
     {FAILOVER_FALLING_BACK, FAILOVER_ADMIN_REQUEST}},
    {"manual fallback done",
     {FAILOVER, CLIENTS_LEAVE, FALLBACK},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON}},
    {"second thoughts",
     {FAILOVER, FALLBACK},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON}},
    {"n1 restarted while idle",
     {FAILOVER, CLIENTS_LEAVE, ONE_RESTARTS},
     {FAILOVER_IDLE, FAILOVER_INITIALIZATION},
     {FAILOVER_BACKUP, FAILOVER_ADMIN_REQUEST}},
    {"n1 away for long while idle",
     {FAILOVER, CLIENTS_LEAVE, ONE_GONE, ONE_IS_WELL, FIVE_MINUTES},
     {FAILOVER_IDLE, FAILOVER_INITIALIZATION},
     {FAILOVER_BACKUP, FAILOVER_ADMIN_REQUEST}},
    {"both restarted during a manual failover",
     {FAILOVER, CLIENTS_LEAVE, ONE_RESTARTS, TWO_RESTARTS},
     {FAILOVER_IDLE, FAILOVER_INITIALIZATION},
     {FAILOVER_BACKUP, FAILOVER_INITIALIZATION}},
    {"n2 restarted, and was not missed",
     {FAILOVER, CLIENTS_LEAVE, TWO_RESTARTS},
     {FAILOVER_IDLE, FAILOVER_ADMIN_REQUEST},
     {FAILOVER_BACKUP, FAILOVER_INITIALIZATION}},
    {"n2 restarted while taking over",
     {FAILOVER, TWO_RESTARTS},
     {FAILOVER_FAILING_OVER, FAILOVER_ADMIN_REQUEST},
     {FAILOVER_TAKING_OVER, FAILOVER_INITIALIZATION}},
    {"n1 restarted while taking back",
     {FAILOVER, CLIENTS_LEAVE, FALLBACK, A_LOOK, ONE_RESTARTS, A_LOOK},
     {FAILOVER_TAKING_BACK, FAILOVER_INITIALIZATION},
     {FAILOVER_FALLING_BACK, FAILOVER_ADMIN_REQUEST}},
    {"which ends as usual",
     {FAILOVER, CLIENTS_LEAVE, FALLBACK, A_LOOK, ONE_RESTARTS},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON}},
    {"automatic fallback running",
     {ONE_GONE, ONE_IS_WELL, FIVE_MINUTES, A_LOOK},
     {FAILOVER_TAKING_BACK, FAILOVER_AUTOMATIC_FALLBACK},
     {FAILOVER_FALLING_BACK, FAILOVER_AUTOMATIC_FALLBACK}},
    {"automatic fallback done",
     {ONE_GONE, ONE_IS_WELL, FIVE_MINUTES},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON}},
    {"services are back, not for long enough",
     {ONE_HANGS, ONE_IS_WELL, HALF_A_MINUTE},
     {FAILOVER_FAILED_OVER, FAILOVER_CRITICAL_SERVICE_DOWN},
     {FAILOVER_BACKUP, FAILOVER_CRITICAL_SERVICE_DOWN}},
    {"services are back after a restart",
     {ONE_HANGS, ONE_STARTS, ONE_RESTARTS, ONE_IS_WELL},
     {FAILOVER_FAILED_OVER, FAILOVER_INITIALIZATION},
     {FAILOVER_BACKUP, FAILOVER_CRITICAL_SERVICE_DOWN}},
    {"a critical service is down",
     {ONE_HANGS},
     {FAILOVER_FAILED_OVER_NO_SERVICES, FAILOVER_CRITICAL_SERVICE_DOWN},
     {FAILOVER_BACKUP, FAILOVER_CRITICAL_SERVICE_DOWN}},
    {"the database fails",
     {ONE_IS_LATE},
     {FAILOVER_FAILED_OVER_NO_SERVICES, FAILOVER_DATABASE_FAILURE},
     {FAILOVER_BACKUP, FAILOVER_DATABASE_FAILURE}},
    {"services fail while taking back, and n2 fails as well",
     {FAILOVER, CLIENTS_LEAVE, FALLBACK, A_LOOK, BOTH_HANG},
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
    {"stopped in order",
     {ONE_STOPPED},
     {FAILOVER_DOWN, FAILOVER_STOPPED},
     {FAILOVER_BACKUP, FAILOVER_PEER_REBOOT}},
    {"n2 did not see n1 when it started",
     {BOTH_GONE, TWO_IS_WELL, TEN_SECONDS},
     {FAILOVER_DOWN, FAILOVER_LOST},
     {FAILOVER_BACKUP, FAILOVER_PEER_DOWN_DURING_INITIALIZATION}},
    {"and n1 comes later",
     {BOTH_GONE, TWO_IS_WELL, TEN_SECONDS, ONE_STARTS},
     {FAILOVER_FAILED_OVER_NO_SERVICES, FAILOVER_INITIALIZATION},
     {FAILOVER_BACKUP, FAILOVER_PEER_DOWN_DURING_INITIALIZATION}},
    {"and is well",
     {BOTH_GONE, TWO_IS_WELL, TEN_SECONDS, ONE_STARTS, ONE_IS_WELL},
     {FAILOVER_FAILED_OVER, FAILOVER_INITIALIZATION},
     {FAILOVER_BACKUP, FAILOVER_PEER_DOWN_DURING_INITIALIZATION}},
    {"users cannot be taken over",
     {FAILOVER, BOTH_HANG},
     {FAILOVER_FAILED_MODE, FAILOVER_TAKE_OVER_FAILED},
     {FAILOVER_FAILED_MODE, FAILOVER_TAKE_OVER_FAILED}},
    {"users cannot be taken back",
     {FAILOVER, CLIENTS_LEAVE, FALLBACK, A_LOOK, BOTH_ARE_LATE},
     {FAILOVER_FAILED_MODE, FAILOVER_TAKE_BACK_FAILED},
     {FAILOVER_FAILED_MODE, FAILOVER_TAKE_BACK_FAILED}},
    {"restarted while the other had failed",
     {BOTH_HANG, ONE_RESTARTS, ONE_HANGS, TWO_RESTARTS, TWO_HANGS},
     {FAILOVER_FAILED_MODE, FAILOVER_UNKNOWN_REASON},
     {FAILOVER_FAILED_MODE, FAILOVER_UNKNOWN_REASON}},
    {"the backup broke, its database, and n1 can take over",
     {ONE_GONE, ONE_IS_WELL, TWO_IS_LATE, A_LOOK},
     {FAILOVER_BACKUP_ACTIVATED, FAILOVER_AUTO_RECOVER_DATABASE_FAILURE},
     {FAILOVER_AFFECTED, FAILOVER_AUTO_RECOVER_DATABASE_FAILURE}},
    {"the backup broke, a service, and n1 can take over",
     {ONE_GONE, ONE_IS_WELL, TWO_HANGS, A_LOOK},
     {FAILOVER_BACKUP_ACTIVATED, FAILOVER_AUTO_RECOVER_CRITICAL_SERVICE_DOWN},
     {FAILOVER_AFFECTED, FAILOVER_AUTO_RECOVER_CRITICAL_SERVICE_DOWN}},
    {"and has taken over",
     {ONE_GONE, ONE_IS_WELL, TWO_HANGS},
     {FAILOVER_BACKUP, FAILOVER_CRITICAL_SERVICE_DOWN},
     {FAILOVER_FAILED_OVER_NO_SERVICES, FAILOVER_CRITICAL_SERVICE_DOWN}},

    /* What the manual leaves to people. */
    {"an idle node serves when the other dies",
     {FAILOVER, CLIENTS_LEAVE, TWO_GONE},
     {FAILOVER_BACKUP, FAILOVER_PEER_DOWN},
     {FAILOVER_DOWN, FAILOVER_LOST}},
    {"and is not sent away again when that one is back",
     {FAILOVER, CLIENTS_LEAVE, TWO_GONE, TWO_IS_WELL, FIVE_MINUTES, HALF_A_MINUTE},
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
     {FAILOVER, CLIENTS_LEAVE, FALLBACK, A_LOOK, ONE_GONE},
     {FAILOVER_DOWN, FAILOVER_LOST},
     {FAILOVER_BACKUP, FAILOVER_PEER_DOWN}},
    {"the backup cannot be sent away",
     {FAILOVER, CLIENTS_LEAVE, TWO_AWAY, HALF_A_MINUTE},
     {FAILOVER_IDLE, FAILOVER_ADMIN_REQUEST},
     {FAILOVER_BACKUP, FAILOVER_ADMIN_REQUEST}},
    {"both were away, and return at about the same time",
     {BOTH_GONE, TWO_IS_WELL, ONE_IS_WELL},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON}},
    {"n2 waits for n1",
     {BOTH_GONE, TWO_IS_WELL},
     {FAILOVER_DOWN, FAILOVER_LOST},
     {FAILOVER_INITIALIZING, FAILOVER_INITIALIZATION}},
    {"unless it is told not to",
     {BOTH_GONE, TWO_IS_WELL, RECOVER},
     {FAILOVER_DOWN, FAILOVER_LOST},
     {FAILOVER_BACKUP, FAILOVER_PEER_DOWN_DURING_INITIALIZATION}},
    {"sent away while the pair is not settled yet",
     {BOTH_GONE, FAILOVER, ONE_IS_WELL, TWO_IS_WELL},
     {FAILOVER_FAILING_OVER, FAILOVER_ADMIN_REQUEST},
     {FAILOVER_TAKING_OVER, FAILOVER_ADMIN_REQUEST}},
    {"a failed pair needs nobody",
     {BOTH_HANG, ONE_IS_WELL, TWO_IS_WELL},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON}},
    {"fallback by hand, before its time",
     {ONE_GONE, ONE_IS_WELL, FALLBACK},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON},
     {FAILOVER_NORMAL, FAILOVER_NO_REASON}},
    {"a node that comes and goes",
     {ONE_GONE, ONE_IS_WELL, HALF_A_MINUTE, ONE_GONE, ONE_IS_WELL, HALF_A_MINUTE},
     {FAILOVER_FAILED_OVER, FAILOVER_INITIALIZATION},
     {FAILOVER_BACKUP, FAILOVER_PEER_DOWN}},
};

struct stage {
    struct failover_node one, two;
    uint64_t now_us;
};

static bool stage_step(struct stage *s)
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

static void stage_set_health(struct failover_node *node, enum failover_health health,
                             uint64_t now_us)
{
    if (health == FAILOVER_HEALTH_OK && node->health != FAILOVER_HEALTH_OK)
        node->up_us = now_us;
    node->health = health;
}

static void stage_play(struct stage *s, enum happening h)
{
    static const struct {
        enum happening happening;
        bool is_two;
        enum failover_health health;
    } healths[] = {
        {ONE_GONE, false, FAILOVER_HEALTH_GONE},
        {ONE_STOPPED, false, FAILOVER_HEALTH_STOPPED},
        {ONE_STARTS, false, FAILOVER_HEALTH_STARTING},
        {ONE_HANGS, false, FAILOVER_HEALTH_SERVICE},
        {ONE_IS_LATE, false, FAILOVER_HEALTH_STORE},
        {ONE_IS_WELL, false, FAILOVER_HEALTH_OK},
        {TWO_GONE, true, FAILOVER_HEALTH_GONE},
        {TWO_HANGS, true, FAILOVER_HEALTH_SERVICE},
        {TWO_IS_LATE, true, FAILOVER_HEALTH_STORE},
        {TWO_IS_WELL, true, FAILOVER_HEALTH_OK},
        {BOTH_HANG, false, FAILOVER_HEALTH_SERVICE},
        {BOTH_HANG, true, FAILOVER_HEALTH_SERVICE},
        {BOTH_GONE, false, FAILOVER_HEALTH_GONE},
        {BOTH_GONE, true, FAILOVER_HEALTH_GONE},
        {BOTH_ARE_LATE, false, FAILOVER_HEALTH_STORE},
        {BOTH_ARE_LATE, true, FAILOVER_HEALTH_STORE},
    };
    for (size_t i = 0; i < COUNT_OF(healths); i++)
        if (healths[i].happening == h)
            stage_set_health(healths[i].is_two ? &s->two : &s->one, healths[i].health,
                             s->now_us);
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
    if (h == TWO_AWAY)
        s->two.order = FAILOVER_ORDER_FAILOVER;
    s->now_us += h == TEN_SECONDS     ? 10ULL * SECOND_US
                 : h == HALF_A_MINUTE ? 30ULL * SECOND_US
                 : h == FIVE_MINUTES  ? 300ULL * SECOND_US
                                      : 0;
}

static void stage_open(struct stage *s)
{
    const struct failover_node node = {.epoch_now = 1, .up_us = START_US, .has_users = true};
    *s = (struct stage){.one = node, .two = node, .now_us = START_US};
    while (stage_step(s)) {
    }
}

static void every_pair_is_as_the_manual_says(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(stories); i++) {
        const struct story *story = &stories[i];
        struct stage s;
        stage_open(&s);
        for (size_t k = 0; k < COUNT_OF(story->happenings) && story->happenings[k]; k++) {
            const enum happening next =
                k + 1 < COUNT_OF(story->happenings) ? story->happenings[k + 1] : STORY_ENDS;
            if (story->happenings[k] == A_LOOK)
                continue;
            stage_play(&s, story->happenings[k]);
            int steps = 0;
            while (stage_step(&s) && next != A_LOOK)
                if (++steps > STEPS_MAX)
                    fail_msg("%s: it never ends", story->name);
        }
        if (s.one.state != story->one.state || s.one.reason != story->one.reason ||
            s.two.state != story->two.state || s.two.reason != story->two.reason)
            fail_msg("%s: %s (%s), %s (%s)", story->name, failover_state_text(s.one.state),
                     failover_reason_text(s.one.reason), failover_state_text(s.two.state),
                     failover_reason_text(s.two.reason));
    }
}

/* Whatever is stored, the machine finds its way; two nodes never leave each other's users alone
 * while one of them could serve. */
static void there_is_a_way_out_of_everything(void **state)
{
    (void)state;
    for (int one = 0; one < FAILOVER_STATES; one++)
        for (int two = 0; two < FAILOVER_STATES; two++)
            for (int health = 0; health <= FAILOVER_HEALTH_STORE; health++) {
                struct stage s;
                stage_open(&s);
                s.one.state = (enum failover_state)one;
                s.two.state = (enum failover_state)two;
                s.one.health = (enum failover_health)health;
                for (int i = 0; i < 1000; i++)
                    (void)stage_step(&s);
                assert_int_equal(s.two.state, health ? FAILOVER_BACKUP : FAILOVER_NORMAL);
                assert_true(failover_is_serving(s.one.state) == (health == 0));
                s.one.health = FAILOVER_HEALTH_OK;
                s.one.up_us = s.now_us;
                for (int i = 0; i < 1000; i++)
                    (void)stage_step(&s);
                assert_int_equal(s.one.state, FAILOVER_NORMAL);
                assert_int_equal(s.two.state, FAILOVER_NORMAL);
            }
}

static void without_fallback_users_stay(void **state)
{
    (void)state;
    struct stage s;
    stage_open(&s);
    s.one.health = FAILOVER_HEALTH_GONE;
    failover_step(&s.one, &s.two, 0, s.now_us);
    s.one.health = FAILOVER_HEALTH_OK;
    failover_step(&s.one, &s.two, 0, s.now_us + 100ULL * FALLBACK_US);
    failover_step(&s.one, &s.two, 0, s.now_us + 200ULL * FALLBACK_US);
    assert_int_equal(s.one.state, FAILOVER_FAILED_OVER);
}

/* As after a change of the leader to one whose clock is slow. */
static void time_may_seem_to_go_back(void **state)
{
    (void)state;
    struct stage s;
    stage_open(&s);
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

static void a_node_alone(void **state)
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

static void all_have_words(void **state)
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_pair_is_as_the_manual_says),
        cmocka_unit_test(there_is_a_way_out_of_everything),
        cmocka_unit_test(without_fallback_users_stay),
        cmocka_unit_test(time_may_seem_to_go_back),
        cmocka_unit_test(a_node_alone),
        cmocka_unit_test(all_have_words),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
