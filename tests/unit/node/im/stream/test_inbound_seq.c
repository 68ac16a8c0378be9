/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/sys/prng.h"
#include "base/util/mem.h"
#include "node/im/stream/inbound_seq.h"

/* A model of the log and the applier. */
struct log_model {
    uint64_t durable_n, safe;
    uint64_t applied[4096];
    size_t count;
};

/* Applies one proposal as apply_session_origin() does. */
static enum inbound_seq_verdict log_apply(struct log_model *log,
                                          const struct inbound_seq_origin *o)
{
    if (o->n <= log->durable_n)
        return INBOUND_SEQ_APPLIED; /* a duplicate */
    if (o->prev != log->durable_n)
        return INBOUND_SEQ_AGAIN;
    log->durable_n = o->n;
    if (o->safe > log->safe)
        log->safe = o->safe;
    log->applied[log->count++] = o->n;
    return INBOUND_SEQ_APPLIED;
}

static int work; /* dummy payload of waiting entries */

/* ---- Safe count -------------------------------------------------------------------------- */

static void safe_stops_at_the_first_unfinished_stanza(void **state)
{
    (void)state;
    struct inbound_seq in = {0};
    for (uint64_t n = 1; n <= 5; n++)
        assert_int_equal(inbound_seq_count(&in), n);
    inbound_seq_finish(&in, 2);
    inbound_seq_finish(&in, 3);
    assert_int_equal(in.safe, 0);
    inbound_seq_finish(&in, 1);
    assert_int_equal(in.safe, 3);
    inbound_seq_finish(&in, 1); /* repeating it has no effect */
    inbound_seq_finish(&in, 5);
    assert_int_equal(in.safe, 3);
    assert_false(inbound_seq_is_quiet(&in));
    inbound_seq_finish(&in, 4);
    assert_int_equal(in.safe, 5);
    assert_true(inbound_seq_is_quiet(&in));
    inbound_seq_done(&in);
}

static void enabling_acks_starts_a_new_count(void **state)
{
    (void)state;
    struct inbound_seq in = {0};
    const uint64_t before = inbound_seq_count(&in);
    inbound_seq_enable(&in);
    assert_int_equal(inbound_seq_safe_h(&in, in.safe), 0);
    const uint64_t first = inbound_seq_count(&in);
    assert_int_equal(inbound_seq_h(first), 1);
    assert_true(first > before);
    inbound_seq_finish(&in, first);
    /* the earlier stanza is unfinished */
    assert_int_equal(inbound_seq_safe_h(&in, in.safe), 0);
    assert_int_equal(inbound_seq_stored_h(in.safe), 0);
    inbound_seq_finish(&in, before);
    assert_int_equal(inbound_seq_safe_h(&in, in.safe), 1);
    assert_int_equal(inbound_seq_stored_h(in.safe), 1);
    assert_int_equal(inbound_seq_stored_h(5), 0); /* a count from before <enable/> */
    inbound_seq_done(&in);
}

static void a_proposal_carries_the_safe_count_after_apply(void **state)
{
    (void)state;
    struct inbound_seq in = {0};
    struct inbound_seq_origin o;
    for (int i = 0; i < 6; i++)
        inbound_seq_count(&in);
    inbound_seq_finish(&in, 1);
    inbound_seq_wait(&in, 2, &work);
    assert_ptr_equal(inbound_seq_next(&in, &o), &work);
    assert_int_equal(o.n, 2);
    assert_int_equal(o.prev, 0);
    assert_int_equal(o.safe, 2); /* includes this stanza */
    inbound_seq_proposed(&in, 2);
    inbound_seq_wait(&in, 3, &work);
    inbound_seq_next(&in, &o);
    assert_int_equal(o.prev, 2);
    assert_int_equal(o.safe, 3); /* 2 precedes it in the log */
    inbound_seq_proposed(&in, 3);
    inbound_seq_wait(&in, 5, &work);
    inbound_seq_next(&in, &o);
    assert_int_equal(o.prev, 3);
    assert_int_equal(o.safe, 3); /* 4 is unfinished */
    assert_true(o.must_wait);
    in.overdue_n = 5;
    inbound_seq_next(&in, &o);
    assert_true(o.safe == 5 && !o.must_wait);
    in.initial_n = 4;
    inbound_seq_next(&in, &o);
    assert_true(o.safe == 3 && !o.must_wait);
    inbound_seq_finish(&in, 4);
    inbound_seq_next(&in, &o);
    assert_int_equal(o.safe, 5);
    inbound_seq_done(&in);
}

