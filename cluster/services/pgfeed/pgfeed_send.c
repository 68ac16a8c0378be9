/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/pgfeed/pgfeed_send.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/sys/failed_read.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/hex.h"
#include "cluster/services/pgfeed/pgfeed_rows.h"
#include "cluster/services/pgfeed/pgfeed_state.h"
#include "cluster/services/restore/restore_record.h"
#include "replication/read/read.h"
#include "replication/read/read_compliance.h"
#include "replication/read/read_room.h"
#include "replication/replica.h"

enum {
    SEND_ROUND_MS = 1000,
    SEND_BATCH_ROWS = PGFEED_SCHEMA_ID_BLOCK - PGFEED_ROWS_IDS_MAX,
    SEND_BATCH_FIRST_ROWS = 128,
    SEND_BATCH_MS = 8000,
    SEND_BATCH_SLOW_MS =
        20000, /* a shorter time may be a fixed cost, which small batches multiply */
    SEND_BATCH_GROWTH = 4,
    SEND_BATCH_SIZE = 8 << 20, /* of the payloads */
    SEND_CHUNK_SIZE = 32 << 10,
    SEND_NUMBER_SIZE = 24,
};

#define SEND_CURSOR "presenced_feed"

struct send_cursor {
    uint64_t position, time_us;
};

/* The part of the record that one cluster wrote. */
struct send_source {
    const char *cluster_id; /* in hexadecimal */
    uint64_t after, last;
};

struct send_batch {
    struct pgfeed_rows rows;
    struct pgfeed_send *send;
    struct send_cursor end;
    uint64_t first_id, count, size;
    bool is_full, is_failed;
};

static void send_batch_done(struct send_batch *b)
{
    pgfeed_rows_done(&b->rows);
}

static bool send_read_failed(struct pgfeed_send *s, int rc)
{
    return pgfeed_conn_fail(&s->conn, "cannot read the compliance record: %s", err_name(rc));
}

static uint64_t send_number_in(const PGresult *result, int column)
{
    return PQntuples(result) > 0 && column < PQnfields(result)
               ? strtoull(PQgetvalue(result, 0, column), NULL, 10)
               : 0;
}

/* ---- A batch ---------------------------------------------------------------------------- */

uint64_t pgfeed_send_batch_rows(uint64_t rows, uint64_t count, uint64_t took_ms)
{
    const uint64_t fitting = count * SEND_BATCH_MS / MAX(took_ms, 1);

    if (took_ms > SEND_BATCH_SLOW_MS)
        return MAX(fitting, 1);
    return MAX(rows, MIN(fitting, MIN(count * SEND_BATCH_GROWTH, SEND_BATCH_ROWS)));
}

static bool send_copy_begin(struct pgfeed_send *s, enum pgfeed_table_id id)
{
    CLEANUP(strbuf_done) struct strbuf statement = {0};
    pgfeed_table_copy_statement(id, &s->schema.layout, &statement);
    return pgfeed_conn_run(&s->conn, pgfeed_table_all[id].name, statement.data);
}

static bool send_copy_rest(struct send_batch *b, enum pgfeed_table_id id)
{
    const char *name = pgfeed_table_all[id].name;
    return pgfeed_conn_copy(&b->send->conn, name, strbuf_span(&b->rows.data[id])) &&
           pgfeed_conn_copy_end(&b->send->conn, name);
}

static bool send_copy_table(struct send_batch *b, enum pgfeed_table_id id)
{
    return b->rows.data[id].size == 0 ||
           (send_copy_begin(b->send, id) && send_copy_rest(b, id));
}

/* The rows of jm are streamed, so the server stores some while the next are made. */
static void send_added(struct pgfeed_rows *rows)
{
    struct send_batch *b = CONTAINER_OF(rows, struct send_batch, rows);
    struct strbuf *data = &rows->data[PGFEED_TABLE_JM];

    if (data->size < SEND_CHUNK_SIZE)
        return;
    b->is_failed = b->is_failed || !pgfeed_conn_copy(&b->send->conn, "jm", strbuf_span(data));
    strbuf_clear(data);
}

