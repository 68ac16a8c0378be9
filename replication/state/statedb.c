/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/state/statedb.h"

#include <assert.h>

#include "base/sys/failed_read.h"
#include "base/sys/faults.h"
#include "base/util/cleanup.h"
#include "base/util/cursor.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/log/store_metrics.h"
#include "replication/state/read_cache.h"
#include "replication/state/statedb_core.h"
#include "replication/state/statedb_scan.h"

enum { CACHE_SIZE = 4 << 20 };

/* ---- Hash chain ----------------------------------------------------------------------- */

static uint64_t hash_number(uint64_t hash, uint64_t number)
{
    hash =
        (hash ^ number) * UINT64_C(0x9e3779b97f4a7c15); /* 2^64 / golden ratio: spreads bits */
    return hash ^ hash >> 29;
}

static uint64_t hash_bytes(uint64_t hash, struct span bytes)
{
    hash = hash_number(hash, bytes.size);
    for (; bytes.size >= sizeof(uint64_t); bytes = span_from(bytes, sizeof(uint64_t))) {
        uint64_t chunk = 0;
        memcpy(&chunk, bytes.ptr, sizeof(chunk));
        hash = hash_number(hash, le64toh(chunk));
    }
    uint64_t rest = 0;
    for (size_t i = 0; i < bytes.size; i++)
        rest |= (uint64_t)(unsigned char)bytes.ptr[i] << (8 * i);
    return bytes.size ? hash_number(hash, rest) : hash;
}

/* ---- Lifecycle --------------------------------------------------------------------------- */

int statedb_open(const char *path, bool may_create, struct statedb **ret_db, struct strbuf *why)
{
    struct statedb_disk *base = NULL;
    const int rc = statedb_disk_open(path, may_create, &base, why);
    if (rc < 0)
        return rc;
    struct statedb *db = mem_zeroed(1, sizeof(*db));
    store_metrics_register_accesses();
    rwlock_init(&db->lock);
    rwlock_init(&db->memo.lock);
    rwlock_init(&db->walls.lock);
    db->settings_version = 1;
    atomic_cell_set(&db->walls.version, 1);
    db->base = base;
    db->view.db = db->batch.db = db->batch.view.db = db;
    db->batch.view.batch = &db->batch;
    row_cache_init(&db->cache, CACHE_SIZE);
    db->flushed = db->applied = base->applied;
    atomic_cell_set(&db->index, db->applied.index);
    *ret_db = db;
    return 0;
}

void statedb_close(struct statedb *db)
{
    if (!db)
        return;
    assert(!db->flush);
    statedb_disk_close(db->base);
    row_table_done(&db->batch.rows);
    deleted_range_clear(&db->batch.deleted);
    row_table_done(&db->rows);
    row_table_done(&db->sealed);
    row_cache_done(&db->cache);
    rwlock_done(&db->lock);
    rwlock_done(&db->memo.lock);
    free(db->memo.value);
    rwlock_done(&db->walls.lock);
    statedb_memo_clear_walls(&db->walls);
    statedb_summary_free_all(db);
    free(db);
}

struct statedb_disk *statedb_exchange(struct statedb *db, struct statedb_disk *base)
{
    assert(!db->batch.is_open && !db->flush && reader_count_are_gone(&base->readers));
    struct statedb_disk *former = db->base;
    struct row_table rows = db->rows, sealed = db->sealed;
    rwlock_write(&db->lock);
    db->base = base;
    db->rows = db->sealed = (struct row_table){0};
    db->settings_version++;
    (void)atomic_cell_raise(&db->config_version, 1);
    (void)atomic_cell_raise(&db->accounts_version, 1);
    (void)atomic_cell_raise(&db->walls.version, 1);
    for (size_t i = 0; i < STATEDB_MEMO_USERS; i++)
        (void)atomic_cell_raise(&db->user_versions[i], 1);
    atomic_cell_set(&db->index, base->applied.index);
    for (size_t i = 0; i < STATEDB_OBSERVER_SLOTS; i++)
        if (db->observers[i])
            db->observers[i]->exchanged(db->observers[i]);
    statedb_summary_void_all(db);
    rwlock_leave(&db->lock);
    db->flushed = db->applied = base->applied;
    db->is_failed = false;
    row_table_done(&rows);
    row_table_done(&sealed);
    deleted_range_clear(&db->batch.deleted);
    db->batch.level = 0;
    row_cache_done(&db->cache);
    row_cache_init(&db->cache, CACHE_SIZE);
    return former;
}

