/* SPDX-License-Identifier: Apache-2.0 */
/* Planted histories, good and bad: a judge that was never seen to condemn proves nothing. And
 * many small ones at random, judged once more by trying every order. */
#include "tests/support/unit.h"

#include <string.h>

#include "tests/blackbox/judge.h"

/* What happens, one moment after the other, is a word each:
 * W a write of the next value begins, S2 one that swaps value 2 for the next, w1 the write of
 * value 1 has ended, x1 was refused; R0 reader 0 begins, a1 it saw value 1; R1 and b1 are the
 * same of reader 1. */
struct judge_case {
    const char *name;
    bool is_good;
    const char *history;
};

static const struct judge_case cases[] = {
    {"nothing", true, ""},
    {"what was written is read", true, "W w1 R0 a1"},
    {"a read beside a write may see either", true, "W R0 R1 a0 b1 w1"},
    {"an unknown write may be seen", true, "W R0 a1"},
    {"or never", true, "W W w2 R0 a2"},
    {"a write is lost", false, "W w1 R0 a0"},
    {"a stale read", false, "W w1 W w2 R0 a1"},
    {"new, then old", false, "W R0 a1 R0 a0 w1"},
    {"two values, seen in turns", false, "W W R0 a1 R0 a2 R0 a1 R0 a2"},
    {"a refused write is seen", false, "W x1 R0 a1"},
    {"seen before it was written", false, "W R0 a2 W"},
    {"swaps in their order", true, "S0 w1 S1 w2 R0 a2"},
    {"in the other order, at the same time", true, "S2 W w1 w2"},
    {"in the other order", false, "S2 w1 W w2"},
    {"two swaps of one value", false, "W w1 S1 S1 w2 w3"},
    {"one of them is not known to be", true, "W w1 S1 S1 w2"},
    {"an unknown swap has happened", true, "W w1 S1 S2 w3 R0 a3"},
    {"it was refused", false, "W w1 S1 x2 S2 w3"},
    {"a swap of what had gone", false, "W w1 W w2 S1 w3"},
    {"something between the two", false, "W S1 R0 a1 W w3 R0 a3 w2 R0 a2"},
    {"a swap of nothing", false, "S5 w1"},
    {"a ring", false, "S2 S1 w1 w2"},
};

static void judging(void **state)
{
    const struct judge_case *c = *state;
    struct judge j = {.count = 0};
    struct strbuf why = {0};
    uint64_t readers[2] = {0}, now = 0;
    bool is_good = true;
    for (const char *at = c->history; *at; at += strcspn(at, " "), at += *at == ' ') {
        const size_t value = (size_t)(at[1] - '0');
        now++;
        if (*at == 'W')
            (void)judge_begin(&j, JUDGE_ANY, now);
        else if (*at == 'S')
            (void)judge_begin(&j, value, now);
        else if (*at == 'w')
            judge_written(&j, value, now);
        else if (*at == 'x')
            judge_refused(&j, value);
        else if (*at == 'R')
            readers[value] = now;
        else
            is_good &= judge_read(&j, value, readers[*at - 'a'], now);
    }
    is_good = is_good && judge_check(&j, &why);
    if (is_good != c->is_good)
        fail_msg("%s", why.size ? why.data : "it was let pass");
    strbuf_done(&why);
    judge_done(&j);
}

/* ---- Every order ------------------------------------------------------------------------ */

enum { OPS = 7, MOMENTS = 2 * OPS, HISTORIES = 100000, NEVER = 1000 };

struct op {
    uint64_t began, ended; /* NEVER: nobody knows how it went */
    bool is_read;
    size_t value, former;
};

struct search {
    struct op ops[OPS];
    bool is_tried[1 << OPS][OPS + 1]; /* operations that were, and the value then */
};

/* Whether the operations that are left can follow on a value (Wing and Gong, with the memory of
 * Lowe, Testing for Linearizability, 2017). */
