/* SPDX-License-Identifier: Apache-2.0 */
/* sim_crash: runs clusters on the real RocksDB and journals every file operation. Then it
 * simulates power cuts on each machine at many moments of that run (crash_judge.h). */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/sys/dir_tree.h"
#include "tests/sim/crash/crash_journal.h"
#include "tests/sim/crash/crash_judge.h"
#include "tests/sim/crash/crash_ledger.h"
#include "tests/sim/sim_life.h"
#include "tests/sim/sim_rocksdb.h"

enum {
    PATH_SIZE = 256,
    LIFE_STATES = 120, /* power cuts for each run */
    LIFE_NODES = 3,
    LIFE_SECONDS = 4,
    /* Only processes crash during the run; the power cuts are simulated afterwards. No node is
     * removed, since its disk and its acknowledged writes would go with it. */
    LIFE_FAULTS = SIM_LIFE_CRASHES | SIM_LIFE_WEATHER | SIM_LIFE_LEADERS | SIM_LIFE_TRANSFERS |
                  SIM_LIFE_SMALL_LOGS,
};

static struct {
    uint64_t states, items, fetched;
} all;

/* ---- The disk interface of sim_node.c, over real files ----------------------------------- */

void sim_rocksdb_crash(const char *path, struct prng *prng)
{
    (void)path, (void)prng; /* a process crash loses no written data */
}

void sim_rocksdb_copy(const char *path, const char *to)
{
    (void)path, (void)to;
    abort(); /* these runs set no directory back */
}

void sim_rocksdb_wipe(const char *path)
{
    (void)dir_tree_remove(path);
}

bool sim_rocksdb_damage(const char *path, const char *family, struct span key, bool is_noticed)
{
    (void)path, (void)family, (void)key, (void)is_noticed;
    return false;
}

void sim_rocksdb_limit_space(const char *path, uint64_t size)
{
    (void)path, (void)size;
}

void sim_rocksdb_fail_sync(const char *path)
{
    (void)path;
}

/* Called at the end of a run, when all its databases are closed. */
void sim_rocksdb_reset(void)
{
    crash_ledger_end();
    crash_journal_end();
}

/* ---- Mutants ---------------------------------------------------------------------------- */

static const struct sim_mutant mutants[] = {
    {"none", "every sync is made", 0},
    {"log", "the write-ahead logs are not synced", 0},
    {"tables", "tables are not synced", 0},
    {"manifest", "the MANIFEST files are not synced", 0},
    {NULL, NULL, 0},
};

static bool crash_plant(const char *name, const char *dir)
{
    static const char *const parts[] = {NULL, ".log", ".sst", "MANIFEST"};
    (void)dir;
    crash_journal_skip_syncs(NULL);
    for (size_t i = 0; name && mutants[i].name; i++)
        if (strcmp(mutants[i].name, name) == 0) {
            crash_journal_skip_syncs(parts[i]);
            return true;
        }
    return name == NULL;
}

/* ---- The program ------------------------------------------------------------------------ */

/* Performs one run and checks its power cuts. dir must exist. */
static int crash_live(const struct sim_config *config, const char *dir,
                      struct sim_life_report *ret_report, struct strbuf *why)
{
    static const uint64_t ids[LIFE_NODES] = {1, 2, 3};
    char root[PATH_SIZE], judged[PATH_SIZE];
    struct sim_config life = *config;
    (void)snprintf(root, sizeof(root), "%s/life", dir);
    (void)snprintf(judged, sizeof(judged), "%s/cut", dir);
    life.dir = root;
    life.node_count = LIFE_NODES;
    life.seconds = config->seconds ? config->seconds : LIFE_SECONDS;
    (void)mkdir(root, 0700);
    crash_journal_cut(0);
    crash_journal_begin(root);
    crash_ledger_begin();
    const int rc = sim_life_run(&life, ret_report, why);
    const struct crash_judge judge = {.dir = judged,
                                      .ids = ids,
                                      .machine_count = LIFE_NODES,
                                      .seed = config->seed,
                                      .states = LIFE_STATES};
    return rc < 0 ? rc : crash_judge_all(&judge, why);
}

static int crash_run(const struct sim_config *config, struct sim_trace *ret_trace,
                     struct strbuf *why)
{
    char dir[PATH_SIZE] = "/dev/shm/presenced-crash-XXXXXX"; /* tmpfs, for speed */
    struct sim_life_report report;
    if (!mkdtemp(dir))
        (void)snprintf(dir, sizeof(dir), "%s", config->dir);
    const int rc = crash_live(config, dir, &report, why);
    if (rc < 0 && config->is_traced)
        (void)printf("the rebuilt disk is in %s\n", dir);
    else
        (void)dir_tree_remove(dir);
    *ret_trace = report.trace;
    all.states += rc == 0 ? LIFE_STATES : 0;
    all.items += crash_journal_count();
    all.fetched += report.fetched;
    return rc;
}

static void crash_print_sum(void)
{
    (void)printf("%" PRIu64 " power cuts, %" PRIu64 " file operations, %" PRIu64
                 " snapshots fetched",
                 all.states, all.items, all.fetched);
}

int main(int argc, char **argv)
{
    const struct sim_program program = {.name = "sim_crash",
                                        .faults = LIFE_FAULTS,
                                        .live = crash_run,
                                        .print_sum = crash_print_sum,
                                        .mutants = mutants,
                                        .plant = crash_plant};
    return sim_program_run(&program, argc, argv);
}
