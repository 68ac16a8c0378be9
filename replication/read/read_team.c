/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_team.h"

#include "base/util/cleanup.h"
#include "replication/read/read_core.h"
#include "replication/state/keyspace.h"

int read_team(const struct statedb_view *view, const char *name, Store__TeamRow **ret_row)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    keyspace_team(&key, KEYSPACE_GROUP, span_text(name));
    return READ_ROW(view, KEYSPACE_CLUSTER, &key, store__team_row, ret_row);
}

/* Extends a key prefix to the first key after the row named `after`. */
static void team_begin_after(struct strbuf *key, struct span after)
{
    if (span_is_none(after))
        return;
    strbuf_add(key, after);
    strbuf_add(key, SPAN("\0\0"));
}

struct read_team_list read_team_list_open(const struct statedb_view *view, struct span after,
                                          int *ret_rc)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    keyspace_cluster(&key, KEYSPACE_GROUP, KEYSPACE_CLUSTER_TEAM);
    const size_t prefix_size = key.size;
    team_begin_after(&key, after);
    return (struct read_team_list){
        .cursor = read_cursor_from(view, KEYSPACE_CLUSTER, &key, prefix_size, ret_rc)};
}

bool read_team_list_next(struct read_team_list *it)
{
    it->row = READ_NEXT(&it->cursor, store__team_row);
    if (it->row)
        it->name = read_tagged_text(it->cursor.key, 0);
    return it->row != NULL;
}

struct read_team_users read_team_users_open(const struct statedb_view *view, const char *team,
                                            struct span after, int *ret_rc)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    keyspace_text(&key, KEYSPACE_GROUP, span_text(team));
    strbuf_add_byte(&key, KEYSPACE_MENTION_TEAM);
    const size_t prefix_size = key.size;
    team_begin_after(&key, after);
    return (struct read_team_users){
        .cursor = read_cursor_from(view, KEYSPACE_MENTIONS, &key, prefix_size, ret_rc)};
}

bool read_team_users_next(struct read_team_users *it)
{
    if (!read_cursor_next(&it->cursor))
        return false;
    it->user = read_tagged_text(it->cursor.key, 1);
    return true;
}

struct read_team_rooms read_team_rooms_open(const struct statedb_view *view, const char *team,
                                            int *ret_rc)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    keyspace_text(&key, KEYSPACE_GROUP, span_text(team));
    strbuf_add_byte(&key, KEYSPACE_MENTION_TEAM_ROOM);
    return (struct read_team_rooms){
        .cursor = read_cursor_prefix(view, KEYSPACE_MENTIONS, &key, ret_rc)};
}

bool read_team_rooms_next(struct read_team_rooms *it)
{
    if (!read_cursor_next(&it->cursor))
        return false;
    it->room = read_tagged_text(it->cursor.key, 1);
    return true;
}

struct read_team_of read_team_of_open(const struct statedb_view *view, struct span user,
                                      int *ret_rc)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    Store__CountersRow *row = NULL;
    struct read_cursor c = read_cursor_empty(view, ret_rc);

    keyspace_text(&key, KEYSPACE_GROUP, user);
    (void)read_cursor_check(&c,
                            READ_ROW(view, KEYSPACE_COUNTERS, &key, store__counters_row, &row));
    c.row = row ? &row->base : NULL;
    return (struct read_team_of){.cursor = c, .row = row};
}

bool read_team_of_next(struct read_team_of *it)
{
    if (!it->row || it->next == it->row->n_teams)
        return false;
    it->team = span_text(it->row->teams[it->next++]);
    return true;
}
