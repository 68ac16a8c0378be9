/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/snapshot/backup_restore.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/sys/dir_tree.h"
#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "replication/apply/applier.h"
#include "replication/raft/command.h"
#include "replication/raft/membership.h"
#include "replication/read/read.h"
#include "replication/read/read_node.h"
#include "replication/snapshot/backup_origin.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_dir.h"
#include "replication/state/statedb_disk.h"
#include "replication/state/statedb_flush.h"
#include "replication/state/statedb_scan.h"

enum { BACKUP_RESTORE_STEP = 256 }; /* entries per batch */

struct backup_restore {
    struct statedb *db;
    struct statedb_batch *batch;
    uint64_t index, term;
    struct command_header header;
    struct arena arena;
    bool is_isolated;
};

/* Returns 0, 1 if the command was refused, or an error. */
static int backup_restore_apply(struct backup_restore *r, const Store__Command *command)
{
    Store__Result result;
    const int rc = applier_apply(r->batch, ++r->index, &r->header, command, &r->arena, &result);
    return rc == 0 && result.outcome != STORE__RESULT__OUTCOME__DONE ? 1 : rc;
}

/* Commits the batch, or abandons it if rc, the result of filling it, is an error. */
static int backup_restore_commit(struct backup_restore *r, int rc)
{
    struct statedb_batch *const batch = STEAL(r->batch);
    arena_reset(&r->arena);
    if (rc >= 0)
        return statedb_batch_commit(batch, r->index, r->term);
    statedb_batch_abandon(batch);
    return rc;
}

/* ---- Sessions --------------------------------------------------------------------------- */

struct backup_restore_session {
    char id[KEYSPACE_SESSION_SIZE];
    uint64_t epoch;
};

/* Appends each active session to found, as a struct backup_restore_session. */
static int backup_restore_find_sessions(const struct backup_restore *r, struct strbuf *found)
{
    struct statedb_scan *scan = NULL;
    struct span key, value;
    int rc = statedb_scan_open(statedb_view(r->db), KEYSPACE_SESSIONS, SPAN(""), SPAN_NONE,
                               false, &scan);
    while (rc == 0 && statedb_scan_next(scan, &key, &value)) {
        struct backup_restore_session session = {.epoch = 0};
        READ_OWNED Store__SessionRow *row =
            store__session_row__unpack(NULL, value.size, (const uint8_t *)value.ptr);
        if (!row || row->session_id.len != sizeof(session.id)) {
            rc = ERR_CORRUPT;
        } else if (row->ended_us == 0) {
            memcpy(session.id, row->session_id.data, sizeof(session.id));
            session.epoch = row->epoch;
            strbuf_add(found, span_of(&session, sizeof(session)));
        }
    }
    const int closed = statedb_scan_close(scan);
    return rc < 0 ? rc : closed;
}

static int backup_restore_end_session(struct backup_restore *r,
                                      struct backup_restore_session session)
{
    Store__SessionEnd end = STORE__SESSION_END__INIT;
    end.session_id =
        (ProtobufCBinaryData){.len = sizeof(session.id), .data = (uint8_t *)session.id};
    end.epoch = session.epoch;
    return backup_restore_apply(r, STORE_COMMAND(SESSION_END, session_end, &end));
}

static int backup_restore_end_sessions(struct backup_restore *r)
{
    CLEANUP(strbuf_done) struct strbuf found = {0};
    struct backup_restore_session session;
    int rc = backup_restore_find_sessions(r, &found);
    for (size_t at = 0; rc == 0 && at < found.size;) {
        r->batch = statedb_batch_begin(r->db);
        for (int i = 0; rc >= 0 && i < BACKUP_RESTORE_STEP && at < found.size; i++) {
            memcpy(&session, found.data + at, sizeof(session));
            at += sizeof(session);
            rc = backup_restore_end_session(r, session);
        }
        rc = backup_restore_commit(r, rc);
    }
    return rc;
}

/* ---- The cluster ------------------------------------------------------------------------ */

/* Deletes all keys with the prefix. Overwrites prefix with the range's upper bound. */
static void backup_restore_delete(struct backup_restore *r, enum keyspace_cf cf,
                                  struct strbuf *prefix)
{
    CLEANUP(strbuf_done) struct strbuf lower = {0};
    strbuf_add(&lower, strbuf_span(prefix));
    keyspace_after_prefix(prefix);
    statedb_delete_range(r->batch, cf, strbuf_span(&lower), strbuf_span(prefix));
}

/* The formation secret must not readmit these names to the restored cluster either. */
static void backup_restore_keep_removed(const struct backup_restore *r,
                                        const Store__NodeRow *row)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};
    if (!read_node_was_removed(row))
        return;
    keyspace_node(&key, KEYSPACE_GROUP, row->node_id);
    uint8_t *bytes = (uint8_t *)strbuf_reserve(&value, store__node_row__get_packed_size(row));
    statedb_put(r->batch, KEYSPACE_CLUSTER, strbuf_span(&key),
                span_of(bytes, store__node_row__pack(row, bytes)));
}

static void backup_restore_forget(struct backup_restore *r)
{
    static const enum keyspace_cluster rows[] = {
        KEYSPACE_CLUSTER_ROW,        KEYSPACE_CLUSTER_NODE,  KEYSPACE_CLUSTER_AUTHORITY,
        KEYSPACE_CLUSTER_JOIN_TOKEN, KEYSPACE_CLUSTER_GROUP, KEYSPACE_CLUSTER_NODE_EVENT,
        KEYSPACE_CLUSTER_TICKET_KEY};
    static const enum keyspace_cf families[] = {KEYSPACE_TOKENS, KEYSPACE_PROPOSERS,
                                                KEYSPACE_PROPOSALS};
    CLEANUP(strbuf_done) struct strbuf key = {0};
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        keyspace_cluster(&key, KEYSPACE_GROUP, rows[i]);
        backup_restore_delete(r, KEYSPACE_CLUSTER, &key);
    }
    for (size_t i = 0; i < COUNT_OF(families); i++) {
        strbuf_clear(&key);
        strbuf_add_u32be(&key, KEYSPACE_GROUP);
        backup_restore_delete(r, families[i], &key);
    }
}

