/* SPDX-License-Identifier: Apache-2.0 */
/* Receives a checkpoint (checkpoint.h) in chunks, into the directory of checkpoint_staging.h.
 *
 * After a crash, checkpoint_receive_open() with the same manifest resumes after the last stored
 * byte. With a newer manifest of the same node, the table files that both have are kept. A file
 * with a wrong hash is received again. The result becomes DATA_DIR/statedb-INDEX
 * (statedb_dir.h).
 *
 * Threads: any, one at a time; all calls block on the disk. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"
#include "presenced/store/v1/checkpoint.pb-c.h"

struct checkpoint_receive;
struct statedb_disk;

/* Takes a manifest or a reference. Returns 0; ERR_PROTOCOL or ERR_TOO_BIG (the manifest),
 * ERR_NO_SPACE when less than free_min bytes would be left, ERR_STORAGE. */
int checkpoint_receive_open(const char *data_dir, struct span manifest, uint64_t free_min,
                            struct checkpoint_receive **ret_arrival);

/* Leaves the received files on disk. NULL is fine. */
void checkpoint_receive_close(struct checkpoint_receive *in);

/* After completion: passes ownership to the caller; the receiver can then only be closed. */
Store__Checkpoint *checkpoint_receive_take_checkpoint(struct checkpoint_receive *in);

/* Bytes of the whole transfer; those before the next chunk; and those still to be sent, which
 * leaves out the later files that are already here. */
uint64_t checkpoint_receive_size(const struct checkpoint_receive *in);
uint64_t checkpoint_receive_received(const struct checkpoint_receive *in);
uint64_t checkpoint_receive_missing(const struct checkpoint_receive *in);

/* The next chunk to request; false if all have arrived. */
bool checkpoint_receive_next(const struct checkpoint_receive *in, uint32_t *ret_file,
                             uint64_t *ret_offset);

/* Stores that chunk. ERR_CORRUPT if the chunk or its file fails its checksum: request again
 * what checkpoint_receive_next() returns. -EBADMSG: a table file arrived intact, but fails
 * its block checksums. ERR_PROTOCOL: wrong size. ERR_STORAGE. The chunk
 * that completes the manifest of a reference has the errors of checkpoint_receive_open(). */
int checkpoint_receive_take(struct checkpoint_receive *in, struct span bytes, uint32_t crc);

/* After the last chunk: opens the database and verifies it against the manifest. Returns 0 and
 * the database in its final directory; or ERR_EXISTS (this process already has it), ERR_CORRUPT
 * (the files are deleted) or ERR_STORAGE, and why. */
int checkpoint_receive_finish(struct checkpoint_receive *in, struct statedb_disk **ret_base,
                              struct strbuf *why);
