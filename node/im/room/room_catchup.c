/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/room/room_catchup.h"

#include <stdlib.h>

#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/packet.h"
#include "node/im/core/session_state.h"
#include "node/im/room/occupancy.h"
#include "node/im/room/room_join.h"
#include "node/im/room/room_status.h"
#include "node/im/session/takeover.h"
#include "node/im/stream/session_output.h"
#include "replication/read/read.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_feed.h"
#include "replication/read/read_room.h"

/* ---- Departures ------------------------------------------------------------------------- */

static bool room_catchup_is_departure(const Store__FeedRow *row)
{
    if (row->kind == STORE__FEED_ROW__KIND__ROOM_UNANSWERED)
        return true;
    return row->kind == STORE__FEED_ROW__KIND__ROOM_OCCUPANT && row->room &&
           row->room->occupant &&
           (row->room->cause >= STORE__ROOM_EVENT__CAUSE__LEFT || row->room->was_shown ||
            row->room->cause == STORE__ROOM_EVENT__CAUSE__RENAMED);
}

static void room_catchup_forget_oldest(struct room_catchup_log *log)
{
    struct room_catchup_departure *oldest =
        &log->departures[log->forgotten_count++ % ROOM_CATCHUP_DEPARTURES_MAX];
    log->size -= oldest->size;
    free(oldest->row);
    *oldest = (struct room_catchup_departure){0};
}

void room_catchup_note(struct im_worker *w, uint64_t index, const Store__FeedRow *row)
{
    struct room_catchup_log *log = &w->absences;
    if (w->is_alone || !room_catchup_is_departure(row))
        return;
    if (!log->departures)
        log->departures = mem_zeroed(ROOM_CATCHUP_DEPARTURES_MAX, sizeof(*log->departures));
    const size_t size = store__feed_row__get_packed_size(row);
    while (log->forgotten_count < log->count &&
           (log->count - log->forgotten_count == ROOM_CATCHUP_DEPARTURES_MAX ||
            log->size + size > ROOM_CATCHUP_SIZE_MAX))
        room_catchup_forget_oldest(log);
    struct room_catchup_departure *at =
        &log->departures[log->count++ % ROOM_CATCHUP_DEPARTURES_MAX];
    at->index = index;
    at->size = size;
    log->size += size;
    at->row = mem_zeroed(at->size + 1, 1);
    store__feed_row__pack(row, at->row);
}

void room_catchup_log_done(struct room_catchup_log *log)
{
    for (size_t i = 0; log->departures && i < ROOM_CATCHUP_DEPARTURES_MAX; i++)
        free(log->departures[i].row);
    free(log->departures);
    *log = (struct room_catchup_log){0};
}

/* Whether the occupant sees somebody with this nick. */
static bool room_catchup_has_nick(const struct occupancy *at, struct span room,
                                  struct span nick)
{
    READ_OWNED Store__RoomOccupantRow *row = NULL;
    return read_room_nick(im_view(at->session->worker->im), room, nick, &row) == 1 &&
           (!row->is_hidden || span_is(nick, at->nick));
}

static void room_catchup_notify_departure(struct session *s, const Store__FeedRow *row)
{
    const Store__RoomOccupantRow *who = row->room->occupant;
    const struct span room = span_text(row->user);
    const struct occupancy *at = occupancy_find(s, room);
    const bool is_renamed = row->room->cause == STORE__ROOM_EVENT__CAUSE__RENAMED;
    const bool is_own =
        span_equal(span_of(who->session_id.data, who->session_id.len), session_info_id(s));

    if (at && row->kind == STORE__FEED_ROW__KIND__ROOM_OCCUPANT &&
        !room_catchup_has_nick(at, room,
                               span_text(is_renamed ? row->room->former_nick : who->nick))) {
        occupancy_notify(at, row);
    } else if (!at && is_own && !is_renamed &&
               !row->room->was_shown) { /* it was removed and has not rejoined */
        occupancy_notify_outsider(s, row);
    }
}

/* Sends the departures after a log index. If the last argument is an occupancy, only those from
 * its room before it joined; if it is NULL, all others. */
