/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/peer/apply_federated_room.h"

#include <stdlib.h>
#include <string.h>

#include "base/util/cleanup.h"
#include "replication/apply/apply.h"
#include "replication/apply/chat/apply_history.h"
#include "replication/apply/peer/apply_outbox.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_room.h"

enum { FEDERATED_HISTORY_DEFAULT = 20, FEDERATED_HISTORY_MAX = 50 }; /* messages */

static struct span federated_domain(const Store__RoomOccupantRow *occupant)
{
    return routing_domain(span_text(occupant->address));
}

static int federated_compare(const void *left, const void *right)
{
    const Store__RoomOccupantRow *const *a = left, *const *b = right;
    const struct span one = federated_domain(*a), other = federated_domain(*b);

    if (one.size != other.size)
        return one.size < other.size ? -1 : 1;
    const int order = memcmp(one.ptr, other.ptr, one.size);
    return order ? order : strcmp((*a)->address, (*b)->address);
}

/* Adds an occupant, without its presence, if it is federated. */
static void federated_add(struct apply *a, struct apply_room_row_list *list,
                          const Store__RoomOccupantRow *occupant)
{
    if (occupant->peer != ROUTING_FEDERATION)
        return;
    Store__RoomOccupantRow *copy = arena_zeroed(a->arena, sizeof(*copy));
    *copy = *occupant;
    copy->body = (ProtobufCBinaryData){0};
    list->rows[list->count++] = copy;
}

static struct apply_room_row_list federated_list(struct apply *a, size_t count_max)
{
    return (struct apply_room_row_list){arena_zeroed(a->arena, count_max * sizeof(void *)), 0};
}

static void federated_queue(struct apply *a, Peering__RoomUpdate *update,
                            struct apply_room_row_list list)
{
    qsort((void *)list.rows, list.count, sizeof(void *), federated_compare);
    for (size_t first = 0, end = 0; first < list.count; first = end) {
        while (end < list.count &&
               span_equal(federated_domain(list.rows[end]), federated_domain(list.rows[first])))
            end++;
        update->recipients = &list.rows[first];
        update->n_recipients = end - first;
        (void)apply_outbox_add(a, ROUTING_FEDERATION, update);
    }
    update->n_recipients = 0;
}

/* ---- Entering --------------------------------------------------------------------------- */

/* The messages that the occupant asked for, newest first. Returns their number. */
static size_t federated_find_history(struct apply *a, const struct apply_room_row *room,
                                     const Store__RoomHistory *asked,
                                     Peering__Stanza *ret_found)
{
    size_t count = 0, max = FEDERATED_HISTORY_DEFAULT;
    size_t size_left = asked && asked->has_size_max ? asked->size_max : SIZE_MAX;

    if (asked && asked->has_messages_max)
        max = MIN(asked->messages_max, FEDERATED_HISTORY_MAX);
    const bool needs_content = apply_has_level(a, LEVEL_LARGE_ROOMS);
    const struct apply_list rows =
        apply_history_latest(a, room->name, room->row->created_index, a->index,
                             max && needs_content ? max + READ_ROOM_HISTORY_LOOKS : max);
    for (size_t i = 0; i < rows.count && count < max; i++) {
        const uint64_t index = keyspace_tail_u64(rows.rows[i].key, sizeof(index));
        keyspace_number(&a->key, a->group, index);
        const Store__MessageRow *m = APPLY_GET(a, KEYSPACE_MESSAGES, store__message_row);
        if (!m || !m->room || m->room->is_subject || m->room->is_retracted ||
            m->room->only_user[0] || (needs_content && !read_room_is_history(m)))
            continue;
        if (m->body.len > size_left || (asked && m->stamp_us < asked->since_us))
            break;
        size_left -= m->body.len;
        m->room->host_index = index;
        ret_found[count] = apply_outbox_stanza_of_row(m);
        ret_found[count++].stamp_us = m->sent_us ? m->sent_us : m->stamp_us;
    }
    return count;
}

/* XEP-0045, 7.1: sends the occupants' presence, the self-presence, the history and the subject,
 * in that order. */
