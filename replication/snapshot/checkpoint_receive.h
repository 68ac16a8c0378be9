/* SPDX-License-Identifier: Apache-2.0 */
/* Receives another node's checkpoint (checkpoint.h) in chunks.
 *
 *   DATA_DIR/pull/manifest    what is being received
 *                 part        the current file
 *                 state/      complete files, verified and on disk
 *
 * After a crash, checkpoint_receive_open() with the same manifest resumes after the last stored
 * byte; another manifest starts over. A file with a wrong hash is received again. The result
 * becomes DATA_DIR/statedb-INDEX (statedb_dir.h).
 *
 * Threads: any, one at a time; all calls block on the disk. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/util/strbuf.h"
#include "presenced/store/v1/checkpoint.pb-c.h"

struct checkpoint_receive;
struct statedb_disk;

/* Returns 0; ERR_PROTOCOL or ERR_TOO_BIG (the manifest), ERR_NO_SPACE when less than free_min
 * bytes would be left, ERR_STORAGE. */
int checkpoint_receive_open(const char *data_dir, struct span manifest, uint64_t free_min,
                            struct checkpoint_receive **ret_arrival);

/* Leaves the received files on disk. NULL is fine. */
void checkpoint_receive_close(struct checkpoint_receive *in);

const Store__Checkpoint *checkpoint_receive_checkpoint(const struct checkpoint_receive *in);
/* After completion: passes ownership to the caller; the receiver can then only be closed. */
Store__Checkpoint *checkpoint_receive_take_checkpoint(struct checkpoint_receive *in);
uint64_t checkpoint_receive_received(
    const struct checkpoint_receive *in); /* bytes received, out of checkpoint_size() */

/* The next chunk to request; false if all have arrived. */
bool checkpoint_receive_next(const struct checkpoint_receive *in, uint32_t *ret_file,
                             uint64_t *ret_offset);

/* Stores that chunk. ERR_CORRUPT if the chunk or its file fails its checksum: request again
 * what checkpoint_receive_next() returns. ERR_PROTOCOL: wrong size. ERR_STORAGE. */
int checkpoint_receive_take(struct checkpoint_receive *in, struct span bytes, uint32_t crc);

/* After the last chunk: opens the database and verifies it against the manifest. Returns 0 and
 * the database in its final directory; or ERR_EXISTS (this process already has it), ERR_CORRUPT
 * (the files are deleted) or ERR_STORAGE, and why. */
int checkpoint_receive_finish(struct checkpoint_receive *in, struct statedb_disk **ret_base,
                              struct strbuf *why);
