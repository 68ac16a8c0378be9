/* SPDX-License-Identifier: Apache-2.0 */
/* Whose an uploaded file is (upload_store.proto). A file whose slot was granted below command
 * level 3, or by a peer, has no owner here.
 *
 * A row that cannot be read counts as absent; the replica stops the node on storage errors.
 * Threads: any. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

struct statedb_view;

enum read_upload_state {
    READ_UPLOAD_VALID,
    READ_UPLOAD_REVOKED, /* its slot takes no file: the user was disabled or removed */
    READ_UPLOAD_ERASED,  /* and the file is not served, but deleted unless a hold keeps it */
};
enum read_upload_state read_upload_state(const struct statedb_view *view, struct span id);

/* The log index at which a user with uploads was last erased; 0: never. */
uint64_t read_upload_erasure(const struct statedb_view *view);
