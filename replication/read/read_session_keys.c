/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_session_keys.h"

#include "base/util/cleanup.h"

struct read_session_keys read_session_keys_open(const struct statedb_view *view, int *ret_rc)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    strbuf_add_u32be(&key, KEYSPACE_GROUP);
    return (struct read_session_keys){
        .cursor = read_cursor_prefix(view, KEYSPACE_SESSIONS_OF, &key, ret_rc)};
}

bool read_session_keys_next(struct read_session_keys *it)
{
    if (!read_cursor_next(&it->cursor))
        return false;
    it->user = keyspace_text_at(it->cursor.key, 0);
    it->id = keyspace_tail(it->cursor.key, KEYSPACE_SESSION_SIZE);
    return true;
}

int read_session_keys_ended(const struct statedb_view *view, uint64_t *ret_count)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    int rc = 0;

    strbuf_add_u32be(&key, KEYSPACE_GROUP);
    struct read_cursor cursor = read_cursor_prefix(view, KEYSPACE_ENDED, &key, &rc);
    for (*ret_count = 0; read_cursor_next(&cursor);)
        ++*ret_count;
    read_cursor_done(&cursor);
    return rc;
}
