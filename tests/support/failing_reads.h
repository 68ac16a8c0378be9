/* SPDX-License-Identifier: Apache-2.0 */
/* Makes each of this thread's reads of the state fail in turn. */
#pragma once

#include "base/sys/faults.h"

static inline bool failing_reads_arm(uint64_t nth)
{
    const bool has_failed = faults_passed("statedb.read") >= nth - 1;

    faults_reset();
    if (!has_failed)
        return false;
    faults_confine();
    return faults_arm("statedb.read", nth, 1) == 0;
}

/* In the loop's nth round, the nth read fails. In its last round, none does. */
#define FAILING_READS_EACH(nth) for (uint64_t nth = 1; failing_reads_arm(nth); (nth)++)
