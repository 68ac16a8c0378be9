/* SPDX-License-Identifier: Apache-2.0 */
/* The spool's file on a simulated disk. The linker redirects the functions of spool_file.h that
 * use the disk to service_disk.c (--wrap), so the records keep their real format.
 *
 * A sync takes time, and blocks the spool's loop. A crash may interrupt it at any byte. A power
 * cut also loses any part of what was written and not synced.
 *
 * Single-threaded. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/sys/prng.h"
#include "base/util/strbuf.h"
#include "tests/sim/sim_clock.h"

struct replica;
struct spool;
struct spool_file;

/* The caller sets clock, prng and sync_max_us, and may set hung_until_us. */
struct service_disk {
    struct sim_clock *clock;
    struct prng *prng;
    uint64_t sync_max_us;   /* longest duration of a sync */
    uint64_t hung_until_us; /* no sync completes before this time */

    struct service_disk *next; /* in the list of disks with an open file */
    struct spool_file *file;   /* NULL: not open */
    struct strbuf bytes;
    size_t synced_size;
    uint64_t sync_end_us;   /* of the sync in progress; 0: there is none */
    struct strbuf survivor; /* the file after a crash, while its process is shut down */
    size_t survivor_synced_size;
};

/* Opens the real spool on the disk. */
struct spool *service_disk_open_spool(struct service_disk *disk, struct replica *replica);
/* The process dies. What its spool writes until service_disk_close_spool() is discarded. */
void service_disk_crash(struct service_disk *disk, bool is_power_cut);
/* Frees the spool of the crashed process. */
void service_disk_close_spool(struct service_disk *disk, struct spool *spool);

/* The number of messages in the file. */
size_t service_disk_count(const struct service_disk *disk);
void service_disk_done(struct service_disk *disk);