static void room_catchup_departures(struct session *s, uint64_t after,
                                    const struct occupancy *joined)
{
    const struct room_catchup_log *log = &s->worker->absences;
    for (size_t i = log->forgotten_count; i < log->count; i++) {
        const struct room_catchup_departure *d =
            &log->departures[i % ROOM_CATCHUP_DEPARTURES_MAX];
        if (d->index <= after)
            continue;
        READ_OWNED Store__FeedRow *row = store__feed_row__unpack(NULL, d->size, d->row);
        if (!row)
            continue;
        const struct occupancy *at = occupancy_find(s, span_text(row->user));
        const bool is_former = at && d->index <= at->entered;
        if (joined ? is_former && at == joined : !is_former)
            room_catchup_notify_departure(s, row);
    }
}

/* ---- Current occupants ------------------------------------------------------------------ */

struct room_catchup_walk {
    const struct occupancy *at;
    uint64_t after;
};

static bool room_catchup_occupant(const Store__RoomOccupantRow *row, void *arg)
{
    const struct room_catchup_walk *walk = arg;
    CLEANUP(strbuf_done) struct strbuf body = {0};
    struct im_worker *owner =
        im_worker_of(walk->at->session->worker->im, address_bare_of(span_text(row->address)));
    Store__RoomOccupantRow now = *row;
    const uint64_t position =
        room_table_show(&owner->statuses, span_text(walk->at->room->name), &now, &body);
    if (row->changed > walk->after || (position && position >= walk->after))
        occupancy_notify_occupant(walk->at, row);
    return true;
}

void room_catchup_changes(struct session *s, uint64_t after)
{
    room_catchup_departures(s, after, NULL);
    for (const struct occupancy *at = s->occupancies; at; at = at->next_entered) {
        struct room_catchup_walk walk = {at, after};
        READ_OWNED Store__RoomOccupantRow *own = NULL;
        if (at->is_welcomed)
            continue;
        occupancy_each_shown(at, room_catchup_occupant, &walk);
        if (read_room_occupant(im_view(s->worker->im), span_text(at->room->name),
                               session_info_id(s), &own) == 1 &&
            own->is_hidden)
            (void)room_catchup_occupant(own, &walk);
    }
}

/* ---- Messages --------------------------------------------------------------------------- */

static void room_catchup_add(struct room_catchup *a, uint64_t message)
{
    if (a->count == a->capacity) {
        a->capacity = a->capacity ? a->capacity * 2 : 16;
        a->messages = mem_resized(a->messages, a->capacity, sizeof(*a->messages));
    }
    a->messages[a->count++] = message;
}

static bool room_catchup_feed_row(uint64_t index, const Store__FeedRow *row,
                                  const Store__MessageRow *message, void *arg)
{
    struct room_catchup *a = arg;
    (void)row;
    if (index > a->session->worker->feed.position)
        return false;
    if (message && !takeover_has(a->sent, index))
        room_catchup_add(a, index);
    return true;
}

static bool room_catchup_archive_row(const struct read_archive_row *row, void *arg)
{
    return room_catchup_feed_row(row->index, NULL, row->message, arg);
}

/* Collects the room's messages after a log index: from the feed, or from the archive if the
 * feed was trimmed. */
static int room_catchup_read(struct room_catchup *a, struct span room, uint64_t after)
{
    const struct statedb_view *view = im_view(a->session->worker->im);
    const struct read_archive_query query = {
        .with = SPAN_NONE, .after = after, .max = UINT32_MAX, .is_live_only = true};
    const size_t count = a->count;
    bool is_complete = false;
    const int rc = read_feed_of(view, room, after, room_catchup_feed_row, a);
    if (rc != 1)
        return rc;
    a->count = count;
    return read_archive(view, room, &query, room_catchup_archive_row, a, &is_complete);
}

/* Adds the messages that have a send mark but were not received, although the client has newer
 * ones. */
static void room_catchup_add_overtaken(struct room_catchup *a)
{
    for (size_t i = a->sent->had_count; i < a->sent->count; i++) {
        READ_OWNED Store__MessageRow *row = NULL;
        const uint64_t message = a->sent->messages[i];
        if (message > a->sent->position ||
            read_message(im_view(a->session->worker->im), message, &row) != 1)
            continue;
        const struct occupancy *at =
            row->room ? occupancy_find(a->session, address_bare_of(span_text(row->to))) : NULL;
        if (at && message > at->entered) /* otherwise it is join history */
            room_catchup_add(a, message);
    }
}

