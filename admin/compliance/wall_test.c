/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/compliance/wall_test.h"

#include <stdarg.h>

#include "admin/compliance/wall_preview.h"
#include "base/util/cleanup.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_account.h"
#include "cluster/services/directory/directory_home.h"
#include "proto/auth/address.h"
#include "replication/read/read.h"
#include "replication/read/read_guest.h"
#include "replication/read/read_peer.h"
#include "replication/read/read_privacy.h"
#include "replication/read/read_room.h"
#include "replication/read/read_wall_leaver.h"
#include "replication/read/read_wall_room.h"
#include "replication/read/routing.h"

enum { CONTACT_REASONS_MAX = 2 * READ_WALL_MAX + 8 };

struct contact_test {
    struct rpc_call *call;
    const struct statedb_view *view;
    struct span domain; /* the cluster's */
    Admin__TestContactResponse answer;
};

__attribute__((format(printf, 2, 3))) static void contact_refuse(struct contact_test *t,
                                                                 const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    t->answer.reasons[t->answer.n_reasons++] =
        arena_vprintf(&t->call->arena, format, arguments);
    va_end(arguments);
}

/* A user's address, or one that is outside or a room's. On error, fails the call. */
static char *contact_address(struct contact_test *t, const char *text)
{
    struct arena *arena = &t->call->arena;
    struct directory_home home;
    struct address address;

    if (strchr(text, '@') && address_parse_in(span_text(text), arena, &address) == 0 &&
        directory_home_find(t->view, span_text(text), arena, &home) == DIRECTORY_HOME_NOBODY &&
        (read_wall_is_outside(t->view, address_bare(&address)) ||
         span_has_prefix(address.domain, SPAN(READ_ROOM_SERVICE))))
        return arena_text(arena, address_bare(&address));
    return UNCONST(directory_account_colleague(t->call, text));
}

/* Adds a reason for each wall that has `other` opposite the sender. */
static void contact_name_walls(struct contact_test *t, const struct read_wall_sides *other,
                               const char *name, const char *verb)
{
    struct arena *arena = &t->call->arena;
    const Store__WallTableRow *table = read_wall_table(t->view, arena);
    const struct read_wall_sides own = read_wall_sides(t->view, span_text(t->answer.from));
    const struct read_wall_sides former =
        read_wall_leaver_sides(t->view, span_text(t->answer.from));

    for (size_t i = 0; i < table->n_slots; i++) {
        const Store__WallSlot *slot = table->slots[i];
        if (!read_wall_opposes_at(&own, other, slot->number))
            continue;
        const bool is_first = read_wall_is_on(&own, slot->number, READ_WALL_FIRST) &&
                              read_wall_is_on(other, slot->number, READ_WALL_SECOND);
        const enum read_wall_side side = is_first ? READ_WALL_FIRST : READ_WALL_SECOND;
        const enum read_wall_side other_side = is_first ? READ_WALL_SECOND : READ_WALL_FIRST;
        t->answer.walls[t->answer.n_walls++] = slot->wall->name;
        contact_refuse(t, "the wall %s: %s %s in %s, and %s %s %s", slot->wall->name,
                       t->answer.from, read_wall_is_at(&former, slot->number) ? "was" : "is",
                       wall_preview_side_text(slot->wall, side, arena), name, verb,
                       wall_preview_side_text(slot->wall, other_side, arena));
    }
}

static void contact_test_room(struct contact_test *t, const Store__RoomRow *row)
{
    const struct span from = span_text(t->answer.from), to = span_text(t->answer.to);
    const struct read_wall_room room = {t->view, to, row, NULL};
    const struct read_wall_sides own = read_wall_sides(t->view, from);
    const Store__RoomAffiliation affiliation = read_room_affiliation(t->view, to, from);
    const struct read_wall_sides sides = read_wall_room_sides(&room, &own);
    const struct read_wall_access access = read_wall_room_judge(&room, &sides, from, &own);

    if (read_guest_is(t->view, from) && !read_guest_since(t->view, to, from)) {
        contact_refuse(t, "%s is a guest, and no link has admitted it to the room",
                       t->answer.from);
        return;
    }
    if (!access.excluded_us && access.is_confined)
        t->answer.notice =
            UNCONST(row->exemption ? "only to read, because the room is exempt from walls"
                                   : "only as an insider: presencectl crossing list");
    else if (read_wall_opposes(&own, &own))
        contact_name_walls(t, &own, "is also", "in");
    else
        contact_name_walls(t, &sides, "the room", "belongs to");
    if (affiliation == STORE__ROOM_AFFILIATION__AFFILIATION_OUTCAST)
        contact_refuse(t, "%s is banned from the room", t->answer.from);
    else if (row->config->is_members_only && !affiliation)
        contact_refuse(t, "the room is only for its members, and %s is none", t->answer.from);
}

