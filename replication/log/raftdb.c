/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/log/raftdb.h"

#include <inttypes.h>

#include "base/event/atomic_cell.h"
#include "base/sys/faults.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/log/raftdb_error.h"
#include "replication/log/wal_check.h"

enum { FAMILY_DEFAULT, FAMILY_LOG, FAMILY_META, FAMILY_COUNT };
enum { RAFT_CHANGE_TYPE = 3, WRITE_BUFFER_SIZE = 8 << 20, WRITE_BUFFERS_SIZE = 16 << 20 };

struct raftdb {
    struct rocks rocks;
    uint32_t group;
    uint64_t node_id, loaded_max;
    char *node_name;
    bool is_new;
    struct atomic_cell is_lost;
    rocksdb_writeoptions_t *synced;
    rocksdb_readoptions_t *reading;
    rocksdb_writebatch_t *batch; /* log writer only */
    struct strbuf value;         /* log writer's scratch buffer */
    struct strbuf snapshot;      /* storage for raftdb_boot's snapshot */
    bool is_failed;              /* log writer only */
    bool is_meta_failed;         /* replication thread only */
};

bool raftdb_is_lost(const struct raftdb *db)
{
    return atomic_cell_get(&db->is_lost);
}

void raftdb_note_lost(const struct raftdb *db)
{
    atomic_cell_set(UNCONST(&db->is_lost), true);
}

/* Passes on the result of a read or write, and remembers damage. */
static int raftdb_result(const struct raftdb *db, int rc)
{
    if (rc == ERR_CORRUPT)
        raftdb_note_lost(db);
    return rc;
}

/* ---- Metadata ---------------------------------------------------------------------------- */

/* Returns 1 and the value, 0 when there is none, or a negative error. */
static int raftdb_get_meta(const struct raftdb *db, char what, struct strbuf *key,
                           struct strbuf *value)
{
    log_record_meta_key(key, db->group, what);
    size_t size = 0;
    char *error = NULL;
    char *found = rocksdb_get_cf(db->rocks.db, db->reading, db->rocks.families[FAMILY_META],
                                 key->data, key->size, &size, &error);
    if (error)
        return raftdb_result(db, raftdb_error(&db->rocks, error, NULL));
    strbuf_clear(value);
    if (!found)
        return 0;
    strbuf_add(value, span_of(found, size));
    rocksdb_free(found);
    return 1;
}

static void raftdb_put_meta(const struct raftdb *db, rocksdb_writebatch_t *batch,
                            const struct strbuf *key, const struct strbuf *value)
{
    rocksdb_writebatch_put_cf(batch, db->rocks.families[FAMILY_META], key->data, key->size,
                              value->data, value->size);
}

static int raftdb_write_synced(const struct raftdb *db, rocksdb_writebatch_t *batch)
{
    if (FAULT("raftdb.write"))
        return ERR_STORAGE;
    char *error = NULL;
    rocksdb_write(db->rocks.db, db->synced, batch, &error);
    return raftdb_result(db, raftdb_error(&db->rocks, error, NULL));
}

static void raftdb_add_vote(const struct raftdb *db, rocksdb_writebatch_t *batch,
                            const struct log_record_vote *vote)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};
    log_record_meta_key(&key, db->group, 'v');
    log_record_format_vote(&value, strbuf_span(&key), vote);
    raftdb_put_meta(db, batch, &key, &value);
}

int raftdb_write_vote(struct raftdb *db, const struct log_record_vote *vote)
{
    rocksdb_writebatch_t *batch = rocksdb_writebatch_create();
    raftdb_add_vote(db, batch, vote);
    const int rc = db->is_meta_failed ? ERR_STORAGE : raftdb_write_synced(db, batch);
    rocksdb_writebatch_destroy(batch);
    db->is_meta_failed |= rc < 0;
    return rc;
}

static void raftdb_add_snapshot(const struct raftdb *db, rocksdb_writebatch_t *batch,
                                const struct log_record_snapshot *snapshot)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};
    log_record_meta_key(&key, db->group, 's');
    log_record_format_snapshot(&value, strbuf_span(&key), snapshot);
    raftdb_put_meta(db, batch, &key, &value);
}

