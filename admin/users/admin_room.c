/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/admin_room.h"

#include "base/sys/entropy.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/directory/directory_account.h"
#include "presenced/admin/v1/admin.pb-c.h"
#include "replication/apply/chat/apply_room.h"
#include "replication/read/read_room.h"
#include "replication/replica.h"

enum {
    ROOM_PAGE_STANDARD = 100,
    ROOM_PAGE_MAX = 1000,
    ROOM_USERS_MAX = 1000, /* entries per list in a response */
};

/* Indexed by the stored enum values. */
static const char *const room_affiliations[] = {"none", "outcast", "member", "admin", "owner"};
static const char *const room_roles[] = {"none", "visitor", "participant", "moderator"};
enum { ROOM_AFFILIATIONS = sizeof(room_affiliations) / sizeof(room_affiliations[0]) };

static const struct statedb_view *room_view(const struct rpc_call *call)
{
    return replica_view(services_context_of(call)->replica);
}

static char *room_text(struct rpc_call *call, const char *text)
{
    return arena_text(&call->arena, span_text(text));
}

/* Converts a room name from an administrator to a prepared bare JID. On error, fails the call
 * and returns NULL. */
static char *room_address(struct rpc_call *call, const char *text)
{
    CLEANUP(strbuf_done) struct strbuf service = {0};
    const char *wrong = NULL;

    if (!services_context_has_users(call))
        return NULL;
    const char *domain = directory_account_domain(call);
    strbuf_printf(&service, READ_ROOM_SERVICE "%s", domain ? domain : "");
    const char *room =
        domain ? directory_account_in_domain(&call->arena, service.data, text, &wrong) : NULL;
    if (!room)
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, "presencectl room list",
                      "invalid room: give NAME or NAME@%s", service.data);
    return (char *)(uintptr_t)room;
}

/* ---- Reading ----------------------------------------------------------------------------- */

static Presenced__Admin__V1__Room *room_describe(struct rpc_call *call, struct span name,
                                                 const Store__RoomRow *row)
{
    Presenced__Admin__V1__Room *room = arena_zeroed(&call->arena, sizeof(*room));

    presenced__admin__v1__room__init(room);
    room->room = arena_text(&call->arena, name);
    room->name = room_text(call, row->config->name);
    room->description = room_text(call, row->config->description);
    room->created_us = row->created_us;
    room->occupants = row->occupant_count;
    room->affiliations = row->member_count;
    room->is_locked = row->is_locked;
    room->is_persistent = row->config->is_persistent;
    room->is_hidden = row->config->is_hidden;
    room->is_members_only = row->config->is_members_only;
    room->is_moderated = row->config->is_moderated;
    room->has_password = row->config->password[0] != '\0';
    return room;
}

struct room_users {
    struct rpc_call *call;
    Presenced__Admin__V1__Room *room;
};

static bool room_add_member(struct span address, const Store__RoomMemberRow *row, void *arg)
{
    const struct room_users *users = arg;
    Presenced__Admin__V1__Room *room = users->room;
    Presenced__Admin__V1__RoomMember *told = arena_zeroed(&users->call->arena, sizeof(*told));

    presenced__admin__v1__room_member__init(told);
    told->user = arena_text(&users->call->arena, address);
    told->affiliation = (char *)(uintptr_t)room_affiliations[row->affiliation];
    told->nick = room_text(users->call, row->nick);
    room->members[room->n_members++] = told;
    return room->n_members < ROOM_USERS_MAX;
}

static bool room_add_occupant(const Store__RoomOccupantRow *row, void *arg)
{
    const struct room_users *users = arg;
    Presenced__Admin__V1__Room *room = users->room;
    Presenced__Admin__V1__RoomOccupant *told = arena_zeroed(&users->call->arena, sizeof(*told));

    presenced__admin__v1__room_occupant__init(told);
    told->nick = room_text(users->call, row->nick);
    told->address = room_text(users->call, row->address);
    told->role = (char *)(uintptr_t)room_roles[row->role];
    room->inside[room->n_inside++] = told;
    return room->n_inside < ROOM_USERS_MAX;
}

/* Answers with the room's current stored state. */
static void room_answer(struct rpc_call *call, const char *name)
{
    Store__RoomRow *row = NULL;
    const int found = read_room(room_view(call), span_text(name), &row);

    if (found != 1) {
        rpc_call_fail(call, found < 0 ? rpc_status_of_err(found) : RPC_STATUS_NOT_FOUND,
                      "presencectl room list", "there is no room %s", name);
        return;
    }
    struct room_users users = {call, room_describe(call, span_text(name), row)};
    store__room_row__free_unpacked(row, NULL);
    users.room->members = arena_zeroed(&call->arena, ROOM_USERS_MAX * sizeof(void *));
    users.room->inside = arena_zeroed(&call->arena, ROOM_USERS_MAX * sizeof(void *));
    (void)read_room_members(room_view(call), span_text(name), room_add_member, &users);
    (void)read_room_occupants(room_view(call), span_text(name), room_add_occupant, &users);
    rpc_call_finish(call, &users.room->base);
}

void admin_room_get(struct rpc_call *call, const ProtobufCMessage *request)
{
    const Presenced__Admin__V1__GetRoomRequest *ask = (const void *)request;
    const char *name = room_address(call, ask->room);

    if (name)
        room_answer(call, name);
}

struct room_page {
    struct rpc_call *call;
    Presenced__Admin__V1__Room **rooms;
    size_t count, max;
    bool has_more;
};

static bool room_page_add(struct span name, const Store__RoomRow *row, void *arg)
{
    struct room_page *page = arg;

    page->has_more = page->count == page->max;
    if (!page->has_more)
        page->rooms[page->count++] = room_describe(page->call, name, row);
    return !page->has_more;
}

