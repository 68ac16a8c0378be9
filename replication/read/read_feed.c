/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_feed.h"

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/cursor.h"
#include "base/util/err.h"
#include "proto/auth/address.h"
#include "replication/read/read.h"
#include "replication/read/read_cursor.h"
#include "replication/read/routing.h"
#include "replication/read/row_type.h"
#include "replication/state/keyspace.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_scan.h"

/* ---- Merging two families by index ------------------------------------------------------- */

/* A family that is walked in the order of the index in its keys. */
struct feed_source {
    struct statedb_scan *scan;
    struct span key, value; /* of the current row */
    size_t tail;            /* bytes from the index to the end of a key */
    uint64_t index;         /* UINT64_MAX: at the end */
};

static void feed_source_next(struct feed_source *source)
{
    if (statedb_scan_next(source->scan, &source->key, &source->value))
        source->index = keyspace_tail_u64(source->key, source->tail);
    else
        source->index = UINT64_MAX;
}

/* Opens the source at a key, for the keys that share its first prefix_size bytes. */
static int feed_source_open(struct feed_source *source, const struct statedb_view *view,
                            enum keyspace_cf cf, const struct strbuf *from, size_t prefix_size,
                            size_t tail)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};

    strbuf_add(&upper, span_first(strbuf_span(from), prefix_size));
    keyspace_after_prefix(&upper);
    const int rc =
        statedb_scan_open(view, cf, strbuf_span(from),
                          upper.size ? strbuf_span(&upper) : SPAN_NONE, false, &source->scan);
    if (rc < 0)
        return rc;
    source->tail = tail;
    feed_source_next(source);
    return 0;
}

struct feed_merge {
    const struct statedb_view *view;
    read_feed_wants_fn wants;
    read_feed_fn each;
    void *arg;
    struct span user; /* SPAN_NONE: all users */
    struct feed_source sources[2];
    struct arena arena;   /* reset for each entry */
    struct strbuf domain; /* the cluster's default domain */
    bool has_domain;
    bool is_over; /* the callback has stopped the walk */
};

static uint64_t feed_merge_index(const struct feed_merge *m)
{
    return MIN(m->sources[0].index, m->sources[1].index);
}

/* Returns rc, or the error that ended a scan. */
static int feed_merge_end(struct feed_merge *m, int rc)
{
    for (int i = 0; i < 2; i++) {
        const int closed = statedb_scan_close(m->sources[i].scan);
        if (rc >= 0 && closed < 0)
            rc = closed;
    }
    strbuf_done(&m->domain);
    arena_done(&m->arena);
    return rc < 0 ? rc : 0;
}

static void *feed_unpack(struct feed_merge *m, struct span bytes,
                         const ProtobufCMessageDescriptor *type)
{
    return read_cursor_unpack_in(&m->arena, bytes, type);
}

/* ---- Rows derived from messages ---------------------------------------------------------- */

/* Whether a bare JID is in a domain of the cluster: 1, 0 or an error. */
static int feed_is_local(struct feed_merge *m, struct span bare)
{
    if (!m->has_domain) {
        READ_OWNED Store__ClusterRow *row = NULL;
        const int rc = read_cluster(m->view, &row);
        if (rc < 0)
            return rc;
        if (rc == 1)
            strbuf_add_text(&m->domain, row->domain);
        m->has_domain = true;
    }
    return routing_serves(m->view, strbuf_span(&m->domain), routing_domain(bare));
}

static void feed_show(struct feed_merge *m, uint64_t index, const Store__FeedRow *row,
                      const Store__MessageRow *message)
{
    if (!m->is_over && (span_is_none(m->user) || span_is(m->user, row->user)))
        m->is_over = !m->each(index, row, message, m->arg);
}

