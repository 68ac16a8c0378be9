/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/former_log.h"

#include "base/util/cleanup.h"
#include "replication/log/raftdb.h"
#include "replication/raft/command.h"
#include "replication/raft/consensus_boot.h"
#include "replication/read/read.h"
#include "replication/read/read_generations.h"
#include "replication/startup_image.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_dir.h"

enum { FORMER_LOADED_MAX = 1000 }; /* of the entries that the state has */

struct former_log {
    struct raftdb *raftdb;
    struct statedb *statedb;
    struct generations generations;
    uint64_t index;     /* the last entry that a client may have been told about */
    bool is_whole;      /* all of it could be read */
    bool is_only_voter; /* of a pair */
};

static void former_done(struct former_log *f)
{
    statedb_close(f->statedb);
    raftdb_close(f->raftdb);
    generations_done(&f->generations);
}

/* Reads as much of the log as is intact. */
static void former_read_log(struct former_log *f, uint64_t node_id)
{
    CLEANUP(startup_image_done) struct startup_image image = {0};
    CLEANUP(strbuf_done) struct strbuf why = {0}, buffer = {0};
    struct membership members;
    struct log_record record;
    size_t committed = 0;
    if (startup_image_load(f->raftdb, f->statedb, &image, &why) < 0)
        return;
    consensus_boot_membership(&image.boot, &members, &committed);
    f->is_only_voter = members.count == 2 && membership_voter_count(&members) == 1 &&
                       membership_is_voter(&members, node_id);
    const uint64_t end = image.boot.start_index + image.boot.entry_count;
    for (uint64_t index = f->index + 1; index < end; index++) {
        if (raftdb_read(f->raftdb, index, &buffer, &record) < 0)
            return;
        const struct consensus_entry e = {record.term, (enum consensus_entry_type)record.type,
                                          record.payload};
        struct command_header header;
        if (generations_begins(&f->generations, &e))
            generations_add(&f->generations, index, &e);
        if (e.type == CONSENSUS_COMMAND && command_parse_header(e.payload, &header) == 0 &&
            header.proposer_node != 0)
            f->index = index;
    }
    f->is_whole = true;
}

static void former_read(struct former_log *f, const char *dir, uint64_t node_id,
                        const char *node_name)
{
    CLEANUP(strbuf_done) struct strbuf log_path = {0}, state_path = {0}, why = {0};
    strbuf_printf(&log_path, "%s/raftdb", dir);
    strbuf_printf(&state_path, "%s/statedb", dir);
    const struct raftdb_config log = {.path = log_path.data,
                                      .node_id = node_id,
                                      .node_name = node_name,
                                      .loaded_max = FORMER_LOADED_MAX};
    if (raftdb_open(&log, &f->raftdb, &why) == 0)
        (void)statedb_dir_open(dir, f->raftdb, &f->statedb, &why);
    if (!f->statedb && statedb_open(state_path.data, false, &f->statedb, &why) < 0)
        return;
    f->index = statedb_index(f->statedb);
    (void)read_generations(statedb_view(f->statedb), &f->generations);
    if (f->raftdb)
        former_read_log(f, node_id);
}

bool former_log_is_needed(const char *dir, uint64_t node_id, const char *node_name,
                          const struct statedb_view *live, uint64_t live_index)
{
    CLEANUP(generations_done) struct generations cluster = {0};
    CLEANUP(former_done) struct former_log f = {0};
    if (read_generations(live, &cluster) < 0)
        return true;
    former_read(&f, dir, node_id, node_name);
    if (cluster.count == 0) /* a cluster that had an identity was set back */
        return f.generations.count > 0 || f.is_only_voter;
    /* Without a takeover, a quorum of the other nodes has had every committed entry. */
    READ_OWNED Store__NodeRow *row = NULL;
    if (!f.is_whole && (f.raftdb || f.statedb) && read_node(live, node_id, &row) == 1 &&
        row->takeover)
        return true;
    const enum generations_answer answer = generations_compare(
        &cluster, live_index, f.index, generations_number_at(&f.generations, f.index));
    /* An only voter that was set back with its memory commits within its old generation. */
    if (answer != GENERATIONS_UNKNOWN)
        return answer == GENERATIONS_OTHER || f.is_only_voter;
    return f.is_only_voter || f.generations.count > 0 || f.index >= cluster.items[0].index ||
           cluster.count == GENERATIONS_MAX;
}
