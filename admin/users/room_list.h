/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the rooms of a page of RoomService/List. Those of a user or a team come from the stored
 * indexes, and all others from a summary (statedb_summary.h). Threads: any. */
#pragma once

#include <stdint.h>

#include "base/util/arena.h"
#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct statedb_view;

struct room_list_query {
    const struct statedb_view *view;
    const char *user;   /* only those where the user has an affiliation or a session; or NULL */
    const char *team;   /* only those of this team, spelled as it is stored; or NULL */
    const char *search; /* a part of the address or the name */
    struct span after;
    size_t max;
};

struct room_list_entry {
    char *address;
    Store__RoomAffiliation affiliation; /* these two are the user's */
    bool is_present;
};

struct room_list_page {
    struct room_list_entry *entries; /* by address */
    size_t count;
    bool has_more;
    uint32_t total; /* on all pages */
};

/* The page lives in the arena. Returns 0 or a storage error. */
int room_list_find(const struct room_list_query *query, struct arena *arena,
                   struct room_list_page *ret_page);