int raftdb_compact(struct raftdb *db, const struct log_record_snapshot *snapshot)
{
    char from[LOG_RECORD_KEY_SIZE], to[LOG_RECORD_KEY_SIZE];
    rocksdb_writebatch_t *batch = rocksdb_writebatch_create();

    raftdb_add_snapshot(db, batch, snapshot);
    log_record_key(from, db->group, 0);
    log_record_key(to, db->group, snapshot->first_index);
    rocksdb_writebatch_delete_range_cf(batch, db->rocks.families[FAMILY_LOG], from,
                                       sizeof(from), to, sizeof(to));
    const int rc = db->is_meta_failed ? ERR_STORAGE : raftdb_write_synced(db, batch);
    rocksdb_writebatch_destroy(batch);
    db->is_meta_failed |= rc < 0;
    return rc;
}

int raftdb_read_index(const struct raftdb *db, enum raftdb_index what, uint64_t *ret_index)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};
    *ret_index = 0;
    const int rc = raftdb_get_meta(db, (char)what, &key, &value);
    return raftdb_result(
        db, rc > 0 ? log_record_parse_place(strbuf_span(&value), strbuf_span(&key), ret_index)
                   : rc);
}

void raftdb_read_positions(const struct raftdb *db, struct strbuf *ret_bytes)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    (void)raftdb_get_meta(db, 'p', &key, ret_bytes);
}

void raftdb_batch_positions(struct raftdb *db, struct span bytes)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    log_record_meta_key(&key, db->group, 'p');
    rocksdb_writebatch_put_cf(db->batch, db->rocks.families[FAMILY_META], key.data, key.size,
                              bytes.ptr, bytes.size);
}

int raftdb_write_index(struct raftdb *db, enum raftdb_index what, uint64_t index)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};
    log_record_meta_key(&key, db->group, (char)what);
    log_record_format_place(&value, strbuf_span(&key), index);
    rocksdb_writebatch_t *batch = rocksdb_writebatch_create();
    if (index > 0)
        raftdb_put_meta(db, batch, &key, &value);
    else
        rocksdb_writebatch_delete_cf(batch, db->rocks.families[FAMILY_META], key.data,
                                     key.size);
    const int rc = raftdb_write_synced(db, batch);
    rocksdb_writebatch_destroy(batch);
    return rc;
}

int raftdb_mark_diverged(struct raftdb *db, uint64_t index)
{
    return raftdb_write_index(db, RAFTDB_DIVERGED, index);
}

int raftdb_get_aside(const struct raftdb *db, uint64_t *ret_index)
{
    return raftdb_read_index(db, RAFTDB_ASIDE, ret_index);
}

int raftdb_set_aside(struct raftdb *db, uint64_t index)
{
    return raftdb_write_index(db, RAFTDB_ASIDE, index);
}

/* ---- The log -------------------------------------------------------------------------- */

static void raftdb_add_entry(struct raftdb *db, rocksdb_writebatch_t *batch, uint64_t index,
                             const struct log_record *r)
{
    char key[LOG_RECORD_KEY_SIZE];
    log_record_key(key, db->group, index);
    log_record_format(&db->value, span_of(key, sizeof(key)), r);
    rocksdb_writebatch_put_cf(batch, db->rocks.families[FAMILY_LOG], key, sizeof(key),
                              db->value.data, db->value.size);
}

void raftdb_batch_put(struct raftdb *db, uint64_t index, const struct log_record *r)
{
    raftdb_add_entry(db, db->batch, index, r);
}

void raftdb_batch_truncate(struct raftdb *db, uint64_t from)
{
    char lower[LOG_RECORD_KEY_SIZE];
    char upper[LOG_RECORD_KEY_SIZE];
    log_record_key(lower, db->group, from);
    log_record_key(upper, db->group, UINT64_MAX);
    rocksdb_writebatch_delete_range_cf(db->batch, db->rocks.families[FAMILY_LOG], lower,
                                       sizeof(lower), upper, sizeof(upper));
}

