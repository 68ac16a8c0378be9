/* SPDX-License-Identifier: Apache-2.0 */
/* Commits the read positions that clients report in messages (read_conversation.h). A worker
 * collects them, so that a marker costs no commit of its own. They are lost if the node fails
 * meanwhile, or if the proposal does; the conversation then still shows as unread.
 *
 * Threads: the worker's. */
#pragma once

#include <stddef.h>

#include "base/event/wheel.h"
#include "base/util/arena.h"
#include "base/util/span.h"

struct im_worker;
struct session;

enum {
    POSITION_BATCH_MAX = 128,
    POSITION_BATCH_SHARED_MS = 200, /* the longest delay if the user has another session */
    POSITION_BATCH_ALONE_MS = 5000,
};

/* Zeroed is ready. */
struct position_batch {
    struct arena arena;
    struct position_batch_item {
        char *user, *with;
        struct span payload;
        uint64_t number;
    } *items;
    size_t count;
    struct wheel_timer timer;
    uint64_t due_ms;
};

/* with: the item's ID. number: the position in its payload, or 0 if that is not known. */
void position_batch_add(struct session *s, struct span with, struct span payload,
                        uint64_t number);

/* Proposes what has been collected, and frees it. */
void position_batch_flush(struct im_worker *w);
