/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/iq/conversation_peer.h"

#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "base/util/macros.h"
#include "node/im/core/packet.h"
#include "node/xmpp/iq/room_mention.h"
#include "node/xmpp/pep/pep_batch.h"
#include "proto/rpc/rpc_message.h"
#include "proto/xml/xml_node.h"
#include "proto/xmpp/ext/bookmarks.h"
#include "replication/read/read_item.h"
#include "replication/read/read_peer.h"
#include "replication/read/routing.h"

enum {
    HOSTED_ROOMS_MAX = 1000,        /* in a request, and in an answer */
    HOSTED_REQUEST_MAX = 112 << 10, /* bytes of a request's rooms */
    HOSTED_NICK_MAX = 1023,         /* bytes */
    HOSTED_MESSAGES_MAX = 1 << 20,  /* bytes in an answer */
};

/* ---- At the user's home ----------------------------------------------------------------- */

struct hosted_builder {
    struct conversation_list *list;
    struct hashmap added;              /* set of rooms */
    size_t sizes[READ_PEER_COUNT_MAX]; /* of the requests */
};

static uint64_t hosted_by(const struct conversation_list *list, struct span room)
{
    return read_conversation_is_of_room(room) && span_index(room, '/') == room.size
               ? routing_peer(list->view, list->domain, room)
               : 0;
}

static int hosted_read_known(struct conversation_list *list, struct span room,
                             Peering__KnownRoom *known)
{
    struct read_conversation_state state = {0};
    READ_OWNED Store__ItemRow *bookmark = NULL;
    int rc = read_conversation_state(list->view, list->user, 0, room,
                                     READ_CONVERSATION_POSITION, &state);

    peering__known_room__init(known);
    known->room = arena_text(&list->arena, room);
    known->position = state.position;
    if (rc == 0)
        rc = read_item(list->view, list->user, SPAN(BOOKMARKS_NODE), room, &bookmark);
    if (!bookmark)
        return MIN(rc, 0);
    const struct xml_node *conference =
        pep_batch_element(&list->arena, span_of(bookmark->payload.data, bookmark->payload.len));
    const struct xml_node *element =
        conference ? xml_node_child(conference, "nick", NULL) : NULL;
    const struct span nick = element ? xml_node_text(element, &list->arena) : SPAN_NONE;
    if (nick.size > 0 && nick.size <= HOSTED_NICK_MAX)
        known->nick = arena_text(&list->arena, nick);
    known->bookmarked_us = bookmark->stamp_us;
    return 0;
}

/* Adds a room to the request for its host. The ID of an item may be any text. */
static int hosted_add(struct hosted_builder *b, struct span room)
{
    struct conversation_list *list = b->list;
    const uint64_t peer = hosted_by(list, room);
    size_t at = 0;

    while (at < list->host_count && list->hosts[at].peer != peer)
        at++;
    Peering__ListRoomsRequest *request = at < list->host_count ? list->hosts[at].request : NULL;
    if (!request || request->n_entries == HOSTED_ROOMS_MAX ||
        b->sizes[at] > HOSTED_REQUEST_MAX || hashmap_find(&b->added, room) ||
        read_peer_home(list->view, room) != peer)
        return 0;
    Peering__KnownRoom *known = arena_zeroed(&list->arena, sizeof(*known));
    const int rc = hosted_read_known(list, room, known);
    (void)hashmap_set(&b->added, room, known);
    request->entries[request->n_entries++] = known;
    b->sizes[at] += peering__known_room__get_packed_size(known);
    return rc;
}

static int hosted_add_items(struct hosted_builder *b, const char *node)
{
    int rc = 0, added = 0;

    READ_EACH (read_item_list, it, b->list->view, b->list->user, span_text(node), &rc) {
        added = hosted_add(b, span_text(it.row->id));
        if (added < 0)
            break;
    }
    return MIN(rc, added);
}

