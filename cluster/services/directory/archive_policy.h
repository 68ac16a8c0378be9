/* SPDX-License-Identifier: Apache-2.0 */
/* The text form of a user's or team's archive policy, and who has one. Threads: any. */
#pragma once

#include "base/util/arena.h"
#include "presenced/admin/v1/admin.pb-c.h"
#include "presenced/store/v1/store.pb-c.h"

struct directory_index_result;
struct statedb_view;

enum { ARCHIVE_POLICY_DAYS_MAX = 36500 };

/* Formats a policy in the arena: "standard", "off", "forever", "hold", "30". */
char *archive_policy_format(struct arena *arena, const Store__ArchivePolicy *policy);

/* The inverse. Returns false for any other text. */
bool archive_policy_parse(const char *text, Store__ArchivePolicy *ret_policy);

/* A user's earlier retentions that still keep messages, without regard to holds. Returns 0 or a
 * read error. */
int archive_policy_earlier(const struct statedb_view *view, struct span user,
                           struct arena *arena, Admin__EarlierPeriod ***ret_list,
                           size_t *ret_count);

/* Fills in a user's policy, retention, earlier periods and cases. Needs the teams. */
void archive_policy_fill(const struct statedb_view *view, Admin__User *user,
                         struct arena *arena);

/* The users and rooms after an address (SPAN_NONE: all) that may have a retention of their own,
 * an earlier one or a purge. A team's retention does not count. Returns as
 * directory_index_subset(). */
int archive_policy_exceptions(const struct statedb_view *view, struct span after,
                              struct arena *arena, struct directory_index_result *ret_result);
