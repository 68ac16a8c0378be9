/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/peer/apply_room_mirror.h"

#include "base/util/cleanup.h"
#include "replication/apply/chat/apply_dedupe.h"
#include "replication/apply/chat/apply_message.h"
#include "replication/apply/chat/apply_occupant.h"
#include "replication/apply/chat/apply_session.h"
#include "replication/apply/compliance/apply_compliance.h"
#include "replication/apply/peer/apply_homes.h"
#include "replication/apply/peer/apply_inbound.h"
#include "replication/apply/peer/apply_outbox.h"

/* ---- Requests --------------------------------------------------------------------------- */

static uint64_t mirror_host(struct apply *a, struct span name)
{
    struct apply_room_row room;

    if (apply_peers(a)->n_ids == 0)
        return 0;
    return apply_room_row_find(a, name, &room) ? room.row->host_peer : apply_peer_of(a, name);
}

static Peering__RoomRequest mirror_request(struct apply *a, Peering__RoomRequest__Kind kind,
                                           struct span room, const Store__SessionRow *session)
{
    CLEANUP(strbuf_done) struct strbuf address = {0};
    Peering__RoomRequest request = PEERING__ROOM_REQUEST__INIT;

    strbuf_printf(&address, "%s/%s", session->user, session->resource);
    request.kind = kind;
    request.room = apply_text(a, room);
    request.from = apply_text(a, strbuf_span(&address));
    request.session_id = session->session_id;
    return request;
}

bool apply_room_mirror_enter(struct apply *a, const Store__RoomEnter *c)
{
    const uint64_t host = mirror_host(a, span_text(c->room));

    if (!host)
        return false;
    Peering__RoomRequest request =
        mirror_request(a, PEERING__ROOM_REQUEST__KIND__ENTER, span_text(c->room), a->session);
    const Store__PeerRow *peer = apply_outbox_peer(a, host);
    const bool is_occupant = apply_room_row_occupant(a, span_text(c->room), request.session_id);
    request.nick = c->nick;
    request.body = c->body;
    request.password = c->password;
    request.is_joining = c->is_joining;
    request.history = c->history;
    apply_homes_introduce(a, host, span_text(a->session->user));
    if (!peer || (!peer->is_up && !is_occupant) || !apply_outbox_add(a, host, &request))
        apply_refuse(a, "host-unreachable");
    return true;
}

bool apply_room_mirror_leave(struct apply *a, struct span room,
                             const Store__SessionRow *session, ProtobufCBinaryData body)
{
    const uint64_t host = mirror_host(a, room);

    if (!host)
        return false;
    Peering__RoomRequest request =
        mirror_request(a, PEERING__ROOM_REQUEST__KIND__LEAVE, room, session);
    request.body = body;
    (void)apply_outbox_add(a, host, &request);
    return true;
}

bool apply_room_mirror_send(struct apply *a, const Store__MessagePut *c)
{
    const uint64_t host = mirror_host(a, span_text(c->room));
    Store__RoomMessage about = STORE__ROOM_MESSAGE__INIT;

    if (!host)
        return false;
    Peering__RoomRequest request =
        mirror_request(a, PEERING__ROOM_REQUEST__KIND__MESSAGE, span_text(c->room), a->session);
    Peering__Stanza stanza = apply_outbox_stanza(c);
    about.is_subject = c->is_subject;
    about.only_role = c->only_role;
    stanza.occupant = &about;
    request.stanza = &stanza;
    if (!apply_outbox_add(a, host, &request)) {
        apply_message_bounce(a, c, "queue-full");
        return true;
    }
    apply_dedupe_remember(a, c);
    apply_compliance_room_request(a, c);
    return true;
}

/* ---- Updates ---------------------------------------------------------------------------- */

/* Removes the occupants from a peer, or all. */
static void mirror_evict(struct apply *a, struct apply_room_row *room, uint64_t only_peer)
{
    const struct apply_room_row_list occupants = apply_room_row_occupants(a, room->name);
    Store__RoomEvent event = STORE__ROOM_EVENT__INIT;

    event.cause = STORE__ROOM_EVENT__CAUSE__ENDED;
    for (size_t i = 0; i < occupants.count; i++) {
        Store__RoomOccupantRow *row = occupants.rows[i];
        if (only_peer && row->peer != only_peer)
            continue;
        if (only_peer || apply_is_local(a, span_text(row->address)))
            apply_occupant_change(a, room, row, row->affiliation, STORE__ROOM_ROLE__ROLE_NONE,
                                  &event);
        else
            apply_room_row_remove_occupant(a, room, row);
    }
}

static void mirror_close(struct apply *a, struct apply_room_row *room)
{
    mirror_evict(a, room, 0);
    apply_room_row_delete(a, room);
}

static void mirror_open(struct apply *a, const Peering__RoomUpdate *update)
{
    const struct span name = span_text(update->room);
    struct apply_room_row room;

    if (apply_room_row_find(a, name, &room))
        mirror_close(a, &room);
    (void)apply_room_row_create(a, name, update->secret, 0, &room);
    room.row->host_peer = a->peer;
    if (update->config)
        room.row->config = update->config;
    if (update->subject) {
        room.row->subject = arena_zeroed(a->arena, sizeof(*update->subject));
        *room.row->subject = *update->subject;
        room.row->subject->message = a->index;
    }
    apply_room_row_put(a, &room);
}

