/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/muc/muc_disco.h"

#include <strings.h>

#include "base/util/arena.h"
#include "base/util/hashmap.h"
#include "node/im/core/im.h"
#include "node/im/room/rooms.h"
#include "node/xmpp/core/muc_render.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "node/xmpp/iq/iq_guest.h"
#include "node/xmpp/muc/muc_iq.h"
#include "node/xmpp/muc/muc_iq_owner.h"
#include "node/xmpp/muc/muc_listing.h"
#include "node/xmpp/pep/pep_batch.h"
#include "proto/xmpp/core/disco.h"
#include "proto/xmpp/core/rsm.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/muc/muc_info.h"
#include "replication/raft/level.h"
#include "replication/read/read_guest.h"
#include "replication/read/read_node.h"
#include "replication/read/read_peer.h"
#include "replication/read/read_room.h"
#include "replication/read/read_wall_room.h"
#include "replication/read/routing.h"

/* ---- Service ----------------------------------------------------------------------------- */

struct disco_rooms {
    const struct xmpp_iq *iq;
    struct arena *arena;
    struct xml_node *query;
    struct span first, last;
    size_t count, max;
    bool is_cut; /* more rooms follow this page */
    struct span service, after;
    struct disco_remote *remote; /* rooms that peer clusters host, sorted */
};

struct disco_remote {
    struct disco_remote *next;
    struct span room;
    const char *name;
};

/* Inserts a remote room into the sorted list, if it is among the first max + 1. */
static bool disco_note_remote(uint64_t peer, const Peering__DirectoryEntry *entry, void *arg)
{
    struct disco_rooms *rooms = arg;
    const struct span room = span_text(entry->address);
    struct disco_remote **where = &rooms->remote;
    size_t place = 0;
    (void)peer;

    if (entry->is_hidden || span_compare(room, rooms->after) <= 0 ||
        !span_equal(routing_domain(room), rooms->service))
        return true;
    for (; *where && place <= rooms->max && span_compare((*where)->room, room) < 0; place++)
        where = &(*where)->next;
    if (place > rooms->max)
        return true;
    struct disco_remote *one = arena_zeroed(rooms->arena, sizeof(*one));
    *one = (struct disco_remote){
        *where, arena_copy(rooms->arena, room),
        arena_text(rooms->arena, span_text(entry->person ? entry->person->name : ""))};
    *where = one;
    return true;
}

static bool disco_add_room(struct disco_rooms *rooms, struct span room, struct span name)
{
    rooms->is_cut = rooms->count == rooms->max;
    if (rooms->is_cut)
        return false;
    rooms->last = arena_copy(rooms->arena, room);
    if (rooms->count++ == 0)
        rooms->first = rooms->last;
    disco_add_item(rooms->arena, rooms->query, rooms->last,
                   name.size ? arena_copy(rooms->arena, name) : SPAN_NONE);
    return true;
}

/* Adds the remote rooms that sort before the given room; SPAN_NONE: all of them. */
static void disco_add_remote(struct disco_rooms *rooms, struct span before)
{
    while (rooms->remote &&
           (span_is_none(before) || span_compare(rooms->remote->room, before) < 0) &&
           disco_add_room(rooms, rooms->remote->room, span_text(rooms->remote->name)))
        rooms->remote = rooms->remote->next;
}

static bool disco_add_local(const struct muc_listing_room *room, void *rooms)
{
    disco_add_remote(rooms, room->item.address);
    return disco_add_room(rooms, room->item.address, room->item.name);
}