void admin_room_list(struct rpc_call *call, const ProtobufCMessage *request)
{
    const Presenced__Admin__V1__ListRoomsRequest *ask = (const void *)request;
    const size_t requested = ask->page_size ? ask->page_size : ROOM_PAGE_STANDARD;
    struct room_page page = {.call = call,
                             .max = requested < ROOM_PAGE_MAX ? requested : ROOM_PAGE_MAX};
    Presenced__Admin__V1__ListRoomsResponse answer =
        PRESENCED__ADMIN__V1__LIST_ROOMS_RESPONSE__INIT;

    if (!services_context_has_users(call))
        return;
    page.rooms = arena_zeroed(&call->arena, page.max * sizeof(void *));
    const struct span after = ask->page_token[0] ? span_text(ask->page_token) : SPAN_NONE;
    const int rc = read_room_page(room_view(call), after, page.max + 1, room_page_add, &page);
    if (rc < 0) {
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read");
        return;
    }
    answer.rooms = page.rooms;
    answer.n_rooms = page.count;
    if (page.has_more)
        answer.next_page_token = page.rooms[page.count - 1]->room;
    rpc_call_finish(call, &answer.base);
}

/* ---- Changing --------------------------------------------------------------------------- */

/* Whether the command succeeded. If not, fails the call. */
static bool room_is_done(struct rpc_call *call, const Store__Result *result)
{
    if (result->outcome == STORE__RESULT__OUTCOME__DONE)
        return true;
    if (result->outcome == STORE__RESULT__OUTCOME__EXISTS)
        rpc_call_fail(call, RPC_STATUS_ALREADY_EXISTS, "presencectl room show",
                      "room %s already exists", (const char *)call->user);
    else if (strcmp(result->reason, "no-such-room") == 0)
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "presencectl room list",
                      "there is no room %s", (const char *)call->user);
    else
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, NULL, "the store refused it: %s",
                      result->reason);
    return false;
}

static void room_propose(struct rpc_call *call, Store__RoomChange *change,
                         void (*done)(struct rpc_call *call, const Store__Result *result))
{
    Store__Command command = STORE__COMMAND__INIT;

    call->user = change->room;
    command.body_case = STORE__COMMAND__BODY_ROOM_CHANGE;
    command.room_change = change;
    services_propose(call, &command, done);
}

static void room_changed(struct rpc_call *call, const Store__Result *result)
{
    if (room_is_done(call, result))
        room_answer(call, call->user);
}

void admin_room_create(struct rpc_call *call, const ProtobufCMessage *request)
{
    const Presenced__Admin__V1__CreateRoomRequest *ask = (const void *)request;
    uint8_t secret[APPLY_ROOM_SECRET_SIZE];
    Store__RoomConfig config = STORE__ROOM_CONFIG__INIT;
    Store__RoomStep owner = STORE__ROOM_STEP__INIT;
    Store__RoomStep *steps[] = {&owner};
    Store__RoomChange change = STORE__ROOM_CHANGE__INIT;

    change.room = room_address(call, ask->room);
    if (!change.room)
        return;
    owner.address = (char *)(uintptr_t)directory_account_existing(call, ask->owner);
    if (!owner.address)
        return;
    entropy_fill(secret, sizeof(secret));
    owner.affiliation = STORE__ROOM_AFFILIATION__AFFILIATION_OWNER;
    config.is_persistent = true;
    change.steps = steps;
    change.n_steps = 1;
    change.config = &config;
    change.is_created = true;
    change.secret = (ProtobufCBinaryData){sizeof(secret), secret};
    room_propose(call, &change, room_changed);
}

void admin_room_affiliate(struct rpc_call *call, const ProtobufCMessage *request)
{
    const Presenced__Admin__V1__AffiliateRequest *ask = (const void *)request;
    Store__RoomStep step = STORE__ROOM_STEP__INIT;
    Store__RoomStep *steps[] = {&step};
    Store__RoomChange change = STORE__ROOM_CHANGE__INIT;
    size_t affiliation = 0;

    while (affiliation < ROOM_AFFILIATIONS &&
           strcmp(ask->affiliation, room_affiliations[affiliation]) != 0)
        affiliation++;
    if (affiliation == ROOM_AFFILIATIONS) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, "owner, admin, member, none, outcast",
                      "\"%.32s\" is not a valid affiliation", ask->affiliation);
        return;
    }
    change.room = room_address(call, ask->room);
    if (!change.room)
        return;
    step.address = (char *)(uintptr_t)directory_account_existing(call, ask->user);
    if (!step.address)
        return;
    step.affiliation = (Store__RoomAffiliation)affiliation;
    change.steps = steps;
    change.n_steps = 1;
    room_propose(call, &change, room_changed);
}

static void room_destroyed(struct rpc_call *call, const Store__Result *result)
{
    const Presenced__Admin__V1__DestroyRoomResponse answer =
        PRESENCED__ADMIN__V1__DESTROY_ROOM_RESPONSE__INIT;

    if (!room_is_done(call, result))
        return;
    log_info("admin: room destroyed", LOG_STR("room", call->user));
    rpc_call_finish(call, &answer.base);
}

void admin_room_destroy(struct rpc_call *call, const ProtobufCMessage *request)
{
    const Presenced__Admin__V1__DestroyRoomRequest *ask = (const void *)request;
    Store__RoomChange change = STORE__ROOM_CHANGE__INIT;

    change.room = room_address(call, ask->room);
    if (!change.room)
        return;
    change.is_destroyed = true;
    change.reason = ask->reason;
    room_propose(call, &change, room_destroyed);
}
