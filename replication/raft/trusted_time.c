/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/raft/trusted_time.h"

#include <stdlib.h>

#include "base/util/macros.h"

bool trusted_time_agree(int64_t one_us, int64_t other_us)
{
    return llabs(one_us - other_us) <= TRUSTED_TIME_TOLERANCE_US;
}

void trusted_time_hear(struct trusted_time *t, const struct trusted_time_sample *sample)
{
    size_t at = 0;
    while (at < t->sample_count && t->samples[at].node != sample->node)
        at++;
    if (at == COUNT_OF(t->samples))
        return;
    t->samples[at] = *sample;
    t->sample_count = MAX(t->sample_count, at + 1);
}

static int64_t trusted_clock_offset(const struct trusted_time_sample *s)
{
    return s->clock_us - s->steady_us;
}

static void trusted_forget_samples(struct trusted_time *t, const struct trusted_time_facts *f)
{
    size_t left = 0;
    for (size_t i = 0; i < t->sample_count; i++)
        if (f->steady_us - t->samples[i].steady_us <= TRUSTED_TIME_SAMPLE_LIFE_US &&
            membership_find(f->members, t->samples[i].node))
            t->samples[left++] = t->samples[i];
    t->sample_count = left;
}

static void trusted_raise_floor(struct trusted_time *t, const struct trusted_time_facts *f)
{
    const int64_t floor_us = f->log_us - f->doubt_us - f->steady_us;
    if (t->basis != TRUSTED_TIME_CONFIRMED &&
        (!t->is_started || f->doubt_us != t->doubt_us || f->is_recorded != t->is_recorded)) {
        t->floor_us = floor_us; /* the state may have been older than the log */
        t->basis = t->basis == TRUSTED_TIME_RESUMED ? TRUSTED_TIME_GUESSED : t->basis;
    } else if (f->is_recorded || t->basis == TRUSTED_TIME_RESUMED) {
        t->floor_us = MAX(t->floor_us, floor_us); /* an unrecorded guess must not raise it */
    }
    t->is_started = true;
    t->doubt_us = f->doubt_us;
    t->is_recorded = f->is_recorded;
}

/* Whether the updates have offered this offset for TRUSTED_TIME_SETTLE_US. */
static bool trusted_has_settled(struct trusted_time *t, const struct trusted_time_facts *f,
                                int64_t offset_us)
{
    if (!t->jump_due_us || !trusted_time_agree(offset_us, t->jump_offset_us)) {
        t->jump_offset_us = offset_us;
        t->jump_due_us = f->steady_us + TRUSTED_TIME_SETTLE_US;
    }
    return f->steady_us >= t->jump_due_us;
}

/* clocks: the offsets of all known clocks, ours first. Returns one of the majority, or NULL. */
static const int64_t *trusted_find_majority(const int64_t *clocks, size_t count,
                                            size_t member_count)
{
    for (size_t i = 0; i < count; i++) {
        size_t agreeing = 0;
        for (size_t k = 0; k < count; k++)
            agreeing += trusted_time_agree(clocks[i], clocks[k]);
        if (agreeing >= 2 && agreeing * 2 > member_count)
            return &clocks[i];
    }
    return NULL;
}

/* Rule 1. Returns false while it waits: machines that were suspended together wake in turn. */
static bool trusted_take_majority(struct trusted_time *t, const struct trusted_time_facts *f,
                                  int64_t offset_us)
{
    const bool is_change =
        t->basis == TRUSTED_TIME_CONFIRMED && !trusted_time_agree(t->offset_us, offset_us);
    if (is_change && trusted_time_agree(t->error_us, 0) &&
        trusted_time_agree(f->clock_us - f->steady_us, t->offset_us) &&
        !trusted_has_settled(t, f, offset_us))
        return false;
    t->decision += is_change;
    for (size_t k = 0; k < t->sample_count; k++)
        t->decision = MAX(t->decision, t->samples[k].decision);
    t->offset_us = offset_us;
    t->basis = TRUSTED_TIME_CONFIRMED;
    t->jump_due_us = 0;
    return true;
}

/* Rule 2. Of two nodes that both restarted after a short gap, the earlier one is right. */
static void trusted_take_better(struct trusted_time *t)
{
    for (size_t i = 0; i < t->sample_count; i++) {
        const struct trusted_time_sample *s = &t->samples[i];
        const int64_t offset_us = s->time_us - s->steady_us;
        if (s->basis == TRUSTED_TIME_CONFIRMED &&
            (t->basis != TRUSTED_TIME_CONFIRMED || s->decision > t->decision)) {
            t->basis = TRUSTED_TIME_CONFIRMED;
            t->decision = s->decision;
            t->offset_us = offset_us;
        } else if (s->basis == TRUSTED_TIME_RESUMED && t->basis != TRUSTED_TIME_CONFIRMED &&
                   offset_us >= t->floor_us - TRUSTED_TIME_TOLERANCE_US &&
                   (t->basis == TRUSTED_TIME_ESTIMATED ||
                    offset_us < t->offset_us - TRUSTED_TIME_TOLERANCE_US)) {
            t->basis = TRUSTED_TIME_RESUMED;
            t->offset_us = offset_us;
        }
    }
}

