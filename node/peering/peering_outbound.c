/* SPDX-License-Identifier: Apache-2.0 */
#include "node/peering/peering_outbound.h"

#include "base/sys/failed_read.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "cluster/services/peering/peer_user.h"
#include "node/im/core/im.h"
#include "node/im/core/packet.h"
#include "node/im/core/presence.h"
#include "node/im/remote/remote_peer.h"
#include "node/peering/peering_item.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/peer/apply_outbox.h"
#include "replication/read/read_peer.h"
#include "replication/read/read_peer_room.h"
#include "replication/read/read_room.h"
#include "replication/replica.h"

enum {
    OUTBOUND_FRAME_ITEMS = 512,
    OUTBOUND_FRAME_SIZE = 128 << 10, /* bytes; the last item may exceed it */
    OUTBOUND_ALONE_SIZE = 1 << 20,   /* a larger item might not fit a frame after others */
    OUTBOUND_RECIPIENTS_SIZE = 64 << 10,
};

struct outbound_transient {
    struct outbound_transient *next;
    uint64_t after; /* position of the durable item that it follows */
    struct packet *packet;
    struct presence *presence;
    const char *reason;
    struct strbuf recipients; /* NUL-terminated */
    size_t size;
};

/* ---- Adding ----------------------------------------------------------------------------- */

static uint64_t outbound_queued(struct peering_outbound *o)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const uint64_t applied = replica_applied(im_replica(o->context->im));

    if (applied != o->read_at) {
        const uint64_t mark = failed_read_mark();
        const Store__PeerQueueRow *queue = read_peer_queue(o->context->view, o->peer, &arena);
        if (failed_read_since(mark))
            return o->queued;
        o->read_at = applied;
        o->queued = queue ? queue->last : 0;
    }
    return o->queued;
}

/* is_same: the last item differs only in its recipient. */
static struct outbound_transient *outbound_add(struct peering_outbound *o, struct span to,
                                               size_t size, bool is_same)
{
    const uint64_t after = outbound_queued(o);
    struct outbound_transient *t = o->last;

    if (!is_same || t->recipients.size > OUTBOUND_RECIPIENTS_SIZE) {
        t = mem_zeroed(1, sizeof(*t));
        *(o->first ? &o->last->next : &o->first) = t;
        o->last = t;
        t->size = size + sizeof(*t);
        o->size += t->size;
    }
    t->after = after;
    strbuf_add(&t->recipients, to);
    strbuf_add_byte(&t->recipients, '\0');
    t->size += to.size;
    o->size += to.size;
    return t;
}

bool peering_outbound_packet(struct peering_outbound *o, const struct packet *p,
                             const char *reason)
{
    const struct packet *last = o->first ? o->last->packet : NULL;
    const bool is_same = last && p->kind == PACKET_EVENT && last->kind == PACKET_EVENT &&
                         span_equal(last->body, p->body);
    struct outbound_transient *t = outbound_add(o, p->to, sizeof(*p) + p->body.size, is_same);

    if (!t->packet)
        t->packet = packet_new(p);
    t->reason = reason;
    return o->size <= PEERING_OUTBOUND_SIZE_MAX;
}

bool peering_outbound_presence(struct peering_outbound *o, const struct presence *p)
{
    const struct presence *last = o->first ? o->last->presence : NULL;
    const bool is_same = last && last->kind == p->kind && last->stamp_us == p->stamp_us &&
                         span_equal(last->from, p->from) && span_equal(last->id, p->id) &&
                         span_equal(last->body, p->body) && last->reason == p->reason &&
                         last->temporary == p->temporary;

    if (presence_is_subscription(p)) /* subscription changes use the durable queue */
        return true;
    CLEANUP(strbuf_done) struct strbuf buffer = {0};
    const struct span to = p->temporary ? remote_peer_outside_address(p->to, &buffer) : p->to;
    struct outbound_transient *t = outbound_add(o, to, sizeof(*p) + p->body.size, is_same);
    if (!t->presence)
        t->presence = presence_new(p);
    return o->size <= PEERING_OUTBOUND_SIZE_MAX;
}

static void outbound_drop_first(struct peering_outbound *o)
{
    struct outbound_transient *t = o->first;

    o->first = t->next;
    o->size -= t->size;
    packet_unref(t->packet);
    presence_unref(t->presence);
    strbuf_done(&t->recipients);
    free(t);
}

void peering_outbound_clear(struct peering_outbound *o)
{
    while (o->first)
        outbound_drop_first(o);
}

/* ---- Items ------------------------------------------------------------------------------ */

static char *outbound_text(struct arena *arena, struct span text)
{
    return arena_text(arena, text.size ? text : SPAN(""));
}

static ProtobufCBinaryData outbound_bytes(struct arena *arena, struct span bytes)
{
    return (ProtobufCBinaryData){bytes.size, (uint8_t *)outbound_text(arena, bytes)};
}

