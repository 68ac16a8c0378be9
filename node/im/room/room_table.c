/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/room/room_table.h"

#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "node/im/session/session.h"
#include "replication/commit_interest.h"
#include "replication/read/read_room.h"

void room_table_init(struct room_table *t)
{
    rwlock_init(&t->lock);
    t->rooms = mem_zeroed(1, sizeof(*t->rooms));
}

void room_table_done(struct room_table *t)
{
    void *value = NULL;
    for (size_t position = 0; hashmap_next(&t->sessions, &position, NULL, &value);)
        for (struct room_table_entry *e = value, *next = NULL; e; e = next) {
            next = e->next;
            free(e);
        }
    hashmap_done(&t->sessions);
    free(t->rooms);
    rwlock_done(&t->lock);
}

const struct room_table_entry *room_table_first(const struct room_table *t, struct span id)
{
    return hashmap_find(&t->sessions, id);
}

static struct room_table_entry *room_table_entry(const struct room_table *t, struct span id,
                                                 struct span room)
{
    struct room_table_entry *e = hashmap_find(&t->sessions, id);
    while (e && !span_equal(e->room, room))
        e = e->next;
    return e;
}

bool room_table_is_outdated(const Store__RoomOccupantRow *row, uint64_t epoch, uint64_t n)
{
    return row->n > n || row->epoch > epoch;
}

const struct room_table_entry *room_table_find(const struct room_table *t, struct span room,
                                               const Store__RoomOccupantRow *row)
{
    const struct room_table_entry *e =
        room_table_entry(t, span_of(row->session_id.data, row->session_id.len), room);
    return e && !room_table_is_outdated(row, e->epoch, e->n) ? e : NULL;
}

uint64_t room_table_show(struct room_table *t, struct span room, Store__RoomOccupantRow *row,
                         struct strbuf *body)
{
    rwlock_read(&t->lock);
    const struct room_table_entry *e = room_table_find(t, room, row);
    const uint64_t position = e ? e->position : 0;
    if (e) {
        strbuf_add(body, e->body);
        row->body = (ProtobufCBinaryData){body->size, (uint8_t *)body->data};
    }
    rwlock_leave(&t->lock);
    return position;
}

/* Either entry may be NULL. */
static void room_table_replace(struct room_table *t, struct span id,
                               struct room_table_entry *former, struct room_table_entry *e)
{
    struct room_table_entry *first = hashmap_find(&t->sessions, id);
    rwlock_write(&t->lock);
    if (former)
        CHAIN_REMOVE(&first, former, next);
    if (e) {
        e->next = first;
        first = e;
    }
    if (first)
        (void)hashmap_set(&t->sessions, id, first);
    else
        (void)hashmap_remove(&t->sessions, id);
    rwlock_leave(&t->lock);
    free(former);
}

bool room_table_put(struct room_table *t, struct span id, const struct room_table_entry *fields)
{
    struct room_table_entry *former = room_table_entry(t, id, fields->room);
    const bool is_composed = !span_equal(fields->body, fields->own);

    if (former && (former->epoch != fields->epoch ? former->epoch > fields->epoch
                                                  : former->version >= fields->version))
        return false;
    struct room_table_entry *e =
        mem_zeroed(1, sizeof(*e) + fields->room.size + fields->body.size +
                          (is_composed ? fields->own.size : 0) + 3);
    *e = *fields;
    char *at = span_place(span_place((char *)(e + 1), &e->room), &e->body);
    if (is_composed)
        (void)span_place(at, &e->own);
    else
        e->own = e->body;
    room_table_replace(t, id, former, e);
    return true;
}

void room_table_remove(struct room_table *t, struct span id, struct span room, uint64_t index)
{
    struct room_table_entry *e = room_table_entry(t, id, room);
    if (e && e->after < index)
        room_table_replace(t, id, e, NULL);
}

void room_table_sweep(struct room_table *t, const struct statedb_view *view, uint64_t index)
{
    CLEANUP(strbuf_done) struct strbuf ids = {0};
    struct span id;

    for (size_t position = 0; hashmap_next(&t->sessions, &position, &id, NULL);)
        strbuf_add(&ids, id);
    for (size_t at = 0; at < ids.size; at += SESSION_ID_SIZE) {
        id = span_of(ids.data + at, SESSION_ID_SIZE);
        for (const struct room_table_entry *e = room_table_first(t, id), *next; e; e = next) {
            READ_OWNED Store__RoomOccupantRow *row = NULL;
            next = e->next;
            if (read_room_occupant(view, e->room, id, &row) == 0)
                room_table_remove(t, id, e->room, index);
        }
    }
}

Live__RoomStatus room_table_note(struct span id, const struct room_table_entry *e)
{
    Live__RoomStatus m = LIVE__ROOM_STATUS__INIT;
    m.session_id = (ProtobufCBinaryData){id.size, UNCONST(id.ptr)};
    m.epoch = e->epoch;
    m.version = e->version;
    m.room = UNCONST(e->room.ptr);
    m.n = e->n;
    m.body = (ProtobufCBinaryData){e->body.size, UNCONST(e->body.ptr)};
    m.own = (ProtobufCBinaryData){e->own.size, UNCONST(e->own.ptr)};
    return m;
}
