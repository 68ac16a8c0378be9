/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/recovery.h"

#include <stdlib.h>

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/apply/applier.h"
#include "replication/log/raftdb.h"
#include "replication/raft/command.h"
#include "replication/raft/consensus_boot.h"
#include "replication/raft/membership.h"
#include "replication/read/read.h"
#include "replication/read/read_node.h"
#include "replication/replica.h"
#include "replication/startup_image.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_dir.h"

enum { RECOVERY_STEP = 1000 }; /* entries per batch */

enum { RECOVERY_LOADED_MAX = 200000 }; /* the state has the older entries */

struct recovery {
    uint64_t node_id;
    struct raftdb *raftdb;
    struct statedb *statedb;
    struct startup_image image;
    struct arena arena;
    struct recovery_report report;
    const char *lost[MEMBERSHIP_MAX];
};

/* ---- Replaying the log ------------------------------------------------------------------- */

static int recovery_apply(struct recovery *r, struct statedb_batch *batch, uint64_t index,
                          struct strbuf *buffer, uint64_t *ret_term)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct log_record record;
    struct command_header header = {0};
    Store__Command *command = NULL;
    Store__Result result;
    const int rc = raftdb_read(r->raftdb, index, buffer, &record);
    if (rc < 0)
        return rc;
    *ret_term = record.term;
    if (record.type != CONSENSUS_COMMAND)
        return 0;
    if (command_parse(record.payload, &arena, &header, &command) < 0)
        (void)command_parse_header(record.payload, &header);
    return applier_apply(batch, index, &header, command, &arena, &result);
}

/* Replays the log as the next start will, but only in memory. The state on disk may be much
 * older than the log. */
static int recovery_replay(struct recovery *r, struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf buffer = {0};
    const uint64_t end = r->image.boot.start_index + r->image.boot.entry_count;
    uint64_t index = statedb_get_applied(r->statedb)->index + 1, term = 0;
    int rc = 0;
    while (rc == 0 && index < end) {
        struct statedb_batch *batch = statedb_batch_begin(r->statedb);
        for (int i = 0; rc == 0 && i < RECOVERY_STEP && index < end; i++)
            rc = recovery_apply(r, batch, index++, &buffer, &term);
        if (rc == 0)
            rc = statedb_batch_commit(batch, index - 1, term);
        else
            statedb_batch_abandon(batch);
    }
    if (rc < 0)
        strbuf_printf(why, "the log cannot be replayed: %s", err_name(rc));
    return rc;
}

/* ---- Building the report ----------------------------------------------------------------- */

static bool recovery_add_node(const Store__NodeRow *row, void *arg)
{
    struct recovery *r = arg;
    if (!row->is_removed && row->node_id != r->node_id && r->report.lost_count < MEMBERSHIP_MAX)
        r->lost[r->report.lost_count++] = arena_copy(&r->arena, span_text(row->name)).ptr;
    return true;
}

static int recovery_read_state(struct recovery *r, struct strbuf *why)
{
    const struct statedb_view *view = statedb_view(r->statedb);
    Store__ClusterRow *cluster = NULL;
    Store__NodeRow *self = NULL;
    const int found = read_cluster(view, &cluster);
    if (found == 1)
        r->report.domain = arena_copy(&r->arena, span_text(cluster->domain)).ptr;
    store__cluster_row__free_unpacked(cluster, NULL);
    const int known = read_node(view, r->node_id, &self);
    const bool is_full =
        known == 1 && !self->is_removed && self->role != STORE__NODE_ROLE__NODE_WITNESS;
    store__node_row__free_unpacked(self, NULL);
    r->report.lost = r->lost;
    const int rc = read_node_table(view, recovery_add_node, r);
    if (found < 0 || known < 0 || rc < 0) {
        strbuf_add_text(why, "the state cannot be read");
        return ERR_STORAGE;
    }
    if (found == 1 && is_full)
        return 0;
    strbuf_add_text(why, found == 0 ? "this node is not in a cluster"
                         : known == 1
                             ? "a witness or a removed node has no state to recover from"
                             : "this node has not received the cluster's state yet");
    return ERR_INVALID;
}

