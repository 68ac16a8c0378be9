/* SPDX-License-Identifier: Apache-2.0 */
/* Decides for each row of a backup whether and how it returns (backup_extract.h). */
#pragma once

#include "replication/snapshot/backup_extract.h"

/* The limits of one call. Its command delays all later log entries. */
enum { EXTRACT_LOOKS_MAX = 2000, EXTRACT_ROWS_MAX = 250, EXTRACT_BYTES_MAX = 128 * 1024 };

/* One call. A read error is stored in `rc`, and counts as "not found" until the call ends. */
struct extract_step {
    struct backup_extract *x;
    struct arena *arena;
    Store__HistoryRestore *command;
    size_t size; /* bytes of the command */
    struct strbuf key, value;
    int rc;
};

/* Each takes one row of the backup: an upload, a message, an archive's row, or a record. */
void backup_rows_upload(struct extract_step *s, struct span key, struct span value);
void backup_rows_message(struct extract_step *s, struct span key, struct span value);
void backup_rows_archive(struct extract_step *s, struct span key, struct span value);
void backup_rows_record(struct extract_step *s, struct span key, struct span value);

/* Whether the user or room that had an address at an index of the backup exists in both states.
 * If so, returns 1 and replaces the address with the present one. */
int backup_rows_follow(const struct backup_extract *x, uint64_t index, struct arena *arena,
                       struct span *address);
