/* SPDX-License-Identifier: Apache-2.0 */
/* Fetches an uploaded file from another node or a peer cluster into local storage
 * (file_store.h), in chunks. Concurrent requests for one file share the transfer.
 *
 * Threads: the loop of the shared context. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/list.h"
#include "base/util/span.h"
#include "cluster/link/node_call.h"

struct file_pull;
struct loop;

enum {
    FILE_PULL_MAX = 64,         /* concurrent transfers */
    FILE_PULL_SOURCES_MAX = 64, /* nodes tried in turn */
    FILE_PULL_PIECE_SIZE = 512 * 1024,
    FILE_PULL_PIECE_MS = 20000,
    FILE_PULL_RATE = 64 << 20, /* bytes per second that reading ahead aims at */
};

/* Shared context; its pointers are borrowed for its lifetime. */
struct file_pull_shared {
    struct loop *loop;
    /* Sends a FileRequest to a source. done gets a FilePiece or an error, exactly once. */
    void (*read)(struct file_pull_shared *shared, uint64_t source,
                 const ProtobufCMessage *request, node_call_done_fn done, void *arg);
    const char *data_dir;
    uint64_t ahead_max; /* bytes that all transfers read ahead together (read_ahead.h) */
    SLIST_HEAD(, file_pull) running;
    size_t count;
};

/* Whether a source that failed in this way may have the file nevertheless. */
static inline bool file_pull_is_unanswered(enum rpc_status status)
{
    return status == RPC_STATUS_UNAVAILABLE || status == RPC_STATUS_DEADLINE_EXCEEDED ||
           status == RPC_STATUS_RESOURCE_EXHAUSTED;
}

/* rc 0: the file is here; ERR_NOT_FOUND: no source has it; ERR_CLOSED: none of those that
 * answered has it; ERR_CORRUPT: only damaged copies exist; or a disk error. */
typedef void (*file_pull_done_fn)(int rc, void *arg);

/* Tries the sources in order. done is called once, never synchronously. ERR_FULL: too many
 * transfers; done is not called. */
int file_pull_start(struct file_pull_shared *shared, struct span id, const uint64_t *sources,
                    size_t source_count, file_pull_done_fn done, void *arg);
