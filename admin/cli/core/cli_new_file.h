/* SPDX-License-Identifier: Apache-2.0 */
/* A new file with mode 0600 that has a temporary name until it is complete. An interrupted
 * program removes it. One at a time.
 *
 * Functions print their own errors and return an exit code. */
#pragma once

#include <stdio.h>

#include "base/util/strbuf.h"

struct cli_new_file {
    const char *path; /* borrowed */
    struct strbuf temporary;
    FILE *file;
};

/* Takes a zeroed struct. Refuses a path that exists. */
int cli_new_file_create(struct cli_new_file *f, const char *path);
int cli_new_file_write(struct cli_new_file *f, struct span bytes);
/* Syncs the file to disk and gives it its name. */
int cli_new_file_finish(struct cli_new_file *f);
/* Closes the file, and deletes it if it is unfinished. */
void cli_new_file_done(struct cli_new_file *f);
