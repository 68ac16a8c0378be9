/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/recovery.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/apply/applier.h"
#include "replication/applying.h"
#include "replication/log/log_mark.h"
#include "replication/log/raftdb.h"
#include "replication/raft/command.h"
#include "replication/raft/consensus_boot.h"
#include "replication/raft/level_past.h"
#include "replication/raft/membership.h"
#include "replication/read/read.h"
#include "replication/read/read_node.h"
#include "replication/replica.h"
#include "replication/startup_image.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_damage.h"
#include "replication/state/statedb_dir.h"

enum { RECOVERY_STEP = 1000 };     /* entries per batch */
enum { RECOVERY_KINDS_MAX = 128 }; /* more than there are kinds of commands */

enum { RECOVERY_LOADED_MAX = 200000 }; /* the state has the older entries */

struct recovery {
    uint64_t node_id;
    uint64_t end;     /* the entries from this index on are dropped */
    const char *kind; /* of the last entry that was replayed */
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
    r->kind = applying_kind(command);
    applying_begin(index, command);
    const int applied = applier_apply(batch, index, &header, command, &arena, &result);
    applying_end();
    return applied < 0 ? applied : statedb_damage_read_error(statedb_batch_view(batch));
}

/* Replays the log as the next start will, but only in memory. The state on disk may be much
 * older than the log. */
static int recovery_replay(struct recovery *r, struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf buffer = {0};
    const uint64_t end = r->end;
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
        strbuf_printf(why,
                      "the log cannot be replayed at entry %" PRIu64
                      " (%s): %s\nhint: %s--before %" PRIu64 " drops it and all later entries",
                      index - 1, r->kind, err_name(rc),
                      statedb_damage_is_found(statedb_view(r->statedb), NULL)
                          ? "the state is damaged, so run presenced --salvage first; or "
                          : "",
                      index - 1);
    return rc;
}

/* ---- Dropping entries -------------------------------------------------------------------- */

static const char *recovery_kind_at(const struct recovery *r, uint64_t index)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf buffer = {0};
    struct log_record record;
    struct command_header header;
    Store__Command *command = NULL;
    if (raftdb_read(r->raftdb, index, &buffer, &record) < 0)
        return applying_kind(NULL);
    if (record.type != CONSENSUS_COMMAND)
        return "election or membership change";
    (void)command_parse(record.payload, &arena, &header, &command);
    return applying_kind(command);
}

static int recovery_choose_end(struct recovery *r, uint64_t before, struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    struct {
        const char *name;
        uint64_t count;
    } kinds[RECOVERY_KINDS_MAX] = {0};
    const uint64_t applied = statedb_get_applied(r->statedb)->index;
    const uint64_t end = r->image.boot.start_index + r->image.boot.entry_count;
    if (before > 0 && (before <= MAX(applied, 1) || before >= end)) {
        strbuf_printf(why,
                      "entry %" PRIu64
                      " cannot be dropped: the state has the entries up to %" PRIu64
                      ", and the log ends at %" PRIu64,
                      before, applied, end - 1);
        return ERR_INVALID;
    }
    r->end = before ? before : end;
    for (uint64_t index = r->end; index < end; index++) {
        const char *name = recovery_kind_at(r, index);
        size_t at = 0;
        while (at + 1 < COUNT_OF(kinds) && kinds[at].name && strcmp(kinds[at].name, name) != 0)
            at++;
        kinds[at].name = name;
        kinds[at].count++;
    }
    for (size_t at = 0; at < COUNT_OF(kinds) && kinds[at].name; at++)
        strbuf_printf(&text, "%8" PRIu64 " %s\n", kinds[at].count, kinds[at].name);
    r->report.dropped_count = end - r->end;
    r->report.dropped = arena_text(&r->arena, strbuf_span(&text));
    return 0;
}

/* ---- Building the report ----------------------------------------------------------------- */

static int recovery_read_state(struct recovery *r, struct strbuf *why)
{
    const struct statedb_view *view = statedb_view(r->statedb);
    READ_OWNED Store__ClusterRow *cluster = NULL;
    READ_OWNED Store__NodeRow *self = NULL;
    const int found = read_cluster(view, &cluster);
    if (found == 1)
        r->report.domain = arena_copy(&r->arena, span_text(cluster->domain)).ptr;
    const int known = read_node(view, r->node_id, &self);
    const bool is_full =
        known == 1 && !self->is_removed && self->role != STORE__NODE_ROLE__NODE_WITNESS;
    r->report.lost = r->lost;
    int rc = 0;
    READ_EACH (read_node_table, it, view, &rc)
        if (!it.row->is_removed && it.row->node_id != r->node_id &&
            r->report.lost_count < MEMBERSHIP_MAX)
            r->lost[r->report.lost_count++] =
                arena_copy(&r->arena, span_text(it.row->name)).ptr;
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
    const uint64_t kept = r->end - boot->start_index;
    r->report.last_index = r->end - 1;
    r->report.last_term = kept > 0 ? boot->entries[kept - 1].term : boot->snapshot.term;
    const bool is_voter = membership_is_voter(&members, r->node_id);
    uint64_t offered = 0;
    r->report.has_handed_over = raftdb_read_index(r->raftdb, RAFTDB_OFFERED, &offered) < 0 ||
                                offered > 0 || (members.count == 2 && !is_voter);
    if (r->report.dropped_count > 0 || members.count > 1 || !is_voter)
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

int recovery_open(const struct replica_config *config, uint64_t before,
                  struct recovery **ret_recovery, struct strbuf *why)
{
    CLEANUP(free_recovery) struct recovery *r = mem_zeroed(1, sizeof(*r));
    r->node_id = config->node_id;
    r->kind = applying_kind(NULL);
    int rc = recovery_open_databases(r, config, why);
    if ((rc == ERR_CORRUPT || rc == ERR_NOT_FOUND) && (!r->raftdb || raftdb_is_lost(r->raftdb)))
        strbuf_add_text(why,
                        "\nhint: if no node has an intact log, run presenced --salvage first");
    if (rc == 0)
        rc = recovery_choose_end(r, before, why);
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

void recovery_format(uint64_t node_id, uint64_t stamp_us, Store__PairTakeover *takeover,
                     struct strbuf *command, struct strbuf *members)
{
    Store__ClusterRecover recover = STORE__CLUSTER_RECOVER__INIT;
    struct membership self = {.count = 0};
    const struct command_header header = {.level = takeover ? LEVEL_PAIR : 0,
                                          .stamp_us = stamp_us};
    recover.node_id = node_id;
    recover.takeover = takeover;
    /* It cannot exceed the size limit. */
    (void)command_format(command, &header,
                         STORE_COMMAND(CLUSTER_RECOVER, cluster_recover, &recover));
    (void)membership_set(&self, node_id, MEMBERSHIP_VOTER);
    membership_format(&self, members);
}

int recovery_commit(struct recovery *r, struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf entry = {0};
    CLEANUP(strbuf_done) struct strbuf members = {0};
    const uint64_t term = r->image.boot.term + 1; /* higher than any entry's term */
    recovery_format(r->node_id, r->report.stamp_us, NULL, &entry, &members);

    int rc = raftdb_write_vote(r->raftdb, &(struct log_record_vote){.term = term});
    if (r->report.dropped_count > 0)
        raftdb_batch_truncate(r->raftdb, r->end);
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
    return rc < 0 ? rc : log_mark_reset(r->raftdb, false);
}