static bool send_take(uint64_t position, const Store__ComplianceRow *row, void *arg)
{
    struct send_batch *b = arg;
    READ_OWNED Store__NodeRow *node = NULL;

    if (row->node_id)
        (void)read_node(b->send->view, row->node_id, &node);
    if (!row->is_imported) /* it came from such a database */
        pgfeed_rows_add(&b->rows, row, node ? node->name : "");
    b->end = (struct send_cursor){position, row->stamp_us};
    b->size += row->body.len;
    b->is_full = ++b->count >= b->send->batch_rows || b->size >= SEND_BATCH_SIZE ||
                 b->rows.next_id - b->first_id >= SEND_BATCH_ROWS;
    return !b->is_full && !b->is_failed;
}

static bool send_rooms(struct send_batch *b)
{
    if (b->rows.rooms.size == 0)
        return true;
    CLEANUP(pgfeed_conn_result_done)
    PGresult *missing = pgfeed_conn_query(
        &b->send->conn, "tc_rooms",
        "SELECT line FROM (SELECT split_part(l, chr(9), 1) AS jid, max(l) AS line "
        "FROM unnest(string_to_array($1, chr(10))) l WHERE l <> '' GROUP BY 1) named "
        "WHERE NOT EXISTS (SELECT FROM tc_rooms WHERE room_jid = jid)",
        (const char *[]){b->rows.rooms.data, NULL});

    for (int i = 0; missing && PQnfields(missing) > 0 && i < PQntuples(missing); i++) {
        const struct span line = span_text(PQgetvalue(missing, i, 0));
        READ_OWNED Store__RoomRow *room = NULL;
        (void)read_room(b->send->view, span_first(line, span_index(line, '\t')), &room);
        pgfeed_rows_add_room(&b->rows, line, room);
    }
    return missing && send_copy_table(b, PGFEED_TABLE_ROOMS);
}

/* The lock on the cursor is taken last: no timeout ends a COPY whose client hangs. Returns 1,
 * 0 if somebody else has moved the cursor, or -1. */
static int send_move_cursor(struct pgfeed_conn *c, const char *cluster_id,
                            struct send_cursor from, struct send_cursor to)
{
    const uint64_t numbers[] = {to.position, to.time_us, from.position, from.time_us};
    char texts[4][SEND_NUMBER_SIZE];

    for (size_t i = 0; i < 4; i++)
        (void)snprintf(texts[i], sizeof(texts[i]), "%" PRIu64, numbers[i]);
    CLEANUP(pgfeed_conn_result_done)
    PGresult *moved = pgfeed_conn_query(
        c, SEND_CURSOR,
        "INSERT INTO presenced_feed AS f (cluster_id, position, time_us) VALUES ($1, $2, $3) "
        "ON CONFLICT (cluster_id) DO UPDATE SET position = $2, time_us = $3 "
        "WHERE f.position = $4 AND f.time_us = $5 RETURNING 1",
        (const char *[]){cluster_id, texts[0], texts[1], texts[2], texts[3], NULL});
    return moved ? PQntuples(moved) == 1 : -1;
}

static bool send_fill(struct send_batch *b, struct read_compliance_range range)
{
    struct pgfeed_send *s = b->send;
    CLEANUP(pgfeed_conn_result_done)
    PGresult *block =
        pgfeed_conn_query(&s->conn, "cannot begin",
                          PGFEED_CONN_BEGIN "; SELECT nextval('presenced_feed_ids')", NULL);

    if (!block || !send_copy_begin(s, PGFEED_TABLE_JM))
        return false;
    b->rows.next_id = b->first_id = send_number_in(block, 0);
    const int rc = read_compliance_rows(s->view, range, send_take, b);
    if (rc < 0)
        return send_read_failed(s, rc);
    return !b->is_failed && send_copy_rest(b, PGFEED_TABLE_JM) &&
           send_copy_table(b, PGFEED_TABLE_ROOM_MESSAGES) &&
           send_copy_table(b, PGFEED_TABLE_FILES);
}

