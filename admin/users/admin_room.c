/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/admin_room.h"

#include <strings.h>

#include "admin/users/room_decisions.h"
#include "admin/users/room_list.h"
#include "admin/users/room_options.h"
#include "base/sys/entropy.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "base/util/hex.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/directory/archive_policy.h"
#include "cluster/services/directory/directory_account.h"
#include "cluster/services/directory/directory_wall.h"
#include "cluster/services/directory/erasure_notice.h"
#include "cluster/services/object/object_rpc.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "proto/auth/address.h"
#include "proto/rpc/rpc_call.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/chat/apply_room.h"
#include "replication/apply/refusal.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/read/read_cursor.h"
#include "replication/read/read_kept.h"
#include "replication/read/read_removal.h"
#include "replication/read/read_room.h"
#include "replication/read/read_team.h"
#include "replication/read/read_version.h"
#include "replication/read/routing.h"

enum {
    ROOM_PAGE_STANDARD = 100,
    ROOM_PAGE_MAX = 1000,
    ROOM_USERS_MAX = 1000, /* entries per list in a response */
};

/* Indexed by the stored enum values. */
static const char *const room_affiliations[] = {"none", "outcast", "member", "admin", "owner"};
static const char *const room_roles[] = {"none", "visitor", "participant", "moderator"};
enum { ROOM_AFFILIATIONS = COUNT_OF(room_affiliations) };

char *admin_room_address(struct rpc_call *call, const char *text)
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
    return UNCONST(room);
}

bool admin_room_is_address(struct rpc_call *call, const char *text)
{
    const char *domain = directory_account_domain(call), *at = strchr(text, '@');

    return domain && at &&
           strncasecmp(at + 1, READ_ROOM_SERVICE, strlen(READ_ROOM_SERVICE)) == 0 &&
           strcasecmp(at + 1 + strlen(READ_ROOM_SERVICE), domain) == 0;
}

/* The room's row, which the caller frees. On error, fails the call and returns NULL. */
static Store__RoomRow *room_read(struct rpc_call *call, const char *name)
{
    Store__RoomRow *row = NULL;
    const int found = read_room(services_context_view(call), span_text(name), &row);

    if (found != 1)
        rpc_call_fail(call, found < 0 ? rpc_status_of_err(found) : RPC_STATUS_NOT_FOUND,
                      "presencectl room list", "there is no room %s", name);
    return row;
}

char *admin_room_existing(struct rpc_call *call, const char *text)
{
    char *name = admin_room_address(call, text);
    READ_OWNED Store__RoomRow *row = name ? room_read(call, name) : NULL;

    return row ? name : NULL;
}

/* ---- Reading ----------------------------------------------------------------------------- */

static Admin__Room *room_describe(struct rpc_call *call, struct span name,
                                  const Store__RoomRow *row)
{
    Admin__Room *room = RPC_MESSAGE_NEW(&call->arena, admin__room);

    room->room = arena_text(&call->arena, name);
    room->name = rpc_call_text(call, row->config->name);
    room->description = rpc_call_text(call, row->config->description);
    room->created_us = row->created_us;
    room->occupants = row->occupant_count;
    room->affiliations = row->member_count;
    room->is_locked = row->is_locked;
    room->is_persistent = row->config->is_persistent;
    room->is_hidden = row->config->is_hidden;
    room->is_members_only = row->config->is_members_only;
    room->is_moderated = row->config->is_moderated;
    room->has_password = row->config->password[0] != '\0';
    room->archive = row->archive ? archive_policy_format(&call->arena, row->archive)
                                 : rpc_call_text(call, "standard");
    room->teams = arena_zeroed(&call->arena, (row->n_teams + 1) * sizeof(char *));
    for (; room->n_teams < row->n_teams; room->n_teams++)
        room->teams[room->n_teams] = rpc_call_text(call, row->teams[room->n_teams]);
    return room;
}

/* One of a room's two lists, which are paged together. The page token is "SESSION/ADDRESS": the
 * last occupant's session ID in hexadecimal, and the last member. */
struct room_users {
    struct span last;
    size_t max;
    bool has_more;
};

/* Whether the entry with this key belongs on a page that has `count` entries so far. */
static bool room_users_take(struct room_users *list, struct span key, size_t count,
                            struct arena *arena)
{
    if (span_compare(key, list->last) <= 0)
        return false;
    list->has_more = count == list->max;
    if (!list->has_more)
        list->last = arena_copy(arena, key);
    return !list->has_more;
}