static void a_deferred_stanza_blocks_later_ones(void **state)
{
    (void)state;
    struct inbound_seq in = {0};
    struct inbound_seq_origin o;
    inbound_seq_count(&in);
    inbound_seq_count(&in);
    inbound_seq_defer(&in, 1);
    inbound_seq_wait(&in, 2, &work);
    assert_null(inbound_seq_next(&in, &o));
    inbound_seq_wait(&in, 1, &work);
    assert_non_null(inbound_seq_next(&in, &o));
    assert_int_equal(o.n, 1);
    inbound_seq_done(&in);
}

static bool keeps_two(uint64_t n, void *arg)
{
    (void)arg;
    return n == 2;
}

static void abandoned_stanzas_count_as_done(void **state)
{
    (void)state;
    struct inbound_seq in = {0};
    for (int i = 0; i < 4; i++)
        inbound_seq_count(&in);
    inbound_seq_defer(&in, 3);
    inbound_seq_abandon(&in, keeps_two, NULL);
    assert_int_equal(in.safe, 1);
    assert_int_equal(in.open_count, 1);
    inbound_seq_finish(&in, 2);
    assert_int_equal(in.safe, 4);
    inbound_seq_done(&in);
}

/* ---- Repair --------------------------------------------------------------------------- */

struct repair_case {
    const char *name;
    enum inbound_seq_verdict verdicts[3]; /* of stanzas 1, 2 and 3, proposed in order */
    uint64_t durable_n;                   /* the last stanza that the store has applied */
    uint64_t again[3];                    /* stanzas that are proposed again; 0: none */
    uint64_t first_prev;
    uint64_t safe; /* before the repair */
};

static const struct repair_case repair_cases[] = {
    {"all applied",
     {INBOUND_SEQ_APPLIED, INBOUND_SEQ_APPLIED, INBOUND_SEQ_APPLIED},
     3,
     {0},
     0,
     3},
    {"first lost",
     {INBOUND_SEQ_AGAIN, INBOUND_SEQ_AGAIN, INBOUND_SEQ_AGAIN},
     0,
     {1, 2, 3},
     0,
     0},
    {"middle lost",
     {INBOUND_SEQ_APPLIED, INBOUND_SEQ_AGAIN, INBOUND_SEQ_AGAIN},
     1,
     {2, 3},
     1,
     1},
    {"last lost", {INBOUND_SEQ_APPLIED, INBOUND_SEQ_APPLIED, INBOUND_SEQ_AGAIN}, 2, {3}, 2, 2},
    {"first refused",
     {INBOUND_SEQ_NEVER, INBOUND_SEQ_AGAIN, INBOUND_SEQ_AGAIN},
     0,
     {2, 3},
     0,
     1},
    {"middle refused",
     {INBOUND_SEQ_APPLIED, INBOUND_SEQ_NEVER, INBOUND_SEQ_AGAIN},
     1,
     {3},
     1,
     2},
    {"last refused",
     {INBOUND_SEQ_APPLIED, INBOUND_SEQ_APPLIED, INBOUND_SEQ_NEVER},
     2,
     {0},
     0,
     3},
    {"unknown, but applied",
     {INBOUND_SEQ_AGAIN, INBOUND_SEQ_AGAIN, INBOUND_SEQ_AGAIN},
     2,
     {1, 2, 3},
     0,
     0},
};

