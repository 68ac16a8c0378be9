/* SPDX-License-Identifier: Apache-2.0 */
/* The command line of a simulator: lives from a range of seeds or a list of them, told or
 * twice, and the hunt for bugs that are planted on purpose. What a life is the program says. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/util/strbuf.h"

struct sim_config {
    const char *dir; /* not there, or empty; left empty */
    uint64_t seed;
    uint32_t faults;     /* of which a life draws its own; 0: none ever */
    uint32_t node_count; /* 0: drawn */
    uint32_t seconds;    /* of virtual time until all is well; 0: drawn */
    bool is_strict;      /* shows what is known to be open, too: README.md */
    bool is_told;        /* writes down what happens */
};

/* Two lives of one seed agree in it. */
struct sim_trace {
    uint64_t steps; /* events that happened */
    uint64_t hash;  /* of what was said and done, in its order */
};

struct sim_mutant {
    const char *name;
    const char *what;
    uint32_t faults; /* in which it shows, besides the usual ones */
};

struct sim_program {
    const char *name;
    uint32_t faults; /* the usual ones */
    /* Returns 0; or ERR_CORRUPT and a sentence in why. */
    int (*live)(const struct sim_config *config, struct sim_trace *ret_trace,
                struct strbuf *why);
    void (*print_sum)(void);          /* of all lives until now, without an end of line */
    const struct sim_mutant *mutants; /* the first is none; ends with one without a name */
    /* From now on. name NULL: none any more. dir: above the databases of all nodes; borrowed.
     * False when there is none of that name. */
    bool (*plant)(const char *name, const char *dir);
};

/* Does what the arguments say. Returns the exit status. */
int sim_program_run(const struct sim_program *program, int argc, char **argv);