/* Passes the feed rows for a message's recipient and local sender to the callback. */
static int feed_derive(struct feed_merge *m, uint64_t index, const Store__MessageRow *message)
{
    const struct span from = address_bare_of(span_text(message->from)),
                      to = address_bare_of(span_text(message->to));
    Store__FeedRow row = STORE__FEED_ROW__INIT;

    /* A delivered message that names the sessions which have it is still due to the others. */
    if (message->is_past || (message->is_delivered && message->n_early == 0))
        return 0;

    row.kind =
        message->room ? STORE__FEED_ROW__KIND__ROOM_MESSAGE : STORE__FEED_ROW__KIND__MESSAGE;
    row.user = arena_text(&m->arena, to);
    row.contact = arena_text(&m->arena, from);
    row.session_id = message->session_id;
    feed_show(m, index, &row, message);
    if (message->room)
        return 0;
    /* A message from a session always has a local sender. */
    const int rc = message->session_id.len > 0 ? 1 : feed_is_local(m, from);
    if (rc != 1)
        return rc;
    char *const recipient = row.user;
    row.kind = STORE__FEED_ROW__KIND__SENT;
    row.user = row.contact;
    row.contact = recipient;
    feed_show(m, index, &row, message);
    return 0;
}

/* ---- The feed of all users --------------------------------------------------------------- */

enum { FEED_ROWS, FEED_MESSAGES };

/* Passes an entry's stored rows to the callback. Sets *is_bounced for a BOUNCE row, because
 * earlier builds marked a bounce only there. */
static int feed_stored(struct feed_merge *m, uint64_t index, const Store__MessageRow *message,
                       bool *is_bounced)
{
    struct feed_source *rows = &m->sources[FEED_ROWS];

    for (; rows->index == index; feed_source_next(rows)) {
        const Store__FeedRow *row = ROW_TYPE_CALL(store__feed_row, feed_unpack, m, rows->value);
        if (!row)
            return ERR_CORRUPT;
        if (row->kind == STORE__FEED_ROW__KIND__KIND_UNSPECIFIED || /* read_event.h */
            row->kind == STORE__FEED_ROW__KIND__MESSAGE ||
            row->kind == STORE__FEED_ROW__KIND__SENT ||
            row->kind == STORE__FEED_ROW__KIND__ROOM_MESSAGE)
            continue;
        const bool is_bounce = row->kind == STORE__FEED_ROW__KIND__BOUNCE;
        *is_bounced = *is_bounced || is_bounce;
        feed_show(m, index, row, is_bounce ? message : NULL);
    }
    return 0;
}

/* Reads only the addresses of a packed MessageRow. A room's message is wanted, and so is a row
 * with anything unexpected, which protobuf-c then judges. */
static bool feed_is_wanted(const struct feed_merge *m, uint64_t index, struct span packed)
{
    enum { FIELD_FROM = 1, FIELD_TO = 2, FIELD_ROOM = 15 };
    struct span addresses[FIELD_TO + 1] = {SPAN(""), SPAN(""), SPAN("")};
    struct cursor c = cursor_of(packed.ptr, packed.size);

    while (cursor_left(&c) > 0) {
        const uint64_t tag = cursor_varint(&c), field = tag >> 3, number = cursor_varint(&c);
        const bool has_bytes = (tag & 7) == PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED;
        const uint8_t *bytes = has_bytes ? cursor_take(&c, number) : NULL;
        if (c.is_short || field == FIELD_ROOM ||
            (!has_bytes && (tag & 7) != PROTOBUF_C_WIRE_TYPE_VARINT))
            return true;
        if (bytes && field <= FIELD_TO) {
            const struct span address = span_of(bytes, number);
            addresses[field] = address_bare_of(address);
        }
    }
    return m->wants(index, addresses[FIELD_FROM], addresses[FIELD_TO], m->arg);
}

static int feed_entry(struct feed_merge *m, uint64_t index)
{
    struct feed_source *messages = &m->sources[FEED_MESSAGES];
    const Store__MessageRow *message = NULL;

    if (m->wants && m->sources[FEED_ROWS].index != index &&
        !feed_is_wanted(m, index, messages->value)) {
        feed_source_next(messages);
        return 0;
    }
    arena_reset(&m->arena);
    if (messages->index == index) {
        message = ROW_TYPE_CALL(store__message_row, feed_unpack, m, messages->value);
        if (!message)
            return ERR_CORRUPT;
    }
    bool is_bounced = message && message->is_bounced;
    int rc = feed_stored(m, index, message, &is_bounced);
    if (rc == 0 && message && !is_bounced)
        rc = feed_derive(m, index, message);
    if (messages->index == index)
        feed_source_next(messages);
    return rc;
}