static void disco_service_items(struct xmpp_iq *iq, const struct xml_node *payload)
{
    struct disco_rooms rooms = {.iq = iq,
                                .arena = iq->arena,
                                .query = disco_items(iq->arena, SPAN_NONE),
                                .first = SPAN_NONE,
                                .last = SPAN_NONE,
                                .max = MUC_DISCO_PAGE};
    struct rsm rsm;

    if (rsm_parse(payload, iq->arena, &rsm) < 0) {
        xmpp_iq_fail(iq, STANZA_ERROR_BAD_REQUEST);
        return;
    }
    if (!span_is_none(rsm.before) || rsm.has_index) { /* XEP-0059, 2.4 */
        xmpp_iq_fail(iq, STANZA_ERROR_FEATURE_NOT_IMPLEMENTED);
        return;
    }
    if (rsm.has_max)
        rooms.max = MIN(rsm.max, MUC_DISCO_PAGE_MAX);
    rooms.service = iq->to.domain;
    rooms.after = rsm.after;
    read_peer_entries(xmpp_iq_view(iq), PEERING__DIRECTORY_ENTRY__KIND__ROOM, SPAN(""),
                      disco_note_remote, &rooms);
    if (muc_listing_each(xmpp_iq_view(iq), iq->requester, rsm.after, disco_add_local, &rooms) <
        0) {
        xmpp_iq_fail(iq, STANZA_ERROR_INTERNAL_SERVER_ERROR);
        return;
    }
    disco_add_remote(&rooms, SPAN_NONE);
    if (rsm.is_present || rooms.is_cut)
        rsm_add_page(iq->arena, rooms.query,
                     &(struct rsm_page){.first = rooms.first, .last = rooms.last});
    xmpp_iq_result(iq, rooms.query);
}

static void disco_guest_rooms(struct xmpp_iq *iq)
{
    struct xml_node *query = disco_items(iq->arena, SPAN_NONE);
    READ_OWNED Store__UserRow *row = NULL;

    (void)read_guest(xmpp_iq_view(iq), iq->requester, &row);
    for (size_t i = 0; row && i < row->guest->n_rooms; i++)
        disco_add_item(iq->arena, query, span_text(row->guest->rooms[i]), SPAN_NONE);
    xmpp_iq_result(iq, query);
}

/* ---- Room -------------------------------------------------------------------------------- */

/* The subject's text, from the stored message that set it. */
static struct span disco_subject(struct arena *arena, const Store__RoomRow *row)
{
    const struct xml_node *content =
        row->subject && row->subject->body.len
            ? pep_batch_content(arena, arena_copy(arena, span_of(row->subject->body.data,
                                                                 row->subject->body.len)))
            : NULL;
    const struct xml_node *subject =
        content ? xml_node_child(content, "subject", XMPP_NS_CLIENT) : NULL;
    return subject ? xml_node_text(subject, arena) : SPAN("");
}

static bool disco_shows_subject(const struct xmpp_iq *iq, const Store__RoomRow *row)
{
    const struct read_wall_access access = muc_iq_wall_access(iq);

    return muc_iq_may_read(iq) && !access.excluded_us &&
           (!row->subject || row->subject->stamp_us >= access.admitted_us);
}

/* node: SPAN_NONE, or the room service. Jabber asks with that node, and lists Cisco's features
 * in its request. */
static void disco_room_info(struct xmpp_iq *iq, const Store__RoomRow *row, struct span node)
{
    const bool is_walled =
        read_wall_room_hides(xmpp_iq_view(iq), address_bare(&iq->to), row, iq->requester);
    struct muc_config config;

    muc_iq_owner_show(row->config, &config);
    if (is_walled)
        config.name = config.description = config.lang = SPAN("");
    if (xmpp_iq_is_of_guest(iq))
        config.shows_addresses = config.is_protected = config.can_invite =
            config.can_change_subject = false;
    config.is_archived = read_room_archives(row, !im_worker_settings(iq->worker)->has_archive);
    const struct muc_info info = {
        .config = &config,
        .has_decisions = read_node_has_level(xmpp_iq_view(iq), LEVEL_ROOM_DECISIONS),
        .may_invite_guests = iq_guest_may_invite(iq),
        .has_guests = row->guest_count > 0,
        .name = config.name.size ? config.name : iq->to.local,
        .occupant_count = row->occupant_count,
        .avatar_hashes = row->avatar_hashes,
        .avatar_count = is_walled ? 0 : row->n_avatar_hashes,
        .history_max = im_worker_settings(iq->worker)->rooms_history_max,
        .subject = disco_shows_subject(iq, row) ? disco_subject(iq->arena, row) : SPAN_NONE};
    struct xml_node *query = muc_info_room(iq->arena, &info);
    if (!span_is_none(node))
        muc_info_add_cisco(iq->arena, query, node, &config);
    xmpp_iq_result(iq, query);
}

