/* SPDX-License-Identifier: Apache-2.0 */
/* The rooms of this cluster that a user's lists and searches show: the public ones, and the
 * hidden ones of the user's teams. They come from a summary (statedb_summary.h).
 *
 * Threads: any. */
#pragma once

#include "base/util/span.h"
#include "proto/xmpp/muc/channel_search.h"

struct statedb_view;

/* The texts are borrowed until the callback returns. */
struct muc_listing_room {
    struct channel_search_item item;
    bool is_persistent;
};

/* Calls each() for the rooms after an address (SPAN_NONE: from the first), in byte order, until
 * it returns false. Returns 0 or a storage error. */
int muc_listing_each(const struct statedb_view *view, struct span user, struct span after,
                     bool (*each)(const struct muc_listing_room *room, void *arg), void *arg);
