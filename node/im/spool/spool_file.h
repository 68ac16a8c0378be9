/* SPDX-License-Identifier: Apache-2.0 */
/* The spool's file, DATA_DIR/spool: a series of records, only ever appended to or replaced.
 *
 *   record  offset 0  4  marker: FF "SP" 01; the last byte is the format version
 *                  4  4  u32be size of the payload
 *                  8  4  u32be CRC-32C of type and payload
 *                 12  1  type
 *                 13     payload
 *
 * The marker cannot occur in UTF-8 text, so reading continues after a damaged record.
 *
 * Threads: one at a time. The functions block on the disk. Errors are -errno. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"

enum spool_file_type {
    SPOOL_FILE_BASE = 'B',      /* u64be: sequence numbers up to it have been used */
    SPOOL_FILE_MESSAGE = 'M',   /* a packed Store__MessagePut with `spooled` */
    SPOOL_FILE_DELIVERED = 'D', /* u64be: the recipient has confirmed that message */
    SPOOL_FILE_NO_COPY = 'N',   /* u64be: the recipient gets no early copy of that message */
    SPOOL_FILE_RECIPIENT = 'R', /* that number, and the ID of a session that has confirmed it */
};
enum { SPOOL_FILE_HEAD_SIZE = 13 };

struct spool_file_record {
    enum spool_file_type type;
    uint64_t offset; /* of the payload in the file */
    struct span payload;
};
typedef void (*spool_file_record_fn)(const struct spool_file_record *record, void *arg);

struct spool_file_scan {
    uint64_t end;          /* of the last intact record; what follows is an interrupted write */
    uint64_t damaged_size; /* bytes between intact records that are not a record */
};

/* Calls each() for every intact record. Pure. */
struct spool_file_scan spool_file_parse(struct span bytes, spool_file_record_fn each,
                                        void *arg);

struct spool_file {
    char *data_dir;
    int fd;                /* -1: there is no file yet */
    uint64_t size;         /* bytes written */
    struct strbuf pending; /* records that spool_file_sync() will write */
};

/* Reads the file, if there is one, and removes an interrupted write from its end. Call
 * spool_file_close() also after a failure. */
int spool_file_open(struct spool_file *f, const char *data_dir, spool_file_record_fn each,
                    void *arg, uint64_t *ret_damaged_size);
void spool_file_close(struct spool_file *f);

/* The number of messages in the file; 0 if it cannot be read. Another thread may have it open.
 */
size_t spool_file_count(const char *data_dir);

/* Queues a record, and returns the offset that its payload will have. */
uint64_t spool_file_add(struct spool_file *f, enum spool_file_type type, struct span payload);
void spool_file_add_number(struct spool_file *f, enum spool_file_type type, uint64_t number);
/* Writes the queued records and syncs them. After a failure none of them is in the file. */
int spool_file_sync(struct spool_file *f);

/* Reads a payload into out, which is emptied first. */
int spool_file_read(const struct spool_file *f, uint64_t offset, uint32_t size,
                    struct strbuf *out);

/* Atomically replaces the file by one with only a SPOOL_FILE_BASE record. */
int spool_file_reset(struct spool_file *f, uint64_t last_sequence);
