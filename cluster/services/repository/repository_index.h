/* SPDX-License-Identifier: Apache-2.0 */
/* A backup's index: the object that lists its other objects (repository.h). It may have
 * millions of entries, so it is streamed through a temporary file. Each entry has 41 bytes:
 *
 *   0   1  type (enum repository_index_type)
 *   1  16  the object's id
 *  17   8  its size before encryption, big endian
 *  25  16  a database file: its position in the manifest, in the first 4 bytes, big endian;
 *          an upload: its id */
#pragma once

#include <stdio.h>

#include "cluster/services/repository/repository.h"
#include "presenced/admin/v1/backup_schedule.pb-c.h"

enum { REPOSITORY_INDEX_ENTRY_SIZE = 41 };

enum repository_index_type {
    REPOSITORY_INDEX_MANIFEST = 1, /* of the checkpoint */
    REPOSITORY_INDEX_FILE = 2,     /* of the checkpoint, as a node transfers it */
    REPOSITORY_INDEX_UPLOAD = 3,   /* with its label, as a node stores it */
};

struct repository_index_entry {
    enum repository_index_type type;
    struct repository_object object;
    uint64_t size;
    uint32_t file;
    char upload[2 * REPOSITORY_ID_SIZE + 1]; /* hexadecimal */
};

typedef int (*repository_index_fn)(const struct repository_index_entry *entry, void *arg);

/* Both pure. Parsing returns 0, ERR_CORRUPT or ERR_FOREIGN (an unknown type). */
void repository_index_format(const struct repository_index_entry *entry, struct strbuf *out);
int repository_index_parse(struct span bytes, struct repository_index_entry *ret_entry);

/* An empty temporary file without a name, in a directory. */
int repository_index_open(struct repository *r, const char *directory, FILE **ret_index);
void repository_index_close(FILE **index); /* for CLEANUP() */

int repository_index_add(struct repository *r, FILE *index,
                         const struct repository_index_entry *entry);

/* Stores the index as that object. */
int repository_index_store(struct repository *r, FILE *index,
                           const struct repository_object *object);

/* The object that holds a backup's index. */
int repository_index_object(struct repository *r, const Admin__BackupSummary *summary,
                            struct repository_object *ret_object);

/* Replaces the file's content with a backup's index. */
int repository_index_fetch(struct repository *r, const Admin__BackupSummary *summary,
                           FILE *index);

/* Calls `each` for all entries, until it fails. It may use the repository. */
int repository_index_walk(struct repository *r, FILE *index, repository_index_fn each,
                          void *arg);

/* repository_get() for an entry. */
int repository_index_get(struct repository *r, const struct repository_index_entry *entry,
                         target_sink_fn sink, void *arg);