static Peering__ListRoomsRequest *hosted_request(struct conversation_list *list,
                                                 bool wants_messages)
{
    struct arena *arena = &list->arena;
    Peering__ListRoomsRequest *request = RPC_MESSAGE_NEW(arena, peering__list_rooms_request);
    const struct span name = room_mention_name(list->view, list->user, arena);

    request->user = arena_text(arena, list->user);
    request->name = arena_text(arena, name.size ? name : SPAN(""));
    request->room = arena_text(arena, list->only.size ? list->only : SPAN(""));
    request->entries = arena_zeroed(arena, HOSTED_ROOMS_MAX * sizeof(void *));
    request->wants_messages = wants_messages;
    return request;
}

int conversation_peer_prepare(struct conversation_list *list, bool wants_messages)
{
    const uint64_t only = list->only.size ? hosted_by(list, list->only) : 0;
    struct hosted_builder b = {.list = list};
    int count = 0;

    if (!list->has_rooms || list->is_of_guest || (list->only.size && !only))
        return 0;
    const struct read_peer_list peers = read_peer_all(list->view, &list->arena);
    list->hosts = arena_zeroed(&list->arena, (peers.count + 1) * sizeof(*list->hosts));
    for (size_t i = 0; i < peers.count; i++) {
        const Store__PeerRow *row = peers.rows[i];
        if (!read_peer_has_features(row) || (only ? row->id != only : row->room_count == 0))
            continue;
        list->hosts[list->host_count++] = (struct conversation_list_host){
            .peer = row->id,
            .name = row->name,
            .request = row->is_up ? hosted_request(list, wants_messages) : NULL};
        count += row->is_up;
    }
    if (count == 0)
        return 0;
    int rc = only ? hosted_add(&b, list->only) : hosted_add_items(&b, BOOKMARKS_NODE);
    if (rc == 0 && !only)
        rc = hosted_add_items(&b, READ_CONVERSATION_POSITIONS);
    hashmap_done(&b.added);
    return rc < 0 ? rc : count;
}

/* ---- At the room's host ----------------------------------------------------------------- */

static Store__MessageRow *hosted_message(const struct packet *p, struct arena *arena)
{
    struct packet_row *row = arena_zeroed(arena, sizeof(*row));

    packet_borrow_row(p, row);
    row->message.class_ = STORE__MESSAGE_CLASS__KEEP;
    row->message.kind |= p->is_address_shown ? READ_CONVERSATION_SENDER_SHOWN : 0;
    row->message.stamp_us = p->stamp_us;
    row->message.n = row->message.session_id.len = 0;
    row->room.host_index = p->index;
    return &row->message;
}

int conversation_peer_answer(struct conversation_list *list, Peering__ListedRooms *ret_answer)
{
    size_t size = 0;

    list->user = span_text(list->request->user);
    list->only = packet_optional(list->request->room);
    list->max = HOSTED_ROOMS_MAX;
    const int rc = conversation_list_read(list);
    peering__listed_rooms__init(ret_answer);
    ret_answer->entries = arena_zeroed(&list->arena, (list->count + 1) * sizeof(void *));
    for (size_t i = 0; i < list->count; i++) {
        const struct conversation_scan_entry *e = list->page[i];
        Peering__ListedRoom *room = RPC_MESSAGE_NEW(&list->arena, peering__listed_room);
        room->room = arena_text(&list->arena, e->address);
        room->name = arena_text(&list->arena, e->name.size ? e->name : SPAN(""));
        room->stamp_us = e->stamp_us;
        room->last = e->last;
        room->unread = e->unread;
        room->mentions = e->mentions;
        room->first_unread = e->first_unread;
        room->is_group_chat = e->is_group_chat;
        room->nick = arena_text(&list->arena, e->nick);
        room->affiliation = e->affiliation;
        room->is_of_team = e->is_of_team;
        room->shows_addresses = e->shows_addresses;
        room->secret = (ProtobufCBinaryData){e->secret.size, UNCONST(e->secret.ptr)};
        size += e->message ? e->message->body.size : 0;
        if (e->message && list->request->wants_messages && size <= HOSTED_MESSAGES_MAX)
            room->message = hosted_message(e->message, &list->arena);
        ret_answer->entries[ret_answer->n_entries++] = room;
    }
    return rc;
}