static void gaps_are_repaired(void **state)
{
    const struct repair_case *c = *state;
    struct inbound_seq in = {0};
    struct inbound_seq_origin o;
    for (uint64_t n = 1; n <= 3; n++) {
        inbound_seq_count(&in);
        inbound_seq_wait(&in, n, &work);
        assert_non_null(inbound_seq_next(&in, &o));
        inbound_seq_proposed(&in, n);
    }
    for (uint64_t n = 1; n <= 3; n++) {
        assert_null(inbound_seq_next(&in, &o));
        assert_false(inbound_seq_wants_repair(&in));
        inbound_seq_answered(&in, n, c->verdicts[n - 1]);
    }
    assert_int_equal(in.safe, c->safe);
    if (inbound_seq_wants_repair(&in))
        inbound_seq_repair(&in, c->durable_n);
    for (int i = 0; i < 3 && c->again[i]; i++) {
        assert_non_null(inbound_seq_next(&in, &o));
        assert_int_equal(o.n, c->again[i]);
        if (i == 0)
            assert_int_equal(o.prev, c->first_prev);
        inbound_seq_proposed(&in, o.n);
        inbound_seq_answered(&in, o.n, INBOUND_SEQ_APPLIED);
    }
    assert_null(inbound_seq_next(&in, &o));
    assert_int_equal(in.safe, 3);
    assert_true(inbound_seq_is_quiet(&in));
    inbound_seq_done(&in);
}

static void it_gives_up_after_many_tries(void **state)
{
    (void)state;
    struct inbound_seq in = {0};
    struct inbound_seq_origin o;
    inbound_seq_count(&in);
    inbound_seq_wait(&in, 1, &work);
    for (int i = 0; i < INBOUND_SEQ_TRIES_MAX; i++) {
        assert_non_null(inbound_seq_next(&in, &o));
        assert_false(inbound_seq_is_stuck(&in));
        inbound_seq_proposed(&in, 1);
        inbound_seq_answered(&in, 1, INBOUND_SEQ_AGAIN);
        inbound_seq_repair(&in, 0);
    }
    assert_true(inbound_seq_is_stuck(&in));
    inbound_seq_done(&in);
}

static void it_is_full_at_its_limit(void **state)
{
    (void)state;
    struct inbound_seq in = {0};
    for (int i = 1; i < INBOUND_SEQ_UNCOMMITTED_MAX; i++)
        inbound_seq_count(&in);
    assert_false(inbound_seq_is_full(&in));
    inbound_seq_count(&in);
    assert_true(inbound_seq_is_full(&in));
    inbound_seq_finish(&in, 1);
    assert_false(inbound_seq_is_full(&in));
    inbound_seq_done(&in);
}

/* ---- Randomized runs with losses, refusals and unknown outcomes -------------------------- */

enum { ALL = 200, FLIGHTS_MAX = 4096 };

enum fate { FATE_LOST, FATE_REFUSED, FATE_UNKNOWN, FATE_APPLIED };

struct flight {
    struct inbound_seq_origin origin;
    enum fate fate;
};

struct life {
    struct prng random;
    struct inbound_seq in;
    struct log_model log;
    struct flight flights[FLIGHTS_MAX];
    size_t flown, answered;
    bool is_refused[ALL + 1], is_durable[ALL + 1];
    uint64_t reported;
};

static void life_count(struct life *l)
{
    const uint64_t n = inbound_seq_count(&l->in);
    l->is_durable[n] = prng_below(&l->random, 2);
    if (l->is_durable[n])
        inbound_seq_wait(&l->in, n, &work);
    else
        inbound_seq_finish(&l->in, n);
}

static void life_propose(struct life *l)
{
    struct inbound_seq_origin o;
    if (inbound_seq_wants_repair(&l->in))
        inbound_seq_repair(&l->in, l->log.durable_n);
    if (!inbound_seq_next(&l->in, &o) || prng_below(&l->random, 4) == 0)
        return;
    const uint64_t fate = prng_below(&l->random, 20);
    assert_true(l->flown < FLIGHTS_MAX);
    l->flights[l->flown++] =
        (struct flight){o, fate < FATE_APPLIED ? (enum fate)fate : FATE_APPLIED};
    inbound_seq_proposed(&l->in, o.n);
}