/* Adds a snapshot record, and the record that its state is staged (statedb_dir.h). */
static void raftdb_add_install(const struct raftdb *db, rocksdb_writebatch_t *batch,
                               const struct log_record_snapshot *snapshot)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};
    raftdb_add_snapshot(db, batch, snapshot);
    log_record_meta_key(&key, db->group, RAFTDB_ASIDE);
    log_record_format_place(&value, strbuf_span(&key), snapshot->index);
    raftdb_put_meta(db, batch, &key, &value);
}

void raftdb_batch_install(struct raftdb *db, const struct log_record_snapshot *snapshot)
{
    raftdb_batch_truncate(db, 0);
    raftdb_add_install(db, db->batch, snapshot);
}

int raftdb_batch_commit(struct raftdb *db)
{
    const int rc = db->is_failed ? ERR_STORAGE : raftdb_write_synced(db, db->batch);
    rocksdb_writebatch_clear(db->batch);
    db->is_failed |= rc < 0;
    return rc;
}

int raftdb_read(const struct raftdb *db, uint64_t index, struct strbuf *buffer,
                struct log_record *ret_record)
{
    char key[LOG_RECORD_KEY_SIZE];
    log_record_key(key, db->group, index);
    char *error = NULL;
    rocksdb_pinnableslice_t *found = rocksdb_get_pinned_cf(
        db->rocks.db, db->reading, db->rocks.families[FAMILY_LOG], key, sizeof(key), &error);
    if (!found)
        return raftdb_result(db, error ? raftdb_error(&db->rocks, error, NULL) : ERR_CORRUPT);
    size_t size = 0;
    const char *value = rocksdb_pinnableslice_value(found, &size);
    strbuf_clear(buffer);
    strbuf_add(buffer, span_of(value, size));
    rocksdb_pinnableslice_destroy(found);
    return raftdb_result(
        db, log_record_parse(strbuf_span(buffer), span_of(key, sizeof(key)), ret_record));
}

static rocksdb_iterator_t *raftdb_seek(const struct raftdb *db, uint64_t index)
{
    char key[LOG_RECORD_KEY_SIZE];
    log_record_key(key, db->group, index);
    rocksdb_iterator_t *it =
        rocksdb_create_iterator_cf(db->rocks.db, db->reading, db->rocks.families[FAMILY_LOG]);
    rocksdb_iter_seek(it, key, sizeof(key));
    return it;
}

int raftdb_read_run(const struct raftdb *db, uint64_t from, uint64_t to, struct raftdb_run *run)
{
    rocksdb_iterator_t *it = raftdb_seek(db, from);
    arena_reset(&run->arena);
    run->first_index = from;
    run->count = 0;
    for (size_t size = 0; rocksdb_iter_valid(it); rocksdb_iter_next(it)) {
        struct log_record *record = &run->records[run->count];
        struct span key, value;
        key.ptr = rocksdb_iter_key(it, &key.size);
        value.ptr = rocksdb_iter_value(it, &value.size);
        if (log_record_parse_key(key, db->group) != from + run->count ||
            log_record_parse(value, key, record) < 0)
            break;
        record->payload = arena_copy(&run->arena, record->payload);
        size += value.size;
        if (++run->count == RAFTDB_RUN_ENTRIES_MAX || from + run->count > to ||
            size >= RAFTDB_RUN_SIZE)
            break;
    }
    char *error = NULL;
    rocksdb_iter_get_error(it, &error);
    rocksdb_iter_destroy(it);
    const int rc = raftdb_error(&db->rocks, error, NULL);
    return raftdb_result(db, rc == 0 && run->count == 0 ? ERR_CORRUPT : rc);
}

/* ---- Boot ----------------------------------------------------------------------------- */

static int raftdb_check_diverged(const struct raftdb *db, struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};
    uint64_t index = 0;
    const int rc = raftdb_get_meta(db, RAFTDB_DIVERGED, &key, &value);
    if (rc <= 0)
        return rc;
    /* The index stays 0 if the record is damaged. */
    (void)log_record_parse_place(strbuf_span(&value), strbuf_span(&key), &index);
    return raftdb_error_of_mark(index, why);
}

