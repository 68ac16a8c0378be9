/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/mem.h"
#include "cluster/live/live_post.h"

/* When a post that two streams, a and b, must send returns to its sender, and with what result.
 * The steps are a, b: that stream sends it; A, B: that stream's receiver acknowledges it; x, y:
 * a or b fails before sending it; Y: b fails after sending it. */
struct post_case {
    const char *name, *steps;
    size_t home_after; /* returns after this many steps */
    bool wants_taken, is_taken, wants_all;
};

static const struct post_case cases[] = {
    {"returns when the first stream sends it", "ab", 1, false, false, false},
    {"returns when the second stream sends it", "xb", 2, false, false, false},
    {"no stream sends it", "xy", 2, false, false, false},
    {"acknowledged on the first stream", "abAB", 3, true, true, false},
    {"acknowledged on the second stream", "abBA", 3, true, true, false},
    {"acknowledged before a slow stream sends it", "aAbB", 2, true, true, false},
    {"not acknowledged if the first stream fails", "xbB", 1, true, false, false},
    {"not acknowledged if a stream fails after sending", "abYA", 3, true, false, false},
    {"acknowledged before a stream fails", "abAY", 3, true, true, false},
    {"acknowledged on none", "xy", 1, true, false, false},
    {"acknowledged on all", "abAB", 4, true, true, true},
    {"not acknowledged on all if the first fails", "xbB", 1, true, false, true},
    {"not acknowledged on all if the last fails", "abAY", 4, true, false, true},
};

static void post_step(struct live_post *p, char step)
{
    switch (step) {
    case 'a':
    case 'b':
        assert_true(span_is(live_post_messages(p), "messages"));
        live_post_unload(p);
        if (!p->wants_taken)
            live_post_leave(p, true);
        break;
    case 'x':
    case 'y':
        live_post_unload(p);
        live_post_leave(p, false);
        break;
    default:
        live_post_leave(p, step != 'Y');
    }
}

static void post_case_holds(void **state)
{
    const struct post_case *c = *state;
    struct cluster_post post = {.wants_taken = c->wants_taken, .wants_all = c->wants_all};
    struct live_post_done_queue done_queue = {0};
    size_t steps = 0;
    bool is_taken = false;
    strbuf_add_text(&post.batch, "messages");
    struct live_post *p = live_post_new(&post, &done_queue);
    live_post_hold(p);
    live_post_hold(p);
    live_post_offered(p, true);
    while (c->steps[steps]) {
        post_step(p, c->steps[steps++]);
        const struct cluster_post *home = live_post_next_home(&done_queue, &is_taken);
        assert_int_equal(home != NULL, steps == c->home_after);
        if (!home)
            continue;
        assert_int_equal(is_taken, c->is_taken);
        assert_true(span_is(strbuf_span(&post.batch), "messages"));
        strbuf_done(&post.batch); /* a slow stream keeps its own copy */
    }
}

static void a_post_without_streams_returns_unacknowledged(void **state)
{
    (void)state;
    struct cluster_post posts[2] = {{.to = 1}, {.to = 2, .wants_taken = true}};
    struct live_post_done_queue done_queue = {0};
    bool is_taken = true;
    for (size_t i = 0; i < 2; i++)
        live_post_offered(live_post_new(&posts[i], &done_queue), true);
    assert_ptr_equal(live_post_next_home(&done_queue, &is_taken), &posts[0]);
    assert_false(is_taken);
    assert_ptr_equal(live_post_next_home(&done_queue, &is_taken), &posts[1]);
    assert_false(is_taken);
    assert_null(live_post_next_home(&done_queue, &is_taken));
}

static void a_skipped_node_fails_a_post_that_wants_all(void **state)
{
    (void)state;
    struct cluster_post post = {.wants_taken = true, .wants_all = true};
    struct live_post_done_queue done_queue = {0};
    bool is_taken = true;
    struct live_post *p = live_post_new(&post, &done_queue);
    live_post_hold(p);
    live_post_offered(p, false);
    live_post_unload(p);
    live_post_leave(p, true);
    assert_ptr_equal(live_post_next_home(&done_queue, &is_taken), &post);
    assert_false(is_taken);
}

int main(void)
{
    struct CMUnitTest rows[COUNT_OF(cases) + 2];
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        rows[i] = (struct CMUnitTest){.name = cases[i].name,
                                      .test_func = post_case_holds,
                                      .initial_state = (void *)&cases[i]};
    rows[COUNT_OF(cases)] =
        (struct CMUnitTest)cmocka_unit_test(a_post_without_streams_returns_unacknowledged);
    rows[COUNT_OF(cases) + 1] =
        (struct CMUnitTest)cmocka_unit_test(a_skipped_node_fails_a_post_that_wants_all);
    return cmocka_run_group_tests(rows, NULL, NULL);
}
