/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_spool.h"

#include <string.h>

#include "base/util/cleanup.h"
#include "proto/archive/stored_payload.h"
#include "replication/log/crc32c.h"
#include "replication/raft/level_past.h"
#include "replication/read/read.h"
#include "replication/read/read_core.h"
#include "replication/read/read_node.h"
#include "replication/state/keyspace.h"
#include "replication/state/statedb.h"

int read_spool_committed(const struct statedb_view *view, uint64_t node_id,
                         uint64_t *ret_sequence)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};

    keyspace_spool(&key, KEYSPACE_GROUP, node_id);
    const int rc = statedb_get(view, KEYSPACE_CLUSTER, strbuf_span(&key), &value);
    *ret_sequence = rc == 1 ? keyspace_tail_u64(strbuf_span(&value), sizeof(uint64_t)) : 0;
    return rc < 0 ? rc : 0;
}

uint64_t read_spool_refused_us(const struct statedb_view *view, struct span user)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    READ_OWNED Store__CountersRow *row = NULL;

    keyspace_text(&key, KEYSPACE_GROUP, user);
    const int rc = READ_ROW(view, KEYSPACE_COUNTERS, &key, store__counters_row, &row);
    return rc == 1 ? row->resume_failed_us : 0;
}

enum { READ_SPOOL_MINUTE_US = 60 * 1000 * 1000 };

void read_spool_minute_key(struct strbuf *key, uint32_t group, uint64_t committed_us)
{
    keyspace_spool(key, group, 0); /* no node has this ID */
    strbuf_add_u64be(key, committed_us / READ_SPOOL_MINUTE_US);
}

int read_spool_committed_by(const struct statedb_view *view, uint64_t us, uint64_t *ret_us)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    int rc = 0;

    *ret_us = us;
    read_spool_minute_key(&key, KEYSPACE_GROUP, us);
    CLEANUP(read_cursor_done)
    struct read_cursor c =
        read_cursor_from(view, KEYSPACE_CLUSTER, &key, key.size - sizeof(us), &rc);
    while (read_cursor_next(&c))
        if (keyspace_tail_u64(c.value, sizeof(us)) < us)
            *ret_us = (keyspace_tail_u64(c.key, sizeof(us)) + 1) * READ_SPOOL_MINUTE_US;
    return rc;
}

uint32_t read_spool_origin_hash(const Store__MessagePut *put)
{
    return crc32c_add(0, span_text(put->origin_id)) | 1;
}

uint32_t read_spool_body_hash(struct span body)
{
    const struct stored_payload_parts parts = stored_payload_without_delay(body);

    return crc32c_add(crc32c_add(0, parts.before), parts.after);
}

struct original_search {
    const struct statedb_view *view;
    const Store__MessagePut *put;
    struct span recipient; /* bare JID */
    uint32_t origin_hash;
    uint64_t found;
};

static bool original_bytes_equal(ProtobufCBinaryData a, ProtobufCBinaryData b)
{
    return a.len == b.len && (a.len == 0 || memcmp(a.data, b.data, a.len) == 0);
}

static bool original_has_content(const struct original_search *search, ProtobufCBinaryData body)
{
    const ProtobufCBinaryData own = search->put->body;
    return original_bytes_equal(body, own) ||
           (read_node_has_level(search->view, LEVEL_SPOOLED_IDS) &&
            read_spool_body_hash(span_of(body.data, body.len)) ==
                read_spool_body_hash(span_of(own.data, own.len)));
}

/* Whether a message with the session and number of the spooled one is the same message. */
static bool original_is_same_stanza(const struct original_search *search,
                                    const Store__MessageRow *row)
{
    const char *origin_id = search->put->origin_id;

    if (!read_node_has_level(search->view, LEVEL_SPOOLED_IDS))
        return true;
    const bool is_id_enough =
        origin_id[0] != '\0' &&
        (row->is_retracted || !read_node_has_level(search->view, LEVEL_COPY_CONTENT));
    return strcmp(row->origin_id, origin_id) == 0 &&
           (is_id_enough || original_has_content(search, row->body));
}

static bool original_matches(const struct original_search *search, const Store__MessageRow *row)
{
    const Store__MessagePut *put = search->put;

    if (original_bytes_equal(row->session_id, put->spooled->session_id))
        return row->n == put->spooled->n && original_is_same_stanza(search, row);
    const size_t bare_size = strcspn(put->from, "/");
    return put->spooled->may_be_resent && put->origin_id[0] != '\0' &&
           strcmp(row->origin_id, put->origin_id) == 0 && strcmp(row->to, put->to) == 0 &&
           strncmp(row->from, put->from, bare_size + 1) == 0 &&
           original_has_content(search, row->body);
}

static bool original_may_be_at(const struct original_search *search,
                               const Store__ArchiveRow *row)
{
    return row->is_sent && span_equal(span_text(row->with), search->recipient) &&
           (row->origin_hash == 0 || row->origin_hash == search->origin_hash);
}

/* Checks the cursor's next archive or feed_of row. Returns whether the search continues. */
static bool original_check_next(struct original_search *search, enum keyspace_cf cf,
                                struct read_cursor *c)
{
    READ_OWNED Store__MessageRow *message = NULL;

    if (cf == KEYSPACE_ARCHIVE) {
        const Store__ArchiveRow *row = READ_NEXT(c, store__archive_row);
        if (!row || !original_may_be_at(search, row))
            return row != NULL;
    } else if (!read_cursor_next(c)) {
        return false;
    }
    const uint64_t index = keyspace_tail_u64(c->key, sizeof(index));
    if (!read_cursor_check(c, read_message(search->view, index, &message)))
        return false;
    if (message && original_matches(search, message))
        search->found = index;
    return search->found == 0;
}

static int original_scan(struct original_search *search, enum keyspace_cf cf, bool is_backwards,
                         size_t rows_max)
{
    CLEANUP(strbuf_done) struct strbuf lower = {0}, upper = {0};
    const struct span user = span_of(search->put->from, strcspn(search->put->from, "/"));
    const uint64_t middle = search->put->spooled->applied_index + 1;
    int rc = 0;

    if (rows_max == 0)
        return 0;
    keyspace_user_number(&lower, KEYSPACE_GROUP, user, is_backwards ? 0 : middle);
    keyspace_user_number(&upper, KEYSPACE_GROUP, user, is_backwards ? middle : UINT64_MAX);
    CLEANUP(read_cursor_done)
    struct read_cursor c = read_cursor_range(search->view, cf, strbuf_span(&lower),
                                             strbuf_span(&upper), is_backwards, &rc);
    for (size_t i = 0; i < rows_max; i++)
        if (!original_check_next(search, cf, &c))
            break;
    return rc;
}

int read_spool_original(const struct statedb_view *view, const Store__MessagePut *put,
                        size_t before_max, size_t after_max, uint64_t *ret_index)
{
    /* A message that is not in its sender's archive has a feed_of row instead. */
    static const enum keyspace_cf indexes[] = {KEYSPACE_ARCHIVE, KEYSPACE_FEED_OF};
    struct original_search search = {.view = view,
                                     .put = put,
                                     .recipient = span_of(put->to, strcspn(put->to, "/")),
                                     .origin_hash = read_spool_origin_hash(put)};
    int rc = 0;

    for (size_t i = 0; i < 2 && rc >= 0 && !search.found; i++) {
        rc = original_scan(&search, indexes[i], false, after_max);
        if (rc >= 0 && !search.found)
            rc = original_scan(&search, indexes[i], true, before_max);
    }
    *ret_index = search.found;
    return rc < 0 ? rc : search.found != 0;
}
