/* SPDX-License-Identifier: Apache-2.0 */
/* Decides which time a node trusts, so that one wrong clock dates nothing.
 * The time is the monotonic clock plus an offset. The first rule that applies sets it:
 *
 *  1. Where most members' clocks agree, and these are at least two, it is theirs. A node
 *     whose own clock has not jumped waits TRUSTED_TIME_SETTLE_US first.
 *  2. A time that a majority or an operator has confirmed is taken from any member that has it.
 *  3. A running node follows its clock in small steps, and ignores a jump. A lone node follows
 *     a jump after TRUSTED_TIME_SETTLE_US.
 *  4. After a start, the log gives a lower bound of the time. The node takes the
 *     earliest clock above that bound: as the time if the gap is short, and otherwise as a
 *     guess. If all clocks are below the bound, it counts on from the log's time.
 *
 * Nothing is erased by this time, but by the earliest time (running_time.h).
 *
 * Times are microseconds. Pure: plain data of one thread; zeroed is ready. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "replication/raft/membership.h"

static constexpr int64_t TRUSTED_TIME_SECOND_US = 1000000;
/* Clocks that differ by no more than this agree, and a smaller step is no jump. */
#define TRUSTED_TIME_TOLERANCE_US (5 * TRUSTED_TIME_SECOND_US)
/* The leader records the time at least this often. */
#define TRUSTED_TIME_RECORD_US (600 * TRUSTED_TIME_SECOND_US)
/* The longest short gap. Below command level 3 the log may be idle for much longer. */
#define TRUSTED_TIME_GAP_US            (3600 * TRUSTED_TIME_SECOND_US)
#define TRUSTED_TIME_UNRECORDED_GAP_US (48 * TRUSTED_TIME_GAP_US)
#define TRUSTED_TIME_SAMPLE_LIFE_US    (12 * TRUSTED_TIME_SECOND_US)
#define TRUSTED_TIME_SETTLE_US         (15 * TRUSTED_TIME_SECOND_US)
/* 2025-07-01, which is before the first release. An earlier clock is certainly wrong. The
 * applier uses this value, so it never changes. */
#define TRUSTED_TIME_MIN_US (1751328000 * TRUSTED_TIME_SECOND_US)

enum trusted_time_basis {                         /* the numbers are sent to other nodes */
                          TRUSTED_TIME_ESTIMATED, /* the clock is behind the log */
                          TRUSTED_TIME_GUESSED,   /* the clock, after a long gap */
                          TRUSTED_TIME_RESUMED,   /* the clock, after a short gap */
                          TRUSTED_TIME_CONFIRMED,
};

/* What another member reported. */
struct trusted_time_sample {
    uint64_t node;
    int64_t steady_us; /* our monotonic clock when it read its clocks */
    int64_t clock_us, time_us;
    enum trusted_time_basis basis;
    uint64_t decision;
    bool is_witness;
};

struct trusted_time_facts {
    int64_t steady_us, clock_us; /* this node's monotonic and system clocks */
    int64_t log_us;              /* timestamp of the last entry; 0: none */
    int64_t doubt_us;            /* how far that may be ahead (TimeRow) */
    bool is_recorded;            /* there is a TimeRow */
    bool is_only_voter;          /* and the log has the running time, which guards deletion */
    int64_t earliest_us;         /* by the running time */
    const struct membership *members;
};

struct trusted_time {
    /* The outcome of the last update. */
    int64_t offset_us; /* the time minus the monotonic clock */
    int64_t floor_us;  /* the same for the lower bound */
    int64_t error_us;  /* the system clock minus the time */
    enum trusted_time_basis basis;
    uint64_t decision; /* counts the confirmed changes of the time; the highest wins */
    bool has_majority; /* rule 1 applied */
    bool has_heard;    /* the clocks of a quorum are known */

    bool is_started;
    int64_t doubt_us; /* as last seen, like the next */
    bool is_recorded;
    int64_t jump_offset_us; /* the offset that is taken if it lasts */
    int64_t jump_due_us;    /* until this monotonic time; 0: none */
    struct trusted_time_sample samples[MEMBERSHIP_MAX];
    size_t sample_count;
};

bool trusted_time_agree(int64_t one_us, int64_t other_us);

/* Stores a sample for the next update. Samples beyond MEMBERSHIP_MAX nodes are ignored. */
void trusted_time_hear(struct trusted_time *t, const struct trusted_time_sample *sample);

void trusted_time_update(struct trusted_time *t, const struct trusted_time_facts *facts);

/* An operator declares this node's clock right. A majority still overrules it at the next
 * update. */
void trusted_time_confirm(struct trusted_time *t, const struct trusted_time_facts *facts);

/* Whether the sample is of a full node whose clock agrees with the time. */
bool trusted_time_may_lead(const struct trusted_time *t, const struct trusted_time_sample *s);