static int raftdb_load_meta(struct raftdb *db, struct raftdb_boot *boot, struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};
    int rc = raftdb_get_meta(db, 'v', &key, &value);
    if (rc > 0)
        rc = log_record_parse_vote(strbuf_span(&value), strbuf_span(&key), &boot->vote);
    if (rc == 0) {
        rc = raftdb_get_meta(db, 's', &key, &db->snapshot);
        if (rc > 0)
            rc = log_record_parse_snapshot(strbuf_span(&db->snapshot), strbuf_span(&key),
                                           &boot->snapshot);
    }
    if (rc < 0)
        strbuf_add_text(why, "the log's term, vote or snapshot record is damaged");
    return raftdb_result(db, rc);
}

int raftdb_get_snapshot_index(struct raftdb *db, uint64_t *ret_index, struct strbuf *why)
{
    struct raftdb_boot boot = {0};
    const int rc = raftdb_load_meta(db, &boot, why);
    *ret_index = boot.snapshot.index;
    return rc;
}

struct log_walk {
    uint64_t next; /* expected index; 0: any */
    uint64_t term;
    const struct raftdb_boot *boot;
};

static int raftdb_check_entry(const struct raftdb *db, struct log_walk *walk, struct span key,
                              struct span value, struct log_record *ret_record,
                              struct strbuf *why)
{
    const uint64_t index = log_record_parse_key(key, db->group);
    if (index == 0 || (walk->next && index != walk->next)) {
        strbuf_printf(why, "the log has a gap: entry %" PRIu64 " is missing", walk->next);
        return ERR_CORRUPT;
    }
    if (log_record_parse(value, key, ret_record) < 0) {
        strbuf_printf(why, "log entry %" PRIu64 " is damaged (checksum)", index);
        return ERR_CORRUPT;
    }
    const struct log_record_snapshot *s = &walk->boot->snapshot;
    if (ret_record->term < walk->term || ret_record->term > walk->boot->vote.term ||
        (index == s->index && ret_record->term != s->term)) {
        strbuf_printf(why, "log entry %" PRIu64 " has an impossible term", index);
        return ERR_CORRUPT;
    }
    walk->next = index + 1;
    walk->term = ret_record->term;
    return 0;
}

/* An iterator of RocksDB 7.8 ends without an error at a file whose first block it cannot read.
 * A lookup of the entry that would come next meets that block. */
static int raftdb_check_end(const struct raftdb *db, uint64_t next, struct strbuf *why)
{
    char key[LOG_RECORD_KEY_SIZE];
    char *error = NULL;
    log_record_key(key, db->group, next);
    rocksdb_pinnableslice_t *found = rocksdb_get_pinned_cf(
        db->rocks.db, db->reading, db->rocks.families[FAMILY_LOG], key, sizeof(key), &error);
    if (!found)
        return raftdb_error(&db->rocks, error, why);
    rocksdb_pinnableslice_destroy(found);
    strbuf_printf(why, "the log cannot be read from entry %" PRIu64, next);
    return ERR_CORRUPT;
}

static int raftdb_walk(struct raftdb *db,
                       void (*each)(uint64_t index, const struct log_record *r, void *arg),
                       void *arg, struct raftdb_boot *boot, struct strbuf *why)
{
    struct log_walk walk = {.next = boot->loaded_index, .boot = boot};
    rocksdb_iterator_t *it =
        raftdb_seek(db, boot->loaded_index > boot->first_index ? boot->loaded_index : 0);
    int rc = 0;
    for (; rc == 0 && rocksdb_iter_valid(it); rocksdb_iter_next(it)) {
        struct span key, value;
        struct log_record record;
        key.ptr = rocksdb_iter_key(it, &key.size);
        value.ptr = rocksdb_iter_value(it, &value.size);
        rc = raftdb_check_entry(db, &walk, key, value, &record, why);
        if (rc == 0)
            each(walk.next - 1, &record, arg);
    }
    char *error = NULL;
    rocksdb_iter_get_error(it, &error);
    rocksdb_iter_destroy(it);
    if (rc == 0)
        rc = raftdb_error(&db->rocks, error, why);
    else if (error)
        rocksdb_free(error);
    if (rc == 0)
        rc = raftdb_check_end(db, walk.next, why);
    boot->last_index = walk.next - 1;
    return raftdb_result(db, rc);
}

