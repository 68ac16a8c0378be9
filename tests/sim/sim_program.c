/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/sim_program.h"

#include <getopt.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "tests/support/tempdir.h"

static const char usage[] =
    "usage: %s [--from SEED] [--count N] [OPTION...]\n"
    "  --faults MASK   the faults to allow (see sim_life.h or service/service_life.h)\n"
    "  --nodes N, --seconds N\n"
    "                  fixed values instead of random ones\n"
    "  --strict        also fail on the known faults (README.md)\n"
    "  --tell          print a trace\n"
    "  --twice         repeat each run and check that it is identical\n"
    "  --seeds FILE    run a list instead: SEED and MASK on each line; # begins a comment\n"
    "  --mutant NAME   plant this bug, and stop at the first run that finds it\n"
    "  --mutants       try every mutant in turn, each with up to N runs\n"
    "exit status: 0 all runs passed (or all mutants were found), 1 failure, 2 usage\n";

struct runner {
    const struct sim_program *program;
    struct sim_config config;
    uint64_t from, count;
    bool is_twice, are_mutants;
    const char *seeds, *mutant; /* NULL: none */
    uint64_t run_count, failed_count;
    struct strbuf why; /* of the last failed run */
};

/* ---- Runs -------------------------------------------------------------------------------- */

static void print_command(const struct runner *l)
{
    const struct sim_config *c = &l->config;
    (void)printf("  to repeat: %s --from %" PRIu64 " --faults %#x", l->program->name, c->seed,
                 c->faults);
    if (c->node_count)
        (void)printf(" --nodes %u", c->node_count);
    if (c->seconds)
        (void)printf(" --seconds %u", c->seconds);
    if (c->is_strict)
        (void)printf(" --strict");
    if (l->mutant)
        (void)printf(" --mutant %s", l->mutant);
    (void)printf(" --tell\n");
}

static char abort_text[64];
static size_t abort_text_size;

static void report_abort(int number)
{
    (void)number;
    if (write(STDERR_FILENO, abort_text, abort_text_size) < 0)
        return; /* abort() ends the process either way */
}

/* Performs one run. Returns false if it failed. */
static bool live(struct runner *l)
{
    struct sim_trace one, again;
    abort_text_size = (size_t)snprintf(abort_text, sizeof(abort_text),
                                       "seed %" PRIu64 ": aborted\n", l->config.seed);
    strbuf_clear(&l->why);
    bool is_good = l->program->live(&l->config, &one, &l->why) == 0;
    l->run_count++;
    if (is_good && l->is_twice) {
        is_good = l->program->live(&l->config, &again, &l->why) == 0 &&
                  again.hash == one.hash && again.steps == one.steps;
        if (!is_good && l->why.size == 0)
            strbuf_add_text(&l->why, "the same seed gave a different run");
    }
    l->failed_count += !is_good;
    return is_good;
}

static void run_and_report(struct runner *l)
{
    if (live(l))
        return;
    (void)printf("seed %" PRIu64 ": %s\n", l->config.seed, l->why.data);
    print_command(l);
    (void)fflush(stdout);
}

static void run_range(struct runner *l)
{
    for (uint64_t i = 0; i < l->count; i++) {
        l->config.seed = l->from + i;
        run_and_report(l);
    }
}

static bool run_list(struct runner *l)
{
    char line[256];
    FILE *file = fopen(l->seeds, "re");
    if (!file)
        return false;
    while (fgets(line, sizeof(line), file)) {
        char *end = NULL;
        l->config.seed = strtoull(line, &end, 0);
        if (end == line)
            continue;
        l->config.faults = (uint32_t)strtoul(end, NULL, 0);
        run_and_report(l);
    }
    (void)fclose(file);
    return true;
}

/* ---- Mutants ---------------------------------------------------------------------------- */

/* Returns true if some run fails with the mutant and passes without it. */
static bool find_mutant(struct runner *l, const char *name)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    bool is_caught = false;
    const uint32_t faults = l->config.faults;
    for (const struct sim_mutant *m = l->program->mutants; m->name; m++)
        l->config.faults |= strcmp(m->name, name) == 0 ? m->faults : 0;
    for (uint64_t i = 0; i < l->count && !is_caught; i++) {
        l->config.seed = l->from + i;
        (void)l->program->plant(name, l->config.dir);
        is_caught = !live(l);
        (void)l->program->plant(NULL, NULL);
        strbuf_clear(&why);
        strbuf_add(&why, strbuf_span(&l->why));
        is_caught = is_caught && live(l);
    }
    if (is_caught)
        (void)printf("%-15s seed %-5" PRIu64 " %s\n", name, l->config.seed, why.data);
    else
        (void)printf("%-15s NOT CAUGHT in %" PRIu64 " runs\n", name, l->count);
    (void)fflush(stdout);
    l->config.faults = faults;
    return is_caught;
}