static int room_add_members(struct rpc_call *call, Admin__Room *room, struct room_users *list)
{
    int rc = 0;

    room->members = arena_zeroed(&call->arena, list->max * sizeof(void *));
    READ_EACH (read_room_members, it, services_context_view(call), span_text(room->room), &rc) {
        if (list->has_more)
            break;
        if (!room_users_take(list, it.address, room->n_members, &call->arena))
            continue;
        Admin__RoomMember *item = RPC_MESSAGE_NEW(&call->arena, admin__room_member);
        item->user = arena_text(&call->arena, it.address);
        item->affiliation = UNCONST(room_affiliations[it.row->affiliation]);
        item->nick = rpc_call_text(call, it.row->nick);
        room->members[room->n_members++] = item;
    }
    return rc;
}

static int room_add_occupants(struct rpc_call *call, Admin__Room *room, struct room_users *list)
{
    int rc = 0;

    room->inside = arena_zeroed(&call->arena, list->max * sizeof(void *));
    READ_EACH (read_room_occupants, it, services_context_view(call), span_text(room->room),
               &rc) {
        if (list->has_more)
            break;
        const struct span id = span_of(it.row->session_id.data, it.row->session_id.len);
        const struct span key = hex_write(id, arena_zeroed(&call->arena, 2 * id.size));
        if (!room_users_take(list, key, room->n_inside, &call->arena))
            continue;
        Admin__RoomOccupant *item = RPC_MESSAGE_NEW(&call->arena, admin__room_occupant);
        item->nick = rpc_call_text(call, it.row->nick);
        item->address = rpc_call_text(call, it.row->address);
        item->role = UNCONST(room_roles[it.row->role]);
        room->inside[room->n_inside++] = item;
    }
    return rc;
}

static void room_answer(struct rpc_call *call, const char *name, uint32_t page_size,
                        struct span token, const char *remark)
{
    CLEANUP(strbuf_done) struct strbuf next = {0};
    READ_OWNED Store__RoomRow *row = room_read(call, name);
    const size_t slash = span_index(token, '/'),
                 max = object_rpc_page_size(page_size, ROOM_USERS_MAX);
    struct room_users occupants = {.last = span_first(token, slash), .max = max};
    struct room_users members = {.last = span_from(token, slash + 1), .max = max};

    if (!row)
        return;
    Admin__Room *room = room_describe(call, span_text(name), row);
    (void)read_version(services_context_view(call), STORE__PRECONDITION__KIND__ROOM, name,
                       &room->version);
    room->options = room_options_of(row, &call->arena);
    room->notice = object_rpc_notice(call, remark);
    int rc = room_add_members(call, room, &members);
    if (rc >= 0)
        rc = room_add_occupants(call, room, &occupants);
    if (rc < 0) {
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read");
        return;
    }
    if (members.has_more || occupants.has_more) {
        strbuf_printf(&next, "%.*s/%.*s", SPAN_ARG(occupants.last), SPAN_ARG(members.last));
        room->next_page_token = next.data;
    }
    rpc_call_finish(call, &room->base);
}

static void admin_room_get(struct rpc_call *call, const Admin__GetRoomRequest *request)
{
    const char *name = admin_room_address(call, request->room);

    if (name)
        room_answer(call, name, request->page_size, span_text(request->page_token),
                    room_decisions_remark(call, name));
}

static Admin__RoomRelation *room_describe_relation(struct rpc_call *call,
                                                   const Admin__Room *room,
                                                   const struct room_list_entry *entry,
                                                   const struct hashmap *user_teams)
{
    Admin__RoomRelation *relation = RPC_MESSAGE_NEW(&call->arena, admin__room_relation);

    relation->affiliation = rpc_call_text(call, room_affiliations[entry->affiliation]);
    relation->is_present = entry->is_present;
    relation->teams = arena_zeroed(&call->arena, (room->n_teams + 1) * sizeof(char *));
    for (size_t i = 0; i < room->n_teams; i++)
        if (hashmap_find(user_teams, span_text(room->teams[i])))
            relation->teams[relation->n_teams++] = room->teams[i];
    return relation;
}

