/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/compliance/compliance_scan.h"

#include "admin/compliance/compliance_copy.h"
#include "admin/compliance/compliance_message.h"
#include "base/sys/monoclock.h"
#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "proto/auth/address.h"
#include "replication/index/index_lookup.h"
#include "replication/read/read_compliance.h"
#include "replication/read/read_expiry.h"
#include "replication/read/read_history.h"
#include "replication/read/read_room.h"
#include "replication/replica.h"
#include "replication/state/keyspace.h"
#include "replication/state/statedb_scan.h"

enum {
    SCAN_CLOCK_ROWS = 32,
    SCAN_PROBE_ROWS = 64,
    SCAN_SEEK_ROWS = 8, /* that cost as much as opening the sources again */
};

/* The rows of one column family whose keys are log indexes. */
struct scan_source {
    struct statedb_scan *scan;
    uint64_t position; /* of the current row; UINT64_MAX at the end */
    struct span value;
};

static void *scan_unpack(const ProtobufCMessageDescriptor *type, struct span value,
                         struct arena *arena)
{
    ProtobufCAllocator allocator = {arena_on_allocate, arena_on_free, arena};
    return protobuf_c_message_unpack(type, &allocator, value.size, (const uint8_t *)value.ptr);
}

/* An error closes the source, so that the scan cannot take it for the end. */
static int source_next(struct scan_source *s)
{
    struct span key;

    if (statedb_scan_next(s->scan, &key, &s->value)) {
        s->position = keyspace_tail_u64(key, sizeof(uint64_t));
        return 0;
    }
    s->position = UINT64_MAX;
    return statedb_scan_close(STEAL(s->scan));
}

/* Advances those of two sources that are at the position. */
static int source_pass(struct scan_source *one, struct scan_source *other, uint64_t position)
{
    const int rc = one->position == position ? source_next(one) : 0;
    return rc >= 0 && other->position == position ? source_next(other) : rc;
}

static int source_open(struct scan_source *s, const struct statedb_view *view,
                       enum keyspace_cf cf, uint64_t first, uint64_t end)
{
    CLEANUP(strbuf_done) struct strbuf lower = {0}, upper = {0};

    keyspace_number(&lower, KEYSPACE_GROUP, first);
    keyspace_number(&upper, KEYSPACE_GROUP, end);
    const int rc =
        statedb_scan_open(view, cf, strbuf_span(&lower), strbuf_span(&upper), false, &s->scan);
    return rc < 0 ? rc : source_next(s);
}

static void source_done(struct scan_source *s)
{
    (void)statedb_scan_close(s->scan);
}

/* ---- Skipping old messages --------------------------------------------------------------- */

/* No message is newer than its log entry, but imported and spooled ones are older. So the start
 * of a period gives a first position, while its end gives no last one. */

/* The time of a message's log entry, or 0 if that is not known. */
static uint64_t scan_entry_time(const struct statedb_view *view, const struct scan_source *at)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};
    const Store__MessageRow *m =
        scan_unpack(&store__message_row__descriptor, at->value, &arena);

    if (!m || m->is_past || m->session_id.len == 0)
        return 0;
    keyspace_user_number(&key, KEYSPACE_GROUP,
                         address_bare_of(span_text(m->room ? m->to : m->from)), at->position);
    if (statedb_get(view, KEYSPACE_ARCHIVE, strbuf_span(&key), &value) != 1)
        return 0;
    const Store__ArchiveRow *row =
        scan_unpack(&store__archive_row__descriptor, strbuf_span(&value), &arena);
    return row ? row->stamp_us : 0;
}

