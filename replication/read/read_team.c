/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_team.h"

#include "base/util/cleanup.h"
#include "replication/read/read_core.h"
#include "replication/state/keyspace.h"

struct team_caller {
    read_team_fn each;
    read_team_name_fn each_name;
    void *arg;
};

int read_team(const struct statedb_view *view, const char *name, Store__TeamRow **ret_row)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    keyspace_team(&key, KEYSPACE_GROUP, span_text(name));
    return read_row(view, KEYSPACE_CLUSTER, &key, &store__team_row__descriptor, ret_row);
}

/* Extends a key prefix to the first key after the row named `after`. */
static void team_begin_after(struct strbuf *key, struct span after)
{
    if (span_is_none(after))
        return;
    strbuf_add(key, after);
    strbuf_add(key, SPAN("\0\0"));
}

static int team_found(struct span key, ProtobufCMessage *row, void *arg)
{
    const struct team_caller *c = arg;
    const struct span name = span_from(keyspace_text_at(key, 0), 1); /* after the type byte */
    return c->each(name, (const Store__TeamRow *)row, c->arg);
}

int read_team_list(const struct statedb_view *view, struct span after, read_team_fn each,
                   void *arg)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    struct team_caller c = {.each = each, .arg = arg};

    keyspace_team(&key, KEYSPACE_GROUP, SPAN(""));
    const size_t prefix_size = --key.size; /* drop the name's NUL */
    team_begin_after(&key, after);
    return read_walk(view, KEYSPACE_CLUSTER, &key, prefix_size, &store__team_row__descriptor,
                     team_found, &c);
}

static int team_user_found(struct span key, ProtobufCMessage *row, void *arg)
{
    const struct team_caller *c = arg;
    (void)row;
    return c->each_name(span_from(keyspace_text_at(key, 1), 1), c->arg);
}

int read_team_users(const struct statedb_view *view, const char *team, struct span after,
                    read_team_name_fn each, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    struct team_caller c = {.each_name = each, .arg = arg};

    keyspace_text(&key, KEYSPACE_GROUP, span_text(team));
    strbuf_add_byte(&key, KEYSPACE_MENTION_TEAM);
    const size_t prefix_size = key.size;
    team_begin_after(&key, after);
    return read_walk(view, KEYSPACE_MENTIONS, &key, prefix_size, NULL, team_user_found, &c);
}

int read_team_rooms(const struct statedb_view *view, const char *team, read_team_name_fn each,
                    void *arg)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    struct team_caller c = {.each_name = each, .arg = arg};

    keyspace_text(&key, KEYSPACE_GROUP, span_text(team));
    strbuf_add_byte(&key, KEYSPACE_MENTION_TEAM_ROOM);
    return read_walk(view, KEYSPACE_MENTIONS, &key, key.size, NULL, team_user_found, &c);
}

int read_team_of(const struct statedb_view *view, struct span user, read_team_name_fn each,
                 void *arg)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    Store__CountersRow *row = NULL;

    keyspace_text(&key, KEYSPACE_GROUP, user);
    const int rc =
        read_row(view, KEYSPACE_COUNTERS, &key, &store__counters_row__descriptor, &row);
    for (size_t i = 0; rc == 1 && i < row->n_teams; i++)
        if (!each(span_text(row->teams[i]), arg))
            break;
    store__counters_row__free_unpacked(row, NULL);
    return rc < 0 ? rc : 0;
}