/* Rule 4. A guess gives way only to an earlier one. */
static void trusted_take_earliest(struct trusted_time *t, const struct trusted_time_facts *f,
                                  const int64_t *clocks, size_t count)
{
    const int64_t *best = t->basis == TRUSTED_TIME_GUESSED &&
                                  t->offset_us >= t->floor_us - TRUSTED_TIME_TOLERANCE_US
                              ? &t->offset_us
                              : NULL;
    for (size_t i = 0; i < count; i++)
        if (clocks[i] >= t->floor_us - TRUSTED_TIME_TOLERANCE_US &&
            (!best || clocks[i] < *best - TRUSTED_TIME_TOLERANCE_US))
            best = &clocks[i];
    if (!best) { /* without a record, the log's time may be one wrong clock's as well */
        t->basis = TRUSTED_TIME_ESTIMATED;
        t->offset_us = f->is_recorded ? t->floor_us + f->doubt_us : clocks[0];
        return;
    }
    const int64_t gap_us =
        f->is_recorded ? TRUSTED_TIME_GAP_US : TRUSTED_TIME_UNRECORDED_GAP_US;
    t->basis = *best - t->floor_us <= gap_us ? TRUSTED_TIME_RESUMED : TRUSTED_TIME_GUESSED;
    t->offset_us = *best;
}

/* Rule 3 for a lone node. It does not wait at a start, or if a recent jump is taken back. */
static void trusted_take_own(struct trusted_time *t, const struct trusted_time_facts *f)
{
    const int64_t own_us = f->clock_us - f->steady_us;
    if (t->basis < TRUSTED_TIME_RESUMED)
        trusted_take_earliest(t, f, &own_us, 1);
    if (!trusted_time_agree(own_us, t->offset_us)) {
        const bool is_undone =
            own_us < t->offset_us && f->clock_us >= f->earliest_us - TRUSTED_TIME_TOLERANCE_US;
        if (!is_undone &&
            (!trusted_has_settled(t, f, own_us) || f->clock_us < TRUSTED_TIME_MIN_US))
            return;
        t->basis = TRUSTED_TIME_RESUMED;
    }
    t->basis = MAX(t->basis, TRUSTED_TIME_RESUMED);
    t->offset_us = t->floor_us = own_us;
    t->jump_due_us = 0;
}

static bool trusted_has_heard(const struct trusted_time *t, const struct trusted_time_facts *f)
{
    size_t voters = 1; /* only a voter leads */
    for (size_t i = 0; i < t->sample_count; i++)
        voters += membership_find(f->members, t->samples[i].node)->role == MEMBERSHIP_VOTER;
    return voters * 2 > membership_voter_count(f->members);
}

void trusted_time_update(struct trusted_time *t, const struct trusted_time_facts *f)
{
    int64_t clocks[1 + MEMBERSHIP_MAX] = {f->clock_us - f->steady_us};
    trusted_forget_samples(t, f);
    for (size_t i = 0; i < t->sample_count; i++)
        clocks[1 + i] = trusted_clock_offset(&t->samples[i]);
    const size_t count = 1 + t->sample_count;

    trusted_raise_floor(t, f);
    if (f->log_us == 0 && t->basis != TRUSTED_TIME_CONFIRMED) {
        t->basis = TRUSTED_TIME_RESUMED;
        t->offset_us = clocks[0];
    }
    t->has_heard = trusted_has_heard(t, f);
    const int64_t *majority = trusted_find_majority(clocks, count, f->members->count);
    t->has_majority = majority && trusted_take_majority(t, f, *majority);
    if (f->is_only_voter && t->sample_count == 0) {
        trusted_take_own(t, f);
    } else if (!majority) {
        t->jump_due_us = 0;
        if (t->basis < TRUSTED_TIME_RESUMED ||
            (t->basis == TRUSTED_TIME_RESUMED &&
             t->offset_us < t->floor_us - TRUSTED_TIME_TOLERANCE_US))
            trusted_take_earliest(t, f, clocks, count);
        trusted_take_better(t);
        if (t->basis >= TRUSTED_TIME_GUESSED && trusted_time_agree(clocks[0], t->offset_us))
            t->offset_us = clocks[0]; /* rule 3 */
    }
    if (t->basis == TRUSTED_TIME_CONFIRMED)
        t->floor_us = t->offset_us;
    t->error_us = clocks[0] - t->offset_us;
}

void trusted_time_confirm(struct trusted_time *t, const struct trusted_time_facts *f)
{
    for (size_t i = 0; i < t->sample_count; i++)
        t->decision = MAX(t->decision, t->samples[i].decision);
    t->decision++;
    t->basis = TRUSTED_TIME_CONFIRMED;
    t->offset_us = f->clock_us - f->steady_us;
    trusted_time_update(t, f);
}

bool trusted_time_may_lead(const struct trusted_time *t, const struct trusted_time_sample *s)
{
    return !s->is_witness && trusted_time_agree(trusted_clock_offset(s), t->offset_us);
}
