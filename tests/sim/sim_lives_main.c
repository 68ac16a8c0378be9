/* SPDX-License-Identifier: Apache-2.0 */
/* sim_lives: simulates clusters, one run for each seed (sim_life.h). */
#include <inttypes.h>
#include <stdio.h>

#include "tests/sim/sim_life.h"
#include "tests/sim/sim_mutant.h"

static struct sim_life_report all;

static int lives_run(const struct sim_config *config, struct sim_trace *ret_trace,
                     struct strbuf *why)
{
    struct sim_life_report one;
    const int rc = sim_life_run(config, &one, why);
    *ret_trace = one.trace;
    all.trace.steps += one.trace.steps;
    all.committed += one.committed;
    all.unknown += one.unknown;
    all.refused += one.refused;
    all.reads += one.reads;
    all.crashes += one.crashes;
    all.fetched += one.fetched;
    all.repaired += one.repaired;
    all.set_backs += one.set_backs;
    all.stuck += one.stuck;
    all.handovers += one.handovers;
    all.takeovers += one.takeovers;
    all.refused_takeovers += one.refused_takeovers;
    all.reverts += one.reverts;
    all.clones += one.clones;
    all.kept_files += one.kept_files;
    all.recoveries += one.recoveries;
    all.divergences += one.divergences;
    return rc;
}

static void lives_print_sum(void)
{
    (void)printf("%" PRIu64 " steps, %" PRIu64 " committed, %" PRIu64 " reads, %" PRIu64
                 " refused, %" PRIu64 " unknown, %" PRIu64 " crashes, %" PRIu64
                 " snapshots fetched, %" PRIu64 " states repaired, %" PRIu64
                 " old copies found, %" PRIu64 " times stuck, %" PRIu64 " handovers, %" PRIu64
                 " takeovers, %" PRIu64 " refused takeovers",
                 all.trace.steps, all.committed, all.reads, all.refused, all.unknown,
                 all.crashes, all.fetched, all.repaired, all.set_backs, all.stuck,
                 all.handovers, all.takeovers, all.refused_takeovers);
    (void)printf(", %" PRIu64 " reverts, %" PRIu64 " clones, %" PRIu64
                 " times old files kept, %" PRIu64 " recoveries, %" PRIu64 " divergences",
                 all.reverts, all.clones, all.kept_files, all.recoveries, all.divergences);
}

int main(int argc, char **argv)
{
    const struct sim_program program = {.name = "sim_lives",
                                        .faults = SIM_LIFE_USUAL,
                                        .live = lives_run,
                                        .print_sum = lives_print_sum,
                                        .mutants = sim_mutant_table,
                                        .plant = sim_mutant_plant};
    return sim_program_run(&program, argc, argv);
}
