/* SPDX-License-Identifier: Apache-2.0 */
/* Describes uploaded files for SharedFileService. A node's first list reads every row for a
 * summary (statedb_summary.h), so lists are made off the admin loop. Threads: any. */
#pragma once

#include "base/util/arena.h"
#include "presenced/admin/v1/shared_file.pb-c.h"

struct statedb_view;

enum { FILE_LIST_PAGE_MAX = 1000 };

struct file_list_query {
    const struct statedb_view *view;
    const char *account; /* of the uploader, or NULL */
    const char *id;      /* of the only file, or NULL */
    const char *room;    /* or NULL */
    bool is_removed;
    size_t max;
    uint64_t before, before_us; /* from the page token; 0: the first page */
};

/* Returns false if the token is not one of file_list_read(). */
bool file_list_take_token(struct file_list_query *query, const char *token);

/* Results live in the arena. Returns 0 or a store error. */
int file_list_read(const struct file_list_query *query, struct arena *arena,
                   Admin__SharedFileList *list);

Admin__SharedFile *file_list_describe(const struct statedb_view *view, struct span id,
                                      struct arena *arena);
