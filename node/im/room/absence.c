/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/room/absence.h"

#include <stdlib.h>

#include "base/sys/log.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/packet.h"
#include "node/im/core/session_state.h"
#include "node/im/room/attendance.h"
#include "node/im/room/welcome.h"
#include "node/im/session/takeover.h"
#include "node/im/stream/output.h"
#include "replication/read/read.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_feed.h"
#include "replication/read/read_room.h"

/* ---- Who has left ----------------------------------------------------------------------- */

static bool absence_is_departure(const Store__FeedRow *row)
{
    return row->kind == STORE__FEED_ROW__KIND__ROOM_OCCUPANT && row->room &&
           row->room->occupant &&
           (row->room->cause >= STORE__ROOM_EVENT__CAUSE__LEFT ||
            row->room->cause == STORE__ROOM_EVENT__CAUSE__RENAMED);
}

static void absence_forget_oldest(struct absence_log *log)
{
    struct absence_departure *oldest =
        &log->departures[log->forgotten_count++ % ABSENCE_DEPARTURES_MAX];
    log->size -= oldest->size;
    free(oldest->row);
    *oldest = (struct absence_departure){0};
}

void absence_note(struct im_worker *w, uint64_t index, const Store__FeedRow *row)
{
    struct absence_log *log = &w->absences;
    if (w->is_alone || !absence_is_departure(row))
        return;
    if (!log->departures)
        log->departures = mem_zeroed(ABSENCE_DEPARTURES_MAX, sizeof(*log->departures));
    const size_t size = store__feed_row__get_packed_size(row);
    while (log->forgotten_count < log->count &&
           (log->count - log->forgotten_count == ABSENCE_DEPARTURES_MAX ||
            log->size + size > ABSENCE_SIZE_MAX))
        absence_forget_oldest(log);
    struct absence_departure *at = &log->departures[log->count++ % ABSENCE_DEPARTURES_MAX];
    at->index = index;
    at->size = size;
    log->size += size;
    at->row = mem_zeroed(at->size + 1, 1);
    store__feed_row__pack(row, at->row);
}

void absence_log_done(struct absence_log *log)
{
    for (size_t i = 0; log->departures && i < ABSENCE_DEPARTURES_MAX; i++)
        free(log->departures[i].row);
    free(log->departures);
    *log = (struct absence_log){0};
}

static bool absence_has_nick(const struct session *s, struct span room, struct span nick)
{
    Store__RoomOccupantRow *row = NULL;
    const int rc = read_room_nick(im_view(s->worker->im), room, nick, &row);
    if (row)
        store__room_occupant_row__free_unpacked(row, NULL);
    return rc == 1;
}

static void absence_tell_departure(struct session *s, const Store__FeedRow *row)
{
    const Store__RoomOccupantRow *who = row->room->occupant;
    const struct span room = span_text(row->user);
    const struct attendance *at = attendance_find(s, room);
    const bool is_renamed = row->room->cause == STORE__ROOM_EVENT__CAUSE__RENAMED;
    const bool is_own =
        span_equal(span_of(who->session_id.data, who->session_id.len), session_info_id(s));

    if (at && !absence_has_nick(s, room,
                                span_text(is_renamed ? row->room->former_nick : who->nick))) {
        attendance_tell(at, row);
    } else if (!at && is_own && !is_renamed) { /* it was put out, and is not in again */
        struct attendance_room former = {.name = row->user};
        attendance_tell(&(struct attendance){.room = &former, .session = s, .nick = who->nick},
                        row);
    }
}

/* Departures after a log index. newcomer: from its room alone, those before it came in; NULL:
 * all others. */
static void absence_departures(struct session *s, uint64_t after,
                               const struct attendance *newcomer)
{
    const struct absence_log *log = &s->worker->absences;
    for (size_t i = log->forgotten_count; i < log->count; i++) {
        const struct absence_departure *d = &log->departures[i % ABSENCE_DEPARTURES_MAX];
        if (d->index <= after)
            continue;
        Store__FeedRow *row = store__feed_row__unpack(NULL, d->size, d->row);
        if (!row)
            continue;
        const struct attendance *at = attendance_find(s, span_text(row->user));
        const bool is_former = at && d->index <= at->entered;
        if (newcomer ? is_former && at == newcomer : !is_former)
            absence_tell_departure(s, row);
        store__feed_row__free_unpacked(row, NULL);
    }
}

/* ---- Who is there ----------------------------------------------------------------------- */

struct absence_walk {
    const struct attendance *at;
    uint64_t after;
};

static bool absence_occupant(const Store__RoomOccupantRow *row, void *arg)
{
    const struct absence_walk *walk = arg;
    if (row->changed > walk->after)
        attendance_tell_occupant(walk->at, row);
    return true;
}

