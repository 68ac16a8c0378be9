/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/crash/crash_judge.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/sys/dir_tree.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "replication/log/raftdb.h"
#include "replication/startup_image.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_dir.h"
#include "tests/sim/crash/crash_disk.h"
#include "tests/sim/crash/crash_ledger.h"

/* What a starting node opens, in the order of replica_open(). */
struct judge_node {
    struct raftdb *raftdb;
    struct statedb *statedb;
    struct startup_image image;
};

static void judge_close(struct judge_node *n)
{
    startup_image_done(&n->image);
    statedb_close(n->statedb);
    raftdb_close(n->raftdb);
}

/* Starts the storage code on a machine's directory and checks its contents. at: the journal
 * position of the power cut. left: on input, one more log digest to accept; on output, the
 * log's digest after this start. */
static int judge_start(const struct crash_judge *judge, const char *dir, uint32_t machine,
                       size_t at, uint64_t *left, struct strbuf *why)
{
    CLEANUP(judge_close) struct judge_node n = {.raftdb = NULL};
    CLEANUP(strbuf_done) struct strbuf log = {0};
    CLEANUP(strbuf_done) struct strbuf state = {0};
    strbuf_printf(&log, "%s/raftdb", dir);
    strbuf_printf(&state, "%s/statedb", dir);
    const struct raftdb_config config = {.path = log.data,
                                         .node_id = judge->ids[machine - 1],
                                         .node_name = "n",
                                         .may_create = true};
    int rc = raftdb_open(&config, &n.raftdb, why);
    const uint64_t digest = rc == 0 ? crash_ledger_digest(log.data) : 0;
    if (rc == 0 && digest != *left && !crash_ledger_check_log(machine, at, digest, why))
        rc = ERR_CORRUPT;
    if (rc == 0)
        rc = statedb_dir_settle(dir, n.raftdb, why);
    if (rc == 0)
        *left = crash_ledger_digest(log.data);
    if (rc == 0)
        rc = statedb_open(state.data, true, &n.statedb, why);
    if (rc == 0 && !crash_ledger_check_state(crash_ledger_digest(state.data), why))
        rc = ERR_CORRUPT;
    return rc < 0 ? rc : startup_image_load(n.raftdb, n.statedb, &n.image, why);
}

/* Cuts the power and restarts the machine, then does so again during or soon after that
 * start. */
static int judge_two_cuts(const struct crash_judge *judge, const struct crash_disk *disk,
                          uint32_t machine, size_t at, struct prng *prng, struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf first = {0};
    CLEANUP(crash_disk_done) struct crash_disk again = {0};
    const size_t before = crash_journal_count();
    uint64_t left = 0;
    (void)mkdir(judge->dir, 0700);
    strbuf_printf(&first, "%s/m%" PRIu32, judge->dir, machine);
    crash_journal_begin(judge->dir);
    crash_disk_cut(disk, prng, first.data);
    const size_t found = crash_journal_count();
    int rc = judge_start(judge, first.data, machine, at, &left, why);
    crash_journal_end();
    /* Favor early cuts: the log is recovered first, and matters most. */
    const size_t cut =
        found + prng_below(prng, prng_below(prng, crash_journal_count() - found + 1) + 1);
    for (size_t i = before; i < found; i++)
        crash_disk_take(&again, crash_journal_item(i));
    crash_disk_settle(&again);
    for (size_t i = found; i < cut; i++)
        crash_disk_take(&again, crash_journal_item(i));
    if (rc == 0) {
        strbuf_clear(&first);
        strbuf_printf(&first, "%s/again", judge->dir);
        crash_disk_cut(&again, prng, first.data);
        rc = judge_start(judge, first.data, machine, at, &left, why);
        if (rc < 0)
            strbuf_printf(why, " (after a second cut, %zu steps into the start)", cut - found);
    }
    crash_journal_cut(before);
    return rc;
}

static int judge_machine(const struct crash_judge *judge, uint32_t machine, struct strbuf *why)
{
    CLEANUP(crash_disk_done) struct crash_disk disk = {0};
    CLEANUP(strbuf_done) struct strbuf fault = {0};
    const size_t count = crash_journal_count();
    const uint64_t wanted = judge->states / judge->machine_count / 2;
    struct prng prng;
    uint64_t seen = 0, items = 0, judged = 0;
    prng_seed(&prng, judge->seed + machine);
    for (size_t i = 0; i < count; i++)
        items += crash_journal_item(i)->machine == machine;
    if (items == 0)
        return 0;
    for (size_t i = 0; i < count; i++) {
        if (crash_journal_item(i)->machine != machine)
            continue;
        crash_disk_take(&disk, crash_journal_item(i));
        if (++seen * wanted / items == judged)
            continue;
        judged++;
        if (judge_two_cuts(judge, &disk, machine, i + 1, &prng, &fault) < 0) {
            strbuf_printf(why, "machine %" PRIu32 " after a power cut at %zu of %zu: %s",
                          machine, i + 1, count, fault.data);
            return ERR_CORRUPT;
        }
        if (dir_tree_remove(judge->dir) < 0)
            abort();
    }
    return 0;
}

int crash_judge_all(const struct crash_judge *judge, struct strbuf *why)
{
    int rc = 0;
    for (uint32_t machine = 1; rc == 0 && machine <= judge->machine_count; machine++)
        rc = judge_machine(judge, machine, why);
    return rc;
}
