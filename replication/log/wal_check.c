/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/log/wal_check.h"

#include <dirent.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "replication/log/crc32c.h"

enum {
    WAL_CHECK_BLOCK_SIZE = 32 << 10,
    WAL_CHECK_HEADER_SIZE = 7,
    WAL_CHECK_FULL = 1,        /* record type: a whole write */
    WAL_CHECK_FIRST = 2,       /* record type: first fragment of a write */
    WAL_CHECK_LAST = 4,        /* record type: last fragment; 3 is a middle one */
    WAL_CHECK_BATCH_SIZE = 12, /* an empty write batch: u64 sequence, le32 count */
};

/* Reverses the masking that LevelDB applies to stored CRCs. */
static uint32_t wal_check_unmask(uint32_t masked)
{
    const uint32_t turned = masked - 0xa282ead8U;
    return turned >> 17 | turned << 15;
}

/* The size and type of the record that starts here; 0 if it is invalid. bytes must hold at
 * least a header. */
static size_t wal_check_record(struct span bytes, uint8_t *ret_type)
{
    uint32_t crc;
    uint16_t size;
    memcpy(&crc, bytes.ptr, sizeof(crc));
    memcpy(&size, bytes.ptr + 4, sizeof(size));
    const uint8_t type = (uint8_t)bytes.ptr[6];
    const size_t whole = WAL_CHECK_HEADER_SIZE + (size_t)le16toh(size);
    if (type < WAL_CHECK_FULL || type > WAL_CHECK_LAST || whole > bytes.size ||
        crc32c_add(0, span_of(bytes.ptr + 6, whole - 6)) != wal_check_unmask(le32toh(crc)))
        return 0;
    *ret_type = type;
    return whole;
}

/* Whether a write starts in this block after damage, which may be in an earlier block. */
static bool wal_check_block(struct span block, bool *is_damaged)
{
    while (block.size >= WAL_CHECK_HEADER_SIZE) {
        uint8_t type = 0;
        const size_t size = wal_check_record(block, &type);
        if (size > 0 && *is_damaged && type <= WAL_CHECK_FIRST)
            return true;
        *is_damaged |= size == 0;
        block = span_from(block, size ? size : 1); /* the size field itself may be damaged */
    }
    return false;
}

/* Whether a WAL starts with an empty batch. After recovering from a torn WAL, RocksDB syncs an
 * empty batch to the next one before it removes the torn one, so both may exist after another
 * power cut. That start had already checked the damage, so later writes do not prove a loss. */
static bool wal_check_is_start(struct span block)
{
    static const char nothing[4];
    uint8_t type = 0;
    return block.size >= WAL_CHECK_HEADER_SIZE + WAL_CHECK_BATCH_SIZE &&
           wal_check_record(block, &type) == WAL_CHECK_HEADER_SIZE + WAL_CHECK_BATCH_SIZE &&
           type == WAL_CHECK_FULL &&
           memcmp(block.ptr + WAL_CHECK_HEADER_SIZE + WAL_CHECK_BATCH_SIZE - sizeof(nothing),
                  nothing, sizeof(nothing)) == 0;
}

static int wal_check_file(const char *path, bool *is_damaged)
{
    CLEANUP(strbuf_done) struct strbuf block = {0};
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return -errno;
    char *bytes = strbuf_reserve(&block, WAL_CHECK_BLOCK_SIZE);
    ssize_t size = WAL_CHECK_BLOCK_SIZE;
    int rc = 0;
    for (bool is_first = true; rc == 0 && size == WAL_CHECK_BLOCK_SIZE; is_first = false) {
        size = read(fd, bytes, WAL_CHECK_BLOCK_SIZE); /* only the last block is short */
        if (size > 0 && is_first && wal_check_is_start(span_of(bytes, (size_t)size)))
            *is_damaged = false;
        if (size < 0)
            rc = -errno;
        else if (wal_check_block(span_of(bytes, (size_t)size), is_damaged))
            rc = ERR_CORRUPT;
    }
    (void)close(fd);
    return rc;
}

/* The number of the next WAL file after this one; 0: none. */
static uint64_t wal_check_next(const char *path, uint64_t number)
{
    uint64_t next = 0;
    DIR *dir = opendir(path);
    for (const struct dirent *e; dir && (e = readdir(dir)) != NULL;) {
        char *end = NULL;
        const uint64_t here = strtoull(e->d_name, &end, 10);
        if (strcmp(end, ".log") == 0 && here > number && (next == 0 || here < next))
            next = here;
    }
    if (dir)
        (void)closedir(dir);
    return next;
}

int wal_check_directory(const char *path, struct strbuf *why)
{
    bool is_damaged = false;
    for (uint64_t number = 0; (number = wal_check_next(path, number)) != 0;) {
        CLEANUP(strbuf_done) struct strbuf file = {0};
        strbuf_printf(&file, "%s/%06" PRIu64 ".log", path, number);
        const int rc = wal_check_file(file.data, &is_damaged);
        if (rc == ERR_CORRUPT)
            strbuf_printf(why, "%s: synced writes are damaged on disk", path);
        else if (rc < 0)
            strbuf_printf(why, "%s cannot be read: %s", file.data, err_name(rc));
        if (rc < 0)
            return rc;
    }
    return 0;
}
