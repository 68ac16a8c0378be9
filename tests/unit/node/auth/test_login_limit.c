/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <string.h>

#include "node/auth/login_limit.h"

enum { CROWD = 400, A = 1, B = 2 };

/* Returns how many logins are admitted within for_ms, polling every 5 ms under the given worker
 * load. */
static size_t let_in(struct login_limit *p, uint64_t *now_ms, uint64_t for_ms, uint64_t turn_us,
                     size_t job_count)
{
    size_t count = 0;
    for (const uint64_t end_ms = *now_ms + for_ms; *now_ms < end_ms; *now_ms += 5) {
        login_limit_measure(
            p, &(struct login_limit_load){.worked_us = turn_us, .job_count = job_count},
            *now_ms);
        while (login_limit_next(p, *now_ms))
            count++;
    }
    return count;
}

static void logins_below_the_rate_do_not_wait(void **state)
{
    struct login_limit p;
    struct login_limit_place place = {0};
    (void)state;
    login_limit_init(&p, 1000);
    for (uint64_t now_ms = 1000; now_ms < 3000; now_ms += 4)
        assert_true(login_limit_join(&p, &place, LOGIN_LIMIT_HANDSHAKE, A, now_ms));
    assert_int_equal(login_limit_wait_ms(&p, A), 0);
}

static void addresses_are_served_round_robin(void **state)
{
    static struct login_limit_place many[CROWD], few[3];
    struct login_limit p;
    uint64_t now_ms = 1000;
    (void)state;
    login_limit_init(&p, now_ms);
    for (size_t i = 0; i < CROWD; i++)
        (void)login_limit_join(&p, &many[i], LOGIN_LIMIT_HANDSHAKE, A, now_ms);
    assert_true(login_limit_wait_ms(&p, A) > 10 * login_limit_wait_ms(&p, B));
    for (size_t i = 0; i < 3; i++)
        assert_false(login_limit_join(&p, &few[i], LOGIN_LIMIT_HANDSHAKE, B, now_ms));
    (void)let_in(&p, &now_ms, 20, 0, 0);
    assert_false(few[0].is_waiting || few[1].is_waiting || few[2].is_waiting);
    assert_true(many[CROWD - 1].is_waiting);
    for (size_t i = 1; i < CROWD; i++) /* FIFO within one address */
        assert_true(many[i].is_waiting || !many[i - 1].is_waiting);
}

static void password_checks_go_before_new_handshakes(void **state)
{
    static struct login_limit_place new[CROWD];
    struct login_limit_place far = {0}, gone = {0};
    struct login_limit p;
    (void)state;
    login_limit_init(&p, 1000);
    for (size_t i = 0; i < CROWD; i++)
        (void)login_limit_join(&p, &new[i], LOGIN_LIMIT_HANDSHAKE, A, 1000);
    assert_false(login_limit_join(&p, &gone, LOGIN_LIMIT_PASSWORD, A, 1000));
    assert_false(login_limit_join(&p, &far, LOGIN_LIMIT_PASSWORD, A, 1000));
    login_limit_leave(&p, &gone);
    login_limit_leave(&p, &gone);
    assert_ptr_equal(login_limit_next(&p, 1003), &far);
    assert_ptr_equal(login_limit_next(&p, 1006),
                     &new[LOGIN_LIMIT_RATE * LOGIN_LIMIT_BURST_MS / 1000]);
}

static void the_rate_adapts_to_event_loop_load(void **state)
{
    static const struct {
        const char *name;
        uint64_t turn_us;
        size_t job_count;
        bool has_crowd;
        int want; /* expected sign of the rate change */
    } rows[] = {
        {"low load, logins waiting", 1, LOGIN_LIMIT_JOBS, true, 1},
        {"low load, no logins waiting", 1, 0, false, 0},
        {"no idle time", 4500, 0, true, -1},
        {"long loop iterations", LOGIN_LIMIT_TURN_US + 1, 0, true, -1},
        {"password checks are queued", 1, LOGIN_LIMIT_JOBS + 1, true, -1},
        {"long loop iterations, no logins waiting", LOGIN_LIMIT_TURN_US + 1, 0, false, 0},
    };
    static struct login_limit_place places[10000];
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct login_limit p;
        uint64_t now_ms = 1000;
        memset(places, 0, sizeof(places));
        login_limit_init(&p, now_ms);
        for (size_t k = 0; rows[i].has_crowd && k < 10000; k++)
            (void)login_limit_join(&p, &places[k], LOGIN_LIMIT_HANDSHAKE, k, now_ms);
        const size_t count = let_in(&p, &now_ms, 1000, rows[i].turn_us, rows[i].job_count);
        const int change = (p.rate > LOGIN_LIMIT_RATE) - (p.rate < LOGIN_LIMIT_RATE);
        if (change != rows[i].want || (count > 0) != rows[i].has_crowd)
            fail_msg("%s: %u let in, now %u", rows[i].name, (unsigned)count, (unsigned)p.rate);
        (void)let_in(&p, &now_ms, 60000, rows[i].turn_us, rows[i].job_count);
        assert_in_range(p.rate, LOGIN_LIMIT_RATE_MIN, LOGIN_LIMIT_RATE_MAX);
    }
}