static int backup_restore_check_domain(const struct backup_restore *r,
                                       const Store__ClusterInit *init, struct strbuf *why)
{
    READ_OWNED Store__ClusterRow *row = NULL;
    const int rc = read_cluster(statedb_view(r->db), &row);
    const bool is_same = rc == 1 && strcmp(row->domain, init->domain) == 0;
    if (!is_same)
        strbuf_printf(why, "the state does not belong to %s", init->domain);
    return rc < 0 ? rc : is_same ? 0 : ERR_PROTOCOL;
}

static int backup_restore_found(struct backup_restore *r, const Store__Command *command,
                                uint64_t backup_us)
{
    r->batch = statedb_batch_begin(r->db);
    int rc =
        backup_origin_keep(r->batch, &(struct backup_origin){.index = r->index + 1,
                                                             .backup_us = backup_us,
                                                             .restored_us = r->header.stamp_us,
                                                             .is_isolated = r->is_isolated});
    backup_restore_forget(r);
    if (rc == 0)
        READ_EACH (read_node_table, it, statedb_view(r->db), &rc)
            backup_restore_keep_removed(r, it.row);
    if (rc == 0)
        rc = backup_restore_apply(r, command);
    statedb_batch_configuration(r->batch, r->index);
    return backup_restore_commit(r, rc == 1 ? ERR_PROTOCOL : rc);
}

static void backup_restore_describe(const struct backup_restore *r, uint64_t node_id,
                                    Store__Checkpoint *about)
{
    const struct statedb_applied *applied = statedb_get_applied(r->db);
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    struct membership self = {.count = 0};
    (void)membership_set(&self, node_id, MEMBERSHIP_VOTER);
    membership_format(&self, &bytes);
    about->index = applied->index;
    about->hash = applied->hash;
    about->configuration_index = applied->configuration_index;
    /* stamp_us stays, so that this node's clock is judged as after a restart. */
    free(about->configuration.data);
    about->configuration.len = bytes.size;
    about->configuration.data = (uint8_t *)strbuf_steal(&bytes);
}

/* ---- Restoring --------------------------------------------------------------------------- */

static int backup_restore_change(struct backup_restore *r, struct span founding,
                                 Store__Checkpoint *about, struct strbuf *why)
{
    CLEANUP(arena_done) struct arena arena = {0}; /* outlives the batches */
    Store__Command *command = NULL;
    r->is_isolated = founding.size > 0 && founding.ptr[0];
    int rc =
        command_parse(span_from(founding, founding.size > 0), &arena, &r->header, &command);
    if (rc < 0 || command->body_case != STORE__COMMAND__BODY_CLUSTER_INIT) {
        strbuf_add_text(why, "the parameters of the new cluster are invalid");
        return ERR_PROTOCOL;
    }
    r->header.stamp_us = MAX(r->header.stamp_us, about->stamp_us);
    rc = backup_restore_check_domain(r, command->cluster_init, why);
    if (rc < 0)
        return rc;
    rc = backup_restore_end_sessions(r);
    if (rc == 0)
        rc = backup_restore_found(r, command, about->stamp_us);
    if (rc == 0)
        rc = statedb_flush_all(r->db);
    if (rc == 0)
        backup_restore_describe(r, command->cluster_init->node_id, about);
    else
        strbuf_add_text(why, "the state cannot be converted for a new cluster");
    return rc;
}

/* Moves the database to the staging directory for its new index (statedb_dir.h) and opens
 * it. */
static int backup_restore_settle(const char *data_dir, const char *from, uint64_t index,
                                 struct statedb_disk **ret_base, struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf place = {0};
    statedb_dir_aside(&place, data_dir, index);
    if (rename(from, place.data) == 0 && dir_tree_sync(data_dir) == 0)
        return statedb_disk_open(place.data, false, ret_base, why);
    strbuf_printf(why, "%s cannot be moved into place", from);
    return ERR_STORAGE;
}

void backup_restore_founding(struct strbuf *ret_founding, const Store__Command *init,
                             uint64_t now_us, bool is_isolated)
{
    CLEANUP(strbuf_done) struct strbuf entry = {0};
    (void)command_format(&entry, &(struct command_header){.stamp_us = now_us}, init);
    strbuf_add_byte(ret_founding, is_isolated ? '\1' : '\0');
    strbuf_add(ret_founding, strbuf_span(&entry));
}

int backup_restore_run(const char *data_dir, struct span founding, struct statedb_disk *base,
                       Store__Checkpoint *about, struct statedb_disk **ret_base,
                       struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    struct backup_restore r = {.term = about->term,
                               .index = (about->index / BACKUP_RESTORE_ERA + 1) *
                                        BACKUP_RESTORE_ERA};
    strbuf_add_text(&path, base->path);
    statedb_disk_close(base);
    int rc = statedb_open(path.data, false, &r.db, why);
    if (rc == 0)
        rc = backup_restore_change(&r, founding, about, why);
    statedb_close(r.db);
    arena_done(&r.arena);
    if (rc == 0)
        rc = backup_restore_settle(data_dir, path.data, about->index, ret_base, why);
    if (rc < 0)
        (void)dir_tree_remove(path.data); /* if already renamed, the next start removes it */
    return rc;
}
