/* SPDX-License-Identifier: Apache-2.0 */
/* The settings that have no effect until every node has a command level, such as during a trial
 * upgrade. Threads: any. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/arena.h"

struct statedb_view;

struct setting_level {
    const char *name;
    uint32_t level;
    const char *idle_value; /* how the cluster behaves below that level */
};

/* NULL after the last. */
const struct setting_level *setting_level_at(size_t n);

/* A sentence that says why this value has no effect yet, or NULL if it has. */
char *setting_level_explain(const struct statedb_view *view, const char *name,
                            const char *value, struct arena *arena);

/* The same for the value that is set. */
char *setting_level_explain_stored(const struct statedb_view *view, const char *name,
                                   struct arena *arena);

/* The same for a setting that is not set, and whose default has changed. */
char *setting_level_explain_default(const struct statedb_view *view, const char *name,
                                    struct arena *arena);
