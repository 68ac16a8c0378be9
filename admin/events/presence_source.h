/* SPDX-License-Identifier: Apache-2.0 */
/* The node's presence, as a colleague without a subscription sees it. node/admin_hub.c
 * implements it. Users are prepared bare addresses. A state is NULL if a peer has not given it.
 *
 * Threads: the admin loop. Get the source from admin_hooks.presence for each use. */
#pragma once

#include <stddef.h>

#include "base/util/span.h"

struct presence_state;

enum { PRESENCE_SOURCE_WATCH_MS = 90000 };

struct presence_source_query {
    const char *const *users; /* at least one; borrowed until done() */
    size_t count;
    /* Called once, asynchronously. The states are borrowed. NULL: the node is stopping. */
    void (*done)(void *arg, struct presence_state *const *states);
    void *arg;
};

/* The state is borrowed, and may be the same as before. */
typedef void (*presence_source_fn)(void *arg, struct span user, struct presence_state *state,
                                   bool is_remote);

struct presence_source {
    void (*read)(struct presence_source *source, const struct presence_source_query *query);
    /* Reports the local users who are online, and then each change. NULL stops that. */
    void (*follow)(struct presence_source *source, presence_source_fn changed, void *arg);
    /* Also reports a peer's user: now, and for at least PRESENCE_SOURCE_WATCH_MS. */
    void (*watch)(struct presence_source *source, struct span user);
};
