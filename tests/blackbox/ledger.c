/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/blackbox/ledger.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "tests/blackbox/judge.h"

enum ledger_verb { LEDGER_WRITE, LEDGER_SWAP, LEDGER_READ, LEDGER_VERBS };
enum ledger_outcome {
    LEDGER_DONE,
    LEDGER_REFUSED,
    LEDGER_OPEN,
    LEDGER_OTHER,
    LEDGER_OUTCOMES,
};

struct ledger_op {
    char kind;    /* of the key: r, l or c */
    uint64_t key; /* its number */
    enum ledger_verb verb;
    enum ledger_outcome outcome;
    uint64_t began, ended;
    uint64_t *numbers;
    size_t count;
    size_t place; /* in a list or a counter: as which it was written; 0: not known */
};

/* ---- Reading ---------------------------------------------------------------------------- */

void ledger_done(struct ledger *l)
{
    arena_done(&l->arena);
    free(l->ops);
    *l = (struct ledger){0};
}

static struct span ledger_word(struct span *line)
{
    const struct span word = span_first(*line, span_index(*line, ' '));
    *line = span_from(*line, word.size + 1);
    return word;
}

/* The index of a word; count: it is none of them. */
static size_t ledger_choose(struct span word, const char *const *words, size_t count)
{
    size_t i = 0;
    while (i < count && !span_is(word, words[i]))
        i++;
    return i;
}

/* How many numbers an operation has at least. */
static size_t ledger_least(const struct ledger_op *op)
{
    if (op->outcome == LEDGER_OTHER)
        return 3;
    if (op->verb == LEDGER_SWAP)
        return 2;
    if (op->verb == LEDGER_READ)
        return op->kind != 'l' && op->outcome == LEDGER_DONE;
    if (op->kind == 'l')
        return 1 + (op->outcome == LEDGER_DONE);
    return op->kind == 'r' || op->outcome == LEDGER_DONE;
}

int ledger_add(struct ledger *l, struct span line)
{
    static const char *const verbs[] = {"write", "swap", "read"};
    static const char *const outcomes[] = {"done", "refused", "open", "other"};
    struct ledger_op op = {0};
    const struct span key = ledger_word(&line);
    op.verb = (enum ledger_verb)ledger_choose(ledger_word(&line), verbs, LEDGER_VERBS);
    const int began = decimal_u64(ledger_word(&line), &op.began);
    const int ended = decimal_u64(ledger_word(&line), &op.ended);
    op.outcome =
        (enum ledger_outcome)ledger_choose(ledger_word(&line), outcomes, LEDGER_OUTCOMES);
    if (key.size < 2 || span_index(SPAN("rlc"), key.ptr[0]) == 3 ||
        decimal_u64(span_from(key, 1), &op.key) < 0 || began < 0 || ended < 0 ||
        op.verb == LEDGER_VERBS || op.outcome == LEDGER_OUTCOMES)
        return ERR_INVALID;
    op.kind = key.ptr[0];
    op.numbers = arena_zeroed(&l->arena, (line.size / 2 + 1) * sizeof(*op.numbers));
    while (line.size > 0)
        if (decimal_u64(ledger_word(&line), &op.numbers[op.count++]) < 0)
            return ERR_INVALID;
    if (op.count < ledger_least(&op))
        return ERR_INVALID;
    if (l->count == l->capacity) {
        l->capacity = l->capacity ? l->capacity * 2 : 1024;
        l->ops = mem_resized(l->ops, l->capacity, sizeof(*l->ops));
    }
    l->ops[l->count++] = op;
    return 0;
}

/* ---- Registers -------------------------------------------------------------------------- */

static bool ledger_see(struct judge *j, const struct ledger_op *op, uint64_t value,
                       struct strbuf *why)
{
    if (judge_read(j, value, op->began, op->ended))
        return true;
    strbuf_printf(why, "value %" PRIu64 " was seen, which nobody wrote", value);
    return false;
}

