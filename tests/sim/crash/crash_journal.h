/* SPDX-License-Identifier: Apache-2.0 */
/* An ordered record of everything that the process does to the files below a root directory:
 * creates, writes, renames, removals and syncs.
 *
 * The program defines these libc functions itself, and the dynamic linker prefers them to
 * libc's. So calls from the unmodified librocksdb and from our own code are intercepted without
 * LD_PRELOAD. Writes inside libc (through a FILE) are not. In a database that affects only the
 * LOG file, which is never read back. Syncs are recorded but not performed, since the power
 * cuts are simulated.
 *
 * Each directory below the root (m1, m2, ...) is the disk of one machine. Any thread may write
 * files. Only the thread that starts the others may begin, end or read the journal. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/span.h"

enum crash_journal_kind {
    CRASH_JOURNAL_MAKE,  /* path: a new, empty file; file 0: a directory */
    CRASH_JOURNAL_LINK,  /* path -> to, a hard link */
    CRASH_JOURNAL_NAME,  /* path -> to, a rename that replaces `to` */
    CRASH_JOURNAL_DROP,  /* path is removed */
    CRASH_JOURNAL_WRITE, /* file, offset, bytes */
    CRASH_JOURNAL_SIZE,  /* file, offset: its new size */
    CRASH_JOURNAL_SYNC,  /* file; 0: a directory */
};

struct crash_journal_item {
    enum crash_journal_kind kind;
    uint32_t machine, file; /* files are numbered from 1, without reuse */
    char *path, *to;        /* relative to the machine's directory; may be "" */
    uint64_t offset;
    struct span bytes;
};

/* Starts recording, after any existing items. root: borrowed, with no trailing slash. */
void crash_journal_begin(const char *root);
void crash_journal_end(void);
/* Truncates the journal to its first `count` items. */
void crash_journal_cut(size_t count);

/* The number of items recorded so far. */
size_t crash_journal_count(void);
const struct crash_journal_item *crash_journal_item(size_t at);

/* Plants a bug: ignores the syncs of files whose path contains `part`. NULL removes the bug. */
void crash_journal_skip_syncs(const char *part);

/* Returns the number of the machine that a path belongs to, or 0. ret_path, if not NULL, gets
 * the path relative to the machine's directory. */
uint32_t crash_journal_machine(const char *path, const char **ret_path);
