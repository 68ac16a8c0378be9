/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/mem.h"
#include "cluster/live/livepost.h"

/* Two streams, 'a' and 'b', have to say a post. a, b: said by it; A, B: taken from it; x, y:
 * given up by a and b before they said it; Y: by b after that. Where in this the post goes
 * home, and how. */
struct post_case {
    const char *name, *steps;
    size_t home_after; /* steps */
    bool wants_taken, is_taken, wants_all;
};

static const struct post_case cases[] = {
    {"on its way with the first", "ab", 1, false, false, false},
    {"on its way with the second", "xb", 2, false, false, false},
    {"no stream has said it", "xy", 2, false, false, false},
    {"taken by the first", "abAB", 3, true, true, false},
    {"taken by the second", "abBA", 3, true, true, false},
    {"taken while a slow one has to say it", "aAbB", 2, true, true, false},
    {"not taken by the first that breaks", "xbB", 1, true, false, false},
    {"not taken by one that breaks later", "abYA", 3, true, false, false},
    {"taken before one breaks", "abAY", 3, true, true, false},
    {"taken by none", "xy", 1, true, false, false},
    {"taken by all", "abAB", 4, true, true, true},
    {"not taken by all if the first breaks", "xbB", 1, true, false, true},
    {"not taken by all if the last breaks", "abAY", 4, true, false, true},
};

static void post_step(struct livepost *p, char step)
{
    switch (step) {
    case 'a':
    case 'b':
        assert_true(span_is(livepost_messages(p), "messages"));
        livepost_unload(p);
        if (!p->wants_taken)
            livepost_leave(p, true);
        break;
    case 'x':
    case 'y':
        livepost_unload(p);
        livepost_leave(p, false);
        break;
    default:
        livepost_leave(p, step != 'Y');
    }
}

static void going_home(void **state)
{
    const struct post_case *c = *state;
    struct cluster_post post = {.wants_taken = c->wants_taken, .wants_all = c->wants_all};
    struct livepost_tray tray = {0};
    size_t steps = 0;
    bool is_taken = false;
    strbuf_add_text(&post.parcel, "messages");
    struct livepost *p = livepost_new(&post, &tray);
    livepost_hold(p);
    livepost_hold(p);
    livepost_offered(p, true);
    while (c->steps[steps]) {
        post_step(p, c->steps[steps++]);
        const struct cluster_post *home = livepost_next_home(&tray, &is_taken);
        assert_int_equal(home != NULL, steps == c->home_after);
        if (!home)
            continue;
        assert_int_equal(is_taken, c->is_taken);
        assert_true(span_is(strbuf_span(&post.parcel), "messages"));
        strbuf_done(&post.parcel); /* who is slow keeps a copy */
    }
}

static void nobody_is_there(void **state)
{
    (void)state;
    struct cluster_post posts[2] = {{.to = 1}, {.to = 2, .wants_taken = true}};
    struct livepost_tray tray = {0};
    bool is_taken = true;
    for (size_t i = 0; i < 2; i++)
        livepost_offered(livepost_new(&posts[i], &tray), true);
    assert_ptr_equal(livepost_next_home(&tray, &is_taken), &posts[0]);
    assert_false(is_taken);
    assert_ptr_equal(livepost_next_home(&tray, &is_taken), &posts[1]);
    assert_false(is_taken);
    assert_null(livepost_next_home(&tray, &is_taken));
}

static void a_node_is_left_out(void **state)
{
    (void)state;
    struct cluster_post post = {.wants_taken = true, .wants_all = true};
    struct livepost_tray tray = {0};
    bool is_taken = true;
    struct livepost *p = livepost_new(&post, &tray);
    livepost_hold(p);
    livepost_offered(p, false);
    livepost_unload(p);
    livepost_leave(p, true);
    assert_ptr_equal(livepost_next_home(&tray, &is_taken), &post);
    assert_false(is_taken);
}

int main(void)
{
    struct CMUnitTest rows[COUNT_OF(cases) + 2];
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        rows[i] = (struct CMUnitTest){
            .name = cases[i].name, .test_func = going_home, .initial_state = (void *)&cases[i]};
    rows[COUNT_OF(cases)] = (struct CMUnitTest)cmocka_unit_test(nobody_is_there);
    rows[COUNT_OF(cases) + 1] = (struct CMUnitTest)cmocka_unit_test(a_node_is_left_out);
    return cmocka_run_group_tests(rows, NULL, NULL);
}