/* A binary search. Where it learns no time, it takes the earlier half. */
static int scan_skip_old(struct compliance_scan *scan, const struct compliance_query *query)
{
    const uint64_t since_us = query->criteria->since_us;
    uint64_t after = 0;
    int rc = read_compliance_find(query->view, since_us, &after);
    uint64_t low = after < scan->next ? scan->next : after + 1;

    for (uint64_t high = scan->end; rc >= 0 && low < high;) {
        CLEANUP(source_done) struct scan_source at = {0};
        const uint64_t middle = low + (high - low) / 2;
        uint64_t time_us = 0;
        rc = source_open(&at, query->view, KEYSPACE_MESSAGES, middle, high);
        for (int n = 0; rc == 0 && at.scan && n < SCAN_PROBE_ROWS; n++) {
            time_us = scan_entry_time(query->view, &at);
            if (time_us)
                break;
            rc = source_next(&at);
        }
        if (time_us && time_us < since_us)
            low = at.position + 1;
        else
            high = middle;
    }
    if (rc >= 0)
        scan->first = scan->next = MIN(low, scan->end);
    return rc;
}

/* ---- Scanning ---------------------------------------------------------------------------- */

static int scan_envelope(bool is_recorded, uint64_t position, struct span value,
                         struct arena *arena, struct compliance_message *ret_message)
{
    const void *row = scan_unpack(is_recorded ? &store__compliance_row__descriptor
                                              : &store__message_row__descriptor,
                                  value, arena);
    if (!row)
        return ERR_CORRUPT;
    if (is_recorded)
        compliance_message_of_record(position, row, arena, ret_message);
    else
        compliance_message_of_archive(position, row, arena, ret_message);
    return 0;
}

/* Returns 1 with the content if the message is to be shown, or 0. query: NULL for one that was
 * shown before. */
static int scan_select(const struct statedb_view *view, const struct compliance_query *query,
                       struct compliance_message *c, struct arena *arena)
{
    if (c->archived && read_room_is_notice(c->archived))
        return 0;
    /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): record or archived is set */
    const bool is_imported = c->record ? c->record->sent_us != 0 : c->archived->is_past;
    if (query && (!compliance_query_matches(query, &c->m, is_imported) ||
                  !compliance_message_has_words(c, &query->words)))
        return 0;
    int rc = 1;
    if (c->archived)
        rc = query ? compliance_copy_is_shown(view, c->m.position, c->archived, arena)
                   : compliance_copy_is_archived(view, c->m.position, c->archived, arena);
    if (rc == 1)
        compliance_message_add_content(c, arena);
    return rc;
}

/* ---- Imported copies --------------------------------------------------------------------- */

/* A room's message may have been imported as its sender's, into the room's archive, and once
 * for each occupant who got it; a chat's into the record, and later into an archive. Of those
 * that match a query, the first in this order is shown. */
enum scan_rank { SCAN_ORIGINAL, SCAN_ARCHIVED, SCAN_DELIVERED };

static enum scan_rank scan_rank_of(const struct compliance_message *c)
{
    if (c->archived)
        return SCAN_ARCHIVED;
    return strcmp(c->m.type, "groupchat") == 0 &&
                   span_is(address_bare_of(span_text(c->m.from)), c->m.room)
               ? SCAN_DELIVERED
               : SCAN_ORIGINAL;
}

struct scan_copies {
    const struct compliance_query *query;
    const struct compliance_message *own;
    struct arena *arena;
    uint64_t fingerprint;
    int rc; /* 1: another message stands for this one */
};

static int scan_is_better(const struct scan_copies *s, uint64_t position)
{
    const recorded_message *own = &s->own->m;
    recorded_message *other = NULL;

    const int rc = position && position != own->position
                       ? compliance_scan_read(s->query->view, position, s->arena, &other)
                       : 0;
    if (rc != 1)
        return rc;
    if ((own->id[0] && other->id[0] && strcmp(own->id, other->id) != 0) ||
        (own->nick[0] && other->nick[0] && strcmp(own->nick, other->nick) != 0))
        return 0;
    const enum scan_rank rank = scan_rank_of(CONTAINER_OF(other, struct compliance_message, m));
    return (rank < scan_rank_of(s->own) ||
            (rank == SCAN_DELIVERED && rank == scan_rank_of(s->own) &&
             position < own->position && strcmp(other->to, own->to) != 0)) &&
           strcmp(other->type, own->type) == 0 &&
           compliance_query_matches(s->query, other, true) &&
           span_equal(compliance_query_room(s->query, other->room, s->arena),
                      compliance_query_room(s->query, own->room, s->arena));
}

