/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/sim_rocksdb.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/util/mem.h"
#include "replication/log/table_checksum.h"
#include "tests/sim/sim_rocksdb_core.h"

enum { MARKER_SIZE_MAX = 64 };

struct rocksdb_checkpoint_t {
    rocksdb_t *db;
};

/* The disks of all machines. They are global because RocksDB's API has no context argument. */
static struct {
    pthread_mutex_t lock;
    struct sim_rocksdb_database **databases;
    size_t database_count;
    struct sim_store *checkpoints; /* by their number */
    size_t checkpoint_count;
    uint64_t last_number;
} disk = {.lock = PTHREAD_MUTEX_INITIALIZER};

int sim_rocksdb_core_lock(void)
{
    return pthread_mutex_lock(&disk.lock);
}

void sim_rocksdb_core_unlock(const int *locked)
{
    (void)locked;
    (void)pthread_mutex_unlock(&disk.lock);
}

void sim_rocksdb_core_error(char **error, const char *text)
{
    if (!text)
        return;
    free(*error);
    *error = mem_text(text, strlen(text));
}

/* ---- Directories ---------------------------------------------------------------------- */

/* The first word of CURRENT; a number follows. */
#define LIVE       "live"
#define CHECKPOINT "checkpoint"

enum marker_kind { MARKER_NONE, MARKER_DAMAGED, MARKER_LIVE, MARKER_CHECKPOINT };

struct marker {
    enum marker_kind kind;
    uint64_t number;
    ino_t inode;
};

static void marker_path(struct strbuf *out, const char *path)
{
    strbuf_printf(out, "%s/CURRENT", path);
}