const struct statedb_applied *statedb_get_applied(const struct statedb *db)
{
    return &db->applied;
}

uint64_t statedb_view_index(const struct statedb_view *view)
{
    return statedb_index(view->db);
}

uint64_t statedb_index(const struct statedb *db)
{
    return atomic_cell_get(&db->index);
}

const struct statedb_applied *statedb_get_flushed(const struct statedb *db)
{
    return &db->flushed;
}

/* ---- Reading -------------------------------------------------------------------------- */

const struct statedb_view *statedb_view(const struct statedb *db)
{
    return &db->view;
}

int statedb_core_fail(const struct statedb_view *view, int rc)
{
    failed_read_note();
    if (view->batch && view->batch->rc == 0)
        view->batch->rc = rc;
    return rc;
}

/* Adds the value to ret_value: 1, 0, or an error. */
static int get_from_base(const struct statedb_view *view, const struct statedb_disk *base,
                         enum keyspace_cf cf, struct span key, struct strbuf *ret_value)
{
    char *error = NULL;
    store_metrics_count(STORE_METRICS_GET);
    rocksdb_pinnableslice_t *found =
        rocksdb_get_pinned_cf(base->rocks.db, base->reading, statedb_disk_family(base, cf),
                              key.ptr, key.size, &error);
    if (error)
        return statedb_core_fail(view, rocks_error(&base->rocks, error, NULL));
    if (!found)
        return 0;
    size_t size = 0;
    const char *value = rocksdb_pinnableslice_value(found, &size);
    strbuf_add(ret_value, span_of(value, size));
    rocksdb_pinnableslice_destroy(found);
    return 1;
}

static int get_from_row(const struct row_table_row *row, struct strbuf *ret_value)
{
    if (!row->value)
        return 0;
    strbuf_add(ret_value, row_table_value_span(row->value));
    return 1;
}

/* Needs no lock, because only the owning thread changes the in-memory rows. */
static int get_through_batch(const struct statedb_view *view, enum keyspace_cf cf,
                             struct span key, struct strbuf *ret_value)
{
    struct statedb *db = view->db;
    const uint64_t hash = row_table_hash(cf, key);
    /* Each table costs a miss of the CPU's cache. These let the misses overlap. */
    row_table_prefetch(&db->rows, hash);
    row_table_prefetch(&db->sealed, hash);
    row_cache_prefetch(&db->cache, cf, hash);
    const struct row_table_row *row = row_table_find(&view->batch->rows, cf, key, hash);
    if (!row)
        row = row_table_find(&db->rows, cf, key, hash);
    if (!row)
        row = row_table_find(&db->sealed, cf, key, hash);
    if (!row && statedb_core_is_beyond(db, cf, key))
        return 0;
    if (!row)
        row = row_cache_find(&db->cache, cf, key, hash);
    if (row)
        return get_from_row(row, ret_value);
    const int rc = get_from_base(view, db->base, cf, key, ret_value);
    if (rc >= 0)
        row_cache_put(&db->cache, cf, key, hash,
                      rc ? row_table_value_new(strbuf_span(ret_value)) : NULL);
    return rc;
}

int statedb_get(const struct statedb_view *view, enum keyspace_cf cf, struct span key,
                struct strbuf *ret_value)
{
    struct statedb *db = view->db;
    strbuf_clear(ret_value);
    if (FAULT("statedb.read"))
        return statedb_core_fail(view, ERR_STORAGE);
    if (view->batch)
        return get_through_batch(view, cf, key, ret_value);

