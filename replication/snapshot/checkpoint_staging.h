/* SPDX-License-Identifier: Apache-2.0 */
/* The directory in which a checkpoint is received (checkpoint_receive.h).
 *
 *   DATA_DIR/pull/manifest    what is being received
 *                 part-NAME   an incomplete file
 *                 state/      complete files, verified and on disk
 *
 * Every file belongs to the stored manifest, also after a crash: when the manifest is replaced,
 * the files that the new one lacks are removed first.
 *
 * Threads: any, one at a time; all calls block on the disk. Errors: ERR_STORAGE. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"
#include "presenced/store/v1/checkpoint.pb-c.h"

/* Reads the stored manifest; ret_manifest is empty if there is none. */
void checkpoint_staging_manifest(const char *data_dir, struct strbuf *ret_manifest);

/* Makes c, whose encoding is manifest, the stored manifest. Keeps the files that it shares with
 * the previous one, judged by their identities or hashes. */
int checkpoint_staging_prepare(const char *data_dir, const Store__Checkpoint *c,
                               struct span manifest);

/* These replace the content of ret_path. */
void checkpoint_staging_file_path(const char *data_dir, const char *name,
                                  struct strbuf *ret_path);
void checkpoint_staging_part_path(const char *data_dir, const char *name,
                                  struct strbuf *ret_path);

/* How many of a file's bytes need not be transferred: file->size if it is complete. */
uint64_t checkpoint_staging_stored(const char *data_dir, const Store__CheckpointFile *file);

/* Describes an interrupted transfer: the node that it came from and the bytes that have
 * arrived. Both are 0 if there is none. */
void checkpoint_staging_look(const char *data_dir, uint64_t *ret_node_id, uint64_t *ret_size);
