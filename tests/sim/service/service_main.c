/* SPDX-License-Identifier: Apache-2.0 */
/* sim_services: simulates the whole service, one run for each seed (service_life.h). */
#include <inttypes.h>
#include <stdio.h>

#include "tests/sim/service/service_life.h"
#include "tests/sim/service/service_mutant.h"

static struct service_report all;

static int services_run(const struct sim_config *config, struct sim_trace *ret_trace,
                        struct strbuf *why)
{
    struct service_report one;
    const int rc = service_life_run(config, &one, why);
    *ret_trace = one.trace;
    all.trace.steps += one.trace.steps;
    all.messages += one.messages;
    all.received += one.received;
    all.sign_ins += one.sign_ins;
    all.resumes += one.resumes;
    all.failed_resumes += one.failed_resumes;
    all.unknown_resumes += one.unknown_resumes;
    all.crashes += one.crashes;
    all.takeovers += one.takeovers;
    all.handovers += one.handovers;
    all.handed_resumes += one.handed_resumes;
    all.early_copies += one.early_copies;
    all.doubts += one.doubts;
    all.fetched += one.fetched;
    if (one.settled_ms > all.settled_ms)
        all.settled_ms = one.settled_ms;
    return rc;
}

static void services_print_sum(void)
{
    (void)printf(
        "%" PRIu64 " steps, %" PRIu64 " messages, %" PRIu64 " received, %" PRIu64
        " early copies, %" PRIu64 " sign-ins, %" PRIu64 " resumes, %" PRIu64
        " failed resumes, %" PRIu64 " unknown, %" PRIu64 " crashes, %" PRIu64
        " takeovers, %" PRIu64 " handovers, %" PRIu64 " resumes required after them, %" PRIu64
        " snapshots fetched, %" PRIu64 " doubts; recovered after %" PRIu64 " ms at most",
        all.trace.steps, all.messages, all.received, all.early_copies, all.sign_ins,
        all.resumes, all.failed_resumes, all.unknown_resumes, all.crashes, all.takeovers,
        all.handovers, all.handed_resumes, all.fetched, all.doubts, all.settled_ms);
}

int main(int argc, char **argv)
{
    const struct sim_program program = {.name = "sim_services",
                                        .faults = SERVICE_FAULT_ALL,
                                        .live = services_run,
                                        .print_sum = services_print_sum,
                                        .mutants = service_mutant_table,
                                        .plant = service_mutant_plant};
    return sim_program_run(&program, argc, argv);
}
