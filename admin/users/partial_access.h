/* SPDX-License-Identifier: Apache-2.0 */
/* Says which access has returned with a user or a room of a partial restore. Threads: any. */
#pragma once

#include "replication/apply/removal/removal_save.h"

struct statedb_view;

struct partial_access {
    char *sentences[8];
    size_t count;
};

/* Call it after the restore, because the present state decides. The texts are in the arena. */
struct partial_access partial_access_list(const struct statedb_view *view, const char *address,
                                          const struct removal *saved, struct arena *arena);
