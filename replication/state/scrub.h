/* SPDX-License-Identifier: Apache-2.0 */
/* Scrub: rereads every table file of the state from the disk and verifies its checksums, so
 * that damage in rarely read data is found while an intact copy exists (statedb_damage.h).
 *
 * A pass reads the files in the order of their numbers, in steps that the caller paces. Files
 * that are written meanwhile belong to the next pass. DATA_DIR/scrub records the position, so a
 * pass resumes after a restart.
 *
 * Threads: any, one at a time; all calls but the last block on the disk. */
#pragma once

#include <stdint.h>

struct scrub;
struct statedb_view;

struct scrub_status {
    bool is_running;
    uint64_t size, verified_size;   /* bytes of the running or last pass */
    uint64_t began_us, finished_us; /* of that pass; of the last complete one. 0: none */
};

/* state is borrowed. */
struct scrub *scrub_open(const struct statedb_view *state, const char *data_dir);
void scrub_close(struct scrub *s);

/* Starts a pass from the first file. */
void scrub_start(struct scrub *s);

/* Continues the running pass. Returns the bytes that it has read, at most 2 MiB. */
uint64_t scrub_step(struct scrub *s);

struct scrub_status scrub_get_status(const struct scrub *s);
