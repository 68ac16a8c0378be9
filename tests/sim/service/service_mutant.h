/* SPDX-License-Identifier: Apache-2.0 */
/* Mutants of the service: each deliberately breaks one rule about messages, sessions or session
 * mirrors, to show that the checker finds it. Most change a call between two files, which the
 * linker redirects to service_mutant.c (--wrap). The rest are in the simulator's own
 * replacements for real components. The code under test has no hooks for them.
 *
 * Single-threaded; at most one mutant is active. */
#pragma once

#include "tests/sim/sim_program.h"

enum service_mutant {
    SERVICE_MUTANT_NONE,
    SERVICE_MUTANT_KNOWN_COUNT,
    SERVICE_MUTANT_HASTY_BYTES,
    SERVICE_MUTANT_OLD_MARKS,
    SERVICE_MUTANT_SHIFTED_MARKS,
    SERVICE_MUTANT_ANY_CLAIM,
    SERVICE_MUTANT_NO_BARRIER,
    SERVICE_MUTANT_NO_PREV,
    SERVICE_MUTANT_NO_DEDUPE,
    SERVICE_MUTANT_HASTY_ANSWER,
    SERVICE_MUTANT_LAST_PUT,
    SERVICE_MUTANT_LOST_FEED,
    SERVICE_MUTANT_CURSOR,
    SERVICE_MUTANT_OLD_COPY,
    SERVICE_MUTANT_SHORT_COPY,
    SERVICE_MUTANT_SURE_REFUSAL,
    SERVICE_MUTANT_FAST_LOG,
    SERVICE_MUTANT_SAME_ID,
    SERVICE_MUTANT_SAME_NUMBER,
    SERVICE_MUTANT_LATE_COPY,
    SERVICE_MUTANT_SECOND_OFFER,
    SERVICE_MUTANT_SHORT_WINDOW,
};

/* Indexed by enum service_mutant; ends with a NULL name. */
extern const struct sim_mutant service_mutant_table[];

/* See struct sim_program; dir is not needed. */
bool service_mutant_plant(const char *name, const char *dir);
bool service_mutant_is(enum service_mutant which);
/* Whether the active mutant drops this transient message from another node. */
bool service_mutant_silences(uint64_t from, struct span message);
/* Every fourth run without a mutant stays at LEVEL_FLOOR, like a cluster that is being
 * upgraded. */
void service_mutant_begin_run(uint64_t seed);