/* The operations of a register, writes first, in the order of their values. */
static bool ledger_check_register(const struct ledger_op *ops, size_t count, struct judge *j,
                                  struct strbuf *why)
{
    bool is_good = true;
    for (size_t i = 0; i < count && is_good; i++) {
        const struct ledger_op *op = &ops[i];
        if (op->verb == LEDGER_READ) {
            is_good = op->outcome != LEDGER_DONE || ledger_see(j, op, op->numbers[0], why);
            continue;
        }
        const size_t value =
            judge_begin(j, op->verb == LEDGER_SWAP ? op->numbers[1] : JUDGE_ANY, op->began);
        if (value != op->numbers[0]) {
            strbuf_printf(why, "no line says how value %zu was written", value);
            return false;
        }
        if (op->outcome == LEDGER_DONE)
            judge_written(j, value, op->ended);
        else if (op->outcome != LEDGER_OPEN)
            judge_refused(j, value);
    }
    for (size_t i = 0; i < count && is_good; i++) {
        if (ops[i].outcome != LEDGER_OTHER)
            continue;
        is_good = ledger_see(j, &ops[i], ops[i].numbers[2], why);
        if (ops[i].numbers[2] == ops[i].numbers[1]) {
            strbuf_printf(why, "value %" PRIu64 " was not swapped, though it was there",
                          ops[i].numbers[1]);
            return false;
        }
    }
    return is_good && judge_check(j, why);
}

/* ---- Lists and counters: registers all of whose writes are swaps ------------------------ */

struct writer {
    struct ledger_op *op; /* NULL: not known */
};

/* What was written as the first, the second, ... */
struct sequence {
    struct writer *writers; /* by place, from 1 */
    size_t places;          /* how many writes there were */
    size_t last;            /* the highest place that is known to be taken */
};

static bool sequence_put(struct sequence *s, struct ledger_op *writer, uint64_t place,
                         struct strbuf *why)
{
    if (place == 0 || place > s->places) {
        strbuf_printf(why, "there are %" PRIu64 " of %zu", place, s->places);
        return false;
    }
    if (writer->outcome == LEDGER_REFUSED) {
        strbuf_printf(why, "%" PRIu64 " was refused, and is there", writer->numbers[0]);
        return false;
    }
    if ((writer->place && writer->place != place) ||
        (s->writers[place].op && s->writers[place].op != writer)) {
        strbuf_printf(why, "number %" PRIu64 " is not the same for all", place);
        return false;
    }
    writer->place = place;
    s->writers[place].op = writer;
    if (place > s->last)
        s->last = place;
    return true;
}

static int op_compare_label(const void *a, const void *b)
{
    const struct ledger_op *x = a;
    const struct ledger_op *y = b;
    return x->numbers[0] < y->numbers[0] ? -1 : x->numbers[0] > y->numbers[0];
}

/* Who wrote what stands where, as far as lists that were read tell it. */
static bool sequence_read(struct sequence *s, struct ledger_op *ops,
                          const struct ledger_op *read, struct strbuf *why)
{
    for (size_t i = 0; i < read->count; i++) {
        const struct ledger_op wanted = {.numbers = &read->numbers[i]};
        struct ledger_op *writer =
            bsearch(&wanted, ops, s->places, sizeof(*ops), op_compare_label);
        if (!writer) {
            strbuf_printf(why, "%" PRIu64 " is there, which nobody wrote", read->numbers[i]);
            return false;
        }
        if (!sequence_put(s, writer, i + 1, why))
            return false;
    }
    return true;
}

static int op_compare_began(const void *a, const void *b)
{
    const struct writer *x = a;
    const struct writer *y = b;
    return x->op->began < y->op->began ? -1 : x->op->began > y->op->began;
}

/* Places of which it is not known who took them go to writes of unknown outcome, the earliest
 * first: if any way is possible, this one is. */