static char **outbound_split(struct arena *arena, struct span texts, size_t *ret_count)
{
    char *at = outbound_text(arena, texts);
    size_t count = 0;

    for (size_t i = 0; i < texts.size; i++)
        count += at[i] == '\0';
    char **list = arena_zeroed(arena, (count + 1) * sizeof(*list));
    for (size_t i = 0; i < count; i++, at += strlen(at) + 1)
        list[i] = at;
    *ret_count = count;
    return list;
}

static void outbound_make_presence(const struct outbound_transient *t, Peering__Item *item,
                                   struct arena *arena)
{
    const struct presence *p = t->presence;
    Peering__Presence *out = RPC_MESSAGE_NEW(arena, peering__presence);

    out->kind = p->kind == PRESENCE_AVAILABLE     ? PEERING__PRESENCE__KIND__AVAILABLE
                : p->kind == PRESENCE_UNAVAILABLE ? PEERING__PRESENCE__KIND__UNAVAILABLE
                : p->kind == PRESENCE_PROBE       ? PEERING__PRESENCE__KIND__PROBE
                                                  : PEERING__PRESENCE__KIND__ERROR;
    out->from = outbound_text(arena, p->from);
    out->to = outbound_split(arena, strbuf_span(&t->recipients), &out->n_to);
    out->body = outbound_bytes(arena, p->body);
    out->priority = p->priority;
    out->id = outbound_text(arena, p->id);
    out->lang = outbound_text(arena, p->lang);
    out->stamp_us = p->stamp_us;
    out->reason = outbound_text(
        arena, span_text(p->temporary ? presence_temporary_name(p->temporary) : p->reason));
    item->body_case = PEERING__ITEM__BODY_PRESENCE;
    item->presence = out;
}

static void outbound_make_event(const struct outbound_transient *t, Peering__Item *item,
                                struct arena *arena)
{
    Peering__Event *out = RPC_MESSAGE_NEW(arena, peering__event);
    ProtobufCMessage *message = NULL;

    item->body_case = PEERING__ITEM__BODY_EVENT;
    item->event = out;
    if (rpc_message_unpack(&store__feed_row__descriptor, t->packet->body, arena, &message) < 0)
        return;
    const Store__FeedRow *row = (const Store__FeedRow *)message;
    out->from = row->user;
    out->to = outbound_split(arena, strbuf_span(&t->recipients), &out->n_to);
    out->step = row->step;
    out->node = row->contact;
    out->item = row->item;
    out->payload = row->body;
    out->number = row->item_number;
}

static void outbound_make_stanza(const struct outbound_transient *t, Peering__Item *item,
                                 struct arena *arena)
{
    const struct packet *p = t->packet;
    Peering__Stanza *out = RPC_MESSAGE_NEW(arena, peering__stanza);

    out->from = outbound_text(arena, p->from);
    out->to = outbound_text(arena, p->to);
    out->kind = packet_stored_kind(p);
    out->body = outbound_bytes(arena, t->reason ? SPAN("") : p->body);
    out->id = outbound_text(arena, p->id);
    out->lang = outbound_text(arena, p->lang);
    out->origin_id = outbound_text(arena, p->origin_id);
    out->is_private = p->is_private;
    if (!span_is_none(p->room)) {
        out->occupant = RPC_MESSAGE_NEW(arena, store__room_message);
        out->occupant->nick = outbound_text(arena, p->nick);
    }
    item->body_case = PEERING__ITEM__BODY_STANZA;
    item->stanza = out;
    if (!t->reason)
        return;
    item->body_case = PEERING__ITEM__BODY_BOUNCE;
    item->bounce = RPC_MESSAGE_NEW(arena, peering__bounce);
    item->bounce->stanza = out;
    item->bounce->reason = outbound_text(arena, span_text(t->reason));
}

static Peering__Item *outbound_make_item(const struct outbound_transient *t,
                                         struct arena *arena)
{
    Peering__Item *item = RPC_MESSAGE_NEW(arena, peering__item);

    if (t->presence) {
        outbound_make_presence(t, item, arena);
    } else if (t->packet->kind == PACKET_EVENT) {
        outbound_make_event(t, item, arena);
    } else if (t->packet->kind == PACKET_RELAYED) {
        ProtobufCMessage *packed = NULL;
        if (rpc_message_unpack_large(&peering__item__descriptor, t->packet->body,
                                     PEERING_CONTEXT_FRAME_MAX, arena, &packed) == 0)
            item = (Peering__Item *)packed;
    } else if (t->packet->kind == PACKET_LAST_ITEMS) {
        item->body_case = PEERING__ITEM__BODY_LAST_ITEMS;
        item->last_items = RPC_MESSAGE_NEW(arena, peering__last_items_request);
        item->last_items->from = outbound_text(arena, t->packet->from);
        item->last_items->to = outbound_text(arena, t->packet->to);
        item->last_items->nodes =
            outbound_split(arena, t->packet->body, &item->last_items->n_nodes);
    } else {
        outbound_make_stanza(t, item, arena);
    }
    return item;
}