/* Raft paper, section 6: a node uses the latest membership in its log, committed or not. */
static int recovery_read_log(struct recovery *r, struct strbuf *why)
{
    const struct consensus_boot *boot = &r->image.boot;
    struct membership members;
    size_t committed = 0;
    consensus_boot_membership(boot, &members, &committed);
    r->report.stamp_us = r->image.stamp_us;
    r->report.last_index = boot->start_index + boot->entry_count - 1;
    r->report.last_term =
        boot->entry_count > 0 ? boot->entries[boot->entry_count - 1].term : boot->snapshot.term;
    const struct membership_member *self = membership_find(&members, r->node_id);
    if (members.count > 1 || !self || self->role != MEMBERSHIP_VOTER)
        return 0;
    strbuf_add_text(why, "this node is already the only voter: start it");
    return ERR_INVALID;
}

static int recovery_open_databases(struct recovery *r, const struct replica_config *config,
                                   struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf log_path = {0};
    CLEANUP(strbuf_done) struct strbuf state_path = {0};
    strbuf_printf(&log_path, "%s/raftdb", config->data_dir);
    strbuf_printf(&state_path, "%s/statedb", config->data_dir);
    const struct raftdb_config log = {.path = log_path.data,
                                      .group = config->group,
                                      .node_id = config->node_id,
                                      .node_name = config->node_name,
                                      .loaded_max = RECOVERY_LOADED_MAX};
    int rc = raftdb_open(&log, &r->raftdb, why);
    if (rc == 0)
        rc = statedb_dir_settle(config->data_dir, r->raftdb, why);
    /* Creates the state database if it is missing, as a normal start does. */
    if (rc == 0)
        rc = statedb_open(state_path.data, true, &r->statedb, why);
    return rc == 0 ? startup_image_load(r->raftdb, r->statedb, &r->image, why) : rc;
}

static void free_recovery(struct recovery **r)
{
    recovery_close(*r);
}

int recovery_open(const struct replica_config *config, struct recovery **ret_recovery,
                  struct strbuf *why)
{
    CLEANUP(free_recovery) struct recovery *r = mem_zeroed(1, sizeof(*r));
    r->node_id = config->node_id;
    int rc = recovery_open_databases(r, config, why);
    if (rc == 0)
        rc = recovery_replay(r, why);
    if (rc == 0)
        rc = recovery_read_state(r, why);
    if (rc == 0)
        rc = recovery_read_log(r, why);
    if (rc < 0)
        return rc;
    *ret_recovery = STEAL(r);
    return 0;
}

void recovery_close(struct recovery *r)
{
    if (!r)
        return;
    startup_image_done(&r->image);
    statedb_close(r->statedb);
    raftdb_close(r->raftdb);
    arena_done(&r->arena);
    free(r);
}

void recovery_describe(const struct recovery *r, struct recovery_report *ret_report)
{
    *ret_report = r->report;
}

/* ---- Writing the recovery entries -------------------------------------------------------- */

static void recovery_format_command(const struct recovery *r, uint64_t now_us,
                                    struct strbuf *entry)
{
    Store__ClusterRecover recover = STORE__CLUSTER_RECOVER__INIT;
    const struct command_header header = {.stamp_us = MAX(now_us, r->report.stamp_us)};
    recover.node_id = r->node_id;
    (void)command_format(entry, &header,
                         STORE_COMMAND(CLUSTER_RECOVER, cluster_recover,
                                       &recover)); /* cannot exceed the size limit */
}

int recovery_commit(struct recovery *r, uint64_t now_us, struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf entry = {0};
    CLEANUP(strbuf_done) struct strbuf members = {0};
    struct membership self = {.count = 0};
    const uint64_t term = r->image.boot.term + 1; /* higher than any entry's term */
    recovery_format_command(r, now_us, &entry);
    (void)membership_set(&self, r->node_id, MEMBERSHIP_VOTER);
    membership_format(&self, &members);

    int rc = raftdb_write_vote(r->raftdb, &(struct log_record_vote){.term = term});
    raftdb_batch_put(r->raftdb, r->report.last_index + 1,
                     &(struct log_record){.term = term,
                                          .type = CONSENSUS_COMMAND,
                                          .payload = strbuf_span(&entry)});
    raftdb_batch_put(r->raftdb, r->report.last_index + 2,
                     &(struct log_record){.term = term,
                                          .type = CONSENSUS_CHANGE,
                                          .payload = strbuf_span(&members)});
    if (rc == 0)
        rc = raftdb_batch_commit(r->raftdb);
    if (rc < 0)
        strbuf_add_text(why, "a disk write failed: nothing has changed");
    return rc;
}
