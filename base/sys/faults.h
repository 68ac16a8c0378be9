/* SPDX-License-Identifier: Apache-2.0 */
/* Fault points: places that a test can make fail.
 *
 *     if (FAULT("raftdb.write"))
 *         return ERR_STORAGE;
 *
 * Scenario tests arm them with PRESENCED_FAULTS, in the syntax of faults_arm_text().
 *
 * Always compiled in; while nothing is armed, a point costs one predictable branch. The set
 * of armed points is process-wide. Threads: any. */
#pragma once

#include <stdatomic.h>
#include <stdint.h>

#include "base/util/strbuf.h"

enum { FAULTS_MAX = 32, FAULTS_NAME_MAX = 48 };

extern atomic_bool faults_armed; /* read by FAULT() only */

#define FAULT(name)                                                                            \
    (atomic_load_explicit(&faults_armed, memory_order_relaxed) && faults_hit(name))

/* Whether this call of the fault point should fail. */
bool faults_hit(const char *name);

/* Arms a point: calls nth .. nth + count - 1 fail (the first call is 1; count 0: all from
 * nth on). Returns 0, ERR_INVALID for a name too long or nth 0, ERR_FULL. */
int faults_arm(const char *name, uint64_t nth, uint64_t count);

/* Arms a point to fail at random, in `permille` of 1000 calls. The seed makes it
 * reproducible. */
int faults_arm_random(const char *name, unsigned permille, uint64_t seed);

/* Arms from text: "raftdb.write=3 statedb.open=1+2 link.send=~50/7": nth, nth+count,
 * ~permille/seed. Returns 0; or ERR_INVALID and an error message, and nothing is armed. */
int faults_arm_text(const char *text, struct strbuf *ret_why);

/* How often an armed point was reached, whether or not it failed. */
uint64_t faults_passed(const char *name);

/* Until faults_reset(), other threads than this one reach no point. */
void faults_confine(void);

/* Disarms all points. */
void faults_reset(void);
