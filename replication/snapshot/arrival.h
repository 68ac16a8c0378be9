/* SPDX-License-Identifier: Apache-2.0 */
/* Receives another node's checkpoint (checkpoint.h) in chunks.
 *
 *   DATA_DIR/pull/manifest    what is being received
 *                 part        the current file
 *                 state/      complete files, verified and on disk
 *
 * After a crash, arrival_open() with the same manifest resumes after the last stored byte;
 * another manifest starts over. A file with a wrong hash is received again. The result becomes
 * DATA_DIR/statedb-INDEX (stateplace.h).
 *
 * Threads: any, one at a time; all calls block on the disk. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/util/strbuf.h"
#include "presenced/store/v1/checkpoint.pb-c.h"

struct arrival;
struct statebase;

/* Returns 0; ERR_PROTOCOL or ERR_TOO_BIG (the manifest), ERR_NO_SPACE when less than free_min
 * bytes would be left, ERR_STORAGE. */
int arrival_open(const char *data_dir, struct span manifest, uint64_t free_min,
                 struct arrival **ret_arrival);

/* Keeps what was received. NULL is fine. */
void arrival_close(struct arrival *in);

const Store__Checkpoint *arrival_checkpoint(const struct arrival *in);
/* After completion: passes ownership to the caller; the arrival can then only be closed. */
Store__Checkpoint *arrival_take_checkpoint(struct arrival *in);
uint64_t arrival_received(const struct arrival *in); /* bytes, of checkpoint_size() */

/* The next chunk to request; false if all have arrived. */
bool arrival_next(const struct arrival *in, uint32_t *ret_file, uint64_t *ret_offset);

/* Stores that chunk. ERR_CORRUPT if the chunk or its file fails its checksum: request again
 * what arrival_next() returns. ERR_PROTOCOL: wrong size. ERR_STORAGE. */
int arrival_take(struct arrival *in, struct span bytes, uint32_t crc);

/* After the last chunk: opens the database and verifies it against the manifest. Returns 0 and
 * the database in its final directory; or ERR_EXISTS (this process already has it), ERR_CORRUPT
 * (the files are deleted) or ERR_STORAGE, and why. */
int arrival_finish(struct arrival *in, struct statebase **ret_base, struct strbuf *why);