    const uint64_t hash = row_table_hash(cf, key);
    rwlock_read(&db->lock);
    const struct row_table_row *row = row_table_find(&db->rows, cf, key, hash);
    if (!row)
        row = row_table_find(&db->sealed, cf, key, hash);
    struct statedb_disk *base = db->base;
    struct read_cache_lookup lookup = {.family = cf, .key = key, .hash = hash};
    int rc = 0;
    if (row)
        rc = get_from_row(row, ret_value);
    else if (!statedb_core_is_beyond(db, cf, key))
        rc = read_cache_get(base->cache, &lookup, ret_value);
    const bool is_known = rc != ERR_NOT_FOUND;
    if (!is_known)
        reader_count_enter(&base->readers);
    rwlock_leave(&db->lock);
    if (is_known)
        return rc;
    rc = get_from_base(view, base, cf, key, ret_value);
    if (rc >= 0)
        read_cache_put(base->cache, &lookup, rc ? strbuf_span(ret_value) : SPAN_NONE);
    reader_count_leave(&base->readers);
    return rc;
}

void statedb_observe(const struct statedb_view *view, enum statedb_observer_slot slot,
                     struct statedb_observer *observer)
{
    rwlock_write(&view->db->lock);
    view->db->observers[slot] = observer;
    rwlock_leave(&view->db->lock);
}

struct statedb_observer *statedb_observer(const struct statedb_view *view,
                                          enum statedb_observer_slot slot)
{
    rwlock_read(&view->db->lock);
    struct statedb_observer *observer = view->db->observers[slot];
    rwlock_leave(&view->db->lock);
    return observer;
}

void statedb_read_note(const struct statedb *db, struct strbuf *note)
{
    size_t size = 0;
    char *error = NULL;
    char *value =
        rocksdb_get_cf(db->base->rocks.db, db->base->reading, db->base->rocks.families[0],
                       STATEDB_DISK_NOTE_KEY, strlen(STATEDB_DISK_NOTE_KEY), &size, &error);
    struct cursor c = cursor_of(value, value ? size : 0);

    if (rocks_error(&db->base->rocks, error, NULL) == 0 &&
        cursor_u64be(&c) == db->flushed.index && !c.is_short)
        strbuf_add(note, span_of(c.pos, cursor_left(&c)));
    rocksdb_free(value);
}

/* ---- Writing -------------------------------------------------------------------------- */

struct statedb_batch *statedb_batch_begin(struct statedb *db)
{
    struct statedb_batch *b = &db->batch;
    b->hash = db->applied.hash;
    b->configuration_index = db->applied.configuration_index;
    b->size = 0;
    b->rc = 0;
    b->is_open = true;
    return b;
}

const struct statedb_view *statedb_batch_view(const struct statedb_batch *b)
{
    return &b->view;
}

struct deleted_range_set *statedb_batch_deleted(struct statedb_batch *b)
{
    return &b->deleted;
}

uint32_t *statedb_batch_level(struct statedb_batch *b)
{
    return &b->level;
}

/* The tag follows the group. */
static bool batch_has_tag(struct span key, enum keyspace_cluster tag)
{
    return key.size > sizeof(uint32_t) && key.ptr[sizeof(uint32_t)] == (char)tag;
}

static void batch_set(struct statedb_batch *b, enum keyspace_cf cf, struct span key,
                      struct row_table_value *value, bool is_new)
{
    const uint64_t hash = row_table_hash(cf, key);
    row_table_prefetch(&b->db->rows, hash); /* for the commit */
    row_table_put(&b->rows, cf, key, hash, value, is_new);
    store_metrics_count(STORE_METRICS_WRITE);
    if (cf == KEYSPACE_CLUSTER && batch_has_tag(key, KEYSPACE_CLUSTER_NODE))
        b->level = 0;
}

