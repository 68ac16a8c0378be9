/* SPDX-License-Identifier: Apache-2.0 */
/* Checkpoint: a Raft snapshot as the state's files at one log index plus a manifest
 * (Store__Checkpoint), for another node or a backup. checkpoint_reader.h reads it, and
 * checkpoint_receive.h is the receiver.
 *
 * A manifest is made without reading the files: each file's SHA-256 is computed during the
 * transfer and follows its content. Release 0.2 and older need a *hashed* manifest, which
 * lists the hashes.
 *
 * A manifest may be too large for one message. Its *reference* is small, and describes a
 * checkpoint that is transferred as a single file: the manifest followed by all files.
 *
 * Files are requested by position, never by name, so nothing else can be read. The id is the
 * hash of the manifest or reference: nodes with equal states have different files.
 *
 * Threads: any; file access blocks. Errors: ERR_STORAGE, and those named. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"
#include "presenced/store/v1/checkpoint.pb-c.h"

enum {
    CHECKPOINT_CHUNK_MAX = 1 << 20,      /* bytes */
    CHECKPOINT_MANIFEST_MAX = 128 << 20, /* bytes; 40 to 60 per file */
    CHECKPOINT_FILES_MAX = 1 << 21,      /* a larger database is refused */
    CHECKPOINT_NAME_MAX = 63,
    CHECKPOINT_HASH_SIZE = 32,
    CHECKPOINT_IDENTITY_SIZE = 16,
};

/* Writes the manifest of the files in a directory. about has the state's fields and no files.
 * node_id: this node. */
int checkpoint_list(const char *dir, const Store__Checkpoint *about, uint64_t node_id,
                    struct strbuf *ret_manifest);

/* Reads a file of a parsed checkpoint_list() and stores its hash in the entry. Once that is
 * done for all files, checkpoint_format() gives a hashed manifest. */
int checkpoint_hash_file(const char *dir, Store__CheckpointFile *file);

/* Replaces the content of ret_manifest. */
void checkpoint_format(const Store__Checkpoint *c, struct strbuf *ret_manifest);

/* Returns 0 and a manifest to free with checkpoint_free(); or ERR_PROTOCOL, ERR_TOO_BIG. An
 * accepted manifest has plain, distinct file names, a hash for each file or room for one after
 * its content, and a valid membership. A reference is not accepted. */
int checkpoint_parse(struct span manifest, Store__Checkpoint **ret_checkpoint);
void checkpoint_free(Store__Checkpoint *c); /* NULL is fine */

uint64_t checkpoint_id(struct span manifest);
uint64_t checkpoint_size(const Store__Checkpoint *c); /* bytes to transfer for all files */
/* The size of a file on disk. */
uint64_t checkpoint_content_size(const Store__CheckpointFile *file);

/* ---- References -------------------------------------------------------------------------- */

struct checkpoint_reference {
    uint64_t manifest_size, size; /* bytes of the manifest, and of the whole stream */
    uint8_t manifest_hash[CHECKPOINT_HASH_SIZE];
};

/* Writes the reference to a manifest. files_size: its checkpoint_size(). */
void checkpoint_reference(struct span manifest, uint64_t files_size,
                          struct strbuf *ret_reference);

/* Whether the bytes are a valid reference. */
bool checkpoint_parse_reference(struct span bytes, struct checkpoint_reference *ret_reference);

/* Whether this is the manifest that the reference stands for. */
bool checkpoint_is_referenced(const struct checkpoint_reference *reference,
                              struct span manifest);
