/* SPDX-License-Identifier: Apache-2.0 */
#include "node/federation/federation_render.h"

#include <assert.h>

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "cluster/services/config/cluster_settings.h"
#include "node/im/core/im.h"
#include "node/im/core/packet.h"
#include "node/im/remote/remote_peer.h"
#include "node/xmpp/core/muc_render.h"
#include "node/xmpp/core/xmpp_render.h"
#include "node/xmpp/pep/pep_batch.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/delay.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/avatar.h"
#include "replication/read/read_room.h"

enum { EXPORT_LATE_US = 5 * 1000 * 1000 }; /* a message that waited longer gets a delay stamp */

static struct federation_pair export_pair(struct span from, struct span to)
{
    return (struct federation_pair){routing_domain(from), routing_domain(to)};
}

static void export_node(struct strbuf *out, const struct xml_node *n)
{
    xml_writer_node(out, n, SPAN(XMPP_NS_CLIENT));
}

static struct span export_bytes(ProtobufCBinaryData bytes)
{
    return bytes.len ? span_of(bytes.data, bytes.len) : SPAN("");
}

/* ---- Transient stanzas ------------------------------------------------------------------ */

/* Not every event is filtered by a client's capabilities (federation_pep.h), and clients
 * retrieve avatar image data (XEP-0084, 3.4), so it is not sent. */
static bool export_is_wanted(const struct xml_node *message)
{
    const struct xml_node *event = xml_node_child(message, NULL, NULL);
    const struct xml_node *change = event ? xml_node_child(event, NULL, NULL) : NULL;

    return change && !span_is(xml_node_attr(change, "node"), AVATAR_DATA);
}

/* Another server answers for an occupant's vCard only at the bare JID (XEP-0054, 3.3). */
static struct xml_node *export_from_occupant(struct arena *arena, const struct packet *p)
{
    struct xml_node *n = muc_render_stored(arena, p, SPAN_NONE);
    const struct xml_node *content =
        p->kind == PACKET_IQ_GET ? pep_batch_content(arena, p->body) : NULL;

    if (content && xml_node_child(content, "vCard", XMPP_NS_VCARD))
        xml_node_set(arena, n, "to", address_bare_of(p->to));
    return n;
}

struct federation_pair federation_render_packet(const struct packet *p, const char *reason,
                                                struct strbuf *out)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const bool has_room = !span_is_none(p->room);

    if (reason) {
        if (p->kind < PACKET_IQ_RESULT && p->kind != PACKET_ERROR)
            xmpp_render_bounce(NULL, p, reason, out);
        return export_pair(has_room ? p->room : p->to, p->from);
    }
    if (p->kind == PACKET_EVENT) {
        const struct xml_node *message = xmpp_render_event(&arena, p, p->to);
        if (export_is_wanted(message))
            export_node(out, message);
    } else if (p->kind < PACKET_EVENT) {
        export_node(out, has_room ? export_from_occupant(&arena, p)
                                  : xmpp_render_plain(&arena, p, p->from));
    }
    return export_pair(has_room ? p->room : p->from, p->to);
}

struct federation_pair federation_render_presence(const struct presence *p, struct strbuf *out)
{
    struct presence shown = *p;

    if (p->kind == PRESENCE_PROBE) /* RFC 6121, 4.3.1 */
        shown = (struct presence){
            .kind = p->kind, .from = address_bare_of(p->from), .to = address_bare_of(p->to)};
    /* Changes of subscriptions are in the replicated queue; a request is repeated at login. */
    if (!presence_is_subscription(p) || p->kind == PRESENCE_SUBSCRIBE)
        xmpp_render_presence_to(&shown, shown.to, out);
    return export_pair(p->from, p->to);
}

/* ---- Rooms ------------------------------------------------------------------------------ */

struct export_room {
    struct arena arena;
    const Peering__RoomUpdate *update;
    const Store__RoomRow *row; /* NULL if the room is gone */
    struct strbuf *out;
    bool is_archive_off;
};

static void export_to_occupant(struct export_room *r, struct xml_node *n,
                               const Store__RoomOccupantRow *recipient)
{
    xml_node_set(&r->arena, n, "to", span_text(recipient->address));
    export_node(r->out, n);
}