/* user may be NULL. Returns a negative number if a read fails. */
static int room_describe_page(struct rpc_call *call, const struct room_list_page *page,
                              const char *user, Admin__ListRoomsResponse *answer)
{
    CLEANUP(hashmap_done) struct hashmap teams = {0};
    int rc = 0;

    if (user)
        READ_EACH (read_team_of, it, services_context_view(call), span_text(user), &rc)
            (void)hashmap_set(&teams, it.team, call);
    answer->total = page->total;
    if (page->has_more)
        answer->next_page_token = page->entries[page->count - 1].address;
    answer->rooms = arena_zeroed(&call->arena, (page->count + 1) * sizeof(void *));
    for (size_t i = 0; rc >= 0 && i < page->count; i++) {
        const struct span name = span_text(page->entries[i].address);
        READ_OWNED Store__RoomRow *row = NULL;
        rc = read_room(services_context_view(call), name, &row);
        if (rc != 1)
            continue;
        Admin__Room *room = room_describe(call, name, row);
        room->relation =
            user ? room_describe_relation(call, room, &page->entries[i], &teams) : NULL;
        answer->rooms[answer->n_rooms++] = room;
    }
    return rc;
}

static void admin_room_list(struct rpc_call *call, const Admin__ListRoomsRequest *request)
{
    const size_t requested = request->page_size ? request->page_size : ROOM_PAGE_STANDARD;
    Admin__ListRoomsResponse answer = ADMIN__LIST_ROOMS_RESPONSE__INIT;
    struct room_list_query query = {.search = request->search,
                                    .after = span_text(request->page_token),
                                    .max = MIN(requested, ROOM_PAGE_MAX)};
    struct room_list_page page;

    if (!services_context_has_users(call))
        return;
    query.view = services_context_view(call);
    if (request->team[0])
        query.team = read_team_spelling(query.view, request->team, &call->arena);
    if (request->user[0]) {
        query.user = directory_account_existing(call, request->user);
        if (!query.user)
            return;
    }
    int rc = room_list_find(&query, &call->arena, &page);
    if (rc >= 0)
        rc = room_describe_page(call, &page, query.user, &answer);
    if (rc < 0)
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read");
    else
        rpc_call_finish(call, &answer.base);
}

/* ---- Changing --------------------------------------------------------------------------- */

bool admin_room_is_done(struct rpc_call *call, const char *room, const Store__Result *result)
{
    static const struct {
        enum refusal reason;
        const char *hint, *text;
    } refusals[] = {
        {REFUSAL_HELD, "presencectl hold list", "its archive is on hold or has a retention"},
        {REFUSAL_HOMED_AT_PEER, "run the command there", "it belongs to a peer cluster"},
        {REFUSAL_MEMBER_BY_TEAM, "presencectl team leave, or the affiliation outcast",
         "the user is a member through a team"},
        {REFUSAL_WALL_EXEMPTION, "presencectl crossing list",
         "it is exempt from walls, so it stays persistent and moderated, without private "
         "messages, and shows only moderators' presence"},
        {REFUSAL_GUEST, NULL, "only a link admits a guest, and a guest gets no privilege"},
        {REFUSAL_NO_SUCH_TEAM, "presencectl team list", "a team does not exist"},
        {REFUSAL_TOO_MANY_TEAMS, NULL, "a room has at most 100 teams"},
        {REFUSAL_TOO_MANY_ROOMS, NULL, "a team is a member of at most 1,000 rooms"},
    };
    const char *hint = NULL, *text = result->reason;

    for (size_t i = 0; i < COUNT_OF(refusals); i++)
        if (refusal_of(result) == refusals[i].reason) {
            hint = refusals[i].hint;
            text = refusals[i].text;
        }
    if (result->outcome == STORE__RESULT__OUTCOME__DONE)
        return true;
    if (result->outcome == STORE__RESULT__OUTCOME__EXISTS)
        rpc_call_fail(call, RPC_STATUS_ALREADY_EXISTS, "presencectl room show",
                      "room %s already exists", room);
    else if (result->outcome == STORE__RESULT__OUTCOME__STALE)
        rpc_call_fail(call, RPC_STATUS_ABORTED, "try again",
                      "room %s was changed by somebody else at the same time", room);
    else if (refusal_of(result) == REFUSAL_NO_SUCH_ROOM)
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "presencectl room list",
                      "there is no room %s", room);
    else
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, hint, "room %s was not changed: %s",
                      room, text);
    return false;
}