static void batch_put(struct statedb_batch *b, enum keyspace_cf cf, struct span key,
                      struct span value, bool is_new)
{
    batch_set(b, cf, key, row_table_value_new(value), is_new);
    deleted_range_fill(&b->deleted, cf, key);
    b->hash = hash_bytes(hash_bytes(hash_number(b->hash, (uint64_t)cf << 1), key), value);
    if (FAULT("statedb.put")) /* simulates a bit flip in memory */
        b->hash ^= 1;
    b->size += key.size + value.size;
}

void statedb_put(struct statedb_batch *b, enum keyspace_cf cf, struct span key,
                 struct span value)
{
    batch_put(b, cf, key, value, false);
}

void statedb_put_new(struct statedb_batch *b, enum keyspace_cf cf, struct span key,
                     struct span value)
{
    batch_put(b, cf, key, value, true);
}

void statedb_delete(struct statedb_batch *b, enum keyspace_cf cf, struct span key)
{
    batch_set(b, cf, key, NULL, false);
    b->hash = hash_bytes(hash_number(b->hash, (uint64_t)cf << 1 | 1), key);
    b->size += key.size;
}

void statedb_delete_range(struct statedb_batch *b, enum keyspace_cf cf, struct span lower,
                          struct span upper)
{
    /* Collect the keys first (be32 size, key): the batch must not change during a scan. */
    CLEANUP(strbuf_done) struct strbuf keys = {0};
    struct statedb_scan *scan = NULL;
    struct span key;
    if (statedb_scan_open(&b->view, cf, lower, upper, false, &scan) < 0)
        return;
    while (statedb_scan_next(scan, &key, NULL)) {
        strbuf_add_u32be(&keys, (uint32_t)key.size);
        strbuf_add(&keys, key);
    }
    if (statedb_scan_close(scan) < 0)
        return; /* the batch has stored the error */
    struct cursor c = cursor_of(strbuf_span(&keys).ptr, keys.size);
    while (cursor_left(&c) > 0) {
        const size_t size = cursor_u32be(&c);
        const uint8_t *at = cursor_take(&c, size);
        if (at)
            statedb_delete(b, cf, span_of(at, size));
    }
}

void statedb_batch_configuration(struct statedb_batch *b, uint64_t index)
{
    b->configuration_index = index;
}

size_t statedb_batch_size(const struct statedb_batch *b)
{
    return b->size;
}

uint64_t statedb_batch_hash(const struct statedb_batch *b)
{
    return b->hash;
}

static void batch_notify(const struct statedb_batch *b, struct statedb_observer *observer)
{
    for (unsigned cf = 0; observer && cf < KEYSPACE_CF_COUNT; cf++) {
        const struct row_table_order *order = &b->rows.order[cf];
        for (size_t i = 0; observer->families & 1U << cf && i < order->count; i++)
            observer->changed(observer, (enum keyspace_cf)cf, row_table_key(order->rows[i]),
                              !order->rows[i]->value);
    }
}

static void batch_raise_user_versions(struct statedb *db, const struct row_table_order *order)
{
    for (size_t i = 0; i < order->count; i++) {
        const struct span key = row_table_key(order->rows[i]);
        const struct span user = /* follows the group */
            key.size > sizeof(uint32_t) ? keyspace_text_at(key, 0) : SPAN_NONE;
        if (user.size)
            (void)atomic_cell_raise(statedb_core_user_version(db, user), 1);
    }
}

static void batch_raise_wall_version(struct statedb *db, const struct row_table_order *order)
{
    for (size_t i = 0; i < order->count; i++)
        if (batch_has_tag(row_table_key(order->rows[i]), KEYSPACE_CLUSTER_WALL))
            (void)atomic_cell_raise(&db->walls.version, 1);
}

static bool batch_is_config_mention(struct span key)
{
    static const char traffic[] = {KEYSPACE_PEER_QUEUE, KEYSPACE_PEER_OUTBOX,
                                   KEYSPACE_PEER_ROOM_SEQUENCE, KEYSPACE_PEER_ROOM_ENTRY};
    const struct span rest = span_from(key, sizeof(uint32_t)); /* follows the group */

    if (rest.size < 2 || rest.ptr[0] != '\0')
        return false;
    return rest.ptr[1] != KEYSPACE_MENTION_PEER || rest.size < 3 ||
           !memchr(traffic, rest.ptr[2], sizeof(traffic));
}

