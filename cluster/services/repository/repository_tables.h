/* SPDX-License-Identifier: Apache-2.0 */
/* Verifies the table files in a backup's checkpoint while its bytes pass by. A backup's own
 * hashes prove only that it has what the node sent, and releases up to 0.3 sent tables
 * unchecked. Each table is written to a temporary file without a name.
 *
 * Errors: ERR_CORRUPT and ERR_STORAGE, with a sentence in why. Threads: any, one at a time. */
#pragma once

#include "base/util/strbuf.h"
#include "presenced/store/v1/checkpoint.pb-c.h"

struct repository_tables_config {
    const char *directory; /* for the temporary file */
    /* Verifies a table file's block checksums. Returns 0, or an error and adds to why. */
    int (*verify)(int fd, struct strbuf *why);
};

/* Set config, and zero the rest. */
struct repository_tables {
    struct repository_tables_config config;
    Store__Checkpoint *checkpoint;
    size_t file;     /* that the next bytes belong to; the caller may set it, with offset */
    uint64_t offset; /* in that file */
    bool has_fd;
    int fd;
    struct strbuf why;
};

/* Call it first, with the checkpoint's manifest. */
int repository_tables_begin(struct repository_tables *t, struct span manifest);

/* Takes the next bytes of the files, as a node transfers them. */
int repository_tables_add(struct repository_tables *t, struct span bytes);

void repository_tables_done(struct repository_tables *t);
