/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_contact_group.h"

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "replication/read/read_core.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_scan.h"

/* The Raft group, an empty text, the table and the ID. */
enum { GROUP_PREFIX_SIZE = sizeof(uint32_t) + 2 + sizeof(uint64_t) };

void read_contact_group_key(struct strbuf *key, enum keyspace_contact_group table, uint64_t id,
                            struct span user)
{
    keyspace_text(key, KEYSPACE_GROUP, SPAN(""));
    strbuf_add_byte(key, (char)table);
    strbuf_add_u64be(key, id);
    if (span_is_none(user))
        return;
    strbuf_add(key, user);
    strbuf_add_byte(key, '\0');
}

struct span read_contact_group_key_user(struct span key)
{
    return span_from(span_first(key, key.size - 1), GROUP_PREFIX_SIZE);
}

void read_contact_group_name_key(struct strbuf *key, struct span name, uint64_t id)
{
    keyspace_text(key, KEYSPACE_GROUP, SPAN(""));
    strbuf_add_byte(key, KEYSPACE_CONTACT_GROUP_NAMES);
    for (size_t i = 0; i < name.size; i++) {
        const char c = name.ptr[i];
        strbuf_add_byte(key, (char)(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c));
    }
    if (!id)
        return;
    strbuf_add_byte(key, '\0');
    strbuf_add_u64be(key, id);
}

int read_contact_group(const struct statedb_view *view, uint64_t id,
                       Store__ContactGroupRow **ret_row)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    read_contact_group_key(&key, KEYSPACE_CONTACT_GROUP_ROW, id, SPAN_NONE);
    const int rc = READ_ROW(view, KEYSPACE_MENTIONS, &key, store__contact_group_row, ret_row);
    if (rc != 1 || (*ret_row)->options)
        return rc;
    store__contact_group_row__free_unpacked(STEAL(*ret_row), NULL);
    return ERR_CORRUPT;
}

int read_contact_group_of(const struct statedb_view *view, struct span user,
                          Store__UserContactGroupsRow **ret_row)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    keyspace_pair(&key, KEYSPACE_GROUP, user, SPAN(""));
    return READ_ROW(view, KEYSPACE_ROSTER, &key, store__user_contact_groups_row, ret_row);
}

int read_contact_group_member(const struct statedb_view *view, uint64_t id, struct span member,
                              struct arena *arena, char **ret_name)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};

    read_contact_group_key(&key, KEYSPACE_CONTACT_GROUP_MEMBERS, id, member);
    const int rc = statedb_get(view, KEYSPACE_MENTIONS, strbuf_span(&key), &value);
    *ret_name = arena_text(arena, rc == 1 && value.size ? strbuf_span(&value) : SPAN(""));
    return rc;
}

int read_contact_group_users(const struct statedb_view *view, enum keyspace_contact_group table,
                             uint64_t id, read_contact_group_user_fn each, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf lower = {0}, upper = {0};
    struct statedb_scan *scan = NULL;
    struct span key, value;

    read_contact_group_key(&lower, table, id, SPAN_NONE);
    strbuf_add(&upper, strbuf_span(&lower));
    keyspace_after_prefix(&upper);
    const int rc = statedb_scan_open(view, KEYSPACE_MENTIONS, strbuf_span(&lower),
                                     strbuf_span(&upper), false, &scan);
    if (rc < 0)
        return rc;
    while (statedb_scan_next(scan, &key, &value))
        if (!each(read_contact_group_key_user(key), value.size ? value : SPAN(""), arg))
            break;
    return statedb_scan_close(scan);
}

int read_contact_group_search(const struct statedb_view *view, struct span prefix,
                              read_contact_group_fn each, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    int rc = 0;

    read_contact_group_name_key(&key, prefix, 0);
    CLEANUP(read_cursor_done)
    struct read_cursor c = read_cursor_prefix(view, KEYSPACE_MENTIONS, &key, &rc);
    while (read_cursor_next(&c)) {
        const uint64_t id = keyspace_tail_u64(c.key, sizeof(id));
        READ_OWNED Store__ContactGroupRow *row = NULL; /* stays NULL if removed meanwhile */
        if (!read_cursor_check(&c, read_contact_group(view, id, &row)) ||
            (row && !each(id, row, arg)))
            break;
    }
    return rc;
}

static bool group_is_among(uint64_t id, const uint64_t *ids, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (ids[i] == id)
            return true;
    return false;
}

bool read_contact_group_is_member(const Store__UserContactGroupsRow *groups, uint64_t id)
{
    return groups && group_is_among(id, groups->member_of, groups->n_member_of);
}

bool read_contact_group_is_watcher(const Store__UserContactGroupsRow *groups, uint64_t id)
{
    return groups && group_is_among(id, groups->added, groups->n_added);
}

bool read_contact_group_is_viewer(const Store__UserContactGroupsRow *groups, uint64_t id,
                                  const Store__ContactGroupOptions *options)
{
    return read_contact_group_is_watcher(groups, id) ||
           (options->is_shared && read_contact_group_is_member(groups, id));
}
