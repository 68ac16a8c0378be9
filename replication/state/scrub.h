/* SPDX-License-Identifier: Apache-2.0 */
/* Scrub: rereads every table file of the state from the disk and verifies its checksums, so
 * that damage in rarely read data is found while an intact copy exists (statedb_damage.h).
 *
 * A pass reads the files in the order of their numbers, at a limited rate. It begins a day
 * after the previous one began, or as soon as that has ended. DATA_DIR/scrub records the
 * position, so a pass resumes after a restart.
 *
 * Threads: it has its own; the functions are for one other thread. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct scrub;
struct statedb_view;

struct scrub_status {
    bool is_running;
    uint64_t size, verified_size; /* bytes of the running or last pass */
    uint64_t finished_us;         /* end of the last complete pass; 0: none */
};

/* Both arguments are borrowed. rate: bytes per second, above 0. */
int scrub_open(const struct statedb_view *state, const char *data_dir, uint64_t rate,
               struct scrub **ret_scrub);
void scrub_close(struct scrub *s); /* waits for the thread; NULL is fine */

void scrub_set_rate(struct scrub *s, uint64_t rate);
void scrub_start(struct scrub *s); /* a new pass, now */
void scrub_get_status(const struct scrub *s, struct scrub_status *ret_status);