static bool find_all_mutants(struct runner *l)
{
    bool are_caught = true;
    for (const struct sim_mutant *m = &l->program->mutants[1]; m->name; m++)
        are_caught &= find_mutant(l, m->name);
    return are_caught;
}

/* ---- The program ------------------------------------------------------------------------ */

/* Leaves out the store's reports of injected damage. */
static void program_log(struct span line, void *arg)
{
    (void)arg;
    if (!memmem(line.ptr, line.size, " component=store ", strlen(" component=store ")))
        (void)fwrite(line.ptr, 1, line.size, stderr);
}

static int run(struct runner *l)
{
    const clock_t began = clock();
    (void)log_set_level(NULL, l->config.is_traced ? LOG_LEVEL_DEBUG : LOG_LEVEL_ERROR);
    if (!l->config.is_traced)
        log_set_sink(program_log, NULL);
    if (l->are_mutants)
        return find_all_mutants(l) ? 0 : 1;
    if (l->mutant && !l->config.is_traced)
        return find_mutant(l, l->mutant) ? 0 : 1;
    if (!l->program->plant(l->mutant, l->config.dir) || (l->seeds && !run_list(l))) {
        (void)fprintf(stderr, "%s: there is no %s\n", l->program->name,
                      l->seeds ? l->seeds : l->mutant);
        return 2;
    }
    if (!l->seeds)
        run_range(l);
    (void)printf("%" PRIu64 " runs, %" PRIu64 " failed: %.0f s, ", l->run_count,
                 l->failed_count, (double)(clock() - began) / CLOCKS_PER_SEC);
    l->program->print_sum();
    (void)putchar('\n');
    return l->failed_count > 0;
}

static bool take_option(struct runner *l, int option)
{
    const uint64_t number = optarg ? strtoull(optarg, NULL, 0) : 0;
    switch (option) {
    case 'f':
        l->from = number;
        break;
    case 'c':
        l->count = number;
        break;
    case 'n':
        l->config.node_count = (uint32_t)number;
        break;
    case 's':
        l->config.seconds = (uint32_t)number;
        break;
    case 'x':
        l->config.faults = (uint32_t)number;
        break;
    case 'z':
        l->config.is_strict = true;
        break;
    case 't':
        l->config.is_traced = true;
        break;
    case '2':
        l->is_twice = true;
        break;
    case 'l':
        l->seeds = optarg;
        break;
    case 'm':
        l->mutant = optarg;
        break;
    case 'a':
        l->are_mutants = true;
        break;
    default:
        return false;
    }
    return true;
}

int sim_program_run(const struct sim_program *program, int argc, char **argv)
{
    static const struct option options[] = {
        {"from", required_argument, NULL, 'f'},   {"count", required_argument, NULL, 'c'},
        {"nodes", required_argument, NULL, 'n'},  {"seconds", required_argument, NULL, 's'},
        {"faults", required_argument, NULL, 'x'}, {"strict", no_argument, NULL, 'z'},
        {"tell", no_argument, NULL, 't'},         {"twice", no_argument, NULL, '2'},
        {"seeds", required_argument, NULL, 'l'},  {"mutant", required_argument, NULL, 'm'},
        {"mutants", no_argument, NULL, 'a'},      {NULL, 0, NULL, 0}};
    struct runner l = {
        .program = program, .config = {.faults = program->faults}, .from = 1, .count = 1};
    for (int option; (option = getopt_long(argc, argv, "", options, NULL)) != -1;)
        if (!take_option(&l, option)) {
            (void)fprintf(stderr, usage, program->name);
            return 2;
        }
    (void)signal(SIGABRT, report_abort);
    struct tempdir dir;
    tempdir_make(&dir);
    l.config.dir = dir.path;
    const int status = run(&l);
    tempdir_remove(&dir);
    strbuf_done(&l.why);
    return status;
}