int raftdb_load(struct raftdb *db,
                void (*each)(uint64_t index, const struct log_record *r, void *arg), void *arg,
                struct raftdb_boot *ret_boot, struct strbuf *why)
{
    struct raftdb_boot boot = {.first_index = 1};
    int rc = raftdb_check_diverged(db, why);
    if (rc == 0)
        rc = raftdb_load_meta(db, &boot, why);
    if (rc < 0)
        return rc;
    if (boot.snapshot.index)
        boot.first_index = boot.snapshot.first_index;
    boot.loaded_index = boot.first_index;
    if (db->loaded_max > 0 && boot.snapshot.index >= boot.first_index + db->loaded_max)
        boot.loaded_index = boot.snapshot.index + 1 - db->loaded_max;
    rc = raftdb_walk(db, each, arg, &boot, why);
    if (rc < 0)
        return rc;
    if (boot.last_index < boot.snapshot.index) {
        strbuf_printf(why, "the log ends at entry %" PRIu64 ", before its snapshot at %" PRIu64,
                      boot.last_index, boot.snapshot.index);
        return raftdb_result(db, ERR_CORRUPT);
    }
    *ret_boot = boot;
    return 0;
}

/* Writes this node's identity into a new log. */
static int raftdb_claim(struct raftdb *db)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};
    const struct log_record_identity identity = {.node_id = db->node_id,
                                                 .node_name = span_text(db->node_name)};
    rocksdb_writebatch_t *batch = rocksdb_writebatch_create();
    log_record_meta_key(&key, db->group, 'i');
    log_record_format_identity(&value, strbuf_span(&key), &identity);
    raftdb_put_meta(db, batch, &key, &value);
    const int rc = raftdb_write_synced(db, batch);
    rocksdb_writebatch_destroy(batch);
    db->is_new = true;
    return rc;
}

static int raftdb_check_identity(struct raftdb *db, const struct raftdb_config *config,
                                 struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};
    struct log_record_identity identity;
    int rc = raftdb_get_meta(db, 'i', &key, &value);
    if (rc == 0 && config->may_create) {
        rc = raftdb_claim(db);
        if (rc < 0)
            strbuf_printf(why, "%s: the first disk write failed", config->path);
        return rc;
    }
    if (rc == 0) {
        strbuf_printf(why, "%s: there is no log yet", config->path);
        return ERR_NOT_FOUND;
    }
    if (rc > 0)
        rc = log_record_parse_identity(strbuf_span(&value), strbuf_span(&key), &identity);
    if (rc < 0) {
        strbuf_printf(why, "%s: the log's owner record is damaged", config->path);
        return rc;
    }
    if (identity.node_id != config->node_id ||
        !span_is(identity.node_name, config->node_name)) {
        strbuf_printf(why,
                      "%s belongs to node %.*s (id %" PRIu64 "), not to %s (id %" PRIu64 ")",
                      config->path, SPAN_ARG(identity.node_name), identity.node_id,
                      config->node_name, config->node_id);
        return ERR_FOREIGN;
    }
    return 0;
}

static void free_raftdb(struct raftdb **db)
{
    raftdb_close(*db);
}

int raftdb_open(const struct raftdb_config *config, struct raftdb **ret_db, struct strbuf *why)
{
    static const char *const families[FAMILY_COUNT] = {
        [FAMILY_DEFAULT] = "default", [FAMILY_LOG] = "log", [FAMILY_META] = "meta"};
    int rc = config->is_salvage ? 0 : wal_check_directory(config->path, why);
    if (rc < 0)
        return rc;
    CLEANUP(free_raftdb) struct raftdb *db = mem_zeroed(1, sizeof(*db));
    const struct rocks_config rocks = {.path = config->path,
                                       .families = families,
                                       .family_count = FAMILY_COUNT,
                                       .may_create = config->may_create,
                                       .is_salvage = config->is_salvage,
                                       .write_buffer_size = WRITE_BUFFER_SIZE,
                                       .db_write_buffer_size = WRITE_BUFFERS_SIZE};
    rc = rocks_open(&rocks, &db->rocks, why);
    if (rc < 0)
        return rc;
    db->group = config->group;
    db->node_id = config->node_id;
    db->loaded_max = config->loaded_max;
    db->node_name = mem_text(config->node_name, strlen(config->node_name));
    db->synced = rocksdb_writeoptions_create();
    rocksdb_writeoptions_set_sync(db->synced, 1);
    db->reading = rocksdb_readoptions_create();
    db->batch = rocksdb_writebatch_create();
    rc = raftdb_check_identity(db, config, why);
    if (rc < 0)
        return rc;
    *ret_db = STEAL(db);
    return 0;
}

