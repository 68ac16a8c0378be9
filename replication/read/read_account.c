/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_account.h"

#include "base/util/cleanup.h"
#include "replication/read/policy_change.h"
#include "replication/read/policy_precedence.h"
#include "replication/read/read_core.h"
#include "replication/read/read_room.h"
#include "replication/read/read_team.h"
#include "replication/state/keyspace.h"

struct read_account_policies read_account_policies_open(const struct statedb_view *view,
                                                        struct span after, int *ret_rc)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    keyspace_text(&key, KEYSPACE_GROUP, SPAN(""));
    strbuf_add_byte(&key, KEYSPACE_MENTION_POLICY);
    const size_t prefix_size = key.size;
    if (!span_is_none(after)) {
        strbuf_add(&key, after);
        strbuf_add(&key, SPAN("\0\0")); /* the first key after it */
    }
    return (struct read_account_policies){
        .cursor = read_cursor_from(view, KEYSPACE_MENTIONS, &key, prefix_size, ret_rc)};
}

bool read_account_policies_next(struct read_account_policies *it)
{
    if (!read_cursor_next(&it->cursor))
        return false;
    it->address = read_tagged_text(it->cursor.key, 1);
    return true;
}

int read_account_is_exception(const struct statedb_view *view, struct span owner)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    READ_OWNED Store__CountersRow *user = NULL;
    READ_OWNED Store__RoomRow *room = NULL;

    keyspace_text(&key, KEYSPACE_GROUP, owner);
    int rc = READ_ROW(view, KEYSPACE_COUNTERS, &key, store__counters_row, &user);
    if (rc == 1 && user->policy)
        return policy_change_retention(user->policy).kind !=
                   STORE__ARCHIVE_POLICY__KIND__STANDARD ||
               user->n_earlier > 0 || user->purged_us > 0;
    if (rc >= 0)
        rc = read_room(view, owner, &room);
    if (rc != 1)
        return rc;
    return policy_change_retention(room->archive).kind !=
               STORE__ARCHIVE_POLICY__KIND__STANDARD ||
           room->purged_us > 0;
}

static void note_weigh(const Store__ArchivePolicy *policy, bool is_own, uint64_t *weight,
                       Store__ArchivePolicy *ret_policy)
{
    const uint64_t other = policy_precedence_weight(policy, is_own);
    if (other <= *weight)
        return;
    *weight = other;
    ret_policy->kind = policy->kind;
    ret_policy->days = policy->days;
}

static int account_read_policy(const struct statedb_view *view, struct span user,
                               bool with_holds, Store__ArchivePolicy *ret_policy)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    READ_OWNED Store__CountersRow *row = NULL;

    store__archive_policy__init(ret_policy);
    keyspace_text(&key, KEYSPACE_GROUP, user);
    const int rc = READ_ROW(view, KEYSPACE_COUNTERS, &key, store__counters_row, &row);
    if (rc != 1)
        return rc;
    uint64_t weight = 0;
    Store__ArchivePolicy retention = policy_change_retention(row->policy);
    note_weigh(with_holds ? row->policy : &retention, true, &weight, ret_policy);
    for (size_t i = 0; i < row->n_teams; i++) {
        READ_OWNED Store__TeamRow *team = NULL;
        const int found = read_team(view, row->teams[i], &team);
        if (found < 0)
            return found;
        if (!team)
            continue;
        retention = policy_change_retention(team->archive);
        note_weigh(with_holds ? team->archive : &retention, false, &weight, ret_policy);
    }
    return 1;
}

int read_account_policy(const struct statedb_view *view, struct span user,
                        Store__ArchivePolicy *ret_policy)
{
    return account_read_policy(view, user, true, ret_policy);
}

int read_account_retention(const struct statedb_view *view, struct span user,
                           Store__ArchivePolicy *ret_policy)
{
    return account_read_policy(view, user, false, ret_policy);
}

int read_account_announcement(const struct statedb_view *view, Store__Announce__Kind kind,
                              Store__AnnouncementRow **ret_row)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    keyspace_announcement(&key, KEYSPACE_GROUP, kind);
    return READ_ROW(view, KEYSPACE_CLUSTER, &key, store__announcement_row, ret_row);
}

struct read_account_announcements
read_account_announcements_open(const struct statedb_view *view, int *ret_rc)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    keyspace_cluster(&key, KEYSPACE_GROUP, KEYSPACE_CLUSTER_ANNOUNCEMENT);
    return (struct read_account_announcements){
        .cursor = read_cursor_prefix(view, KEYSPACE_CLUSTER, &key, ret_rc)};
}

bool read_account_announcements_next(struct read_account_announcements *it)
{
    it->row = READ_NEXT(&it->cursor, store__announcement_row);
    return it->row != NULL;
}
