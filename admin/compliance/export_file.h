/* SPDX-License-Identifier: Apache-2.0 */
/* The ZIP file of an export, written to a socket, with a manifest in the format of sha256sum.
 * The manifest and the ZIP's directory wait in temporary files.
 *
 * The first error stays in `rc`, and later calls do nothing. Threads: one that runs no loop. */
#pragma once

#include <stdint.h>
#include <stdio.h>

#include "base/util/strbuf.h"

#define EXPORT_FILE_MANIFEST "SHA256SUMS"

enum { EXPORT_FILE_HASH_SIZE = 65 }; /* hexadecimal, with a NUL */

struct export_file {
    int rc;
    char hash[EXPORT_FILE_HASH_SIZE]; /* of the entry that ended last */

    /* Private. */
    int socket;
    const char *folder;
    struct zip_writer *zip;
    struct evp_md_ctx_st *digest;
    struct strbuf name, out;
    FILE *manifest, *directory;
};

/* socket: borrowed and blocking. folder: for the temporary files. local_s: see zip_writer.h. */
void export_file_init(struct export_file *f, int socket, const char *folder, int64_t local_s);
void export_file_done(struct export_file *f);

/* Keeps an error, unless there is one already. Returns whether there is none. */
bool export_file_check(struct export_file *f, int rc);

/* An unnamed file, which the caller closes; NULL after an error. */
FILE *export_file_temporary(struct export_file *f);

/* One entry. Its name has no line feed or backslash. */
void export_file_begin(struct export_file *f, struct span name);
void export_file_add(struct export_file *f, struct span bytes);
void export_file_end(struct export_file *f);

/* Appends a comment line. Its text is made printable. */
void export_file_comment(struct strbuf *out, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Adds lines of that kind to the manifest. */
void export_file_note(struct export_file *f, struct span comments);

/* Writes the manifest, which begins with these comments, and the end of the file. */
void export_file_finish(struct export_file *f, struct span comments);