static void export_event(struct export_room *r, Store__FeedRow__Kind kind,
                         Store__RoomEvent event, const Store__RoomOccupantRow *recipient)
{
    const Store__RoomOccupantRow *about = event.occupant;
    Store__FeedRow feed = STORE__FEED_ROW__INIT;
    const struct packet sight = {
        .room = span_text(r->update->room),
        .is_archive_off = r->is_archive_off,
        .is_own = about && strcmp(about->nick, recipient->nick) == 0 &&
                  span_equal(address_bare_of(span_text(about->address)),
                             address_bare_of(span_text(recipient->address))),
        .is_address_shown = recipient->role == STORE__ROOM_ROLE__ROLE_MODERATOR ||
                            (r->row && r->row->config && r->row->config->is_open)};

    feed.kind = kind;
    feed.room = &event;
    if (kind != STORE__FEED_ROW__KIND__ROOM_AFFILIATED || sight.is_address_shown)
        export_to_occupant(r, muc_render_event(&r->arena, &sight, &feed, r->row), recipient);
}

static void export_avatar(struct export_room *r, const Store__RoomOccupantRow *recipient)
{
    if (read_room_avatar(r->row)[0])
        export_to_occupant(r, muc_render_avatar(&r->arena, span_text(r->update->room), r->row),
                           recipient);
}

static void export_events(struct export_room *r, Store__RoomOccupantRow *recipient)
{
    const Peering__RoomUpdate *update = r->update;
    Store__RoomEvent event = STORE__ROOM_EVENT__INIT;

    assert(recipient);
    if (update->event)
        event = *update->event;
    if (update->kind == PEERING__ROOM_UPDATE__KIND__DESTROYED) {
        event.occupant = recipient;
        export_event(r, STORE__FEED_ROW__KIND__ROOM_DESTROYED, event, recipient);
    } else if (update->kind == PEERING__ROOM_UPDATE__KIND__CONFIGURED) {
        export_event(r, STORE__FEED_ROW__KIND__ROOM_CONFIGURED, event, recipient);
        export_avatar(r, recipient);
    } else if (update->kind == PEERING__ROOM_UPDATE__KIND__AFFILIATED) {
        export_event(r, STORE__FEED_ROW__KIND__ROOM_AFFILIATED, event, recipient);
    } else if (event.occupant) {
        export_event(r, STORE__FEED_ROW__KIND__ROOM_OCCUPANT, event, recipient);
        if (event.cause != STORE__ROOM_EVENT__CAUSE__RENAMED)
            return;
        event.cause = STORE__ROOM_EVENT__CAUSE__PRESENCE; /* under the new nick */
        export_event(r, STORE__FEED_ROW__KIND__ROOM_OCCUPANT, event, recipient);
    }
}

static struct xml_node *export_subject(struct export_room *r)
{
    const Store__RoomSubject *subject = r->update->subject;
    const struct span room = span_text(r->update->room);
    struct packet fields = {.kind = PACKET_GROUPCHAT,
                            .is_subject = true,
                            .from = room,
                            .to = room,
                            .room = room,
                            .body = SPAN("")};

    if (subject) {
        fields.body = export_bytes(subject->body);
        fields.nick = packet_optional(subject->nick);
        fields.lang = packet_optional(subject->lang);
    }
    return muc_render_stored(&r->arena, &fields, SPAN_NONE);
}