static bool search_from(struct search *s, unsigned done, size_t value)
{
    uint64_t first_end = NEVER;
    if (s->is_tried[done][value])
        return false;
    s->is_tried[done][value] = true;
    for (unsigned i = 0; i < OPS; i++)
        if (!(done & 1U << i) && s->ops[i].ended < first_end)
            first_end = s->ops[i].ended;
    if (first_end == NEVER)
        return true;
    for (unsigned i = 0; i < OPS; i++) {
        const struct op *op = &s->ops[i];
        if (done & 1U << i || op->began > first_end)
            continue;
        const size_t needed = op->is_read ? op->value : op->former;
        if ((needed == JUDGE_ANY || needed == value) &&
            search_from(s, done | 1U << i, op->value))
            return true;
    }
    return false;
}

static uint64_t draw(uint64_t *seed, uint64_t below)
{
    *seed = *seed * 6364136223846793005U + 1442695040888963407U;
    return (*seed >> 33) % below;
}

/* Writes of the values from 1, then reads; when they begin and end is drawn. */
static size_t draw_history(struct search *s, uint64_t *seed)
{
    uint64_t moments[MOMENTS] = {0};
    const size_t writes = 1 + draw(seed, OPS - 1);
    *s = (struct search){.is_tried = {{false}}};
    for (size_t i = 0; i < MOMENTS; i++) {
        const size_t at = draw(seed, i + 1);
        moments[i] = moments[at];
        moments[at] = i + 1;
    }
    for (size_t i = 0; i < OPS; i++) {
        const uint64_t a = moments[2 * i], b = moments[2 * i + 1];
        struct op *op = &s->ops[i];
        *op = (struct op){.began = MIN(a, b), .ended = MAX(a, b), .former = JUDGE_ANY};
        op->is_read = i >= writes;
        op->value = op->is_read ? draw(seed, writes + 1) : i + 1;
        if (!op->is_read && draw(seed, 3) == 0)
            op->former = draw(seed, writes + 1);
        if (!op->is_read && draw(seed, 4) == 0)
            op->ended = NEVER;
    }
    return writes;
}

static bool judge_history(const struct search *s, size_t writes, struct strbuf *why)
{
    struct judge j = {.count = 0};
    for (size_t i = 0; i < writes; i++) {
        const size_t value = judge_begin(&j, s->ops[i].former, s->ops[i].began);
        if (s->ops[i].ended != NEVER)
            judge_written(&j, value, s->ops[i].ended);
    }
    for (size_t i = writes; i < OPS; i++)
        assert_true(judge_read(&j, s->ops[i].value, s->ops[i].began, s->ops[i].ended));
    const bool is_good = judge_check(&j, why);
    judge_done(&j);
    return is_good;
}

static void verdicts_are_those_of_a_search(void **state)
{
    struct search *s = test_calloc(1, sizeof(*s));
    uint64_t seed = 1;
    unsigned good = 0;
    (void)state;
    for (unsigned i = 0; i < HISTORIES; i++) {
        struct strbuf why = {0};
        const uint64_t former_seed = seed;
        const size_t writes = draw_history(s, &seed);
        const bool is_good = search_from(s, 0, 0);
        if (judge_history(s, writes, &why) != is_good)
            fail_msg("seed %llu: %s", (unsigned long long)former_seed,
                     is_good ? why.data : "let pass");
        good += is_good;
        strbuf_done(&why);
    }
    assert_in_range(good, HISTORIES / 20, HISTORIES / 20 * 19);
    test_free(s);
}

int main(void)
{
    struct CMUnitTest rows[COUNT_OF(cases) + 1] = {
        cmocka_unit_test(verdicts_are_those_of_a_search)};
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        rows[i + 1] = (struct CMUnitTest){
            .name = cases[i].name, .test_func = judging, .initial_state = (void *)&cases[i]};
    return cmocka_run_group_tests(rows, NULL, NULL);
}
