/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/crash/crash_ledger.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/log/crc32c.h"
#include "replication/log/rocks.h"
#include "tests/sim/crash/crash_journal.h"

enum {
    OPEN_MAX = 64,                  /* databases: of seven nodes, plus snapshots in transfer */
    WRITE_BUFFER_SIZE_MIN = 1 << 16 /* RocksDB's minimum, so short runs write tables */
};

/* One write to a Raft log. The log took on this digest at some point between begun and done. */
struct ledger_write {
    uint32_t machine;
    size_t begun, done; /* journal positions */
    uint64_t digest;
};

static struct {
    struct {
        struct rocks rocks;
        char *path;
    } open[OPEN_MAX]; /* path NULL: free */
    bool is_kept;
    struct ledger_write *writes;
    size_t write_count, write_capacity;
    uint64_t *states; /* digests */
    size_t state_count, state_capacity;
} ledger;

/* ---- Digests ---------------------------------------------------------------------------- */

static uint64_t ledger_digest(const struct rocks *r)
{
    uint64_t digest = 0;
    rocksdb_readoptions_t *reading = rocksdb_readoptions_create();
    for (size_t i = 0; i < rocks_family_count(r); i++) {
        rocksdb_iterator_t *it = rocksdb_create_iterator_cf(r->db, reading, r->families[i]);
        for (rocksdb_iter_seek_to_first(it); rocksdb_iter_valid(it); rocksdb_iter_next(it)) {
            struct span key, value;
            key.ptr = rocksdb_iter_key(it, &key.size);
            value.ptr = rocksdb_iter_value(it, &value.size);
            const uint64_t row = (uint64_t)crc32c_add(crc32c_add((uint32_t)i, key), value)
                                     << 32 |
                                 crc32c_add(crc32c_add((uint32_t)~i, value), key);
            digest = (digest ^ row) * UINT64_C(0x9e3779b97f4a7c15);
            digest ^= digest >> 31;
        }
        rocksdb_iter_destroy(it);
    }
    rocksdb_readoptions_destroy(reading);
    return digest;
}

uint64_t crash_ledger_digest(const char *path)
{
    for (size_t i = 0; i < OPEN_MAX; i++)
        if (ledger.open[i].path && strcmp(ledger.open[i].path, path) == 0)
            return ledger_digest(&ledger.open[i].rocks);
    abort(); /* the caller must have the database open */
}

/* ---- Recording --------------------------------------------------------------------------- */

void crash_ledger_begin(void)
{
    ledger.write_count = ledger.state_count = 0;
    ledger.is_kept = true;
}

void crash_ledger_end(void)
{
    ledger.is_kept = false;
}

static void ledger_note(const char *path, const struct rocks *r, size_t begun)
{
    const char *below = NULL;
    const uint32_t machine = crash_journal_machine(path, &below);
    if (!ledger.is_kept || machine == 0)
        return;
    const uint64_t digest = ledger_digest(r);
    if (strcmp(below, "raftdb") != 0) {
        if (ledger.state_count == ledger.state_capacity) {
            ledger.state_capacity = ledger.state_capacity ? ledger.state_capacity * 2 : 256;
            ledger.states =
                mem_resized(ledger.states, ledger.state_capacity, sizeof(*ledger.states));
        }
        ledger.states[ledger.state_count++] = digest;
        return;
    }
    if (ledger.write_count == ledger.write_capacity) {
        ledger.write_capacity = ledger.write_capacity ? ledger.write_capacity * 2 : 4096;
        ledger.writes =
            mem_resized(ledger.writes, ledger.write_capacity, sizeof(*ledger.writes));
    }
    ledger.writes[ledger.write_count++] = (struct ledger_write){
        .machine = machine, .begun = begun, .done = crash_journal_count(), .digest = digest};
}

/* ---- Checking ---------------------------------------------------------------------------- */

bool crash_ledger_check_log(uint32_t machine, size_t at, uint64_t digest, struct strbuf *why)
{
    const struct ledger_write *last = NULL, *under_way = NULL, *former = NULL;
    for (size_t i = 0; i < ledger.write_count && !under_way; i++) {
        const struct ledger_write *w = &ledger.writes[i];
        if (w->machine != machine)
            continue;
        if (w->done <= at)
            last = w;
        else if (w->begun <= at)
            under_way = w;
        if (w->done <= at && w->digest == digest)
            former = w;
    }
    if ((last && last->digest == digest) || (under_way && under_way->digest == digest) || !last)
        return true;
    if (former)
        strbuf_printf(
            why, "the log is as it was after the write at %zu, and has lost the one at %zu",
            former->done, last->done);
    else
        strbuf_add_text(why, "the log matches no state that it ever had");
    return false;
}

bool crash_ledger_check_state(uint64_t digest, struct strbuf *why)
{
    for (size_t i = 0; i < ledger.state_count; i++)
        if (ledger.states[i] == digest)
            return true;
    strbuf_add_text(why, "the database matches no state that it ever had");
    return false;
}

/* ---- Wrapped calls ----------------------------------------------------------------------- */

/* NOLINTBEGIN(readability-identifier-naming,bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp):
 * ld names them. */

int __real_rocks_open(const struct rocks_config *config, struct rocks *ret_rocks,
                      struct strbuf *why);
int __wrap_rocks_open(const struct rocks_config *config, struct rocks *ret_rocks,
                      struct strbuf *why);
int __wrap_rocks_open(const struct rocks_config *config, struct rocks *ret_rocks,
                      struct strbuf *why)
{
    const size_t begun = crash_journal_count();
    struct rocks_config changed = *config;
    changed.write_buffer_size = WRITE_BUFFER_SIZE_MIN;
    const int rc = __real_rocks_open(&changed, ret_rocks, why);
    size_t at = 0;
    while (rc == 0 && ledger.open[at].path)
        if (++at == OPEN_MAX)
            abort();
    if (rc < 0)
        return rc;
    ledger.open[at].rocks = *ret_rocks;
    ledger.open[at].path = mem_text(config->path, strlen(config->path));
    ledger_note(config->path, ret_rocks, begun);
    return 0;
}

void __real_rocks_close(struct rocks *r);
void __wrap_rocks_close(struct rocks *r);
void __wrap_rocks_close(struct rocks *r)
{
    for (size_t i = 0; i < OPEN_MAX; i++)
        if (r->db && ledger.open[i].path && ledger.open[i].rocks.db == r->db) {
            free(ledger.open[i].path);
            ledger.open[i].path = NULL;
        }
    __real_rocks_close(r);
}

void __real_rocksdb_write(rocksdb_t *db, const rocksdb_writeoptions_t *options,
                          rocksdb_writebatch_t *batch, char **error);
void __wrap_rocksdb_write(rocksdb_t *db, const rocksdb_writeoptions_t *options,
                          rocksdb_writebatch_t *batch, char **error);
void __wrap_rocksdb_write(rocksdb_t *db, const rocksdb_writeoptions_t *options,
                          rocksdb_writebatch_t *batch, char **error)
{
    const size_t begun = crash_journal_count();
    __real_rocksdb_write(db, options, batch, error);
    for (size_t i = 0; !*error && i < OPEN_MAX; i++)
        if (ledger.open[i].path && ledger.open[i].rocks.db == db)
            ledger_note(ledger.open[i].path, &ledger.open[i].rocks, begun);
}

/* NOLINTEND(readability-identifier-naming,bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)
 */
