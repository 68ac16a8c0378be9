/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/room_list.h"

#include <stdlib.h>
#include <string.h>

#include "base/sys/failed_read.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/hashmap.h"
#include "proto/auth/text_fold.h"
#include "replication/read/read.h"
#include "replication/read/read_conversation.h"
#include "replication/read/read_room.h"
#include "replication/read/read_team.h"
#include "replication/read/routing.h"
#include "replication/state/statedb_summary.h"

struct rooms_search {
    const struct room_list_query *query;
    struct arena *arena;
    struct room_list_page *page;
    struct strbuf wanted; /* the folded search */
    struct hashmap candidates, entered;
};

/* ---- Matching --------------------------------------------------------------------------- */

/* Appends the folded address and the folded name, as the texts of a summary. */
static void rooms_fold(struct span room, const Store__RoomRow *row, struct strbuf *out)
{
    text_fold(room, out);
    strbuf_add_byte(out, '\0');
    text_fold(span_text(row->config->name), out);
    strbuf_add_byte(out, '\0');
}

static bool rooms_matches(const struct rooms_search *s, struct span folded)
{
    const struct span wanted = strbuf_span(&s->wanted);

    if (wanted.size == 0)
        return true;
    struct span address = statedb_summary_take_text(&folded);
    const struct span name = statedb_summary_take_text(&folded);
    /* Every address has the service's domain, which would match too much. */
    if (!strchr(s->query->search, '@'))
        address = span_first(address, span_index(address, '@'));
    return memmem(address.ptr, address.size, wanted.ptr, wanted.size) ||
           memmem(name.ptr, name.size, wanted.ptr, wanted.size);
}

/* Takes the matches in the order of their addresses. */
static void rooms_add(struct rooms_search *s, struct span room, struct room_list_entry entry)
{
    struct room_list_page *page = s->page;

    page->total++;
    if (page->has_more || span_compare(room, s->query->after) <= 0)
        return;
    page->has_more = page->count == s->query->max;
    if (page->has_more)
        return;
    entry.address = arena_text(s->arena, room);
    page->entries[page->count++] = entry;
}

/* ---- All rooms -------------------------------------------------------------------------- */

static void rooms_prefix(struct strbuf *key)
{
    keyspace_room(key, KEYSPACE_GROUP, KEYSPACE_ROOM, SPAN_NONE);
}

static int rooms_summarize(struct span key, struct span value, struct strbuf *out)
{
    READ_OWNED Store__RoomRow *row =
        read_cursor_unpack_in(NULL, value, &store__room_row__descriptor);

    if (!row)
        return ERR_CORRUPT;
    if (row->tombstone)
        return 0;
    rooms_fold(statedb_summary_take_text(&key), row, out);
    return 1;
}

static int rooms_find_all(struct rooms_search *s)
{
    static const struct statedb_summary_kind kind = {
        .cf = KEYSPACE_ROOMS, .prefix = rooms_prefix, .summarize = rooms_summarize};
    int rc = 0;

    STATEDB_SUMMARY_EACH (it, s->query->view, &kind, SPAN(""), &rc)
        if (rooms_matches(s, it.value))
            rooms_add(s, statedb_summary_take_text(&it.key), (struct room_list_entry){0});
    return rc;
}

/* ---- The rooms of a user or a team ------------------------------------------------------- */

static bool rooms_note(struct span room, void *set)
{
    (void)hashmap_set(set, room, set);
    return true;
}

static void rooms_note_team(struct rooms_search *s, const char *team)
{
    READ_EACH (read_team_rooms, it, s->query->view, team, NULL)
        (void)rooms_note(it.room, &s->candidates);
}

/* An affiliation is the user's own, a team's or the domain's. */
static void rooms_note_user(struct rooms_search *s, struct span user)
{
    const struct statedb_view *view = s->query->view;

    (void)read_conversation_rooms(view, user, rooms_note, &s->candidates);
    (void)read_conversation_rooms(view, routing_domain(user), rooms_note, &s->candidates);
    READ_EACH (read_team_of, it, view, user, NULL)
        rooms_note_team(s, it.team.ptr);
    READ_EACH (read_sessions_of, session, view, user, NULL)
        READ_EACH (read_room_entered, it, view,
                   span_of(session.row->session_id.data, session.row->session_id.len), NULL) {
            (void)rooms_note(it.room, &s->candidates);
            (void)rooms_note(it.room, &s->entered);
        }
}

static void rooms_consider(struct rooms_search *s, struct span room)
{
    const struct room_list_query *q = s->query;
    struct room_list_entry entry = {.is_present = hashmap_find(&s->entered, room) != NULL};
    CLEANUP(strbuf_done) struct strbuf folded = {0};
    READ_OWNED Store__RoomRow *row = NULL;
    bool has_team = !q->team;

    if (read_room(q->view, room, &row) != 1)
        return;
    for (size_t i = 0; !has_team && i < row->n_teams; i++)
        has_team = strcmp(row->teams[i], q->team) == 0;
    rooms_fold(room, row, &folded);
    if (!has_team || !rooms_matches(s, strbuf_span(&folded)))
        return;
    if (q->user)
        entry.affiliation = read_room_affiliation(q->view, room, span_text(q->user));
    if (!q->user || entry.affiliation || entry.is_present)
        rooms_add(s, room, entry);
}

static int rooms_address_order(const void *one, const void *other)
{
    return span_compare(*(const struct span *)one, *(const struct span *)other);
}

static int rooms_find_related(struct rooms_search *s)
{
    const uint64_t mark = failed_read_mark();

    if (s->query->user)
        rooms_note_user(s, span_text(s->query->user));
    else
        rooms_note_team(s, s->query->team);
    const size_t count = hashmap_count(&s->candidates);
    struct span *rooms = arena_zeroed(s->arena, (count + 1) * sizeof(*rooms));
    for (size_t at = 0, i = 0; i < count; i++)
        (void)hashmap_next(&s->candidates, &at, &rooms[i], NULL);
    qsort(rooms, count, sizeof(*rooms), rooms_address_order);
    for (size_t i = 0; i < count; i++)
        rooms_consider(s, rooms[i]);
    return failed_read_since(mark) ? ERR_STORAGE : 0;
}

int room_list_find(const struct room_list_query *query, struct arena *arena,
                   struct room_list_page *ret_page)
{
    struct rooms_search s = {.query = query, .arena = arena, .page = ret_page};

    *ret_page = (struct room_list_page){
        .entries = arena_zeroed(arena, query->max * sizeof(struct room_list_entry))};
    text_fold(span_text(query->search), &s.wanted);
    const int rc = query->user || query->team ? rooms_find_related(&s) : rooms_find_all(&s);
    strbuf_done(&s.wanted);
    hashmap_done(&s.candidates);
    hashmap_done(&s.entered);
    return rc;
}
