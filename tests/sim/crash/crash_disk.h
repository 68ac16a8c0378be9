/* SPDX-License-Identifier: Apache-2.0 */
/* A machine's disk, made again from the journal (crash_journal.h), and what a power cut may
 * leave of it. The rules are those of a file system with a journal, ext4 or XFS:
 *
 * - What stands in a file since its last sync is there or not, page by page and in any order;
 *   behind what is missing the file ends, or has zeros. Pages are 4 KiB.
 * - Names (made, given, taken) since the last commit are there up to one of them: their order
 *   stays. A sync commits when there is something about its file, or its directory, to write.
 *
 * Single-threaded, plain data; zeroed is an empty disk. */
#pragma once

#include <stdbool.h>

#include "base/sys/prng.h"
#include "base/util/strbuf.h"
#include "tests/sim/crash/crash_journal.h"

struct crash_disk_file {
    struct strbuf now, synced;
    uint64_t changed; /* since its last sync nothing before it was */
    bool is_named;    /* its names or its size have changed since a commit */
};

struct crash_disk_name {
    char *path;
    uint32_t file; /* 0: a directory */
};

struct crash_disk_names {
    struct crash_disk_name *names;
    size_t count, capacity;
};

struct crash_disk {
    struct crash_disk_file *files; /* by number */
    size_t file_count;
    struct crash_disk_names now, committed;
    const struct crash_journal_item **open; /* what happened to names between these two */
    size_t open_count, open_capacity;
};

void crash_disk_done(struct crash_disk *d);

/* The next item of this machine's; borrowed as long as the disk is used. */
void crash_disk_take(struct crash_disk *d, const struct crash_journal_item *item);

/* All that was done so far is on the disk. */
void crash_disk_settle(struct crash_disk *d);

/* Makes a directory with what the machine finds after a power cut right now. */
void crash_disk_cut(const struct crash_disk *d, struct prng *prng, const char *dir);