/* Returns 1 if rows after the index `after` were trimmed. */
static int feed_is_trimmed(const struct statedb_view *view, uint64_t after)
{
    uint64_t trimmed = 0;
    const int rc = read_feed_trimmed(view, &trimmed);

    return rc < 0 ? rc : trimmed > after + 1;
}

/* Checks for trimming again, because rows may have been trimmed during the read, especially by
 * a snapshot installation. */
static int feed_end(struct feed_merge *m, int rc, uint64_t after)
{
    rc = feed_merge_end(m, rc);
    return rc < 0 ? rc : feed_is_trimmed(m->view, after);
}

int read_feed(const struct statedb_view *view, uint64_t after, read_feed_fn each, void *arg)
{
    return read_feed_wanted(view, after, NULL, each, arg);
}

int read_feed_wanted(const struct statedb_view *view, uint64_t after, read_feed_wants_fn wants,
                     read_feed_fn each, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    struct feed_merge m = {
        .view = view, .wants = wants, .each = each, .arg = arg, .user = SPAN_NONE};
    uint64_t index = after + 1;

    if (index == 0)
        return 0;
    int rc = feed_is_trimmed(view, after);
    if (rc != 0)
        return rc;
    keyspace_number(&key, KEYSPACE_GROUP, index);
    rc = feed_source_open(&m.sources[FEED_ROWS], view, KEYSPACE_FEED, &key, sizeof(uint32_t),
                          sizeof(uint64_t) + sizeof(uint32_t));
    if (rc == 0)
        rc = feed_source_open(&m.sources[FEED_MESSAGES], view, KEYSPACE_MESSAGES, &key,
                              sizeof(uint32_t), sizeof(uint64_t));
    while (rc == 0 && !m.is_over && (index = feed_merge_index(&m)) != UINT64_MAX)
        rc = feed_entry(&m, index);
    return feed_end(&m, rc, after);
}

/* ---- The feed of one user --------------------------------------------------------------- */

static int feed_entry_of(struct feed_merge *m, uint64_t index)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};

    for (int i = 0; i < 2; i++)
        if (m->sources[i].index == index)
            feed_source_next(&m->sources[i]);
    arena_reset(&m->arena);
    keyspace_number(&key, KEYSPACE_GROUP, index);
    const int rc = statedb_get(m->view, KEYSPACE_MESSAGES, strbuf_span(&key), &value);
    if (rc != 1)
        return rc; /* erased */
    const Store__MessageRow *message =
        ROW_TYPE_CALL(store__message_row, feed_unpack, m, strbuf_span(&value));
    return message ? feed_derive(m, index, message) : ERR_CORRUPT;
}

int read_feed_of(const struct statedb_view *view, struct span user, uint64_t after,
                 read_feed_fn each, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    struct feed_merge m = {.view = view, .each = each, .arg = arg, .user = user};
    uint64_t index = after + 1;

    if (index == 0)
        return 0;
    int rc = feed_is_trimmed(view, after);
    if (rc != 0)
        return rc;
    keyspace_user_number(&key, KEYSPACE_GROUP, user, index);
    const size_t prefix_size = key.size - sizeof(uint64_t);
    rc = feed_source_open(&m.sources[0], view, KEYSPACE_ARCHIVE, &key, prefix_size,
                          sizeof(uint64_t));
    if (rc == 0)
        rc = feed_source_open(&m.sources[1], view, KEYSPACE_FEED_OF, &key, prefix_size,
                              sizeof(uint64_t));
    while (rc == 0 && !m.is_over && (index = feed_merge_index(&m)) != UINT64_MAX)
        rc = feed_entry_of(&m, index);
    return feed_end(&m, rc, after);
}

int read_feed_trimmed(const struct statedb_view *view, uint64_t *ret_index)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};

    keyspace_cluster(&key, KEYSPACE_GROUP, KEYSPACE_CLUSTER_FEED_TRIM);
    const int rc = statedb_get(view, KEYSPACE_CLUSTER, strbuf_span(&key), &value);
    if (rc < 0)
        return rc;
    *ret_index = rc == 1 ? keyspace_tail_u64(strbuf_span(&value), sizeof(uint64_t)) : 0;
    return 0;
}
