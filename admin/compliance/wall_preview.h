/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the contacts and rooms that a new wall would affect. It reads the rosters of both teams
 * and all rooms, so it takes seconds in a large cluster. Threads: any but an event loop. */
#pragma once

#include "base/util/arena.h"
#include "presenced/admin/v1/wall.pb-c.h"
#include "presenced/store/v1/store.pb-c.h"
#include "replication/read/read_wall.h"

struct statedb_view;

enum { WALL_PREVIEW_LISTED_MAX = 100 };

/* Returns 0 or a storage error. The result lives in the arena. */
int wall_preview_read(const struct statedb_view *view, const Store__Wall *wall,
                      struct arena *arena, Admin__WallEffect *ret_effect);

/* The team or the domains on a side, for people. */
char *wall_preview_side_text(const Store__Wall *wall, enum read_wall_side side,
                             struct arena *arena);
