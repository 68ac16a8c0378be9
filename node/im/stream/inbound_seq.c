/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/stream/inbound_seq.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/util/macros.h"
#include "base/util/mem.h"

enum { INBOUND_SEQ_SMALLEST = 4 }; /* enough for most sessions */

void inbound_seq_done(struct inbound_seq *in)
{
    free(in->entries);
    memset(in, 0, sizeof(*in));
}

static struct inbound_seq_entry *inbound_seq_at(struct inbound_seq *in, size_t i)
{
    return &in->entries[in->first + i];
}

/* Keeps only the last of consecutive effective entries. They would pile up behind a stanza that
 * is set aside for a long time. */
static void inbound_seq_compact(struct inbound_seq *in)
{
    size_t kept = 0;
    for (size_t i = 0; i < in->count; i++)
        if (i + 1 == in->count || inbound_seq_at(in, i)->state != INBOUND_SEQ_EFFECTIVE ||
            inbound_seq_at(in, i + 1)->state != INBOUND_SEQ_EFFECTIVE)
            *inbound_seq_at(in, kept++) = *inbound_seq_at(in, i);
    in->count = kept;
}

/* Appends an entry. Effective entries are dropped from the front, so the rest is moved to the
 * start of the array when that avoids growing it. */
static struct inbound_seq_entry *inbound_seq_append(struct inbound_seq *in, uint64_t n)
{
    if (in->first + in->count == in->capacity) {
        inbound_seq_compact(in);
        if (in->capacity > 2 * in->count) {
            memmove(in->entries, inbound_seq_at(in, 0), in->count * sizeof(*in->entries));
        } else {
            in->capacity = in->capacity ? in->capacity * 2 : INBOUND_SEQ_SMALLEST;
            struct inbound_seq_entry *grown = mem_zeroed(in->capacity, sizeof(*grown));
            if (in->count)
                memcpy(grown, inbound_seq_at(in, 0), in->count * sizeof(*grown));
            free(in->entries);
            in->entries = grown;
        }
        in->first = 0;
    }
    struct inbound_seq_entry *e = inbound_seq_at(in, in->count++);
    *e = (struct inbound_seq_entry){.n = n};
    return e;
}