static bool send_store(struct send_batch *b, const struct send_source *source,
                       struct send_cursor cursor)
{
    struct pgfeed_send *s = b->send;
    const uint64_t mark = failed_read_mark();

    if (!send_fill(b, (struct read_compliance_range){s->position, source->last, SIZE_MAX}))
        return false;
    const int moved = send_move_cursor(&s->conn, source->cluster_id, cursor, b->end);
    if (moved <= 0) {
        s->has_more = true;
        return moved == 0 && pgfeed_conn_run(&s->conn, "cannot roll back", "ROLLBACK");
    }
    if (!send_rooms(b))
        return false;
    if (failed_read_since(mark)) /* of a node's or a room's row */
        return send_read_failed(s, ERR_STORAGE);
    if (!pgfeed_conn_run(&s->conn, "cannot commit", "COMMIT"))
        return false;
    s->sent_count += b->count;
    s->position = b->count ? b->end.position : s->position;
    s->has_more = b->is_full;
    return true;
}

/* Sends rows after s->position, and advances that. */
static bool send_batch(struct pgfeed_send *s, const struct send_source *source,
                       struct send_cursor cursor)
{
    const uint64_t began_ms = monoclock_ms();
    CLEANUP(send_batch_done)
    struct send_batch b = {.rows = {.layout = s->schema.layout,
                                    .has_recipient_rows = s->feed->recipient_rows,
                                    .has_outbound_rows = s->feed->outbound_rows,
                                    .added = send_added},
                           .send = s,
                           .end = cursor};

    if (s->batch_rows == 0)
        s->batch_rows = SEND_BATCH_FIRST_ROWS;
    const bool is_stored = send_store(&b, source, cursor);
    s->batch_rows = pgfeed_send_batch_rows(s->batch_rows, b.count, monoclock_ms() - began_ms);
    return is_stored;
}

/* ---- A round ---------------------------------------------------------------------------- */

static bool send_note_time(uint64_t position, const Store__ComplianceRow *row, void *arg)
{
    *(struct send_cursor *)arg = (struct send_cursor){position, row->stamp_us};
    return false;
}

/* The first row after a position; a zero position if there is none. */
static int send_next_row(const struct pgfeed_send *s, uint64_t after, uint64_t last,
                         struct send_cursor *ret_row)
{
    *ret_row = (struct send_cursor){0};
    return read_compliance_rows(s->view, (struct read_compliance_range){after, last, 1},
                                send_note_time, ret_row);
}

/* The position up to which the cursor covers the record. A row at or before the cursor that is
 * newer than it belongs to a log that has diverged, and was not sent. */
static int send_resume_point(const struct pgfeed_send *s, const struct send_source *source,
                             struct send_cursor cursor, uint64_t *ret_after)
{
    struct send_cursor row;
    uint64_t older = 0;

    *ret_after =
        cursor.position < source->after ? source->after : MIN(cursor.position, source->last);
    if (*ret_after == source->after)
        return 0;
    int rc = send_next_row(s, *ret_after - 1, *ret_after, &row);
    if (rc < 0 || (row.position && row.time_us <= cursor.time_us))
        return rc;
    rc = read_compliance_find(s->view, cursor.time_us + 1, &older);
    if (rc == 0)
        rc = send_next_row(s, MAX(older, source->after), *ret_after, &row);
    if (rc == 0 && row.position)
        *ret_after = row.position - 1;
    return rc;
}

