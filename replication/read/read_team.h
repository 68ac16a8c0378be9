/* SPDX-License-Identifier: Apache-2.0 */
/* Reads teams and their members. Ownership, threads and errors as in read.h. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct statedb_view;

int read_team(const struct statedb_view *view, const char *name, Store__TeamRow **ret_row);

/* Teams after a name (SPAN_NONE: from the first), in byte order. */
typedef bool (*read_team_fn)(struct span name, const Store__TeamRow *row, void *arg);
int read_team_list(const struct statedb_view *view, struct span after, read_team_fn each,
                   void *arg);

/* Users of a team after a name (SPAN_NONE: from the first), in byte order. */
typedef bool (*read_team_name_fn)(struct span name, void *arg);
int read_team_users(const struct statedb_view *view, const char *team, struct span after,
                    read_team_name_fn each, void *arg);

/* The rooms that have the team as a member, in byte order. */
int read_team_rooms(const struct statedb_view *view, const char *team, read_team_name_fn each,
                    void *arg);

/* The teams of a user. */
int read_team_of(const struct statedb_view *view, struct span user, read_team_name_fn each,
                 void *arg);
