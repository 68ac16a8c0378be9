/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/sys/prng.h"
#include "base/util/container_of.h"
#include "cluster/transfer/read_ahead.h"

enum { CHUNK = 256 << 10, END = 200 * CHUNK + 17, OPEN_MAX = 1024, SEEDS = 200 };

/* An answer holds this instead of the bytes. */
struct range {
    uint64_t offset, size;
};

struct source {
    struct read_ahead window;
    struct {
        struct range range;
        node_call_done_fn done;
        void *arg;
    } open[OPEN_MAX];
    size_t open_count;
    struct range taken;
    bool is_taken;
    enum rpc_status status; /* of what was taken */
};

static void source_send(struct read_ahead *r, uint64_t offset, uint32_t size,
                        node_call_done_fn done, void *arg)
{
    struct source *s = CONTAINER_OF(r, struct source, window);
    assert_true(s->open_count < OPEN_MAX && offset < END && size > 0);
    s->open[s->open_count].range = (struct range){offset, MIN(size, END - offset)};
    s->open[s->open_count].done = done;
    s->open[s->open_count++].arg = arg;
}

static void source_received(const struct node_call_answer *answer, void *arg)
{
    struct source *s = CONTAINER_OF((struct read_ahead *)arg, struct source, window);
    assert_false(s->is_taken);
    s->is_taken = true;
    s->status = answer->status;
    if (answer->status == RPC_STATUS_OK)
        memcpy(&s->taken, answer->body.ptr, sizeof(s->taken));
    else
        assert_true(span_is(answer->message, "lost"));
}

/* Answers any open request: mostly in full, sometimes in part or with an error. */
static void source_answer(struct source *s, struct prng *r)
{
    assert_true(s->open_count > 0); /* or the owner would wait forever */
    const size_t at = prng_below(r, s->open_count);
    struct range range = s->open[at].range;
    const node_call_done_fn done = s->open[at].done;
    void *arg = s->open[at].arg;
    s->open[at] = s->open[--s->open_count];
    if (prng_below(r, 10) == 0)
        range.size = 1 + prng_below(r, range.size);
    const struct node_call_answer good = {.body = span_of(&range, sizeof(range))};
    const struct node_call_answer bad = {.status = RPC_STATUS_UNAVAILABLE,
                                         .message = SPAN("lost")};
    done(prng_below(r, 100) == 0 ? &bad : &good, arg);
}

/* Returns the most requests that were open at a time. */
static size_t copy(struct loop *loop, struct prng *r, uint64_t size_max)
{
    struct source s = {.window = {.loop = loop,
                                  .send = source_send,
                                  .received = source_received,
                                  .rate = 32 << 20,
                                  .size_max = size_max}};
    size_t most = 0;
    for (uint64_t offset = 0; offset < END;) {
        const size_t before = s.open_count;
        s.window.trip_ms = 80; /* the loop's clock does not run here */
        read_ahead_seek(&s.window, offset);
        while (read_ahead_request(&s.window, CHUNK, END) > 0)
            continue;
        assert_true((s.open_count - before) * CHUNK <= size_max + 2 * (uint64_t)CHUNK);
        most = MAX(most, s.open_count);
        s.is_taken = false;
        read_ahead_take(&s.window);
        while (!s.is_taken)
            source_answer(&s, r);
        if (s.status != RPC_STATUS_OK) {
            read_ahead_reset(&s.window);
            continue;
        }
        assert_int_equal(s.taken.offset, offset);
        offset += s.taken.size;
        if (prng_below(r, 30) == 0) /* the owner has the next bytes already */
            offset += prng_below(r, 5 * (uint64_t)CHUNK);
    }
    read_ahead_reset(&s.window);
    while (s.open_count > 0) /* received() fails if one of these is passed on */
        source_answer(&s, r);
    return most;
}

static void chunks_are_taken_in_order(void **state)
{
    struct loop *loop = NULL;
    (void)state;
    assert_int_equal(loop_new("test", 16, &loop), 0);
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct prng r;
        prng_seed(&r, seed);
        assert_int_equal(copy(loop, &r, 0), 1);
        assert_true(copy(loop, &r, 4 * (uint64_t)CHUNK) >= 4);
        assert_true(copy(loop, &r, READ_AHEAD_SIZE_MAX) >= 16);
    }
    loop_free(loop);
}

static void window_follows_the_round_trip(void **state)
{
    struct read_ahead r = {
        .rate = 1000000, .size_max = 3000000, .size = READ_AHEAD_SIZE_MAX, .trip_ms = 1};
    (void)state;
    assert_int_equal(read_ahead_window(&r), 6000);
    r.trip_ms = 80;
    assert_int_equal(read_ahead_window(&r), 480000);
    r.trip_ms = 8000;
    assert_int_equal(read_ahead_window(&r), r.size_max);
    r.size = READ_AHEAD_SIZE_MIN;
    assert_int_equal(read_ahead_window(&r), READ_AHEAD_SIZE_MIN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(chunks_are_taken_in_order),
        cmocka_unit_test(window_follows_the_round_trip),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