static void room_changed(struct rpc_call *call, const Store__Result *result)
{
    const Store__RoomChange *change = call->user;

    if (!admin_room_is_done(call, change->room, result))
        return;
    if (!call->warning)
        call->warning = directory_wall_room_warning(call, change);
    room_answer(call, change->room, 0, SPAN(""), NULL);
}

static void room_propose(struct rpc_call *call, Store__RoomChange *change)
{
    for (size_t i = 0; i < change->n_added_teams; i++)
        change->added_teams[i] = read_team_spelling(services_context_view(call),
                                                    change->added_teams[i], &call->arena);
    call->user = directory_wall_room_copy(call, change);
    services_propose(call, STORE_COMMAND(ROOM_CHANGE, room_change, change), room_changed);
}

/* Applies options to the change's configuration. On error, fails the call. */
static bool room_take_options(struct rpc_call *call, Store__RoomChange *change,
                              const Admin__RoomOptions *options, char *const *fields,
                              size_t count, bool is_empty)
{
    struct object_error error;

    if (!room_options_take(options, fields, count, &call->arena, change, &error)) {
        object_rpc_fail(call, &error);
        return false;
    }
    if (change->subject) {
        struct cluster_settings settings;
        cluster_settings_get(&settings, services_context_view(call));
        change->subject->is_unarchived = !settings.has_archive;
    }
    if (is_empty && !change->config->is_persistent) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "presencectl room remove removes a room",
                      "an empty room must be persistent, or it would be removed at once");
        return false;
    }
    return true;
}

static void admin_room_create(struct rpc_call *call, const Admin__CreateRoomRequest *request)
{
    uint8_t secret[APPLY_ROOM_SECRET_SIZE];
    Store__RoomConfig config;
    Store__RoomStep owner = STORE__ROOM_STEP__INIT;
    Store__RoomStep *steps[] = {&owner};
    Store__RoomChange change = STORE__ROOM_CHANGE__INIT;

    change.room = admin_room_address(call, request->room);
    if (!change.room)
        return;
    owner.address = UNCONST(directory_account_colleague(call, request->owner));
    if (!owner.address)
        return;
    const int rc = read_room_defaults(services_context_view(call), &call->arena, &config);
    if (rc < 0) {
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read");
        return;
    }
    if (request->n_teams > 0)
        config.is_members_only = true;
    config.is_persistent = true;
    change.config = &config;
    if (!room_take_options(call, &change, request->options, request->fields, request->n_fields,
                           true))
        return;
    if (!request->options || !request->options->subject[0])
        change.subject = NULL;
    const char *unclear = request->options && request->n_fields == 0
                              ? room_options_unclear(request->options, &config, &call->arena)
                              : NULL;
    if (unclear) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT,
                      "name the options that you set in `fields`",
                      "%s may be false or omitted, and its default is true", unclear);
        return;
    }
    entropy_fill(secret, sizeof(secret));
    owner.affiliation = STORE__ROOM_AFFILIATION__AFFILIATION_OWNER;
    change.steps = steps;
    change.n_steps = 1;
    change.added_teams = request->teams;
    change.n_added_teams = request->n_teams;
    change.is_created = true;
    change.secret = (ProtobufCBinaryData){sizeof(secret), secret};
    room_propose(call, &change);
}

/* The first team to remove that the room does not have, or NULL. */
static const char *room_absent_team(const Admin__UpdateRoomRequest *request,
                                    const Store__RoomRow *row)
{
    for (size_t i = 0; i < request->n_remove_teams; i++) {
        size_t k = 0;
        while (k < row->n_teams && strcmp(row->teams[k], request->remove_teams[i]) != 0)
            k++;
        if (k == row->n_teams)
            return request->remove_teams[i];
    }
    return NULL;
}

