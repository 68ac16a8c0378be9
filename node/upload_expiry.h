/* SPDX-License-Identifier: Apache-2.0 */
/* Upload expiry job: deletes files that have expired (read_expiry.h), erased ones
 * (read_upload.h), and the remains of interrupted uploads. It spares the files of the
 * compliance record and of archives on hold. Each node cleans its own file store
 * (cluster/transfer/file_store.h). In a cluster with peers, the job also marks expired files as
 * erased, so that the peers delete their copies.
 *
 * Threads: the loop it is opened on; disk access runs on a file thread. */
#pragma once

#include <stdint.h>

struct upload_expiry;
struct loop;
struct replica;

struct upload_expiry_config {
    struct loop *loop;
    struct replica *replica; /* this and the texts are borrowed for the job's lifetime */
    const char *data_dir;
    const char *node;         /* its name, for the audit trail */
    uint64_t first_ms;        /* delay before the first run */
    uint64_t (*now_us)(void); /* the time by which files expire */
};

/* Starts the job. Each run begins an hour after the previous one ends, or soon after an
 * erasure. */
struct upload_expiry *upload_expiry_open(const struct upload_expiry_config *config);

/* Calls closed() once nothing is in progress and the job is freed; at once if f is NULL. */
void upload_expiry_close(struct upload_expiry *f, void (*closed)(void *arg), void *arg);