static struct marker marker_read(const char *path)
{
    CLEANUP(strbuf_done) struct strbuf file = {0};
    marker_path(&file, path);
    const int fd = open(file.data, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return (struct marker){0};
    char text[MARKER_SIZE_MAX + 1] = "";
    struct stat st = {0};
    struct marker m = {.kind = MARKER_DAMAGED};
    const ssize_t size = read(fd, text, MARKER_SIZE_MAX);
    if (size > 0 && text[size - 1] == '\n' && fstat(fd, &st) == 0) {
        if (strncmp(text, LIVE, strlen(LIVE)) == 0)
            m.kind = MARKER_LIVE;
        else if (strncmp(text, CHECKPOINT, strlen(CHECKPOINT)) == 0)
            m.kind = MARKER_CHECKPOINT;
        m.number = strtoull(text + strcspn(text, " "), NULL, 10);
    }
    m.inode = st.st_ino;
    (void)close(fd);
    return m;
}

/* Returns 0 and the inode, or -1 with errno. */
static int marker_write(const char *path, const char *word, uint64_t number, ino_t *ret_inode)
{
    CLEANUP(strbuf_done) struct strbuf file = {0};
    marker_path(&file, path);
    const int fd = open(file.data, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    if (fd < 0)
        return -1;
    struct stat st = {0};
    int rc = dprintf(fd, "%s %" PRIu64 "\n", word, number) > 0 ? 0 : -1;
    if (rc == 0)
        rc = fstat(fd, &st);
    (void)close(fd);
    *ret_inode = st.st_ino;
    return rc;
}

/* ---- Opening -------------------------------------------------------------------------- */

static struct sim_rocksdb_database *find_live(const struct marker *m)
{
    for (size_t i = 0; i < disk.database_count; i++)
        if (disk.databases[i]->number == m->number && disk.databases[i]->inode == m->inode)
            return disk.databases[i];
    return NULL;
}

/* Returns the rows that a directory refers to, or NULL with a message in why. */
static const struct sim_store *find_store(const char *path, const struct marker *m,
                                          struct strbuf *why)
{
    const struct sim_rocksdb_database *d = m->kind == MARKER_LIVE ? find_live(m) : NULL;
    if (d)
        return &d->store;
    if (m->kind == MARKER_CHECKPOINT && m->number < disk.checkpoint_count)
        return &disk.checkpoints[m->number];
    strbuf_printf(why, "Corruption: %s/CURRENT is damaged, or of another process", path);
    return NULL;
}

static struct sim_rocksdb_database *
make_database(const char *path, const struct sim_store *checkpoint, struct strbuf *why)
{
    struct sim_rocksdb_database *d = mem_zeroed(1, sizeof(*d));
    d->number = disk.last_number + 1;
    if ((mkdir(path, 0755) < 0 && errno != EEXIST) ||
        marker_write(path, LIVE, d->number, &d->inode) < 0) {
        strbuf_printf(why, "IO error: %s: %s", path, strerror(errno));
        free(d);
        return NULL;
    }
    disk.last_number++;
    if (checkpoint)
        sim_store_copy(checkpoint, &d->store);
    else
        sim_store_init(&d->store);
    disk.databases = mem_resized(disk.databases, disk.database_count + 1,
                                 sizeof(struct sim_rocksdb_database *));
    disk.databases[disk.database_count++] = d;
    return d;
}

static struct sim_rocksdb_database *find_database(const char *path, bool may_create,
                                                  struct strbuf *why)
{
    const struct marker m = marker_read(path);
    if (m.kind == MARKER_NONE && !may_create) {
        strbuf_printf(why,
                      "Invalid argument: %s/CURRENT: does not exist (create_if_missing is "
                      "false)",
                      path);
        return NULL;
    }
    if (m.kind == MARKER_NONE)
        return make_database(path, NULL, why);
    const struct sim_store *store = find_store(path, &m, why);
    if (!store)
        return NULL;
    return m.kind == MARKER_LIVE ? find_live(&m) : make_database(path, store, why);
}

static bool is_named(const char *name, int count, const char *const *names)
{
    for (int i = 0; i < count; i++)
        if (strcmp(names[i], name) == 0)
            return true;
    return false;
}

/* As in RocksDB, every existing column family must be named, and a missing one only if it may
 * be created. */
static bool check_families(const struct sim_store *s, bool may_create, int count,
                           const char *const *names, struct strbuf *why)
{
    for (int i = 0; i < count && !may_create; i++)
        if (sim_store_find_family(s, names[i]) == s->family_count) {
            strbuf_printf(why, "Invalid argument: Column family not found: %s", names[i]);
            return false;
        }
    for (uint32_t i = 0; i < s->family_count; i++)
        if (!s->families[i].is_dropped && !is_named(s->families[i].name, count, names))
            strbuf_printf(why, "%s%s",
                          why->size ? ", " : "Invalid argument: Column families not opened: ",
                          s->families[i].name);
    return why->size == 0;
}

/* Records the database's path. Any earlier database at that path has been moved or deleted. */
static void settle_at(struct sim_rocksdb_database *d, const char *path)
{
    for (size_t i = 0; i < disk.database_count; i++) {
        struct sim_rocksdb_database *former = disk.databases[i];
        former->is_moved |= former->path && strcmp(former->path, path) == 0;
    }
    free(d->path);
    d->path = mem_text(path, strlen(path));
    d->is_moved = false;
}

static rocksdb_t *open_database(const rocksdb_options_t *options, const char *path, int count,
                                const char *const *names,
                                rocksdb_column_family_handle_t **handles, struct strbuf *why)
{
    struct sim_rocksdb_database *d = find_database(path, options->may_create, why);
    if (!d)
        return NULL;
    if (d->owner) {
        strbuf_printf(
            why, "IO error: lock hold by current process: %s/LOCK: No locks available", path);
        return NULL;
    }
    if (!check_families(&d->store, options->may_create_families, count, names, why))
        return NULL;
    const char *error = sim_store_recover(&d->store);
    if (error) {
        strbuf_add_text(why, error);
        return NULL;
    }
    settle_at(d, path);
    for (int i = 0; i < count; i++) {
        handles[i] = mem_zeroed(1, sizeof(*handles[i]));
        handles[i]->family = sim_store_find_family(&d->store, names[i]);
        if (handles[i]->family == d->store.family_count)
            sim_store_add_family(&d->store, names[i]);
    }
    d->owner = mem_zeroed(1, sizeof(*d->owner));
    d->owner->database = d;
    return d->owner;
}

rocksdb_t *rocksdb_open_column_families(const rocksdb_options_t *options, const char *name,
                                        int num_column_families,
                                        const char *const *column_family_names,
                                        const rocksdb_options_t *const *column_family_options,
                                        rocksdb_column_family_handle_t **column_family_handles,
                                        char **errptr)
{
    (void)column_family_options;
    CLEANUP(strbuf_done) struct strbuf why = {0};
    SIM_ROCKSDB_LOCKED;
    rocksdb_t *db = open_database(options, name, num_column_families, column_family_names,
                                  column_family_handles, &why);
    sim_rocksdb_core_error(errptr, why.data);
    return db;
}

/* Only the salvage needs it, which is tested on real files. */
rocksdb_t *rocksdb_open_for_read_only_column_families(
    const rocksdb_options_t *options, const char *name, int num_column_families,
    const char *const *column_family_names,
    const rocksdb_options_t *const *column_family_options,
    rocksdb_column_family_handle_t **column_family_handles,
    unsigned char error_if_wal_file_exist, char **errptr)
{
    (void)options, (void)name, (void)num_column_families, (void)column_family_names;
    (void)column_family_options, (void)column_family_handles, (void)error_if_wal_file_exist;
    sim_rocksdb_core_error(errptr, "Not implemented: a read-only database");
    return NULL;
}

void rocksdb_close(rocksdb_t *db)
{
    SIM_ROCKSDB_LOCKED;
    if (db->database)
        db->database->owner = NULL;
    free(db);
}

char **rocksdb_list_column_families(const rocksdb_options_t *options, const char *name,
                                    size_t *lencf, char **errptr)
{
    (void)options;
    CLEANUP(strbuf_done) struct strbuf why = {0};
    SIM_ROCKSDB_LOCKED;
    const struct marker m = marker_read(name);
    const struct sim_store *s = NULL;
    if (m.kind == MARKER_NONE)
        strbuf_printf(&why, "IO error: No such file or directory: %s/CURRENT", name);
    else
        s = find_store(name, &m, &why);
    sim_rocksdb_core_error(errptr, why.data);
    *lencf = 0;
    if (!s)
        return NULL;
    char **names = mem_zeroed(s->family_count, sizeof(char *));
    for (uint32_t i = 0; i < s->family_count; i++)
        if (!s->families[i].is_dropped)
            names[(*lencf)++] = mem_text(s->families[i].name, strlen(s->families[i].name));
    return names;
}

void rocksdb_list_column_families_destroy(char **list, size_t len)
{
    for (size_t i = 0; i < len; i++)
        free(list[i]);
    free(list);
}

rocksdb_column_family_handle_t *
rocksdb_create_column_family(rocksdb_t *db, const rocksdb_options_t *column_family_options,
                             const char *column_family_name, char **errptr)
{
    (void)column_family_options;
    SIM_ROCKSDB_LOCKED;
    if (!db->database) {
        sim_rocksdb_core_error(errptr, SIM_ROCKSDB_CRASHED);
        return NULL;
    }
    rocksdb_column_family_handle_t *handle = mem_zeroed(1, sizeof(*handle));
    handle->family = db->database->store.family_count;
    sim_store_add_family(&db->database->store, column_family_name);
    return handle;
}

void rocksdb_drop_column_family(rocksdb_t *db, rocksdb_column_family_handle_t *handle,
                                char **errptr)
{
    SIM_ROCKSDB_LOCKED;
    if (db->database)
        db->database->store.families[handle->family].is_dropped = true;
    else
        sim_rocksdb_core_error(errptr, SIM_ROCKSDB_CRASHED);
}

void rocksdb_column_family_handle_destroy(rocksdb_column_family_handle_t *handle)
{
    free(handle);
}

/* ---- Checkpoints ---------------------------------------------------------------------- */

rocksdb_checkpoint_t *rocksdb_checkpoint_object_create(rocksdb_t *db, char **errptr)
{
    (void)errptr;
    rocksdb_checkpoint_t *checkpoint = mem_zeroed(1, sizeof(*checkpoint));
    checkpoint->db = db;
    return checkpoint;
}

void rocksdb_checkpoint_object_destroy(rocksdb_checkpoint_t *checkpoint)
{
    free(checkpoint);
}

/* A checkpoint has a table file only if one of its rows is damaged. */
static void write_damaged_table(const struct sim_store *s, const char *directory)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    bool is_damaged = false;
    for (uint32_t i = 0; i < s->family_count; i++)
        for (size_t k = 0; k < s->families[i].rows->count; k++)
            is_damaged |= s->families[i].rows->rows[k]->is_damaged;
    strbuf_printf(&path, "%s/000001.sst", directory);
    if (is_damaged)
        (void)close(open(path.data, O_WRONLY | O_CREAT | O_CLOEXEC, 0644));
}

char *table_checksum_verify(const char *path)
{
    char *error = NULL;
    sim_rocksdb_core_error(&error, access(path, F_OK) == 0
                                       ? "Corruption: block checksum mismatch"
                                       : "IO error: No such file or directory");
    return error;
}

/* If log_size_for_flush is 0, it first flushes the tables, which syncs. Otherwise it copies the
 * write-ahead log as it is. */
void rocksdb_checkpoint_create(rocksdb_checkpoint_t *checkpoint, const char *checkpoint_dir,
                               uint64_t log_size_for_flush, char **errptr)
{
    SIM_ROCKSDB_LOCKED;
    struct sim_rocksdb_database *d = checkpoint->db->database;
    const char *error = d ? NULL : SIM_ROCKSDB_CRASHED;
    if (!error && access(checkpoint_dir, F_OK) == 0)
        error = "Invalid argument: Directory exists";
    for (uint32_t i = 0; !error && !log_size_for_flush && i < d->store.family_count; i++)
        error = sim_store_flush(&d->store, i);
    ino_t inode = 0;
    if (!error && (mkdir(checkpoint_dir, 0755) < 0 ||
                   marker_write(checkpoint_dir, CHECKPOINT, disk.checkpoint_count, &inode) < 0))
        error = "IO error: While mkdir";
    sim_rocksdb_core_error(errptr, error);
    if (error)
        return;
    write_damaged_table(&d->store, checkpoint_dir);
    disk.checkpoints =
        mem_resized(disk.checkpoints, disk.checkpoint_count + 1, sizeof(*disk.checkpoints));
    sim_store_copy(&d->store, &disk.checkpoints[disk.checkpoint_count++]);
}

/* ---- Fault injection --------------------------------------------------------------------- */

static bool is_below(const struct sim_rocksdb_database *d, const char *path)
{
    const size_t size = strlen(path);
    return d->path && strncmp(d->path, path, size) == 0 &&
           (d->path[size] == '\0' || d->path[size] == '/');
}

/* The next database at or below the path, from *at on; NULL ends. */
static struct sim_rocksdb_database *next_below(const char *path, size_t *at)
{
    while (*at < disk.database_count) {
        struct sim_rocksdb_database *d = disk.databases[(*at)++];
        if (is_below(d, path))
            return d;
    }
    return NULL;
}

static void take_from_owner(struct sim_rocksdb_database *d)
{
    if (d->owner)
        d->owner->database = NULL;
    d->owner = NULL;
}

void sim_rocksdb_crash(const char *path, struct prng *prng)
{
    SIM_ROCKSDB_LOCKED;
    size_t at = 0;
    for (struct sim_rocksdb_database *d = next_below(path, &at); d; d = next_below(path, &at)) {
        take_from_owner(d);
        sim_store_crash(&d->store, prng);
    }
}

static void remove_database(struct sim_rocksdb_database *d)
{
    CLEANUP(strbuf_done) struct strbuf file = {0};
    take_from_owner(d);
    if (d->path && !d->is_moved) {
        marker_path(&file, d->path);
        (void)unlink(file.data);
    }
    sim_store_done(&d->store);
    free(d->path);
    free(d);
}

void sim_rocksdb_copy(const char *path, const char *to)
{
    SIM_ROCKSDB_LOCKED;
    const struct sim_rocksdb_database *d = NULL;
    (void)mkdir(to, 0755);
    for (size_t at = 0; (d = next_below(path, &at)) != NULL;) {
        CLEANUP(strbuf_done) struct strbuf copy = {0};
        const struct marker m = marker_read(d->path);
        ino_t inode = 0;
        strbuf_printf(&copy, "%s%s", to, d->path + strlen(path));
        if (m.kind != MARKER_LIVE || find_live(&m) != d || mkdir(copy.data, 0755) < 0 ||
            marker_write(copy.data, CHECKPOINT, disk.checkpoint_count, &inode) < 0)
            continue;
        disk.checkpoints =
            mem_resized(disk.checkpoints, disk.checkpoint_count + 1, sizeof(*disk.checkpoints));
        sim_store_copy(&d->store, &disk.checkpoints[disk.checkpoint_count++]);
    }
}

void sim_rocksdb_wipe(const char *path)
{
    SIM_ROCKSDB_LOCKED;
    size_t kept = 0;
    for (size_t i = 0; i < disk.database_count; i++) {
        if (is_below(disk.databases[i], path))
            remove_database(disk.databases[i]);
        else
            disk.databases[kept++] = disk.databases[i];
    }
    disk.database_count = kept;
}

void sim_rocksdb_reset(void)
{
    SIM_ROCKSDB_LOCKED;
    for (size_t i = 0; i < disk.database_count; i++) {
        assert(!disk.databases[i]->owner);
        remove_database(disk.databases[i]);
    }
    for (size_t i = 0; i < disk.checkpoint_count; i++)
        sim_store_done(&disk.checkpoints[i]);
    free(disk.databases);
    free(disk.checkpoints);
    disk.databases = NULL;
    disk.checkpoints = NULL;
    disk.database_count = disk.checkpoint_count = 0;
    disk.last_number = 0;
}

void sim_rocksdb_fail_sync(const char *path)
{
    SIM_ROCKSDB_LOCKED;
    size_t at = 0;
    for (struct sim_rocksdb_database *d = next_below(path, &at); d; d = next_below(path, &at))
        d->store.is_sync_failing = true;
}

void sim_rocksdb_limit_space(const char *path, uint64_t size)
{
    SIM_ROCKSDB_LOCKED;
    size_t at = 0;
    for (struct sim_rocksdb_database *d = next_below(path, &at); d; d = next_below(path, &at))
        d->store.space_left = size;
}

void sim_rocksdb_lie(const char *path, bool is_lying)
{
    SIM_ROCKSDB_LOCKED;
    size_t at = 0;
    for (struct sim_rocksdb_database *d = next_below(path, &at); d; d = next_below(path, &at))
        d->store.is_sync_lying = is_lying;
}

bool sim_rocksdb_damage(const char *path, const char *family, struct span key, bool is_noticed)
{
    SIM_ROCKSDB_LOCKED;
    size_t at = 0;
    struct sim_rocksdb_database *d = next_below(path, &at);
    while (d && d->is_moved)
        d = next_below(path, &at);
    const uint32_t found = d ? sim_store_find_family(&d->store, family) : 0;
    if (!d || found == d->store.family_count)
        return false;
    struct sim_table **rows = &d->store.families[found].rows;
    const struct sim_table_row *whole = sim_table_find(*rows, key);
    if (!whole || (!is_noticed && whole->value_size == 0))
        return false;
    struct sim_table_row *row = sim_table_row_new(key, sim_table_value(whole));
    if (is_noticed)
        row->is_damaged = true;
    else
        row->bytes[row->key_size + row->value_size - 1] ^= 0x40;
    sim_table_row_unref(sim_table_put(rows, row));
    return true;
}
