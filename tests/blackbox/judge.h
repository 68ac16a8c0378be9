/* SPDX-License-Identifier: Apache-2.0 */
/* A register that clients write, read and swap: was its history linearizable?
 *
 * Every value is written once, so it is known whose value a read saw, and the answer is exact
 * and cheap (Gibbons and Korach, Testing Shared Memories, 1997). All that counts is when
 * operations began and ended: no log index, nothing that the nodes say of themselves. So a
 * mistake in what anybody takes for the true order cannot hide a stale read.
 *
 * A swap is a write that took the place of one certain value. A counter and a list are
 * registers too, all of whose writes are swaps (ledger.h).
 *
 * Moments are numbers that never come twice, from 1. Plain data; zeroed is ready. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/strbuf.h"

#define JUDGE_ANY SIZE_MAX /* a write that replaces any value */

/* What was done with one value. */
struct judge_value {
    uint64_t began;     /* its write */
    uint64_t first_end; /* of the write and all reads that saw it; 0: none has ended */
    uint64_t last_begin;
    size_t former;   /* the value that it took the place of, or JUDGE_ANY */
    bool is_refused; /* the write never was */
};

struct judge {
    struct judge_value *values; /* by number; 0 is what was there before all */
    size_t count, capacity;
};

void judge_done(struct judge *j);

/* A write begins; returns its value, which is a number from 1. It may never end. */
size_t judge_begin(struct judge *j, size_t former, uint64_t now);
void judge_written(struct judge *j, size_t value, uint64_t now);
/* The write had no effect, and its client got an error. */
void judge_refused(struct judge *j, size_t value);
/* A read that began then saw the value; false: nobody has written it. */
bool judge_read(struct judge *j, size_t value, uint64_t began, uint64_t now);

/* True, or a sentence is added to why. */
bool judge_check(const struct judge *j, struct strbuf *why);
