/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <uv.h>

#include "base/event/loop_notify.h"

enum { RINGERS = 3, RINGS = 20000 };

struct door {
    uv_loop_t loop;
    struct loop_notify notify;
    int heard_count;
    int is_closed;
};

static void door_closed(uv_handle_t *handle)
{
    struct door *d = loop_notify_arg(handle);
    d->is_closed = 1;
}

static void door_rung(void *arg)
{
    struct door *d = arg;
    d->heard_count++;
    loop_notify_close(&d->notify, door_closed);
}

static void door_open(struct door *d, void (*rung)(void *arg))
{
    *d = (struct door){0};
    assert_int_equal(uv_loop_init(&d->loop), 0);
    assert_int_equal(loop_notify_open(&d->notify, &d->loop, rung, d), 0);
}

static void door_done(struct door *d)
{
    loop_notify_done(&d->notify);
    assert_int_equal(uv_loop_close(&d->loop), 0);
}

static void rings_before_a_turn_are_one(void **state)
{
    (void)state;
    struct door d;
    door_open(&d, door_rung);
    loop_notify_ring(&d.notify);
    loop_notify_ring(&d.notify);
    (void)uv_run(&d.loop, UV_RUN_DEFAULT);
    assert_int_equal(d.heard_count, 1);
    assert_true(d.is_closed);
    loop_notify_ring(&d.notify); /* harmless until it is done */
    door_done(&d);
}

static void ring_much(void *arg)
{
    struct door *d = arg;
    for (int i = 0; i < RINGS; i++)
        loop_notify_ring(&d->notify);
}

static void door_heard(void *arg)
{
    struct door *d = arg;
    d->heard_count++;
}

/* None is lost: whoever rings last is heard after it rang. */
static void the_last_ring_is_heard(void **state)
{
    (void)state;
    struct door d;
    uv_thread_t ringers[RINGERS];
    door_open(&d, door_heard);
    for (int i = 0; i < RINGERS; i++)
        assert_int_equal(uv_thread_create(&ringers[i], ring_much, &d), 0);
    for (int i = 0; i < RINGERS; i++) {
        (void)uv_run(&d.loop, UV_RUN_NOWAIT);
        assert_int_equal(uv_thread_join(&ringers[i]), 0);
    }
    const int before = d.heard_count;
    loop_notify_ring(&d.notify);
    (void)uv_run(&d.loop, UV_RUN_ONCE);
    assert_int_equal(d.heard_count, before + 1);
    loop_notify_close(&d.notify, NULL);
    (void)uv_run(&d.loop, UV_RUN_DEFAULT);
    door_done(&d);
}

/* Deferred notifications are sent once each: on request, or when the notifier closes. */
static void held_rings_are_made_later(void **state)
{
    (void)state;
    struct door d;
    door_open(&d, door_heard);
    loop_notify_hold_rings(true);
    loop_notify_ring(&d.notify);
    loop_notify_ring(&d.notify);
    (void)uv_run(&d.loop, UV_RUN_NOWAIT);
    assert_int_equal(d.heard_count, 0);
    loop_notify_make_rings();
    (void)uv_run(&d.loop, UV_RUN_NOWAIT);
    assert_int_equal(d.heard_count, 1);
    loop_notify_ring(&d.notify);
    loop_notify_close(&d.notify, NULL);
    (void)uv_run(&d.loop, UV_RUN_DEFAULT);
    door_done(&d); /* does not wait for a ring that is this thread's own */
    loop_notify_hold_rings(false);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rings_before_a_turn_are_one),
        cmocka_unit_test(the_last_ring_is_heard),
        cmocka_unit_test(held_rings_are_made_later),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