static void export_room_update(const struct statedb_view *view,
                               const Peering__RoomUpdate *update, struct strbuf *out)
{
    struct export_room r = {.update = update, .out = out};
    const Peering__Stanza *stanza = update->stanza;
    struct packet *p = NULL;
    struct xml_node *message = NULL;
    Store__RoomRow *row = NULL;

    (void)read_room(view, span_text(update->room), &row);
    r.row = row;
    struct cluster_settings settings;
    cluster_settings_get(&settings, view);
    r.is_archive_off = !settings.has_archive;
    if (stanza && stanza->occupant) {
        p = remote_peer_packet_of(stanza, stanza->occupant->host_index);
        struct packet fields = *p;
        fields.room = span_text(update->room);
        message =
            muc_render_stored(&r.arena, &fields, row ? export_bytes(row->secret) : SPAN_NONE);
        if (update->kind == PEERING__ROOM_UPDATE__KIND__HISTORY)
            delay_add(&r.arena, message, fields.room, stanza->stamp_us);
    } else if (update->kind == PEERING__ROOM_UPDATE__KIND__OPEN) {
        message = export_subject(&r);
    }
    for (size_t i = 0; i < update->n_recipients; i++) {
        if (message)
            export_to_occupant(&r, message, update->recipients[i]);
        else
            export_events(&r, update->recipients[i]);
        if (update->kind == PEERING__ROOM_UPDATE__KIND__OPEN)
            export_avatar(&r, update->recipients[i]);
    }
    packet_unref(p);
    store__room_row__free_unpacked(row, NULL);
    arena_done(&r.arena);
}

/* ---- Queued items ----------------------------------------------------------------------- */

struct federation_pair federation_render_pair(const Peering__Item *item)
{
    if (item->body_case == PEERING__ITEM__BODY_STANZA)
        return export_pair(span_text(item->stanza->from), span_text(item->stanza->to));
    if (item->body_case == PEERING__ITEM__BODY_BOUNCE && item->bounce->stanza)
        return export_pair(span_text(item->bounce->stanza->to),
                           span_text(item->bounce->stanza->from));
    if (item->body_case == PEERING__ITEM__BODY_SUBSCRIPTION)
        return export_pair(span_text(item->subscription->from),
                           span_text(item->subscription->to));
    if (item->body_case == PEERING__ITEM__BODY_ROOM_UPDATE && item->room_update->n_recipients)
        return export_pair(span_text(item->room_update->room),
                           span_text(item->room_update->recipients[0]->address));
    return (struct federation_pair){SPAN(""), SPAN("")};
}

bool federation_render_is_for_room(const Peering__Item *item)
{
    if (item->body_case != PEERING__ITEM__BODY_STANZA)
        return false;
    const enum packet_kind kind = packet_kind_of(item->stanza->kind);
    return kind == PACKET_GROUPCHAT || kind == PACKET_AVAILABLE || kind == PACKET_UNAVAILABLE;
}

static void export_message(const Peering__Item *item, struct strbuf *out)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct packet *p = remote_peer_packet_of(item->stanza, 0);
    struct xml_node *n = xmpp_render_plain(&arena, p, p->from);

    /* A room would show the stamp, and so the sender's domain, to all occupants. */
    if (item->position + EXPORT_LATE_US < monoclock_wall_us() &&
        !federation_render_is_for_room(item))
        delay_add(&arena, n, routing_domain(p->from), item->position);
    export_node(out, n);
    packet_unref(p);
}

static void export_subscription(const Peering__Subscription *s, struct strbuf *out)
{
    const struct presence p = {
        .kind = s->kind == STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK     ? PRESENCE_SUBSCRIBE
                : s->kind == STORE__SUBSCRIBE_KIND__SUBSCRIBE_GRANT ? PRESENCE_SUBSCRIBED
                : s->kind == STORE__SUBSCRIBE_KIND__SUBSCRIBE_DENY  ? PRESENCE_UNSUBSCRIBED
                                                                    : PRESENCE_UNSUBSCRIBE,
        .from = span_text(s->from),
        .body = export_bytes(s->body)};

    xmpp_render_presence_to(&p, span_text(s->to), out);
}

void federation_render_item(const struct statedb_view *view, const Peering__Item *item,
                            struct strbuf *out)
{
    if (item->body_case == PEERING__ITEM__BODY_STANZA) {
        export_message(item, out);
    } else if (item->body_case == PEERING__ITEM__BODY_SUBSCRIPTION) {
        export_subscription(item->subscription, out);
    } else if (item->body_case == PEERING__ITEM__BODY_ROOM_UPDATE) {
        export_room_update(view, item->room_update, out);
    } else if (item->body_case == PEERING__ITEM__BODY_BOUNCE) {
        struct packet *p = remote_peer_packet_of(item->bounce->stanza, 0);
        (void)federation_render_packet(p, packet_refusal(item->bounce->reason), out);
        packet_unref(p);
    }
}