/* Sends one batch of the source. If nothing more is left of it, has_more stays false. */
static bool send_source(struct pgfeed_send *s, const struct send_source *source,
                        uint64_t *known_position)
{
    CLEANUP(pgfeed_conn_result_done)
    PGresult *found =
        pgfeed_conn_query(&s->conn, SEND_CURSOR,
                          "SELECT position, time_us FROM presenced_feed WHERE cluster_id = $1",
                          (const char *[]){source->cluster_id, NULL});
    struct send_cursor next = {0};
    uint64_t after = 0;

    if (!found)
        return false;
    const struct send_cursor cursor = {send_number_in(found, 0), send_number_in(found, 1)};
    int rc = send_resume_point(s, source, cursor, &after);
    if (rc == 0)
        rc = send_next_row(s, after, source->last, &next);
    if (rc < 0)
        return send_read_failed(s, rc);
    if (after < *known_position && (next.position || *known_position < source->last)) {
        s->is_rewound = true;
        *known_position = after;
    }
    s->has_position = true;
    s->position = after;
    return !next.position || send_batch(s, source, cursor);
}

static const char *send_hex(ProtobufCBinaryData id, struct arena *arena)
{
    return hex_write(span_of(id.data, id.len), arena_zeroed(arena, 2 * id.len + 1)).ptr;
}

/* The ancestors of a restored cluster, and then the cluster itself. */
static int send_list_sources(const struct statedb_view *view, struct arena *arena,
                             struct send_source **ret_sources, size_t *ret_count)
{
    const Store__RestoreRecord *record = restore_record_read(view, arena);
    const size_t count = record ? record->n_ancestors : 0;
    struct send_source *all = arena_zeroed(arena, (count + 1) * sizeof(*all));
    READ_OWNED Store__ClusterRow *cluster = NULL;
    const int rc = read_cluster(view, &cluster);

    if (rc != 1)
        return rc < 0 ? rc : ERR_CORRUPT;
    for (size_t i = 0; i < count; i++) {
        all[i].cluster_id = send_hex(record->ancestors[i]->cluster_id, arena);
        all[i].last = all[i + 1].after = record->ancestors[i]->end_index - 1;
    }
    all[count].cluster_id = send_hex(cluster->cluster_id, arena);
    *ret_sources = all;
    *ret_count = count + 1;
    return 0;
}

static bool send_connect(struct pgfeed_send *s)
{
    return pgfeed_conn_open(&s->conn, s->feed) &&
           pgfeed_conn_run(&s->conn, "cannot begin", PGFEED_CONN_BEGIN) &&
           pgfeed_schema_prepare(&s->conn, &s->schema) &&
           pgfeed_conn_run(&s->conn, "cannot commit", "COMMIT");
}

static bool send_all(struct pgfeed_send *s)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const uint64_t deadline_ms = monoclock_ms() + SEND_ROUND_MS;
    const Admin__FeedState *state = pgfeed_state_read(s->view, s->feed, &arena);
    uint64_t known_position = state ? state->position : 0;
    struct send_source *sources = NULL;
    size_t count = 0;
    const int rc = send_list_sources(s->view, &arena, &sources, &count);

    if (rc < 0)
        return send_read_failed(s, rc);
    if (!s->conn.pg && !send_connect(s))
        return false;
    for (size_t i = 0; i < count; i += !s->has_more) {
        s->has_more = false;
        sources[count - 1].last = replica_applied(s->replica);
        if (!send_source(s, &sources[i], &known_position))
            return false;
        if (s->has_more && (monoclock_ms() >= deadline_ms || atomic_cell_get(s->conn.cancel)))
            break;
    }
    return true;
}

void pgfeed_send_round(struct pgfeed_send *s)
{
    s->has_position = s->is_rewound = s->has_more = false;
    s->sent_count = 0;
    s->is_failed = !send_all(s);
    if (s->is_failed) {
        s->has_more = false;
        pgfeed_conn_close(&s->conn);
    }
}
