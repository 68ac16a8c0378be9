/* SPDX-License-Identifier: Apache-2.0 */
/* Checkpoint: a Raft snapshot as the state's files at one log index plus a manifest
 * (Store__Checkpoint), for transfer to another node. checkpoint_receive.h is the receiver.
 *
 * Files are requested by position in the manifest, never by name, so nothing else can be read.
 * The checkpoint's id is the hash of the manifest: nodes with equal states have different
 * files.
 *
 * Threads: any; file access blocks. Errors: ERR_STORAGE, and those named. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"
#include "presenced/store/v1/checkpoint.pb-c.h"

enum {
    CHECKPOINT_CHUNK_MAX = 1 << 20,    /* bytes */
    CHECKPOINT_MANIFEST_MAX = 4 << 20, /* bytes; about 60 per file */
    CHECKPOINT_FILES_MAX = 1 << 15,    /* a larger database is refused */
    CHECKPOINT_NAME_MAX = 63,
    CHECKPOINT_HASH_SIZE = 32,
};

/* Writes the manifest of the files in a directory. about has all other fields and no files. */
int checkpoint_describe(const char *dir, const Store__Checkpoint *about,
                        struct strbuf *ret_manifest);

/* Returns 0 and a manifest to free with checkpoint_free(); or ERR_PROTOCOL, ERR_TOO_BIG. An
 * accepted manifest has plain, distinct file names, complete hashes and a valid membership. */
int checkpoint_parse(struct span manifest, Store__Checkpoint **ret_checkpoint);
void checkpoint_free(Store__Checkpoint *c); /* NULL is fine */

uint64_t checkpoint_id(struct span manifest);
uint64_t checkpoint_size(const Store__Checkpoint *c); /* bytes of all files */

/* Reads up to CHECKPOINT_CHUNK_MAX bytes of a file; ret_crc is their CRC-32C. ERR_INVALID if
 * the file or offset is out of range, ERR_NOT_FOUND if the checkpoint was removed. */
int checkpoint_read(const char *dir, const Store__Checkpoint *c, uint32_t file, uint64_t offset,
                    struct strbuf *ret_bytes, uint32_t *ret_crc);