static bool batch_changes_config(const struct row_table *rows)
{
    const struct row_table_order *mentions = &rows->order[KEYSPACE_MENTIONS];

    for (size_t i = 0; i < mentions->count; i++)
        if (batch_is_config_mention(row_table_key(mentions->rows[i])))
            return true;
    return rows->order[KEYSPACE_SETTINGS].count > 0 || rows->order[KEYSPACE_CLUSTER].count > 0;
}

int statedb_batch_commit(struct statedb_batch *b, uint64_t index, uint64_t term)
{
    struct statedb *db = b->db;
    const struct statedb_applied applied = {.index = index,
                                            .term = term,
                                            .configuration_index = b->configuration_index,
                                            .hash = b->hash};
    const int rc = b->rc == 0 && db->is_failed ? ERR_STORAGE : b->rc;
    if (rc == 0) {
        row_cache_forget_rows(&db->cache, &b->rows);
        rwlock_write(&db->lock);
        read_cache_forget_rows(db->base->cache, &b->rows);
        for (size_t i = 0; i < STATEDB_OBSERVER_SLOTS; i++)
            batch_notify(b, db->observers[i]);
        statedb_summary_note(db, &b->rows);
        if (b->rows.order[KEYSPACE_SETTINGS].count > 0)
            db->settings_version++;
        if (batch_changes_config(&b->rows))
            (void)atomic_cell_raise(&db->config_version, 1);
        if (b->rows.order[KEYSPACE_USERS].count > 0)
            (void)atomic_cell_raise(&db->accounts_version, 1);
        batch_raise_user_versions(db, &b->rows.order[KEYSPACE_ITEMS]);
        batch_raise_user_versions(db, &b->rows.order[KEYSPACE_BLOCKS]);
        batch_raise_wall_version(db, &b->rows.order[KEYSPACE_CLUSTER]);
        row_table_take(&db->rows, &b->rows);
        atomic_cell_set(&db->index, index);
        rwlock_leave(&db->lock);
        db->applied = applied;
        b->is_open = false;
    } else {
        db->is_failed = true;
    }
    statedb_batch_abandon(b);
    return rc;
}

void statedb_batch_abandon(struct statedb_batch *b)
{
    if (!b)
        return;
    if (b->is_open) { /* its changes are undone */
        deleted_range_clear(&b->deleted);
        b->level = 0;
    }
    row_table_clear(&b->rows);
    b->is_open = false;
}

/* ---- On disk -------------------------------------------------------------------------- */

struct statedb_disk *statedb_core_enter(const struct statedb *db)
{
    struct rwlock *lock = &((struct statedb *)UNCONST(db))->lock;
    rwlock_read(lock);
    struct statedb_disk *base = db->base;
    reader_count_enter(&base->readers);
    rwlock_leave(lock);
    return base;
}

static int make_checkpoint(const struct statedb_disk *base, const char *path)
{
    char *error = NULL;
    rocksdb_checkpoint_t *checkpoint = rocksdb_checkpoint_object_create(base->rocks.db, &error);
    if (error)
        return rocks_error(&base->rocks, error, NULL);
    rocksdb_checkpoint_create(checkpoint, path, 0, &error);
    rocksdb_checkpoint_object_destroy(checkpoint);
    return error ? rocks_error(&base->rocks, error, NULL)
                 : rocks_verify_manifest(&base->rocks, path);
}

int statedb_checkpoint(const struct statedb *db, const char *path)
{
    struct statedb_disk *base = statedb_core_enter(db);
    const int rc = make_checkpoint(base, path);
    reader_count_leave(&base->readers);
    return rc;
}

uint64_t statedb_size(const struct statedb *db)
{
    struct statedb_disk *base = statedb_core_enter(db);
    const uint64_t total = rocks_size(&base->rocks);
    reader_count_leave(&base->readers);
    return total;
}
