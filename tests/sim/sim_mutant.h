/* SPDX-License-Identifier: Apache-2.0 */
/* Mutants are deliberately planted bugs, which show that the simulator can find them. One
 * program contains them all. Each changes a call between two files of replication/, which the
 * linker redirects (--wrap), so the code under test has no hooks for them.
 *
 * sim_mutant.c lists them. sim_mutant_core.c breaks consensus, sim_mutant_disk.c storage, and
 * sim_mutant_entry.c proposals, entries and reads.
 *
 * Single-threaded; at most one mutant is active. */
#pragma once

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
    SIM_MUTANT_FORGOTTEN_OFFER,
    SIM_MUTANT_NO_IDENTITY,
    SIM_MUTANT_NO_WAIT,
};

/* Indexed by enum sim_mutant_bug; ends with a NULL name. */
extern const struct sim_mutant sim_mutant_table[];

/* See struct sim_program. */
bool sim_mutant_plant(const char *name, const char *dir);
bool sim_mutant_is(enum sim_mutant_bug which);
/* The directory that contains the databases of all nodes. */
const char *sim_mutant_dir(void);