/* ---- Frames ----------------------------------------------------------------------------- */

struct outbound_filling {
    uint64_t read_mark;
    struct peering_outbound *outbound;
    Peering__Frame *frame;
    struct arena *arena;
    size_t size;
    bool has_features; /* read_peer_has_features() */
};

static bool outbound_has_space(const struct outbound_filling *f)
{
    return f->frame->n_items < OUTBOUND_FRAME_ITEMS && f->size < OUTBOUND_FRAME_SIZE;
}

/* Takes the transient items that were added before the durable one at this position. */
static void outbound_take_transient(struct outbound_filling *f, uint64_t position)
{
    struct peering_outbound *o = f->outbound;

    while (o->first && o->first->after < position && outbound_has_space(f)) {
        if (f->frame->n_items > 0 && o->first->size > OUTBOUND_ALONE_SIZE) {
            f->size = OUTBOUND_FRAME_SIZE; /* it starts the next frame */
            return;
        }
        f->frame->items[f->frame->n_items++] = outbound_make_item(o->first, f->arena);
        f->size += o->first->size;
        outbound_drop_first(o);
    }
}

static void outbound_add_addressee(struct outbound_filling *f, const Store__PeerOutboxRow *row)
{
    Peering__Addressee *to = RPC_MESSAGE_NEW(f->arena, peering__addressee);

    if (!f->frame->addressees)
        f->frame->addressees = arena_zeroed(f->arena, OUTBOUND_FRAME_ITEMS * sizeof(void *));
    to->position = row->item->position;
    to->account = row->to_account;
    f->frame->addressees[f->frame->n_addressees++] = to;
}

/* Adds the room's avatar, its guests, and whether it archives. The state machine does not know
 * the setting archive.enabled. */
static void outbound_describe_room(const struct peering_context *c, Peering__RoomUpdate *update,
                                   struct arena *arena)
{
    READ_OWNED Store__RoomRow *row = NULL;

    if (!read_peer_room_states_archiving(update) ||
        read_room(c->view, span_text(update->room), &row) != 1)
        return;
    Store__RoomRow room = *row;
    update->avatar_hash = arena_text(arena, span_text(read_room_avatar(row)));
    update->guest_count = row->guest_count;
    update->guest_index = read_room_admission_index(row);
    room.config = update->config ? update->config : row->config;
    update->is_archiving_inverted =
        read_room_archives(&room, !im_worker_settings(c->worker)->has_archive) ==
        (room.config->is_passing != 0);
}

/* Returns false to stop. */
static bool outbound_take_durable(struct outbound_filling *f, const Store__PeerOutboxRow *row,
                                  size_t size)
{
    Peering__Item *item = row->item;

    outbound_take_transient(f, item->position);
    if (!outbound_has_space(f))
        return false;
    const Peering__DirectoryPage *page = peering_item_directory(item);
    for (size_t i = 0; page && i < page->n_entries; i++)
        peer_user_describe(f->outbound->context->view, page->entries[i], f->arena);
    if (f->has_features && item->body_case == PEERING__ITEM__BODY_ROOM_UPDATE)
        outbound_describe_room(f->outbound->context, item->room_update, f->arena);
    if (failed_read_since(f->read_mark)) /* the peer would keep the incomplete item */
        return false;
    if (row->is_bulk ||
        (item->body_case == PEERING__ITEM__BODY_DIRECTORY && item->directory->is_range)) {
        f->outbound->bulk_size += peering__item__get_packed_size(item);
        f->outbound->bulk_count++;
    }
    f->frame->items[f->frame->n_items++] = item;
    if (row->to_account[0])
        outbound_add_addressee(f, row);
    f->size += page ? peering__item__get_packed_size(item) : size;
    f->outbound->sent = item->position;
    return true;
}

void peering_outbound_fill(struct peering_outbound *o, Peering__Frame *frame,
                           struct arena *arena)
{
    struct outbound_filling f = {
        .outbound = o, .frame = frame, .arena = arena, .read_mark = failed_read_mark()};
    const bool has_durable = outbound_queued(o) > o->sent;

    o->bulk_size = o->bulk_count = 0;
    if (!has_durable && !o->first)
        return;
    frame->items = arena_zeroed(arena, OUTBOUND_FRAME_ITEMS * sizeof(void *));
    const Store__PeerRow *peer =
        has_durable ? read_peer(o->context->view, o->peer, arena) : NULL;
    f.has_features = read_peer_has_features(peer);
    if (has_durable)
        READ_EACH (read_peer_outbox, it, o->context->view, o->peer, o->sent, arena, NULL)
            if (!outbound_take_durable(&f, it.row, it.size))
                break;
    if (!failed_read_since(f.read_mark)) /* they must not overtake a durable item */
        outbound_take_transient(&f, UINT64_MAX);
}