static bool scan_found_import(uint64_t time_us, uint64_t fingerprint, uint64_t ordinal,
                              const Store__ImportedRow *row, void *arg)
{
    struct scan_copies *s = arg;
    const bool is_in_room = s->own->m.room[0];

    (void)ordinal;
    if (time_us > s->own->m.time_us + READ_HISTORY_COPY_US)
        return false;
    if ((fingerprint ^ s->fingerprint) >> (is_in_room ? 32 : 0) == 0)
        s->rc = scan_is_better(s, row->record ? row->record : row->recipient);
    return s->rc == 0;
}

/* Returns 1 if another message stands for this one, or 0. */
static int scan_is_copy(const struct compliance_query *query,
                        const struct compliance_message *c, struct arena *arena)
{
    Store__MessagePut put = STORE__MESSAGE_PUT__INIT;

    if (!(c->record ? c->record->is_imported : c->archived->is_past) ||
        scan_rank_of(c) == SCAN_ORIGINAL)
        return 0;
    put.from = c->m.from;
    put.to = c->m.to;
    put.id = c->m.id;
    put.body = (ProtobufCBinaryData){c->payload.size, UNCONST(c->payload.ptr)};
    struct scan_copies s = {query, c, arena, read_history_fingerprint(&put), 0};
    const int rc = read_history_imports(query->view,
                                        c->m.time_us - MIN(c->m.time_us, READ_HISTORY_COPY_US),
                                        scan_found_import, &s);
    return rc < 0 ? rc : s.rc;
}

/* As scan_select(), but leaves out copies. */
static int scan_select_once(const struct compliance_query *query, struct compliance_message *c,
                            struct arena *arena)
{
    int rc = scan_select(query->view, query, c, arena);
    if (rc != 1)
        return rc;
    rc = scan_is_copy(query, c, arena);
    return rc < 0 ? rc : rc == 0;
}

/* ---- Runs -------------------------------------------------------------------------------- */

struct compliance_scan compliance_scan_new(struct replica *replica, uint64_t first)
{
    struct replica_status status;

    replica_status(replica, &status);
    const uint64_t end = status.applied_index + 1;
    first = MIN(first, end);
    return (struct compliance_scan){.first = first, .next = first, .end = end};
}

/* Reads a source's current row. Returns 1 for a row of the record that has expired, or 0. */
static int scan_take(const struct statedb_view *view, const struct scan_source *at,
                     bool is_recorded, uint64_t before_us, struct arena *arena,
                     struct compliance_message *ret_message)
{
    const int rc = scan_envelope(is_recorded, at->position, at->value, arena, ret_message);
    return rc == 0 && is_recorded
               ? read_compliance_is_expired(view, ret_message->record, at->position, before_us)
               : rc;
}

struct scan_run {
    struct compliance_scan *scan;
    const struct compliance_query *query;
    uint64_t until_ms;
    uint64_t before_us; /* the record's horizon */
    compliance_scan_fn each;
    void *arg;
};

/* Reads all rows from scan->next on that are before `end`, unless the time ends first. Returns
 * as compliance_scan_run(). */