static void life_answer(struct life *l)
{
    const struct flight *f = &l->flights[l->answered++];
    enum inbound_seq_verdict verdict = INBOUND_SEQ_AGAIN;
    switch (f->fate) {
    case FATE_LOST:
        break;
    case FATE_REFUSED:
        verdict = INBOUND_SEQ_NEVER;
        l->is_refused[f->origin.n] = true;
        break;
    case FATE_UNKNOWN:
        (void)log_apply(&l->log, &f->origin);
        break;
    case FATE_APPLIED:
        verdict = log_apply(&l->log, &f->origin);
        break;
    }
    inbound_seq_answered(&l->in, f->origin.n, verdict);
}

static void life_check(struct life *l)
{
    assert_true(l->in.safe >= l->reported); /* an acknowledged count never decreases */
    l->reported = l->in.safe;
    /* The stored safe count, which is reported after a crash, covers only stanzas that took
     * effect. */
    for (uint64_t n = 1; n <= l->log.safe; n++)
        if (l->is_durable[n] && !l->is_refused[n])
            assert_true(n <= l->log.durable_n);
}

/* Each durable stanza is in the log once, in ascending order, or was refused. The log has
 * nothing else. */
static void life_check_log(const struct life *l)
{
    size_t at = 0;
    for (uint64_t n = 1; n <= ALL; n++) {
        if (!l->is_durable[n])
            continue;
        if (at < l->log.count && l->log.applied[at] == n)
            at++;
        else
            assert_true(l->is_refused[n]);
    }
    assert_int_equal(at, l->log.count);
    assert_int_equal(l->in.safe, ALL);
}

static void the_log_has_each_stanza_once_and_in_order(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 300; seed++) {
        struct life *l = mem_zeroed(1, sizeof(*l));
        prng_seed(&l->random, seed);
        while (l->in.last_n < ALL || !inbound_seq_is_quiet(&l->in)) {
            if (l->in.last_n < ALL && prng_below(&l->random, 3))
                life_count(l);
            life_propose(l);
            if (l->answered < l->flown && prng_below(&l->random, 2))
                life_answer(l);
            life_check(l);
        }
        life_check_log(l);
        inbound_seq_done(&l->in);
        free(l);
    }
}

static void a_stanza_between_two_refusals_waits_for_the_first(void **state)
{
    (void)state;
    struct inbound_seq in = {0};
    struct inbound_seq_origin origin;
    for (uint64_t n = 1; n <= 3; n++)
        inbound_seq_wait(&in, inbound_seq_count(&in), &in);
    for (uint64_t n = 1; n <= 3; n += 2) {
        inbound_seq_need_confirmation(&in, n);
        inbound_seq_refused(&in, n);
    }
    assert_non_null(inbound_seq_next(&in, &origin));
    assert_int_equal(origin.n, 2);
    assert_true(origin.must_wait);
    assert_true(inbound_seq_follows_refusal(&in, 2));
    inbound_seq_confirm_refusals(&in, 1);
    assert_non_null(inbound_seq_next(&in, &origin));
    assert_false(origin.must_wait);
    assert_false(inbound_seq_follows_refusal(&in, 2));
    inbound_seq_done(&in);
}

int main(void)
{
    struct CMUnitTest tests[9 + COUNT_OF(repair_cases)] = {
        cmocka_unit_test(safe_stops_at_the_first_unfinished_stanza),
        cmocka_unit_test(enabling_acks_starts_a_new_count),
        cmocka_unit_test(a_proposal_carries_the_safe_count_after_apply),
        cmocka_unit_test(a_deferred_stanza_blocks_later_ones),
        cmocka_unit_test(abandoned_stanzas_count_as_done),
        cmocka_unit_test(it_gives_up_after_many_tries),
        cmocka_unit_test(a_stanza_between_two_refusals_waits_for_the_first),
        cmocka_unit_test(it_is_full_at_its_limit),
        cmocka_unit_test(the_log_has_each_stanza_once_and_in_order),
    };
    for (size_t i = 0; i < COUNT_OF(repair_cases); i++)
        tests[9 + i] = (struct CMUnitTest){.name = repair_cases[i].name,
                                           .test_func = gaps_are_repaired,
                                           .initial_state = (void *)&repair_cases[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
