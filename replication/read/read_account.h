/* SPDX-License-Identifier: Apache-2.0 */
/* Reads user attributes and announcements. Ownership, threads and errors as in read.h. */
#pragma once

#include <stddef.h>

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"
#include "replication/read/read_cursor.h"

struct statedb_view;

/* Users after a name (SPAN_NONE: from the first) who have, or have had, an archive policy of
 * their own or a team. */
struct read_account_policies {
    struct read_cursor cursor;
    struct span address;
};
struct read_account_policies read_account_policies_open(const struct statedb_view *view,
                                                        struct span after, int *ret_rc);
bool read_account_policies_next(struct read_account_policies *it);
/* Whether a user or room has a retention of its own, an earlier one or a purge, without regard
 * to holds and teams. Returns 1, 0 or an error. */
int read_account_is_exception(const struct statedb_view *view, struct span owner);
/* The user's effective policy (policy_precedence.h); STANDARD if none is set. */
int read_account_policy(const struct statedb_view *view, struct span user,
                        Store__ArchivePolicy *ret_policy);
/* The same as if there were no holds. */
int read_account_retention(const struct statedb_view *view, struct span user,
                           Store__ArchivePolicy *ret_policy);

/* Of kind DAY or WELCOME. */
int read_account_announcement(const struct statedb_view *view, Store__Announce__Kind kind,
                              Store__AnnouncementRow **ret_row);

/* The last announcements of kind NOW are stored too, under READ_ACCOUNT_RECENT_BASE plus their
 * log index. This table has all kinds. */
enum { READ_ACCOUNT_RECENT_BASE = 256, READ_ACCOUNT_RECENT_MAX = 20 };
struct read_account_announcements {
    struct read_cursor cursor;
    const Store__AnnouncementRow *row;
};
struct read_account_announcements
read_account_announcements_open(const struct statedb_view *view, int *ret_rc);
bool read_account_announcements_next(struct read_account_announcements *it);
