/* SPDX-License-Identifier: Apache-2.0 */
/* The scrub of uploaded files (file_store.h): rereads each from the disk, and sets it aside if
 * it does not match its checksum. DATA/uploads/.scrub records the folder, so a pass resumes
 * after a restart.
 *
 * Threads: any, one at a time. The calls block on the disk. */
#pragma once

#include "cluster/transfer/file_store.h"

struct file_scrub {
    const char *data_dir; /* borrowed */
    bool is_running;
    uint64_t size, verified_size; /* bytes of the running or last pass */

    bool is_measured;
    unsigned folder;       /* the next one to list */
    struct strbuf entries; /* of the current one */
    size_t entry_at;
    uint64_t offset; /* in the current file */
    uint32_t crc;
};

void file_scrub_init(struct file_scrub *s, const char *data_dir);
void file_scrub_done(struct file_scrub *s);

/* Starts a pass from the first file. */
void file_scrub_start(struct file_scrub *s);

/* Continues the running pass. Returns the bytes that it has read, at most 2 MiB. */
uint64_t file_scrub_step(struct file_scrub *s);