void absence_changes(struct session *s, uint64_t after)
{
    absence_departures(s, after, NULL);
    for (const struct attendance *at = s->attendances; at; at = at->next_entered) {
        struct absence_walk walk = {at, after};
        if (!at->is_welcomed &&
            read_room_occupants(im_view(s->worker->im), span_text(at->room->name),
                                absence_occupant, &walk) < 0)
            log_error("im: occupants cannot be read", LOG_STR("room", at->room->name));
    }
}

/* ---- What was said ---------------------------------------------------------------------- */

static void absence_add(struct absence *a, uint64_t message)
{
    if (a->count == a->capacity) {
        a->capacity = a->capacity ? a->capacity * 2 : 16;
        a->messages = mem_resized(a->messages, a->capacity, sizeof(*a->messages));
    }
    a->messages[a->count++] = message;
}

static bool absence_feed_row(uint64_t index, const Store__FeedRow *row,
                             const Store__MessageRow *message, void *arg)
{
    struct absence *a = arg;
    (void)row;
    if (index > a->session->worker->feed.position)
        return false;
    if (message && !takeover_has(a->sent, index))
        absence_add(a, index);
    return true;
}

static bool absence_archive_row(const struct read_archive_row *row, void *arg)
{
    return absence_feed_row(row->index, NULL, row->message, arg);
}

/* After so long an absence that the feed was trimmed the archive knows the rest. */
static int absence_read(struct absence *a, struct span room, uint64_t after)
{
    const struct statedb_view *view = im_view(a->session->worker->im);
    const struct read_archive_query query = {
        .with = SPAN_NONE, .after = after, .max = UINT32_MAX};
    const size_t count = a->count;
    bool is_complete = false;
    const int rc = read_feed_of(view, room, after, absence_feed_row, a);
    if (rc != 1)
        return rc;
    a->count = count;
    return read_archive(view, room, &query, absence_archive_row, a, &is_complete);
}

/* Messages that were about to be sent when newer ones were with the client already. */
static void absence_add_overtaken(struct absence *a)
{
    for (size_t i = a->sent->had_count; i < a->sent->count; i++) {
        Store__MessageRow *row = NULL;
        const uint64_t message = a->sent->messages[i];
        if (message > a->sent->position ||
            read_message(im_view(a->session->worker->im), message, &row) != 1)
            continue;
        const struct attendance *at =
            row->room ? attendance_find(a->session, im_bare(span_text(row->to))) : NULL;
        if (at && message > at->entered) /* else it was of the welcome */
            absence_add(a, message);
        store__message_row__free_unpacked(row, NULL);
    }
}

static int absence_order(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

void absence_open(struct absence *a, struct session *s, const struct takeover_sent *sent,
                  uint64_t changes_after)
{
    int rc = 0;
    *a = (struct absence){.session = s, .sent = sent};
    attendance_restore(s);
    for (struct attendance *at = s->attendances; at && rc >= 0; at = at->next_entered) {
        const bool knows = at->entered <= sent->position || takeover_has(sent, at->entered);
        const uint64_t after = at->entered > sent->position ? at->entered : sent->position;
        if (!knows) { /* it may have been inside before, and know those who were there */
            absence_departures(s, changes_after, at);
            welcome_again(at, sent);
            at->is_welcomed = true;
        }
        rc = absence_read(a, span_text(at->room->name), after);
    }
    if (rc < 0)
        log_error("im: room messages cannot be read", LOG_SPAN("user", s->live.bare));
    if (s->attendances)
        absence_add_overtaken(a);
    if (a->count)
        qsort(a->messages, a->count, sizeof(*a->messages), absence_order);
}

void absence_show(struct absence *a, uint64_t before)
{
    struct session *s = a->session;
    while (a->shown_count < a->count && a->messages[a->shown_count] < before) {
        const uint64_t index = a->messages[a->shown_count++];
        Store__MessageRow *row = NULL;
        if (read_message(im_view(s->worker->im), index, &row) != 1)
            continue; /* erased */
        struct packet *p = packet_of_row(row, index);
        const struct attendance *at = attendance_find(s, p->room);
        if (at && attendance_is_meant(at, row))
            output_packet(s, p, PACKET_WRAP_NONE, true, true);
        packet_unref(p);
        store__message_row__free_unpacked(row, NULL);
    }
}

void absence_close(struct absence *a)
{
    absence_show(a, UINT64_MAX);
    free(a->messages);
    *a = (struct absence){0};
}

/* ---- Everybody -------------------------------------------------------------------------- */

void absence_resync(struct im_worker *w)
{
    const struct takeover_sent sent = {.position = w->feed.position};
    const uint64_t position = w->feed.position;
    void *value = NULL;
    w->feed.position = UINT64_MAX; /* all there is is meant */
    for (size_t at = 0; hashmap_next(&w->sessions, &at, NULL, &value);) {
        struct session *s = value;
        struct absence missed;
        attendance_forget(s);
        absence_open(&missed, s, &sent, position);
        absence_close(&missed);
        absence_changes(s, position);
    }
    w->feed.position = position;
}
