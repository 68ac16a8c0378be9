/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/log/log_mark.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "replication/log/raftdb.h"
#include "replication/log/rocks.h"

int log_mark_open(const struct raftdb *db)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    strbuf_printf(&path, "%s/SEQUENCE", raftdb_rocks(db)->path);
    const int fd = open(path.data, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    return fd < 0 ? -errno : fd;
}

static uint64_t log_mark_sequence(const struct raftdb *db)
{
    return rocksdb_get_latest_sequence_number(raftdb_rocks(db)->db);
}

/* The complement detects damage. */
static bool log_mark_put(int fd, uint64_t sequence)
{
    const uint64_t words[] = {htobe64(sequence), ~htobe64(sequence)};
    return fd >= 0 && pwrite(fd, words, sizeof(words), 0) == sizeof(words);
}

void log_mark_write(int fd, const struct raftdb *db)
{
    (void)log_mark_put(fd, log_mark_sequence(db));
}

int log_mark_reset(const struct raftdb *db, bool is_lost)
{
    CLEANUP(cleanup_close) const int fd = log_mark_open(db);
    return log_mark_put(fd, is_lost ? UINT64_MAX : log_mark_sequence(db)) && fsync(fd) == 0
               ? 0
               : ERR_STORAGE;
}

int log_mark_check(const struct raftdb *db, struct strbuf *why)
{
    CLEANUP(cleanup_close) const int fd = log_mark_open(db);
    uint64_t words[2];
    if (fd < 0 || read(fd, words, sizeof(words)) != sizeof(words) || words[0] != ~words[1] ||
        be64toh(words[0]) <= log_mark_sequence(db))
        return 0;
    strbuf_printf(why,
                  "%s has lost synced writes: a write-ahead log (*.log) was deleted, truncated "
                  "or damaged",
                  raftdb_rocks(db)->path);
    raftdb_note_lost(db);
    return ERR_CORRUPT;
}
