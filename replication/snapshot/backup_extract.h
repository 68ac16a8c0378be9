/* SPDX-License-Identifier: Apache-2.0 */
/* Reads one archive, or a span of time, from a backup's state, and builds the commands that add
 * what the running state lacks (apply_backup.h). Both states must come from the same log.
 * If they have diverged, the messages that only the backup's side has stored are imported at
 * the place of their time (apply_import.h), because their indexes mean something else here.
 *
 * Blocks on the disk. Errors as in read.h. Threads: any, one at a time. */
#pragma once

#include "base/util/hashmap.h"
#include "replication/read/read_address.h"

struct backup_extract {
    const struct statedb_view *backup, *live;
    struct span owner; /* a user or a room of the backup; SPAN_NONE: all, and the record */
    uint64_t since_us, until_us; /* since_us <= time < until_us */
    bool lacks_erasures;         /* the backup is older than the notes of erasures */
    uint64_t now_us, live_index; /* live_index 0: not known */
    uint32_t archive_days, record_days, file_days; /* today's retention; 0: forever */

    uint64_t done, total; /* the progress, in no fixed unit */
    /* Of messages and records. Those that retention will delete again are `expiring`. */
    uint64_t present, withdrawn, ownerless, expiring;
    uint64_t expiring_files;
    uint64_t hidden; /* messages that a purge hides or is erasing, so they cannot return */
    const char *hidden_in;   /* the present address of one such archive */
    struct hashmap files;    /* the IDs of the uploads that belong to the selection */
    struct strbuf new_files; /* those that the last call found, without separators */

    Store__MessagePut **imports; /* of the last call, in its arena; one command each */
    size_t import_count;

    uint64_t shared_index; /* the last entry that both states can have */
    struct arena arena;
    struct read_address_periods periods;
    char *account;
    uint64_t last_index;
    size_t pass;
    struct strbuf cursor;
};

/* Set the first group of members, and zero the rest. last_index: that of the backup. */
int backup_extract_begin(struct backup_extract *x, uint64_t last_index);
void backup_extract_done(struct backup_extract *x);

/* Examines a bounded number of rows. The command is in the arena, and may be empty. Returns 1,
 * or 0 if nothing was left. */
int backup_extract_next(struct backup_extract *x, struct arena *arena,
                        Store__HistoryRestore *ret_command);
