/* SPDX-License-Identifier: Apache-2.0 */
/* The command line of the simulators: runs from a range or a list of seeds, optionally traced
 * or repeated, and the search for planted bugs (mutants). Each program defines what a run
 * does. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"

struct sim_config {
    const char *dir; /* absent or empty; left empty */
    uint64_t seed;
    uint32_t faults;     /* mask from which a run draws its faults; 0: none */
    uint32_t node_count; /* 0: random */
    uint32_t seconds;    /* virtual time until the faults end; 0: random */
    bool is_strict;      /* also reports the known faults in README.md */
    bool is_traced;      /* prints a trace */
};

/* Equal for two runs with the same seed. */
struct sim_trace {
    uint64_t steps; /* number of events */
    uint64_t hash;  /* of the events, in order */
};

struct sim_mutant {
    const char *name;
    const char *what;
    uint32_t faults; /* extra faults needed to expose it */
};

struct sim_program {
    const char *name;
    uint32_t faults; /* the default mask */
    /* Performs one run. Returns 0, or ERR_CORRUPT with a message in why. */
    int (*live)(const struct sim_config *config, struct sim_trace *ret_trace,
                struct strbuf *why);
    void (*print_sum)(void);          /* totals of all runs so far, without a newline */
    const struct sim_mutant *mutants; /* starts with "none"; ends with a NULL name */
    /* Activates the named mutant, or none if name is NULL. dir: contains the databases of all
     * nodes; borrowed. Returns false for an unknown name. */
    bool (*plant)(const char *name, const char *dir);
};

/* Parses the arguments and performs the runs. Returns the exit status. */
int sim_program_run(const struct sim_program *program, int argc, char **argv);
