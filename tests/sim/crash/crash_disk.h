/* SPDX-License-Identifier: Apache-2.0 */
/* A machine's disk, rebuilt from the journal (crash_journal.h), and what a power cut may leave
 * of it. The rules are those of a journaling file system such as ext4 or XFS:
 *
 * - Data written since a file's last sync survives or is lost page by page (4 KiB), in any
 *   order. Where a page is lost, the file ends or reads as zeros.
 * - Of the directory changes (create, link, rename, remove) since the last commit, a prefix
 *   survives. Syncing a directory commits them, as does syncing a file whose names or size have
 *   changed.
 *
 * Single-threaded plain data. A zeroed struct is an empty disk. */
#pragma once

#include "base/sys/prng.h"
#include "base/util/strbuf.h"
#include "tests/sim/crash/crash_journal.h"

struct crash_disk_file {
    struct strbuf now, synced;
    uint64_t changed; /* lowest offset written since the last sync */
    bool is_named;    /* has a directory change that is not committed */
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
    struct crash_journal_item *open; /* directory changes not yet committed */
    size_t open_count, open_capacity;
};

void crash_disk_done(struct crash_disk *d);

/* Applies this machine's next journal item, which must outlive the disk. */
void crash_disk_take(struct crash_disk *d, const struct crash_journal_item *item);

/* Makes everything so far durable. */
void crash_disk_settle(struct crash_disk *d);

/* Fills dir with what the machine would find after a power cut now. */
void crash_disk_cut(const struct crash_disk *d, struct prng *prng, const char *dir);
