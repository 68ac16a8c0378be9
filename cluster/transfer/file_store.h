/* SPDX-License-Identifier: Apache-2.0 */
/* Local storage of uploaded files. Each is stored under its random id, after a metadata header
 * (the label). It is written under a temporary name, so it appears atomically, and it never
 * changes. The first writer of an id wins.
 *
 *   DATA/uploads/ab/abcdef…         the label (FILE_STORE_LABEL_SIZE bytes), then the content
 *   DATA/uploads/ab/abcdef….part    a file being written
 *
 * All calls block on the disk: use libuv's thread pool, not a loop. Threads: any. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"

enum {
    FILE_STORE_ID_SIZE = 32, /* hexadecimal digits, lower case */
    FILE_STORE_TYPE_SIZE = 200,
    FILE_STORE_LABEL_SIZE = 256,
    FILE_STORE_PATH_SIZE = 1200,
    FILE_STORE_FOLDERS = 256,
    FILE_STORE_ENTRY_SIZE = FILE_STORE_ID_SIZE + 8, /* see file_store_list() */
};

struct file_store_label {
    uint64_t size;                   /* bytes of the file */
    uint64_t created_us;             /* wall clock of the receiving node */
    uint64_t origin;                 /* its node id; with created_us, identifies the upload */
    char type[FILE_STORE_TYPE_SIZE]; /* content type */
};

/* Whether two files of one id are the same. */
static inline bool file_store_is_same(const struct file_store_label *a,
                                      const struct file_store_label *b)
{
    return a->created_us == b->created_us && a->origin == b->origin;
}

/* The label as it is stored. out must be empty. ERR_CORRUPT: the bytes begin with no label. */
void file_store_label_write(const struct file_store_label *label, struct strbuf *out);
int file_store_label_read(struct span bytes, struct file_store_label *ret_label);

/* Whether the text is a well-formed id. */
bool file_store_is_id(struct span id);

/* A file that is being written. Zeroed means none. */
struct file_store_draft {
    char path[FILE_STORE_PATH_SIZE];
    int fd;
    bool is_open;
};

/* ERR_EXISTS: a file with this id exists or is being written; ERR_NO_SPACE: the disk is nearly
 * full; ERR_INVALID: malformed id; else -errno. data_dir: the node's. */
int file_store_create(const char *data_dir, struct span id,
                      const struct file_store_label *label, struct file_store_draft *ret_draft);
/* offset: in the file, without its label. */
int file_store_write(const struct file_store_draft *draft, uint64_t offset, struct span bytes);
/* Makes the file visible and durable. Releases the draft even on failure. */
int file_store_finish(struct file_store_draft *draft);
/* Deletes the draft. A zeroed one is fine. */
void file_store_drop(struct file_store_draft *draft);

/* *ret_fd is the caller's to close. ERR_NOT_FOUND; ERR_CORRUPT: it is damaged. */
int file_store_open(const char *data_dir, struct span id, struct file_store_label *ret_label,
                    int *ret_fd);
/* Bytes read, fewer only at the end of the file; or -errno. */
long file_store_read(int fd, uint64_t offset, void *bytes, size_t size);

/* Appends an entry for each file whose id begins with the byte `folder`, in no order: its id,
 * then its size without the label (8 bytes, big endian). Returns 0 or -errno. */
int file_store_list(const char *data_dir, unsigned folder, struct strbuf *ret_entries);

void file_store_remove(const char *data_dir, struct span id);
/* The same, and also removes a draft, which nobody may be writing. */
void file_store_remove_all(const char *data_dir, struct span id);

struct file_store_expiry {
    uint64_t before_us;                         /* files uploaded before it; 0: none */
    uint64_t drafts_before_us;                  /* drafts not written to since */
    bool (*is_kept)(struct span id, void *arg); /* spares a file; may be NULL */
    void *arg;
};
/* Removes what has expired. Returns the number of files. */
uint64_t file_store_sweep(const char *data_dir, const struct file_store_expiry *expiry);

/* Whether the disk has room for size bytes. Uploads must leave twice the store's default
 * free-space threshold. */
bool file_store_has_space(const char *data_dir, uint64_t size);
