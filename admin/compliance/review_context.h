/* SPDX-License-Identifier: Apache-2.0 */
/* Finds a reviewed message, and its conversation, in the archives. Results live in the arena.
 * Functions return 0 or an error. Threads: any. */
#pragma once

#include "base/util/arena.h"
#include "presenced/admin/v1/review.pb-c.h"
#include "presenced/store/v1/store.pb-c.h"

struct statedb_view;

struct review_context {
    const struct statedb_view *view;
    struct arena *arena;
    uint64_t id;
    const Store__ReviewRow *row;
};

/* The payload that an archive shows an auditor; empty if there is none. */
int review_context_archived(const struct review_context *c, struct span *ret_payload);

/* Sets `before` and `after`. */
int review_context_add(const struct review_context *c, Admin__Review *review);

/* The message and its corrections; for a correction, also its original. It waits for the
 * archive's index, so not on a loop. */
int review_context_removal(const struct review_context *c, Store__ReviewRemoval *ret_removal);
