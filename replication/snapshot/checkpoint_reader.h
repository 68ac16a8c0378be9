/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the files of a checkpoint (checkpoint.h) in chunks, and computes the hashes that follow
 * their contents. Reading a file in order reads each byte once. Any other offset makes the
 * reader hash the file up to there.
 *
 * Threads: any, one at a time; reads block on the disk. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"
#include "presenced/store/v1/checkpoint.pb-c.h"

struct checkpoint_reader;
struct statedb_view;

/* c is the parsed manifest. All arguments are borrowed until the reader is freed. */
struct checkpoint_reader *checkpoint_reader_new(const char *dir, const Store__Checkpoint *c,
                                                struct span manifest);
void checkpoint_reader_free(struct checkpoint_reader *r); /* NULL is fine */

/* Makes the reader verify each table file before its first byte is read. After damage, which is
 * recorded in this state if it still has the file, all reads return ERR_CORRUPT. */
void checkpoint_reader_verify(struct checkpoint_reader *r, const struct statedb_view *state);
bool checkpoint_reader_is_damaged(const struct checkpoint_reader *r); /* at any time */

/* Reads 1 to size_max bytes of a file, replacing the content of ret_bytes. ERR_INVALID if the
 * file or offset is out of range, ERR_NOT_FOUND if the checkpoint was removed, ERR_STORAGE. */
int checkpoint_reader_file(struct checkpoint_reader *r, uint32_t file, uint64_t offset,
                           size_t size_max, struct strbuf *ret_bytes);

/* The same for the stream of the checkpoint's reference. A chunk may span several files. */
int checkpoint_reader_stream(struct checkpoint_reader *r, uint64_t offset, size_t size_max,
                             struct strbuf *ret_bytes);
