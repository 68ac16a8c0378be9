/* SPDX-License-Identifier: Apache-2.0 */
/* Mutants: bugs that are planted on purpose, to see that the simulator finds them. The program
 * is one; what a mutant breaks is a call between two files of replication/, which the linker
 * leads through here (--wrap). So the code under test has no trace of them.
 *
 * sim_mutant.c is the list; sim_mutant_core.c breaks consensus, sim_mutant_disk.c what is
 * written, sim_mutant_entry.c proposals, entries and reads.
 *
 * Single-threaded; at most one is alive. */
#pragma once

#include <stdbool.h>

#include "tests/sim/sim_program.h"

enum sim_mutant_bug {
    SIM_MUTANT_NONE,
    /* Consensus. */
    SIM_MUTANT_OLD_TERM,
    SIM_MUTANT_ANY_COPY,
    SIM_MUTANT_ANY_VOTE,
    SIM_MUTANT_EAGER_FLUSH,
    SIM_MUTANT_OLD_WRITE,
    /* Members. */
    SIM_MUTANT_TWO_AT_ONCE,
    SIM_MUTANT_BLANK_VOTER,
    /* The disk. */
    SIM_MUTANT_UNSYNCED_LOG,
    SIM_MUTANT_UNSYNCED_VOTE,
    SIM_MUTANT_FORGOTTEN_VOTE,
    SIM_MUTANT_LATE_TERM,
    SIM_MUTANT_FAILED_SYNC,
    SIM_MUTANT_KEPT_TAIL,
    SIM_MUTANT_LATE_CUT,
    SIM_MUTANT_EARLY_CUT,
    SIM_MUTANT_SPLIT_FLUSH,
    SIM_MUTANT_LOST_RESULTS,
    /* Proposals, entries and reads. */
    SIM_MUTANT_GAPS,
    SIM_MUTANT_COPIES,
    SIM_MUTANT_RENUMBERED,
    SIM_MUTANT_SURE_REFUSAL,
    SIM_MUTANT_OWN_CLOCK,
    SIM_MUTANT_SURE_LEADER,
    SIM_MUTANT_NEW_LEADER,
    SIM_MUTANT_EARLY_READ,
};

/* By enum sim_mutant_bug; ends with one whose name is NULL. */
extern const struct sim_mutant sim_mutant_table[];

/* See struct sim_program. */
bool sim_mutant_plant(const char *name, const char *dir);
bool sim_mutant_is(enum sim_mutant_bug which);
/* Above the databases of all nodes. */
const char *sim_mutant_dir(void);