static int scan_rows(const struct scan_run *run, uint64_t end)
{
    CLEANUP(source_done) struct scan_source record = {0}, messages = {0};
    CLEANUP(arena_done) struct arena arena = {0};
    struct compliance_scan *scan = run->scan;
    const struct statedb_view *view = run->query->view;

    int rc = source_open(&record, view, KEYSPACE_COMPLIANCE, scan->next, end);
    if (rc == 0)
        rc = source_open(&messages, view, KEYSPACE_MESSAGES, scan->next, end);
    for (unsigned n = 1; rc >= 0; n++) {
        const struct scan_source *at =
            record.position <= messages.position ? &record : &messages;
        struct compliance_message c;
        scan->next = at->scan ? at->position : end;
        if (!at->scan || (n % SCAN_CLOCK_ROWS == 0 && monoclock_ms() >= run->until_ms))
            return 0;
        arena_reset(&arena);
        rc = scan_take(view, at, at == &record, run->before_us, &arena, &c);
        if (rc == 1) { /* an archive may still have the message */
            rc = source_next(&record);
            continue;
        }
        if (rc == 0)
            rc = scan_select_once(run->query, &c, &arena);
        if (rc == 1 && !run->each(&c.m, run->arg))
            return 1;
        if (rc >= 0)
            rc = source_pass(&record, &messages, scan->next);
    }
    return rc;
}

/* The same for the rows that the index proposes. */
static int scan_candidates(const struct scan_run *run, const struct index_lookup_step *step)
{
    for (size_t i = 0; i < step->count; i++) {
        run->scan->next = step->found[i].position;
        while (i + 1 < step->count &&
               step->found[i + 1].position - step->found[i].position <= SCAN_SEEK_ROWS)
            i++;
        const int rc = scan_rows(run, step->found[i].position + 1);
        if (rc != 0 || monoclock_ms() >= run->until_ms)
            return rc;
    }
    run->scan->next = step->high + 1;
    return 0;
}

int compliance_scan_run(struct compliance_scan *scan, const struct compliance_query *query,
                        uint64_t duration_ms, compliance_scan_fn each, void *arg)
{
    CLEANUP(mem_release) struct index_lookup_step *step = mem_zeroed(1, sizeof(*step));
    struct scan_run run = {scan, query, monoclock_ms() + duration_ms, 0, each, arg};
    struct read_expiry_horizon hidden = {0};
    int rc = scan->is_begun || !query->criteria->since_us ? 0 : scan_skip_old(scan, query);

    scan->is_begun = true;
    if (rc >= 0)
        rc = read_expiry_horizon(query->view, READ_EXPIRY_RECORD, &hidden);
    run.before_us = hidden.before_us;
    while (rc == 0 && scan->next < scan->end) {
        const struct index_segment_search search = {
            .query = &query->narrow, .low = scan->next, .high = scan->end - 1};
        index_lookup_next(query->view, &search, step);
        rc = step->is_narrowed ? scan_candidates(&run, step) : scan_rows(&run, step->high + 1);
        if (monoclock_ms() >= run.until_ms)
            break;
    }
    return rc; /* NOLINT(clang-analyzer-unix.Malloc): CLEANUP() frees it */
}

uint32_t compliance_scan_percent(const struct compliance_scan *scan)
{
    return scan->next >= scan->end
               ? 100
               : (uint32_t)(100 * (scan->next - scan->first) / (scan->end - scan->first));
}

int compliance_scan_read(const struct statedb_view *view, uint64_t position,
                         struct arena *arena, recorded_message **ret_message)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};
    struct compliance_message *c = arena_zeroed(arena, sizeof(*c));

    keyspace_number(&key, KEYSPACE_GROUP, position);
    int rc = statedb_get(view, KEYSPACE_COMPLIANCE, strbuf_span(&key), &value);
    *ret_message = &c->m;
    if (rc == 1 && (rc = scan_envelope(true, position, strbuf_span(&value), arena, c)) == 0 &&
        (rc = read_compliance_is_hidden(view, c->record, position)) == 0)
        return scan_select(view, NULL, c, arena);
    strbuf_clear(&value);
    if (rc >= 0)
        rc = statedb_get(view, KEYSPACE_MESSAGES, strbuf_span(&key), &value);
    if (rc != 1)
        return rc;
    rc = scan_envelope(false, position, strbuf_span(&value), arena, c);
    return rc < 0 ? rc : scan_select(view, NULL, c, arena);
}
