/* SPDX-License-Identifier: Apache-2.0 */
/* Reports the moves of users between peer clusters (apply_move.h), for the API and for
 * `presencectl check`.
 *
 * Results live in the arena. Threads: any. */
#pragma once

#include "base/util/arena.h"
#include "presenced/admin/v1/peering_admin.pb-c.h"

struct check_report;
struct statedb_view;

/* The text for a reason code of the store or the peer. */
const char *peer_move_refusal(const char *reason);

/* The user's last move, or NULL. */
Admin__UserMove *peer_move_get(const struct statedb_view *view, struct span user,
                               struct arena *arena);

/* A warning that names the pubsub nodes which a move of the user deletes, or "". */
char *peer_move_pubsub_warning(const struct statedb_view *view, const char *default_domain,
                               const char *user, struct arena *arena);

/* A page of the pending moves and the lost users. */
Admin__UserMoveList *peer_move_list(const struct statedb_view *view, struct span after,
                                    size_t max, struct arena *arena);

void peer_move_check(struct check_report *c);
