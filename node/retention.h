/* SPDX-License-Identifier: Apache-2.0 */
/* Archive retention job: deletes messages older than archive.days from all archives, then
 * handles users and rooms with a different policy, and then the compliance record. It works in
 * bounded steps so that chat continues.
 *
 * Only the leader proposes. A refused step is retried in the next run. With a grace period, a
 * run first marks what is hidden, and deletes only what has been hidden for that long
 * (read_expiry.h). A run that has deleted anything is logged and audited.
 *
 * Threads: the loop it is opened on. */
#pragma once

#include <stdint.h>

struct loop;
struct replica;
struct retention;

struct retention_config {
    struct loop *loop;
    struct replica *replica;  /* borrowed for the job's lifetime */
    const char *node;         /* the same; its name, for the audit trail */
    uint64_t first_ms;        /* delay before the first run, to let logins go first */
    uint64_t (*now_us)(void); /* the time by which messages expire */
};

/* Starts the job. Each run begins an hour after the previous one ends, or a minute after it
 * while the disk is in its reserve. With a grace period, a changed policy starts one too. */
struct retention *retention_open(const struct retention_config *config);

/* Starts no further step. After the current one is answered, calls closed() in a later loop
 * iteration and frees the job. If r is NULL, closed() is called at once. */
void retention_close(struct retention *r, void (*closed)(void *arg), void *arg);