/* The position of the first entry whose number is at least n. */
static size_t inbound_seq_search(struct inbound_seq *in, uint64_t n)
{
    size_t low = 0;
    size_t high = in->count;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (inbound_seq_at(in, middle)->n < n)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* Returns NULL if n is effective and was dropped. */
static struct inbound_seq_entry *inbound_seq_find(struct inbound_seq *in, uint64_t n)
{
    const size_t low = inbound_seq_search(in, n);
    return low < in->count && inbound_seq_at(in, low)->n == n ? inbound_seq_at(in, low) : NULL;
}

static void inbound_seq_advance(struct inbound_seq *in)
{
    while (in->count && inbound_seq_at(in, 0)->state == INBOUND_SEQ_EFFECTIVE) {
        in->safe = inbound_seq_at(in, 0)->n;
        in->first++;
        in->count--;
    }
}

static void inbound_seq_effective(struct inbound_seq *in, struct inbound_seq_entry *e)
{
    assert(e->state != INBOUND_SEQ_EFFECTIVE && e->state != INBOUND_SEQ_FLIGHT);
    e->state = INBOUND_SEQ_EFFECTIVE;
    e->op = NULL;
    in->aside_count -= e->is_set_aside;
    in->open_count--;
    inbound_seq_advance(in);
}

static void inbound_seq_refuse(struct inbound_seq *in, struct inbound_seq_entry *e)
{
    e->op = NULL;
    e->state = INBOUND_SEQ_REFUSED;
    if (e->needs_confirmation)
        in->refused_count++;
    else
        inbound_seq_effective(in, e);
}

void inbound_seq_need_confirmation(struct inbound_seq *in, uint64_t n)
{
    struct inbound_seq_entry *e = inbound_seq_find(in, n);
    assert(e);
    e->needs_confirmation = true;
}

void inbound_seq_confirm_refusals(struct inbound_seq *in, uint64_t n)
{
    for (size_t i = 0; i < in->count && inbound_seq_at(in, i)->n <= n; i++) {
        struct inbound_seq_entry *e = inbound_seq_at(in, i);
        if (e->state == INBOUND_SEQ_REFUSED) {
            e->state = INBOUND_SEQ_EFFECTIVE;
            in->refused_count--;
            in->open_count--;
        }
    }
    inbound_seq_advance(in);
}

void inbound_seq_restore(struct inbound_seq *in, uint64_t safe, uint64_t durable_n)
{
    *in = (struct inbound_seq){.last_n = safe, .safe = safe, .proposed_n = durable_n};
}

uint64_t inbound_seq_count(struct inbound_seq *in)
{
    in->last_n++;
    in->open_count++;
    return inbound_seq_append(in, in->last_n)->n;
}

void inbound_seq_enable(struct inbound_seq *in)
{
    in->last_n = ((in->last_n >> 32) + 1) << 32;
    inbound_seq_append(in, in->last_n)->state = INBOUND_SEQ_EFFECTIVE;
    inbound_seq_advance(in);
}

void inbound_seq_finish(struct inbound_seq *in, uint64_t n)
{
    struct inbound_seq_entry *e = inbound_seq_find(in, n);
    if (e && (e->state == INBOUND_SEQ_OPEN || e->state == INBOUND_SEQ_DEFERRED))
        inbound_seq_effective(in, e);
}

void inbound_seq_note_presence(struct inbound_seq *in, uint64_t n)
{
    struct inbound_seq_entry *e = inbound_seq_find(in, n);
    if (e)
        e->is_presence = true;
}

void inbound_seq_defer(struct inbound_seq *in, uint64_t n)
{
    struct inbound_seq_entry *e = inbound_seq_find(in, n);
    if (e && e->state == INBOUND_SEQ_OPEN)
        e->state = INBOUND_SEQ_DEFERRED;
}

void inbound_seq_wait(struct inbound_seq *in, uint64_t n, void *op)
{
    struct inbound_seq_entry *e = inbound_seq_find(in, n);
    assert(e && (e->state == INBOUND_SEQ_OPEN || e->state == INBOUND_SEQ_DEFERRED));
    e->state = INBOUND_SEQ_WAITING;
    e->op = op;
}

void inbound_seq_abandon(struct inbound_seq *in, bool (*is_kept)(uint64_t n, void *arg),
                         void *arg)
{
    for (size_t i = 0; i < in->count; i++) {
        struct inbound_seq_entry *e = inbound_seq_at(in, i);
        if ((e->state == INBOUND_SEQ_OPEN || e->state == INBOUND_SEQ_DEFERRED) &&
            !is_kept(e->n, arg)) {
            e->state = INBOUND_SEQ_EFFECTIVE;
            in->open_count--;
        }
    }
    inbound_seq_advance(in);
}

/* The first WAITING entry, or NULL if a DEFERRED one precedes it. */
static struct inbound_seq_entry *inbound_seq_waiting(struct inbound_seq *in)
{
    for (size_t i = 0; i < in->count; i++) {
        struct inbound_seq_entry *e = inbound_seq_at(in, i);
        if (e->state == INBOUND_SEQ_WAITING)
            return e;
        if (e->state == INBOUND_SEQ_DEFERRED)
            return NULL;
    }
    return NULL;
}

/* Finds the count up to which every stanza is effective, overdue or earlier in the log. It does
 * not cover the last presence that is not effective. */
static void inbound_seq_find_safe(struct inbound_seq *in, struct inbound_seq_origin *origin)
{
    origin->safe = origin->n;
    for (size_t i = 0; inbound_seq_at(in, i)->n < origin->n && !origin->must_wait; i++) {
        const struct inbound_seq_entry *e = inbound_seq_at(in, i);
        const bool is_transient = e->state == INBOUND_SEQ_OPEN && !e->is_withdrawn;
        const bool is_initial = is_transient && e->n == in->initial_n;
        const bool is_overdue = is_transient && e->n < in->overdue_n;
        if (e->state == INBOUND_SEQ_EFFECTIVE || e->state == INBOUND_SEQ_FLIGHT ||
            (is_overdue && !is_initial && !e->is_presence))
            continue;
        origin->must_wait = !is_initial && !is_overdue;
        /* A presence replaces the earlier ones. */
        origin->safe = origin->must_wait ? MIN(origin->safe, e->n - 1) : e->n - 1;
    }
}

void *inbound_seq_next(struct inbound_seq *in, struct inbound_seq_origin *ret_origin)
{
    if (in->is_repairing)
        return NULL;
    struct inbound_seq_entry *e = inbound_seq_waiting(in);
    if (!e)
        return NULL;
    /* A resent stanza that was in the log before a takeover has n <= proposed_n. n - 1
     * approximates its original prev. */
    *ret_origin = (struct inbound_seq_origin){
        .n = e->n, .prev = in->proposed_n < e->n ? in->proposed_n : e->n - 1};
    inbound_seq_find_safe(in, ret_origin);
    return e->op;
}

bool inbound_seq_is_stuck(const struct inbound_seq *in)
{
    for (size_t i = 0; i < in->count; i++) {
        const struct inbound_seq_entry *e = &in->entries[in->first + i];
        if (e->state == INBOUND_SEQ_WAITING && e->tries >= INBOUND_SEQ_TRIES_MAX)
            return true;
    }
    return false;
}

void inbound_seq_proposed(struct inbound_seq *in, uint64_t n)
{
    struct inbound_seq_entry *e = inbound_seq_find(in, n);
    assert(e && e->state == INBOUND_SEQ_WAITING && !in->is_repairing);
    e->state = INBOUND_SEQ_FLIGHT;
    e->tries++;
    in->flight_count++;
    /* A retry after an unknown outcome may have a lower n than the last applied stanza. */
    in->proposed_n = MAX(n, in->proposed_n);
}

void inbound_seq_refused(struct inbound_seq *in, uint64_t n)
{
    struct inbound_seq_entry *e = inbound_seq_find(in, n);
    assert(e && (e->state == INBOUND_SEQ_WAITING || e->state == INBOUND_SEQ_OPEN));
    inbound_seq_refuse(in, e);
}

void inbound_seq_withdraw(struct inbound_seq *in, uint64_t n)
{
    struct inbound_seq_entry *e = inbound_seq_find(in, n);
    assert(e && e->op);
    if (e->state == INBOUND_SEQ_FLIGHT) {
        in->flight_count--;
        in->is_repairing = true;
    }
    e->state = INBOUND_SEQ_OPEN;
    e->is_withdrawn = true;
    e->op = NULL;
}

bool inbound_seq_follows_refusal(struct inbound_seq *in, uint64_t n)
{
    for (size_t i = 0; in->refused_count && i < in->count && inbound_seq_at(in, i)->n < n; i++)
        if (inbound_seq_at(in, i)->state == INBOUND_SEQ_REFUSED)
            return true;
    return false;
}

void inbound_seq_set_aside(struct inbound_seq *in, uint64_t n)
{
    struct inbound_seq_entry *e = inbound_seq_find(in, n);
    assert(e && e->op && !e->is_set_aside);
    e->is_set_aside = true;
    in->aside_count++;
}

uint64_t inbound_seq_safe_past(struct inbound_seq *in, uint64_t after)
{
    uint64_t safe = MAX(after, in->safe);
    for (size_t i = inbound_seq_search(in, safe + 1); i < in->count; i++) {
        const struct inbound_seq_entry *e = inbound_seq_at(in, i);
        if (e->state != INBOUND_SEQ_EFFECTIVE && !e->is_set_aside)
            break;
        safe = e->n;
    }
    return safe;
}

void inbound_seq_answered(struct inbound_seq *in, uint64_t n, enum inbound_seq_verdict verdict)
{
    struct inbound_seq_entry *e = inbound_seq_find(in, n);
    assert(e && e->state == INBOUND_SEQ_FLIGHT && in->flight_count > 0);
    in->flight_count--;
    e->state = INBOUND_SEQ_RETRY;
    if (verdict != INBOUND_SEQ_APPLIED)
        in->is_repairing = true;
    if (verdict == INBOUND_SEQ_NEVER)
        inbound_seq_refuse(in, e);
    else if (verdict == INBOUND_SEQ_LATER)
        e->tries = 0;
    else if (verdict != INBOUND_SEQ_AGAIN)
        inbound_seq_effective(in, e);
}

bool inbound_seq_wants_repair(const struct inbound_seq *in)
{
    return in->is_repairing && in->flight_count == 0;
}

void inbound_seq_repair(struct inbound_seq *in, uint64_t durable_n)
{
    assert(inbound_seq_wants_repair(in));
    in->is_repairing = false;
    in->proposed_n = durable_n;
    for (size_t i = 0; i < in->count; i++) {
        struct inbound_seq_entry *e = inbound_seq_at(in, i);
        if (e->state == INBOUND_SEQ_RETRY)
            e->state = INBOUND_SEQ_WAITING;
    }
}
