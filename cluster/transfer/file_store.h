/* SPDX-License-Identifier: Apache-2.0 */
/* Local storage of uploaded files. Each is stored under its random id, after a metadata header
 * (the label). It is written under a temporary name, so it appears atomically, and it never
 * changes. The first writer of an id wins.
 *
 *   DATA/uploads/ab/abcdef…         the label (FILE_STORE_LABEL_SIZE bytes), then the content
 *   DATA/uploads/ab/abcdef….part    a file being written
 *   DATA/uploads/ab/abcdef….sums    a checksum for each block, if it has more than one
 *
 * The label ends with a CRC-32C of the content and one of the label, in bytes that 0.3.0 leaves
 * zero and ignores. Every read verifies the blocks that it touches. The block checksums are
 * only a cache: if one is missing or does not match, the whole file is verified against its
 * label. Whichever call finds damage sets the file aside (file_mark.h) and returns ERR_CORRUPT.
 *
 * All calls block on the disk: use libuv's thread pool, not a loop. Threads: any. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"

enum {
    FILE_STORE_ID_SIZE = 32, /* hexadecimal digits, lower case */
    FILE_STORE_TYPE_SIZE = 200,
    FILE_STORE_LABEL_SIZE = 256,
    FILE_STORE_BLOCK_SIZE = 256 << 10,
    FILE_STORE_PATH_SIZE = 1200,
    FILE_STORE_FOLDERS = 256,
    FILE_STORE_ENTRY_SIZE = FILE_STORE_ID_SIZE + 8, /* see file_store_list() */
};

enum file_store_listing {
    FILE_STORE_LIST_ALL,
    FILE_STORE_LIST_UNDAMAGED, /* without the files that are set aside */
};

struct file_store_label {
    uint64_t size;                   /* bytes of the file */
    uint64_t created_us;             /* wall clock of the receiving node */
    uint64_t origin;                 /* its node id; with created_us, identifies the upload */
    char type[FILE_STORE_TYPE_SIZE]; /* content type */
    bool has_checksum;
    uint32_t checksum; /* of the content */
};

/* Whether two files of one id are the same. */
static inline bool file_store_is_same(const struct file_store_label *a,
                                      const struct file_store_label *b)
{
    return a->created_us == b->created_us && a->origin == b->origin;
}

/* Whether the text is a well-formed id. */
bool file_store_is_id(struct span id);

/* A file that is being written. Zeroed means none. */
struct file_store_draft {
    char path[FILE_STORE_PATH_SIZE];
    const char *data_dir; /* borrowed */
    char id[FILE_STORE_ID_SIZE];
    struct file_store_label label;
    int fd;
    bool is_open, is_copy;
};

/* ERR_EXISTS: a file with this id exists or is being written; ERR_NO_SPACE: the disk is nearly
 * full; ERR_INVALID: malformed id; else -errno. data_dir: the node's. */
int file_store_create(const char *data_dir, struct span id,
                      const struct file_store_label *label, struct file_store_draft *ret_draft);
/* The same for a copy of a stored file, which may replace a damaged one. It keeps the label's
 * checksum, or stays without one. */
int file_store_create_copy(const char *data_dir, struct span id,
                           const struct file_store_label *label,
                           struct file_store_draft *ret_draft);
/* offset: in the file, without its label. */
int file_store_write(const struct file_store_draft *draft, uint64_t offset, struct span bytes);
/* Reads exactly `size` bytes that were written. Returns 0, ERR_STORAGE or -errno. */
int file_store_read_draft(const struct file_store_draft *draft, uint64_t offset, void *bytes,
                          size_t size);
/* Makes the file visible and durable, and then deletes a damaged copy. Releases the draft even
 * on failure. ERR_CORRUPT: a copy does not match its checksum. */
int file_store_finish(struct file_store_draft *draft);
/* Deletes the draft. A zeroed one is fine. */
void file_store_drop(struct file_store_draft *draft);

/* *ret_fd is the caller's to close. ERR_NOT_FOUND; ERR_CORRUPT: it is damaged. */
int file_store_open(const char *data_dir, struct span id, struct file_store_label *ret_label,
                    int *ret_fd);
/* Verified bytes of an open file, fewer only at its end; or ERR_CORRUPT or -errno. */
long file_store_read(const char *data_dir, struct span id, int fd, uint64_t offset, void *bytes,
                     size_t size);

/* Continues *crc over a part of the content, without verifying it. ERR_CORRUPT: unreadable. */
int file_store_sum(int fd, uint64_t offset, uint64_t size, uint32_t *crc);
/* Gives an open file without a checksum this one. */
int file_store_set_checksum(const char *data_dir, struct span id, struct file_store_label label,
                            uint32_t checksum);
/* Sets an open file aside as damaged. */
void file_store_set_aside(const char *data_dir, struct span id, int fd);
/* Puts a file that was set aside back if it matches its checksum now, as after a read error
 * that has passed. Returns whether the node has the file again. */
bool file_store_reinstate(const char *data_dir, struct span id);

/* Appends an entry for each file whose id begins with the byte `folder`, in no order: its id,
 * then its size without the label (8 bytes, big endian). Returns 0 or -errno. */
int file_store_list(const char *data_dir, unsigned folder, enum file_store_listing listing,
                    struct strbuf *ret_entries);

void file_store_remove(const char *data_dir, struct span id);
/* The same, and also removes a draft, which nobody may be writing. */
void file_store_remove_all(const char *data_dir, struct span id);

/* Whether the disk has room for size bytes. Uploads must leave twice the store's default
 * free-space threshold. */
bool file_store_has_space(const char *data_dir, uint64_t size);
