/* SPDX-License-Identifier: Apache-2.0 */
/* Defaults that have no effect until every node has a command level, such as during a trial
 * upgrade. Threads: any. */
#pragma once

#include "base/util/arena.h"

struct statedb_view;

/* For a setting that is not set: a sentence that names its former default and the nodes that
 * keep it in force. NULL if the present default applies. */
char *setting_level_explain_default(const struct statedb_view *view, const char *name,
                                    struct arena *arena);
