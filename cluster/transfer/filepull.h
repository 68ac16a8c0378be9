/* SPDX-License-Identifier: Apache-2.0 */
/* Fetches an uploaded file from another node into local storage (filestore.h), in chunks.
 * Concurrent requests for one file share the transfer.
 *
 * Threads: the cluster thread. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/span.h"

struct filepull;
struct links;
struct loop;

enum {
    FILEPULL_MAX = 64,         /* concurrent transfers */
    FILEPULL_SOURCES_MAX = 64, /* nodes tried in turn */
    FILEPULL_PIECE_SIZE = 512 * 1024,
    FILEPULL_PIECE_MS = 10000,
};

/* Shared context; its pointers are borrowed for its lifetime. */
struct filepull_shared {
    struct loop *loop;
    struct links *const *links; /* points to NULL once closed */
    const char *data_dir;
    struct filepull *first;
    size_t count;
};

/* rc 0: the file is here; ERR_NOT_FOUND: no source has it; or a disk error. */
typedef void (*filepull_done_fn)(int rc, void *arg);

/* Tries the sources in order. done is called once, never synchronously. ERR_FULL: too many
 * transfers; done is not called. */
int filepull_start(struct filepull_shared *shared, struct span id, const uint64_t *sources,
                   size_t source_count, filepull_done_fn done, void *arg);