static bool sequence_fill(struct sequence *s, struct ledger_op *ops, struct strbuf *why)
{
    CLEANUP(mem_release) struct writer *open = mem_zeroed(s->places + 1, sizeof(*open));
    size_t count = 0, next = 0;
    for (size_t i = 0; i < s->places; i++)
        if (ops[i].outcome == LEDGER_OPEN && !ops[i].place)
            open[count++].op = &ops[i];
    qsort(open, count, sizeof(*open), op_compare_began);
    for (size_t place = 1; place <= s->last; place++) {
        if (s->writers[place].op)
            continue;
        if (next == count) {
            strbuf_printf(why, "nobody wrote number %zu", place);
            return false;
        }
        s->writers[place] = open[next++];
    }
    return true;
}

/* What an answer says of who wrote what. */
static bool sequence_take(struct sequence *s, struct ledger_op *ops, struct ledger_op *op,
                          struct strbuf *why)
{
    const bool is_list = op->kind == 'l';
    if (op->verb == LEDGER_WRITE)
        return sequence_put(s, op, op->numbers[is_list], why);
    if (is_list)
        return sequence_read(s, ops, op, why);
    if (op->numbers[0] > s->places) {
        strbuf_printf(why, "there are %" PRIu64 " of %zu", op->numbers[0], s->places);
        return false;
    }
    if (op->numbers[0] > s->last)
        s->last = op->numbers[0];
    return true;
}

/* The operations of a list or a counter, writes first; those of a list in the order of what
 * they wrote. */
static bool ledger_check_sequence(struct ledger_op *ops, size_t count, struct judge *j,
                                  struct strbuf *why)
{
    struct sequence s = {0};
    while (s.places < count && ops[s.places].verb == LEDGER_WRITE)
        s.places++;
    CLEANUP(mem_release) struct writer *writers = mem_zeroed(s.places + 1, sizeof(*writers));
    s.writers = writers;
    for (size_t i = 0; i < count; i++)
        if (ops[i].outcome == LEDGER_DONE && !sequence_take(&s, ops, &ops[i], why))
            return false; /* NOLINT(clang-analyzer-unix.Malloc): CLEANUP() frees them */
    if (!sequence_fill(&s, ops, why))
        return false;
    for (size_t place = 1; place <= s.last; place++) {
        const struct ledger_op *writer = writers[place].op;
        (void)judge_begin(j, place - 1, writer->began);
        if (writer->outcome == LEDGER_DONE)
            judge_written(j, place, writer->ended);
    }
    for (size_t i = s.places; i < count; i++) {
        const uint64_t seen = ops[i].kind == 'l' ? ops[i].count : ops[i].numbers[0];
        if (ops[i].outcome == LEDGER_DONE && !ledger_see(j, &ops[i], seen, why))
            return false;
    }
    return judge_check(j, why);
}

/* ---- All -------------------------------------------------------------------------------- */

/* By key; writes first, in the order of what they wrote. */
static int op_compare(const void *a, const void *b)
{
    const struct ledger_op *x = a;
    const struct ledger_op *y = b;
    const bool x_reads = x->verb == LEDGER_READ, y_reads = y->verb == LEDGER_READ;
    if (x->kind != y->kind)
        return x->kind < y->kind ? -1 : 1;
    if (x->key != y->key)
        return x->key < y->key ? -1 : 1;
    if (x_reads != y_reads)
        return x_reads ? 1 : -1;
    return x_reads || x->kind == 'c' ? 0 : op_compare_label(a, b);
}

size_t ledger_check(struct ledger *l, struct strbuf *why)
{
    size_t bad = 0;
    if (l->count > 0)
        qsort(l->ops, l->count, sizeof(*l->ops), op_compare);
    for (size_t from = 0, to = 0; from < l->count; from = to) {
        CLEANUP(judge_done) struct judge j = {0};
        CLEANUP(strbuf_done) struct strbuf fault = {0};
        struct ledger_op *first = &l->ops[from];
        while (to < l->count && l->ops[to].kind == first->kind && l->ops[to].key == first->key)
            to++;
        if (first->kind == 'r' ? ledger_check_register(first, to - from, &j, &fault)
                               : ledger_check_sequence(first, to - from, &j, &fault))
            continue;
        bad++;
        strbuf_printf(why, "%c%" PRIu64 ": %s\n", first->kind, first->key, fault.data);
    }
    return bad;
}
