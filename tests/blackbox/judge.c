/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/blackbox/judge.h"

#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/mem.h"

/* Values each of which took the place of the one before: nothing else comes between them. Most
 * hold one value. The register had them all the time between `from` and `to` (forward: an
 * operation had ended before another began), or for a moment at least within it. */
struct chain {
    uint64_t from, to;
    size_t value; /* the first */
    bool is_forward;
};

struct trial {
    const struct judge *judge;
    bool *exists; /* values that the register once had, as far as is known */
    size_t *next; /* what took the place of a value by a swap; 0: nothing */
    struct chain *chains;
    size_t chain_count;
    struct strbuf *why;
};

/* ---- What happened ---------------------------------------------------------------------- */

void judge_done(struct judge *j)
{
    free(j->values);
    *j = (struct judge){0};
}

size_t judge_begin(struct judge *j, size_t former, uint64_t now)
{
    if (j->count >= j->capacity) {
        j->capacity = j->capacity ? j->capacity * 2 : 64;
        j->values = mem_resized(j->values, j->capacity, sizeof(*j->values));
    }
    if (j->count == 0)
        j->values[j->count++] = (struct judge_value){.former = JUDGE_ANY};
    j->values[j->count] =
        (struct judge_value){.began = now, .last_begin = now, .former = former};
    return j->count++;
}

static void judge_end_at(struct judge_value *v, uint64_t now)
{
    if (v->first_end == 0 || now < v->first_end)
        v->first_end = now;
}

void judge_written(struct judge *j, size_t value, uint64_t now)
{
    judge_end_at(&j->values[value], now);
}

void judge_refused(struct judge *j, size_t value)
{
    j->values[value].is_refused = true;
}

bool judge_read(struct judge *j, size_t value, uint64_t began, uint64_t now)
{
    if (value >= j->count)
        return value == 0; /* nothing was ever written: nothing to compare with */
    struct judge_value *v = &j->values[value];
    judge_end_at(v, now);
    if (began > v->last_begin)
        v->last_begin = began;
    return true;
}

/* ---- Chains ----------------------------------------------------------------------------- */

/* What was swapped for another value was there, though nobody may have seen it. */
static void trial_find_values(const struct trial *t)
{
    const struct judge_value *values = t->judge->values;
    t->exists[0] = true;
    for (size_t i = 1; i < t->judge->count; i++) {
        size_t at = values[i].first_end ? i : 0;
        while (at < t->judge->count && !t->exists[at]) {
            t->exists[at] = true;
            if (values[at].former != JUDGE_ANY)
                at = values[at].former;
        }
    }
}

static bool trial_link(const struct trial *t)
{
    for (size_t i = 1; i < t->judge->count; i++) {
        const struct judge_value *v = &t->judge->values[i];
        if (!t->exists[i])
            continue;
        if (v->is_refused) {
            strbuf_printf(t->why, "value %zu was seen, and its write refused", i);
            return false;
        }
        if (v->first_end && v->first_end < v->began) {
            strbuf_printf(t->why, "value %zu was seen before it was written", i);
            return false;
        }
        if (v->former == JUDGE_ANY)
            continue;
        if (v->former >= t->judge->count) {
            strbuf_printf(t->why, "value %zu replaced %zu, which nobody wrote", i, v->former);
            return false;
        }
        if (t->next[v->former]) {
            strbuf_printf(t->why, "values %zu and %zu both replaced %zu", t->next[v->former], i,
                          v->former);
            return false;
        }
        t->next[v->former] = i;
    }
    return true;
}

/* Goes along a chain; 0, or how many values it has. */
static size_t trial_follow(struct trial *t, size_t first)
{
    const struct judge_value *values = t->judge->values;
    uint64_t first_end = first == 0 ? 0 : UINT64_MAX; /* 0 was there before all */
    uint64_t last_begin = 0;
    size_t count = 0, latest = first;
    for (size_t i = first; i != 0 || count == 0; i = t->next[i], count++) {
        const struct judge_value *v = &values[i];
        if (v->first_end && v->first_end < last_begin) {
            strbuf_printf(t->why, "value %zu was seen after value %zu had replaced it", latest,
                          i);
            return 0;
        }
        if (v->first_end && v->first_end < first_end)
            first_end = v->first_end;
        if (v->last_begin > last_begin) {
            last_begin = v->last_begin;
            latest = i;
        }
    }
    const bool is_forward = first_end < last_begin;
    t->chains[t->chain_count++] = (struct chain){.from = is_forward ? first_end : last_begin,
                                                 .to = is_forward ? last_begin : first_end,
                                                 .value = first,
                                                 .is_forward = is_forward};
    return count;
}

static bool trial_make_chains(struct trial *t)
{
    size_t left = 0;
    for (size_t i = 0; i < t->judge->count; i++)
        left += t->exists[i];
    for (size_t i = 0; i < t->judge->count; i++) {
        if (!t->exists[i] || t->judge->values[i].former != JUDGE_ANY)
            continue;
        const size_t count = trial_follow(t, i);
        if (count == 0)
            return false;
        left -= count;
    }
    if (left > 0)
        strbuf_printf(t->why, "%zu values replaced each other in a ring", left);
    return left == 0;
}

/* ---- The verdict ------------------------------------------------------------------------ */

static int chain_compare(const void *a, const void *b)
{
    const struct chain *x = a;
    const struct chain *y = b;
    if (x->is_forward != y->is_forward)
        return x->is_forward ? -1 : 1;
    return x->from < y->from ? -1 : x->from > y->from;
}

/* The forward chain of the first count that lies around the whole of another, or NULL. */
static const struct chain *chain_around(const struct chain *chains, size_t count,
                                        const struct chain *other)
{
    size_t low = 0, high = count; /* the last one that begins before the other */
    while (low < high) {
        const size_t middle = (low + high) / 2;
        if (chains[middle].from < other->from)
            low = middle + 1;
        else
            high = middle;
    }
    return low > 0 && chains[low - 1].to > other->to ? &chains[low - 1] : NULL;
}

/* Forward chains must not overlap, nor hold a whole other one. */
static bool trial_check(struct trial *t)
{
    size_t count = 0;
    qsort(t->chains, t->chain_count, sizeof(*t->chains), chain_compare);
    for (; count < t->chain_count && t->chains[count].is_forward; count++) {
        const struct chain *c = &t->chains[count];
        if (count > 0 && c->from < c[-1].to) {
            strbuf_printf(t->why, "value %zu was seen again after value %zu", c[-1].value,
                          c->value);
            return false;
        }
    }
    for (size_t i = count; i < t->chain_count; i++) {
        const struct chain *around = chain_around(t->chains, count, &t->chains[i]);
        if (around) {
            strbuf_printf(t->why, "value %zu was seen after value %zu had replaced it",
                          around->value, t->chains[i].value);
            return false;
        }
    }
    return true;
}

bool judge_check(const struct judge *j, struct strbuf *why)
{
    if (j->count == 0)
        return true;
    CLEANUP(mem_release) bool *exists = mem_zeroed(j->count, sizeof(*exists));
    CLEANUP(mem_release) size_t *next = mem_zeroed(j->count, sizeof(*next));
    CLEANUP(mem_release) struct chain *chains = mem_zeroed(j->count, sizeof(*chains));
    struct trial t = {.judge = j, .exists = exists, .next = next, .chains = chains, .why = why};
    trial_find_values(&t);
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): CLEANUP() frees them */
    return trial_link(&t) && trial_make_chains(&t) && trial_check(&t);
}
