/* SPDX-License-Identifier: Apache-2.0 */
/* The uploaded files that need repair (upload_repair.h). Each list is a directory with an entry
 * for each id, so it survives a restart and costs nothing while it is empty.
 *
 * All calls block on the disk. Threads: any. */
#pragma once

#include "cluster/transfer/file_store.h"

/* The digits of an id that logs and findings show. The whole id would allow a download. */
enum { FILE_MARK_SHOWN_ID = 12 };

enum file_mark {
    FILE_MARK_DAMAGED,   /* uploads/damaged: the entry is the damaged file itself */
    FILE_MARK_SINGLE,    /* uploads/single: no other node is known to have it */
    FILE_MARK_ONE_SITE,  /* uploads/one-site: no node in another site is known to have it */
    FILE_MARK_UNCHECKED, /* uploads/unchecked: it has no checksum */
    FILE_MARK_DISPUTED,  /* uploads/disputed: unchecked, and another node's copy differs */
};

/* The path of an entry, or of the directory if id is empty. ERR_INVALID, ERR_TOO_BIG. */
int file_mark_path(const char *data_dir, enum file_mark mark, struct span id,
                   char ret_path[FILE_STORE_PATH_SIZE]);

/* Adds an empty entry, durably. Returns 1 if it is new, 0, or an error. */
int file_mark_set(const char *data_dir, enum file_mark mark, struct span id);
void file_mark_clear(const char *data_dir, enum file_mark mark, struct span id);

/* Appends the ids, without separators. Returns their number. */
size_t file_mark_list(const char *data_dir, enum file_mark mark, struct strbuf *ret_ids);

/* A number that changes with the list; 0 if it has never had an entry. */
uint64_t file_mark_version(const char *data_dir, enum file_mark mark);

/* Logs and counts damage. */
void file_mark_report(struct span id, const char *problem);

/* Moves a file to the damaged ones and reports it, unless fd is no longer the file at path. */
void file_mark_set_aside(const char *data_dir, struct span id, const char *path, int fd);