static void admin_room_update(struct rpc_call *call, const Admin__UpdateRoomRequest *request)
{
    Store__RoomChange change = STORE__ROOM_CHANGE__INIT;

    change.room = admin_room_address(call, request->room);
    READ_OWNED Store__RoomRow *row = change.room ? room_read(call, change.room) : NULL;
    if (!row)
        return;
    if (request->n_fields + request->n_add_teams + request->n_remove_teams == 0) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "no option or team to change was named");
        return;
    }
    const char *absent = room_absent_team(request, row);
    if (absent) {
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "presencectl room show",
                      "the team %.200s is not a member of %s", absent, change.room);
        return;
    }
    Store__RoomConfig config = *row->config;
    if (request->n_fields > 0) {
        change.config = &config;
        if (!room_take_options(call, &change, request->options, request->fields,
                               request->n_fields,
                               row->occupant_count == 0 && !read_room_is_held(row)))
            return;
        change.config_index = row->config_index;
    }
    if (change.subject && strcmp(room_options_of(row, &call->arena)->subject,
                                 request->options ? request->options->subject : "") == 0)
        change.subject = NULL; /* a form sends it back unchanged */
    services_propose_expect(call, STORE__PRECONDITION__KIND__ROOM, change.room,
                            request->version);
    change.added_teams = request->add_teams;
    change.n_added_teams = request->n_add_teams;
    change.removed_teams = request->remove_teams;
    change.n_removed_teams = request->n_remove_teams;
    room_propose(call, &change);
}

static void admin_room_affiliate(struct rpc_call *call, const Admin__AffiliateRequest *request)
{
    Store__RoomStep step = STORE__ROOM_STEP__INIT;
    Store__RoomStep *steps[] = {&step};
    Store__RoomChange change = STORE__ROOM_CHANGE__INIT;
    size_t affiliation = 0;

    while (affiliation < ROOM_AFFILIATIONS &&
           strcmp(request->affiliation, room_affiliations[affiliation]) != 0)
        affiliation++;
    if (affiliation == ROOM_AFFILIATIONS) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, "owner, admin, member, none, outcast",
                      "\"%.32s\" is not a valid affiliation", request->affiliation);
        return;
    }
    change.room = admin_room_address(call, request->room);
    if (!change.room)
        return;
    step.address = UNCONST(directory_account_room_member(call, change.room, request->user));
    if (!step.address)
        return;
    services_propose_expect(call, STORE__PRECONDITION__KIND__ROOM, change.room,
                            request->version);
    step.affiliation = (Store__RoomAffiliation)affiliation;
    change.steps = steps;
    change.n_steps = 1;
    room_propose(call, &change);
}

static void room_destroyed(struct rpc_call *call, const Store__Result *result)
{
    Admin__DestroyRoomResponse answer = ADMIN__DESTROY_ROOM_RESPONSE__INIT;

    if (!admin_room_is_done(call, call->user, result))
        return;
    answer.grace_days = read_removal_grace_days(services_context_view(call), result);
    const struct statedb_view *view = services_context_view(call);
    const bool has_left = read_kept_has_ended_room(view, span_text(call->user)) == 1;
    answer.notice = erasure_notice_of_removal(
        call, has_left ? ERASURE_NOTICE_INSTANT_ROOM : ERASURE_NOTICE_ROOM, result);
    log_info("admin: room destroyed", LOG_STR("room", call->user));
    rpc_call_finish(call, &answer.base);
}

static void admin_room_destroy(struct rpc_call *call, const Admin__DestroyRoomRequest *request)
{
    Store__RoomChange change = STORE__ROOM_CHANGE__INIT;

    change.room = admin_room_address(call, request->room);
    if (!change.room)
        return;
    services_propose_expect(call, STORE__PRECONDITION__KIND__ROOM, change.room,
                            request->version);
    change.is_destroyed = true;
    change.reason = request->reason;
    call->user = change.room;
    services_propose(call, STORE_COMMAND(ROOM_CHANGE, room_change, &change), room_destroyed);
}

/* ---- The module -------------------------------------------------------------------------- */

static const struct rpc_method admin_room_methods[] = {
    ADMIN_METHOD(RoomService_Create, OPERATOR, admin_room_create),
    ADMIN_METHOD(RoomService_List, VIEWER, admin_room_list),
    ADMIN_METHOD(RoomService_Get, VIEWER, admin_room_get),
    /* It writes back the options that it does not change. */
    ADMIN_METHOD_WITH(RoomService_Update, OPERATOR, admin_room_update, .is_consistent = true),
    ADMIN_METHOD(RoomService_Affiliate, OPERATOR, admin_room_affiliate),
    ADMIN_METHOD(RoomService_Destroy, OPERATOR, admin_room_destroy),
};

const struct services_module admin_room_module = {SERVICES_METHODS(admin_room_methods)};
