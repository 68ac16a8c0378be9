/* SPDX-License-Identifier: Apache-2.0 */
/* Journal: all that a process does to files below a directory, in its order: what it makes,
 * writes, names anew and removes, and when it asks for it to be on the disk.
 *
 * The calls stand in the program itself, where the dynamic linker finds them before those of
 * libc: so librocksdb, unchanged, and our own code come through here, and nothing has to be
 * preloaded. What libc does by itself (a FILE's writes) does not: of a database that is its
 * LOG, which nobody reads back. Syncs are noted and not made; nobody here loses power for real.
 *
 * Each directory below the root is a machine with a disk of its own, m1, m2, and so on.
 * Threads: any may write; begin, end and reading are for the one that starts them. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/span.h"

enum crash_journal_kind {
    CRASH_JOURNAL_MAKE,  /* path: a new and empty file; file 0: a directory */
    CRASH_JOURNAL_LINK,  /* path -> to, another name of the same file */
    CRASH_JOURNAL_NAME,  /* path -> to, in the place of what was there */
    CRASH_JOURNAL_DROP,  /* path */
    CRASH_JOURNAL_WRITE, /* file, offset, bytes */
    CRASH_JOURNAL_SIZE,  /* file, offset: its new size */
    CRASH_JOURNAL_SYNC,  /* file; 0: a directory */
};

struct crash_journal_item {
    enum crash_journal_kind kind;
    uint32_t machine, file; /* files are numbered from 1, and never twice */
    char *path, *to;        /* below the machine's directory; "": that itself */
    uint64_t offset;
    struct span bytes;
};

/* Goes on behind what there is. root: borrowed, without a slash at its end. */
void crash_journal_begin(const char *root);
void crash_journal_end(void);
/* Forgets all but the first items. */
void crash_journal_cut(size_t count);

/* Grows while there is a journal. */
size_t crash_journal_count(void);
const struct crash_journal_item *crash_journal_item(size_t at);

/* From now on the syncs of such files are not made: a planted bug. part: of their paths; NULL:
 * none any more. */
void crash_journal_skip_syncs(const char *part);

/* 0: the path is not of a machine. ret_path: below it; may be NULL. */
uint32_t crash_journal_machine(const char *path, const char **ret_path);
