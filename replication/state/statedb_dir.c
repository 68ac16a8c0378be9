/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/state/statedb_dir.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/sys/dir_tree.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "replication/log/raftdb.h"
#include "replication/state/statedb_core.h"
#include "replication/state/statedb_scan.h"

#define ASIDE "statedb-"

void statedb_dir_aside(struct strbuf *ret_path, const char *data_dir, uint64_t index)
{
    strbuf_printf(ret_path, "%s/" ASIDE "%" PRIu64, data_dir, index);
}

/* Removes leftover staged states and checkpoints. The current state is in statedb/ by now. */
static void sweep(const char *data_dir)
{
    DIR *d = opendir(data_dir);
    if (!d)
        return;
    for (const struct dirent *e; (e = readdir(d)) != NULL;) {
        const struct span name = span_text(e->d_name);
        if (!span_has_prefix(name, SPAN(ASIDE)) &&
            !span_has_prefix(name, SPAN(STATEDB_DIR_CHECKPOINT)))
            continue;
        CLEANUP(strbuf_done) struct strbuf path = {0};
        strbuf_printf(&path, "%s/%s", data_dir, e->d_name);
        (void)dir_tree_remove(path.data); /* best effort: the next start retries */
    }
    (void)closedir(d);
}

static int put_in_place(const char *data_dir, uint64_t index, struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf from = {0};
    CLEANUP(strbuf_done) struct strbuf to = {0};
    struct stat st;
    statedb_dir_aside(&from, data_dir, index);
    strbuf_printf(&to, "%s/statedb", data_dir);
    if (stat(from.data, &st) != 0 && errno == ENOENT)
        return 0; /* already moved; only the log's record was not cleared */
    if (dir_tree_remove(to.data) < 0 || rename(from.data, to.data) != 0 ||
        dir_tree_sync(data_dir) < 0) {
        strbuf_printf(why, "%s cannot replace %s", from.data, to.data);
        return ERR_STORAGE;
    }
    return 0;
}

int statedb_dir_settle(const char *data_dir, struct raftdb *raftdb, struct strbuf *why)
{
    uint64_t index = 0;
    int rc = raftdb_get_aside(raftdb, &index);
    if (rc < 0)
        strbuf_add_text(why, "the log's record of the state directory is damaged");
    if (rc == 0 && index > 0)
        rc = put_in_place(data_dir, index, why);
    if (rc == 0 && index > 0) {
        rc = raftdb_set_aside(raftdb, 0);
        if (rc < 0)
            strbuf_add_text(why, "cannot record the state directory in the log database");
    }
    if (rc == 0)
        sweep(data_dir);
    return rc;
}

/* A node cannot start without its settings and the node table, nor behind its log. */
static int check_usable(const struct statedb *db, uint64_t snapshot_index, struct strbuf *why)
{
    static const enum keyspace_cf needed[] = {KEYSPACE_CLUSTER, KEYSPACE_SETTINGS};
    char file[DAMAGE_NAME_SIZE];
    int rc = 0;
    if (db->applied.index < snapshot_index) {
        strbuf_printf(why,
                      "the state ends at entry %" PRIu64
                      ", before the log's snapshot at %" PRIu64 ": the state was lost",
                      db->applied.index, snapshot_index);
        return ERR_CORRUPT;
    }
    for (size_t i = 0; rc == 0 && i < COUNT_OF(needed); i++) {
        struct statedb_scan *scan = NULL;
        (void)statedb_scan_open(&db->view, needed[i], SPAN(""), SPAN_NONE, false, &scan);
        while (statedb_scan_next(scan, NULL, NULL))
            continue;
        rc = statedb_scan_close(scan);
    }
    (void)damage_is_found(db->base->rocks.damage, file);
    if (rc < 0)
        strbuf_printf(why, "%s/%s cannot be read", db->base->path, file);
    return rc;
}

int statedb_dir_open(const char *data_dir, struct raftdb *raftdb, struct statedb **ret_db,
                     struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf path = {0}, placeholder = {0}, fault = {0};
    struct statedb *db = NULL;
    uint64_t snapshot_index = 0;
    int rc = statedb_dir_settle(data_dir, raftdb, why);
    if (rc == 0)
        rc = raftdb_get_snapshot_index(raftdb, &snapshot_index, why);
    if (rc < 0)
        return rc;
    strbuf_printf(&path, "%s/statedb", data_dir);
    rc = statedb_open(path.data, true, &db, &fault);
    if (rc == 0)
        rc = check_usable(db, snapshot_index, &fault);
    if (rc == 0) {
        *ret_db = db;
        return 0;
    }
    statedb_close(db);
    if (rc != ERR_CORRUPT || raftdb_is_new(raftdb)) {
        strbuf_add(why, strbuf_span(&fault));
        return rc;
    }
    statedb_dir_aside(&placeholder, data_dir, 0);
    rc = statedb_open(placeholder.data, true, ret_db, why);
    if (rc < 0)
        return rc;
    struct rocks *rocks = &(*ret_db)->base->rocks;
    damage_free(rocks->damage); /* the record is about the damaged directory */
    rocks->damage = damage_new(path.data);
    damage_note(rocks->damage, strbuf_span(&fault).ptr);
    (*ret_db)->base->damaged_path = STEAL(path.data);
    (*ret_db)->base->damaged_why = STEAL(fault.data);
    return 0;
}