/* A machine that completes `capacity` logins a second. The worker waits for a core while other
 * programs run, and while the machine has a backlog of logins. */
struct machine {
    const char *name;
    size_t session_count;
    uint64_t capacity, others_percent;
    uint64_t rate_min, rate_max, backlog_max_ms; /* expected */
    bool has_chat;
};

static void simulate_storm(const struct machine *m)
{
    enum { TICK_US = 5000, TICKS = 2000, SECONDS = 10, COUNT = 10000 };
    static struct login_limit_place places[COUNT];
    struct login_limit p;
    struct login_limit_load load = {.session_count = m->session_count, .has_chat = m->has_chat};
    uint64_t backlog_us = 0, backlog_max_us = 0, count = 0;
    memset(places, 0, sizeof(places));
    login_limit_init(&p, 0);
    for (size_t i = 0; i < COUNT; i++)
        (void)login_limit_join(&p, &places[i], LOGIN_LIMIT_HANDSHAKE, A, 0);
    for (uint64_t now_ms = 5; now_ms <= TICKS * 5UL; now_ms += 5) {
        backlog_us -= MIN(backlog_us, TICK_US);
        load.delayed_us +=
            backlog_us > TICK_US ? TICK_US * 9 / 10 : TICK_US * m->others_percent / 100;
        if (now_ms < p.measured_ms + login_limit_tick_ms(&p))
            continue; /* the worker's timer is not due */
        login_limit_measure(&p, &load, now_ms);
        load.delayed_us = 0;
        for (; login_limit_next(&p, now_ms); count++)
            backlog_us += 1000000 / m->capacity;
        backlog_max_us = MAX(backlog_us, backlog_max_us);
    }
    if (count / SECONDS < m->rate_min || count / SECONDS > m->rate_max ||
        backlog_max_us / 1000 > m->backlog_max_ms)
        fail_msg("%s: %u a second, a backlog of %u ms", m->name, (unsigned)(count / SECONDS),
                 (unsigned)(backlog_max_us / 1000));
}

static void the_rate_adapts_to_cpu_load(void **state)
{
    static const struct machine rows[] = {
        {"logins saturate it", LOGIN_LIMIT_SESSIONS, 200, 0, 140, 200, 50, true},
        {"it has time to spare", LOGIN_LIMIT_SESSIONS, 1000000, 10, 990, 1000, 50, true},
        {"other programs saturate it", LOGIN_LIMIT_SESSIONS, 1000000, 90,
         LOGIN_LIMIT_RATE_DELAYED - 1, LOGIN_LIMIT_RATE_DELAYED + 1, 50, true},
        {"the same without chat traffic", LOGIN_LIMIT_SESSIONS, 1000000, 90, 990, 1000, 50,
         false},
        {"the same with few sessions", LOGIN_LIMIT_SESSIONS - 1, 1000000, 90, 990, 1000, 50,
         true},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++)
        simulate_storm(&rows[i]);
}

static void the_rate_recovers_soon_after_a_stall(void **state)
{
    struct login_limit_load load = {
        .delayed_us = 9000000, .session_count = LOGIN_LIMIT_SESSIONS, .has_chat = true};
    struct login_limit_place places[4] = {0};
    struct login_limit p;
    (void)state;
    login_limit_init(&p, 0);
    login_limit_measure(&p, &load, 10000);
    assert_true(login_limit_join(&p, &places[0], LOGIN_LIMIT_HANDSHAKE, A, 10000));
    assert_false(login_limit_join(&p, &places[1], LOGIN_LIMIT_HANDSHAKE, A, 10000));
    login_limit_leave(&p, &places[1]);
    load.delayed_us = 0;
    login_limit_measure(&p, &load, 10300);
    for (size_t i = 0; i < 4; i++)
        assert_true(login_limit_join(&p, &places[i], LOGIN_LIMIT_HANDSHAKE, A, 10300));
}

static void the_queue_is_full_when_the_wait_is_too_long(void **state)
{
    static struct login_limit_place places[10000];
    struct login_limit p;
    (void)state;
    login_limit_init(&p, 1000);
    for (size_t i = 0; i < 10000; i++) {
        assert_int_equal(login_limit_is_full(&p),
                         login_limit_wait_ms(&p, A) > LOGIN_LIMIT_WAIT_MS);
        (void)login_limit_join(&p, &places[i], LOGIN_LIMIT_HANDSHAKE, A, 1000);
    }
    assert_true(login_limit_is_full(&p));
    assert_true(login_limit_wait_ms(&p, B) < 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(logins_below_the_rate_do_not_wait),
        cmocka_unit_test(addresses_are_served_round_robin),
        cmocka_unit_test(password_checks_go_before_new_handshakes),
        cmocka_unit_test(the_rate_adapts_to_event_loop_load),
        cmocka_unit_test(the_rate_adapts_to_cpu_load),
        cmocka_unit_test(the_rate_recovers_soon_after_a_stall),
        cmocka_unit_test(the_queue_is_full_when_the_wait_is_too_long),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