void raftdb_close(struct raftdb *db)
{
    if (!db)
        return;
    if (db->batch)
        rocksdb_writebatch_destroy(db->batch);
    if (db->synced)
        rocksdb_writeoptions_destroy(db->synced);
    if (db->reading)
        rocksdb_readoptions_destroy(db->reading);
    rocks_close(&db->rocks);
    strbuf_done(&db->value);
    strbuf_done(&db->snapshot);
    free(db->node_name);
    free(db);
}

bool raftdb_is_new(const struct raftdb *db)
{
    return db->is_new;
}

int raftdb_found(struct raftdb *db, uint64_t term, struct span membership)
{
    const struct log_record first = {
        .term = 1, .type = RAFT_CHANGE_TYPE, .payload = membership};
    rocksdb_writebatch_t *batch = rocksdb_writebatch_create();
    raftdb_add_vote(db, batch, &(struct log_record_vote){.term = term > 0 ? term : 1});
    raftdb_add_entry(db, batch, 1, &first);
    const int rc = raftdb_write_synced(db, batch);
    rocksdb_writebatch_destroy(batch);
    return rc;
}

int raftdb_bootstrap_restored(struct raftdb *db, uint64_t term,
                              const struct log_record_snapshot *snapshot)
{
    const struct log_record_vote vote = {.term = MAX(term, snapshot->term)};
    rocksdb_writebatch_t *batch = rocksdb_writebatch_create();
    raftdb_add_vote(db, batch, &vote);
    raftdb_add_install(db, batch, snapshot);
    const int rc = raftdb_write_synced(db, batch);
    rocksdb_writebatch_destroy(batch);
    return rc;
}

void raftdb_cool(const struct raftdb *db)
{
    rocks_cool(&db->rocks);
}

const struct rocks *raftdb_rocks(const struct raftdb *db)
{
    return &db->rocks;
}

struct damage *raftdb_damage(const struct raftdb *db)
{
    return db->rocks.damage;
}

uint64_t raftdb_size(const struct raftdb *db)
{
    uint64_t size = 0;
    (void)rocksdb_property_int_cf(db->rocks.db, db->rocks.families[FAMILY_LOG],
                                  "rocksdb.total-sst-files-size", &size);
    return size;
}

uint64_t raftdb_size_from(const struct raftdb *db, uint64_t index)
{
    char lower[LOG_RECORD_KEY_SIZE], upper[LOG_RECORD_KEY_SIZE];
    const size_t key_size = LOG_RECORD_KEY_SIZE;
    uint64_t size = 0;
    char *error = NULL;
    log_record_key(lower, db->group, index);
    log_record_key(upper, db->group, UINT64_MAX);
    rocksdb_approximate_sizes_cf(db->rocks.db, db->rocks.families[FAMILY_LOG], 1,
                                 (const char *[]){lower}, &key_size, (const char *[]){upper},
                                 &key_size, &size, &error);
    return raftdb_error(&db->rocks, error, NULL) < 0 ? raftdb_size(db) : size;
}

/* No dropped entry can reappear: the last raftdb_compact() covers them all, and its file
 * reaches up to first_index, so it stays. */
void raftdb_free_space(const struct raftdb *db, uint64_t first_index)
{
    char lower[LOG_RECORD_KEY_SIZE], upper[LOG_RECORD_KEY_SIZE];
    char *error = NULL;
    log_record_key(lower, db->group, 0);
    log_record_key(upper, db->group, first_index - 1);
    rocksdb_delete_file_in_range_cf(db->rocks.db, db->rocks.families[FAMILY_LOG], lower,
                                    sizeof(lower), upper, sizeof(upper), &error);
    (void)raftdb_error(&db->rocks, error, NULL); /* the next write reports a failed database */
}