static void mirror_message(struct apply *a, struct apply_room_row *room,
                           const Peering__RoomUpdate *update)
{
    Store__MessagePut put = apply_outbox_put(update->stanza);
    Store__RoomMessage *about = update->stanza->occupant;
    Store__RoomSubject subject = STORE__ROOM_SUBJECT__INIT;
    const uint64_t now_us = a->stamp_us;
    const bool is_history = update->kind == PEERING__ROOM_UPDATE__KIND__HISTORY;

    if (!about || !span_equal(apply_bare(span_text(put.to)), room->name))
        return;
    if (is_history) {
        put.past_of = update->room;
        a->stamp_us = update->stanza->stamp_us;
    }
    apply_message_put_in_room(a, &put, room->name, about,
                              is_history ||
                                  (update->stanza->is_archived && !about->only_role &&
                                   !about->only_user[0] && !room->row->config->is_passing));
    a->stamp_us = now_us;
    if (is_history || !about->is_subject)
        return;
    subject.body = put.body;
    subject.nick = about->nick;
    subject.stamp_us = now_us;
    subject.lang = put.lang;
    subject.message = a->index;
    room->row->subject = &subject;
    apply_room_row_put(a, room);
}

/* Refuses an occupant whose session id belongs to another local user. If the session has ended
 * meanwhile, queues a request to leave the room. */
static bool mirror_checks_session(struct apply *a, struct span room,
                                  const Store__RoomOccupantRow *occupant)
{
    const struct span id = span_of(occupant->session_id.data, occupant->session_id.len);
    const struct span address = span_text(occupant->address), user = apply_bare(address);
    const Store__SessionRow *session = apply_session_find(a, id);
    Store__SessionRow gone = STORE__SESSION_ROW__INIT;

    if (id.size != KEYSPACE_SESSION_SIZE || (session && !span_is(user, session->user)))
        return false;
    if (occupant->role == STORE__ROOM_ROLE__ROLE_NONE || (session && !session->ended_us) ||
        !apply_is_local(a, user))
        return true;
    gone.session_id = occupant->session_id;
    gone.user = apply_text(a, user);
    gone.resource = apply_text(a, span_from(address, user.size + 1));
    (void)apply_room_mirror_leave(a, room, &gone, (ProtobufCBinaryData){0});
    return true;
}

static void mirror_occupant(struct apply *a, struct apply_room_row *room,
                            const Peering__RoomUpdate *update)
{
    Store__RoomEvent event = *update->event;

    if (!event.occupant || !mirror_checks_session(a, room->name, event.occupant))
        return;
    Store__RoomOccupantRow row = *event.occupant;
    Store__RoomOccupantRow *former = apply_room_row_occupant(a, room->name, row.session_id);
    const bool is_silent = update->kind == PEERING__ROOM_UPDATE__KIND__PRESENT;
    const bool is_out = !is_silent && event.cause >= STORE__ROOM_EVENT__CAUSE__LEFT;
    row.changed = a->index;
    row.entered =
        former && event.cause != STORE__ROOM_EVENT__CAUSE__ENTERED ? former->entered : a->index;
    if (former)
        apply_room_row_remove_occupant(a, room, former);
    if (!is_out)
        apply_room_row_add_occupant(a, room, &row);
    apply_room_row_put(a, room);
    event.occupant = &row;
    if (!is_silent)
        apply_occupant_notify(a, room, STORE__FEED_ROW__KIND__ROOM_OCCUPANT, &event);
}

static void mirror_event(struct apply *a, struct apply_room_row *room,
                         const Peering__RoomUpdate *update)
{
    if (update->kind == PEERING__ROOM_UPDATE__KIND__PRESENT ||
        update->kind == PEERING__ROOM_UPDATE__KIND__OCCUPANT) {
        mirror_occupant(a, room, update);
        return;
    }
    if (update->config) {
        room->row->config = update->config;
        room->row->config_index = a->index;
        apply_room_row_put(a, room);
    }
    if (update->kind > PEERING__ROOM_UPDATE__KIND__OCCUPANT &&
        update->kind <= PEERING__ROOM_UPDATE__KIND__AFFILIATED)
        apply_occupant_notify(
            a, room,
            (Store__FeedRow__Kind)(STORE__FEED_ROW__KIND__ROOM_OCCUPANT +
                                   (update->kind - PEERING__ROOM_UPDATE__KIND__OCCUPANT)),
            update->event);
}

void apply_room_mirror_update(struct apply *a, const Peering__RoomUpdate *update)
{
    const struct span name = span_text(update->room);
    struct apply_room_row room;

    if (!apply_occupant_is_room(a, name) || mirror_host(a, name) != a->peer)
        apply_refuse(a, APPLY_INBOUND_NOT_HOME);
    else if (update->kind == PEERING__ROOM_UPDATE__KIND__OPEN)
        mirror_open(a, update);
    else if (!apply_room_row_find(a, name, &room))
        apply_refuse(a, "no-such-room");
    else if (update->kind == PEERING__ROOM_UPDATE__KIND__CLOSE)
        mirror_close(a, &room);
    else if (update->stanza)
        mirror_message(a, &room, update);
    else if (update->event)
        mirror_event(a, &room, update);
}

void apply_room_mirror_forget_peer(struct apply *a, uint64_t peer)
{
    keyspace_room(&a->key, a->group, KEYSPACE_ROOM, SPAN_NONE);
    const size_t offset = a->key.size;
    const struct apply_list rows = apply_list_prefix(a, KEYSPACE_ROOMS, SIZE_MAX);

    for (size_t i = 0; i < rows.count; i++) {
        struct apply_room_row room = {
            span_text(rows.rows[i].key.ptr + offset),
            apply_unpack(a, &store__room_row__descriptor, rows.rows[i].value)};
        if (room.row && room.row->host_peer == peer) {
            mirror_close(a, &room);
        } else if (room.row && room.row->n_mirrors > 0) {
            mirror_evict(a, &room, peer);
            apply_occupant_settle(a, &room);
        }
    }
}
