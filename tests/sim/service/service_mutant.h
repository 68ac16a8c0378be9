/* SPDX-License-Identifier: Apache-2.0 */
/* Mutants of the service: rules of messages, sessions and live copies, each broken on purpose,
 * to see that the judge finds it. Most are calls between two files that the linker leads
 * through service_mutant.c (--wrap); the others are asked for where the simulation stands in
 * for something real. The code under test has no trace of them.
 *
 * Single-threaded; at most one is alive. */
#pragma once

#include <stdbool.h>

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
};

/* By enum service_mutant; ends with one whose name is NULL. */
extern const struct sim_mutant service_mutant_table[];

/* See struct sim_program; dir is not needed. */
bool service_mutant_plant(const char *name, const char *dir);
bool service_mutant_is(enum service_mutant which);
/* Whether a node does not hear this live message of another one. */
bool service_mutant_silences(uint64_t from, struct span message);
/* Every fourth run stays at command level 1, like a cluster that is being upgraded. So do all
 * runs of the mutants that reserved marks and mirrored safe counts mostly hide. */
void service_mutant_choose_level(uint64_t seed);