static int room_catchup_order(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

void room_catchup_open(struct room_catchup *a, struct session *s,
                       const struct takeover_sent *sent, uint64_t changes_after)
{
    int rc = 0;
    *a = (struct room_catchup){.session = s, .sent = sent};
    occupancy_restore(s);
    for (struct occupancy *at = s->occupancies; at && rc >= 0; at = at->next_entered) {
        const bool knows = at->entered <= sent->position || takeover_has(sent, at->entered);
        const uint64_t after = MAX(at->entered, sent->position);
        if (!knows) { /* after an earlier join the client may still list departed occupants */
            room_catchup_departures(s, changes_after, at);
            room_join_again(at, sent);
            at->is_welcomed = true;
        }
        rc = room_catchup_read(a, span_text(at->room->name), after);
    }
    if (rc < 0)
        log_error("im: room messages cannot be read", LOG_SPAN("user", s->live.bare));
    if (s->occupancies)
        room_catchup_add_overtaken(a);
    if (a->count)
        qsort(a->messages, a->count, sizeof(*a->messages), room_catchup_order);
}

void room_catchup_show(struct room_catchup *a, uint64_t before)
{
    struct session *s = a->session;
    while (a->shown_count < a->count && a->messages[a->shown_count] < before) {
        const uint64_t index = a->messages[a->shown_count++];
        READ_OWNED Store__MessageRow *row = NULL;
        if (read_message(im_view(s->worker->im), index, &row) != 1)
            continue; /* erased */
        struct packet *p = packet_of_row(row, index);
        const struct occupancy *at = occupancy_find(s, p->room);
        /* A private message may have come from the inbox. */
        if (at && occupancy_is_meant(at, row) &&
            !(read_room_is_private(row) && outbound_queue_has_message(&s->outbound, index)))
            session_output_packet(s, p, PACKET_WRAP_NONE, true, true);
        packet_unref(p);
    }
}

void room_catchup_close(struct room_catchup *a)
{
    room_catchup_show(a, UINT64_MAX);
    free(a->messages);
    *a = (struct room_catchup){0};
}

/* ---- Resynchronization ------------------------------------------------------------------ */

/* An occupant who was hidden in the trimmed part of the feed counts as a departure. */
static void room_catchup_note_hidden(struct im_worker *w, struct occupancy_room *room,
                                     const Store__RoomOccupantRow *occupant)
{
    const uint64_t position = w->feed.position;
    Store__FeedRow row = STORE__FEED_ROW__INIT;
    Store__RoomEvent event = STORE__ROOM_EVENT__INIT;

    event.cause = STORE__ROOM_EVENT__CAUSE__PRESENCE;
    event.occupant = UNCONST(occupant);
    event.was_shown = true;
    row.kind = STORE__FEED_ROW__KIND__ROOM_OCCUPANT;
    row.user = room->name;
    row.room = &event;
    if (occupant->is_hidden && occupant->entered <= position && occupant->changed > position)
        room_catchup_note(w, occupant->changed, &row);
}

void room_catchup_resync(struct im_worker *w)
{
    const struct takeover_sent sent = {.position = w->feed.position};
    const uint64_t position = w->feed.position;
    void *value = NULL;
    for (size_t at = 0; hashmap_next(&w->rooms, &at, NULL, &value);) {
        struct occupancy_room *room = value;
        hashmap_done(&room->shown);
        room->shown = (struct hashmap){0};
        room->has_shown = false;
        room->last_message = UINT64_MAX; /* unknown */
        READ_EACH (read_room_occupants, it, im_view(w->im), span_text(room->name), NULL)
            room_catchup_note_hidden(w, room, it.row);
    }
    w->feed.position = UINT64_MAX; /* include all rows in the store */
    for (size_t at = 0; hashmap_next(&w->sessions, &at, NULL, &value);) {
        struct session *s = value;
        struct room_catchup missed;
        occupancy_forget(s);
        room_catchup_open(&missed, s, &sent, position);
        room_catchup_close(&missed);
        room_catchup_changes(s, position);
        room_status_refresh(s, SPAN_NONE);
    }
    w->feed.position = position;
}