static void disco_nick(struct xmpp_iq *iq)
{
    READ_OWNED Store__RoomMemberRow *member = NULL;

    (void)read_room_member(xmpp_iq_view(iq), address_bare(&iq->to), iq->requester, &member);
    xmpp_iq_result(iq,
                   muc_info_nick(iq->arena, member && member->nick[0] ? span_text(member->nick)
                                                                      : SPAN_NONE));
}

static void disco_room_items(struct xmpp_iq *iq)
{
    const Store__RoomRole role = muc_iq_requester(iq).role;
    struct xml_node *query = disco_items(iq->arena, SPAN_NONE);
    const struct span room = address_bare(&iq->to);
    /* Already listed: several sessions of a user may share a nick. */
    CLEANUP(hashmap_done) struct hashmap nicks = {0};

    if (role != STORE__ROOM_ROLE__ROLE_NONE)
        READ_EACH (read_room_occupants, it, xmpp_iq_view(iq), room, NULL) {
            const struct span nick = span_text(it.row->nick);
            if ((!it.row->is_hidden || role == STORE__ROOM_ROLE__ROLE_MODERATOR) &&
                !hashmap_set(&nicks, nick, iq))
                disco_add_item(iq->arena, query, muc_render_address(iq->arena, room, nick),
                               SPAN_NONE);
        }
    xmpp_iq_result(iq, query);
}

static void disco_of_room(struct xmpp_iq *iq, enum disco_request request, struct span node)
{
    READ_OWNED Store__RoomRow *row = NULL;
    const bool is_of_service = request == DISCO_INFO && node.size == iq->to.domain.size &&
                               strncasecmp(node.ptr, iq->to.domain.ptr, node.size) == 0;

    if (!span_is_none(node) && span_is(node, MUC_INFO_NICK_NODE))
        disco_nick(iq);
    else if (request == DISCO_ITEMS && span_is(node, XMPP_NS_COMMANDS))
        iq_guest_list_commands(iq);
    else if ((!span_is_none(node) && !is_of_service) ||
             read_room(xmpp_iq_view(iq), address_bare(&iq->to), &row) != 1 || !row->config)
        xmpp_iq_fail(iq, STANZA_ERROR_ITEM_NOT_FOUND);
    else if (request == DISCO_INFO)
        disco_room_info(iq, row, node);
    else
        disco_room_items(iq);
}

void muc_disco_handle(struct xmpp_iq *iq, const struct xml_node *payload)
{
    struct span node = SPAN_NONE;
    const enum disco_request request = disco_parse(payload, &node);

    if (iq->stanza->type != STANZA_GET || request == DISCO_NONE)
        xmpp_iq_fail(iq, STANZA_ERROR_BAD_REQUEST);
    else if (!span_is_none(iq->to.local))
        disco_of_room(iq, request, node);
    else if (!span_is_none(node))
        xmpp_iq_fail(iq, STANZA_ERROR_ITEM_NOT_FOUND);
    else if (request == DISCO_INFO)
        xmpp_iq_result(iq, disco_info(iq->arena, &muc_info_service, SPAN_NONE));
    else if (xmpp_iq_is_of_guest(iq))
        disco_guest_rooms(iq);
    else
        disco_service_items(iq, payload);
}