static void federated_welcome(struct apply *a, const struct apply_room_row *room,
                              struct apply_room_row_list occupants,
                              Peering__RoomUpdate *entered)
{
    const Store__RoomOccupantRow *own = entered->event->occupant;
    struct apply_room_row_list alone = federated_list(a, 1);
    Peering__RoomUpdate update = PEERING__ROOM_UPDATE__INIT;
    Store__RoomEvent present = STORE__ROOM_EVENT__INIT;
    Peering__Stanza history[FEDERATED_HISTORY_MAX];

    federated_add(a, &alone, own);
    update.room = entered->room;
    update.kind = PEERING__ROOM_UPDATE__KIND__PRESENT;
    update.event = &present;
    present.cause = STORE__ROOM_EVENT__CAUSE__PRESENCE;
    for (size_t i = 0; i < occupants.count; i++) {
        present.occupant = occupants.rows[i];
        if (!occupants.rows[i]->is_hidden && strcmp(occupants.rows[i]->nick, own->nick) != 0)
            federated_queue(a, &update, alone);
    }
    federated_queue(a, entered, alone);
    update.event = NULL;
    update.kind = PEERING__ROOM_UPDATE__KIND__HISTORY;
    for (size_t i = federated_find_history(a, room, entered->event->history, history);
         i-- > 0;) {
        update.stanza = &history[i];
        federated_queue(a, &update, alone);
    }
    update.stanza = NULL;
    update.kind = PEERING__ROOM_UPDATE__KIND__OPEN;
    update.subject = room->row->subject;
    federated_queue(a, &update, alone);
}

/* ---- Events and messages ---------------------------------------------------------------- */

void apply_federated_room_event(struct apply *a, const struct apply_room_row *room,
                                Peering__RoomUpdate *update)
{
    const Store__RoomEvent *event = update->event;
    const Store__RoomOccupantRow *subject =
        update->kind == PEERING__ROOM_UPDATE__KIND__OCCUPANT ? event->occupant : NULL;
    const struct apply_room_row_list occupants =
        subject && subject->is_hidden && !event->was_shown
            ? apply_room_row_by_nick(a, room->name, subject->nick)
            : apply_room_row_occupants(a, room->name);
    struct apply_room_row_list recipients = federated_list(a, occupants.count + 1);
    const bool is_entering = subject && event->cause == STORE__ROOM_EVENT__CAUSE__ENTERED;
    const bool is_leaving = subject && event->cause >= STORE__ROOM_EVENT__CAUSE__LEFT;

    /* The others see no change while another session holds the nick. */
    for (size_t i = 0; i < occupants.count && !(is_leaving && event->is_shared); i++)
        if (!is_entering || strcmp(occupants.rows[i]->address, subject->address) != 0)
            federated_add(a, &recipients, occupants.rows[i]);
    if (is_leaving)
        federated_add(a, &recipients, subject);
    federated_queue(a, update, recipients);
    if (is_entering && subject->peer == ROUTING_FEDERATION)
        federated_welcome(
            a, room, subject->is_hidden ? apply_room_row_occupants(a, room->name) : occupants,
            update);
}

static bool federated_is_meant(const Store__RoomOccupantRow *occupant,
                               const Peering__Stanza *stanza)
{
    const Store__RoomMessage *about = stanza->occupant;
    const char *slash = strchr(stanza->to, '/');

    if (about->only_role && about->only_role != occupant->role)
        return false;
    return !about->only_user[0] ||
           (span_is(address_bare_of(span_text(occupant->address)), about->only_user) &&
            (!slash || strcmp(slash + 1, occupant->nick) == 0));
}

void apply_federated_room_message(struct apply *a, Peering__RoomUpdate *update)
{
    const struct apply_room_row_list occupants =
        apply_room_row_occupants(a, span_text(update->room));
    struct apply_room_row_list recipients = federated_list(a, occupants.count + 1);

    for (size_t i = 0; i < occupants.count; i++)
        if (federated_is_meant(occupants.rows[i], update->stanza))
            federated_add(a, &recipients, occupants.rows[i]);
    federated_queue(a, update, recipients);
}