/* Returns whether one of the two is a guest. */
static bool contact_test_guests(struct contact_test *t)
{
    const char *const parties[] = {t->answer.from, t->answer.to};

    for (size_t i = 0; i < COUNT_OF(parties); i++)
        if (read_guest_is(t->view, span_text(parties[i]))) {
            contact_refuse(t, "%s is a guest, and talks only in its own rooms", parties[i]);
            return true;
        }
    return false;
}

static void contact_test_party(struct contact_test *t, const char *party, const char *other,
                               enum read_privacy_kind kind)
{
    const struct span address = span_text(party);
    const uint64_t peer = routing_peer(t->view, t->domain, address);
    READ_OWNED Store__UserRow *row = NULL;

    if (peer > ROUTING_FEDERATION)
        t->answer.notice = UNCONST("a peer cluster also applies its own block lists");
    else if (peer == ROUTING_FEDERATION)
        t->answer.notice = UNCONST("the federation policy and the other server decide too");
    else if (read_user(t->view, address, &row) != 1 && read_wall_is_outside(t->view, address) &&
             routing_of(t->view, t->domain, address) != ROUTING_COMPONENT)
        contact_refuse(t, "%s is at another server, and federation is off", party);
    if (!row)
        return;
    if (row->is_disabled || row->is_im_disabled)
        contact_refuse(t, "%s %s", party, row->is_disabled ? "is disabled" : "has no IM");
    if (read_privacy_is_stored(t->view, address)
            ? read_privacy_stored_blocks(t->view, address, kind, span_text(other)) == 1
            : read_is_blocked(t->view, address, span_text(other)) == 1)
        contact_refuse(t, "%s has blocked %s", party, other);
}

/* The peer that hosts a room; NULL for any other address. room: its row here, or NULL. */
static const Store__PeerRow *contact_room_host(struct contact_test *t,
                                               const Store__RoomRow *room)
{
    const struct span to = span_text(t->answer.to);
    const uint64_t peer = room ? room->host_peer : routing_peer(t->view, t->domain, to);

    return peer > ROUTING_FEDERATION &&
                   span_has_prefix(routing_domain(to), SPAN(READ_ROOM_SERVICE))
               ? read_peer(t->view, peer, &t->call->arena)
               : NULL;
}

/* Only a room's host knows its side, its bans and its members. */
static void contact_refer_to_host(struct contact_test *t, const Store__PeerRow *host)
{
    t->answer.notice = arena_printf(
        &t->call->arena,
        "the peer %s hosts the room and decides; run there: presencectl wall test %s %s",
        host->name, t->answer.from, t->answer.to);
}

void wall_test_answer(struct rpc_call *call, const Admin__TestContactRequest *request)
{
    struct contact_test t = {.call = call, .answer = ADMIN__TEST_CONTACT_RESPONSE__INIT};
    Admin__TestContactResponse *answer = &t.answer;
    READ_OWNED Store__RoomRow *room = NULL;

    if (!services_context_has_users(call))
        return;
    t.view = services_context_view(call);
    t.domain = span_text(directory_account_domain(call));
    answer->from = contact_address(&t, request->from);
    answer->to = answer->from ? contact_address(&t, request->to) : NULL;
    if (!answer->to)
        return;
    const struct span to = span_text(answer->to);
    const struct read_wall_sides sides = read_wall_sides(t.view, to);
    const struct read_wall_sides former = read_wall_leaver_sides(t.view, to);
    answer->reasons = arena_zeroed(&call->arena, CONTACT_REASONS_MAX * sizeof(char *));
    answer->walls = arena_zeroed(&call->arena, CONTACT_REASONS_MAX * sizeof(char *));
    if (read_room(t.view, to, &room) == 1 && !room->host_peer)
        contact_test_room(&t, room);
    else if (routing_is_service(t.domain, routing_domain(to)) && !read_peer_home(t.view, to))
        contact_refuse(&t, "there is no room %s", answer->to);
    else if (!contact_test_guests(&t) &&
             read_wall_separates(t.view, span_text(answer->from), to))
        contact_name_walls(&t, &sides, answer->to,
                           read_wall_has_side(&former) ? "is or was in" : "is in");
    contact_test_party(&t, answer->from, answer->to, READ_PRIVACY_OTHER);
    contact_test_party(&t, answer->to, answer->from, READ_PRIVACY_MESSAGE);
    const Store__PeerRow *host = contact_room_host(&t, room);
    if (host)
        contact_refer_to_host(&t, host);
    answer->is_allowed = answer->n_reasons == 0 && !host;
    rpc_call_finish(call, &answer->base);
}
