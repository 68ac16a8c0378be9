/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/directory_team_rpc.h"

#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/directory/archive_policy.h"
#include "cluster/services/directory/directory_account.h"
#include "presenced/admin/v1/team.pb-c.h"
#include "replication/apply/chat/apply_room_team.h"
#include "replication/raft/command.h"
#include "replication/read/read_account.h"
#include "replication/read/read_team.h"

enum { TEAM_PAGE_MAX = 1000 };

static bool team_count_room(struct span room, void *count)
{
    (void)room;
    ++*(uint32_t *)count;
    return true;
}

static Admin__Team *team_make(struct rpc_call *call, struct span name,
                              const Store__TeamRow *row)
{
    struct arena *arena = &call->arena;
    static const Store__ArchivePolicy standard = STORE__ARCHIVE_POLICY__INIT;
    Admin__Team *team = arena_zeroed(arena, sizeof(*team));
    admin__team__init(team);
    team->team = arena_text(arena, name);
    team->users = row->user_count;
    (void)read_team_rooms(services_context_view(call), team->team, team_count_room,
                          &team->rooms);
    team->archive = archive_policy_format(arena, row->archive ? row->archive : &standard);
    return team;
}

static void team_fail_unknown(struct rpc_call *call, const char *team)
{
    rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "presencectl team list", "there is no team %.*s",
                  SPAN_ARG(utf8_cut(span_text(team), 200)));
}

/* ---- Change and Remove ------------------------------------------------------------------ */

static void team_propose(struct rpc_call *call, const Store__TeamChange *change,
                         void (*answered)(struct rpc_call *call, const Store__Result *result))
{
    const Store__Command *command = STORE_COMMAND(TEAM_CHANGE, team_change, UNCONST(change));
    services_propose(call, command, answered);
}

static void team_changed(struct rpc_call *call, const Store__Result *result)
{
    const char *name = call->user;
    Store__TeamRow *row = NULL;
    if (result->outcome == STORE__RESULT__OUTCOME__NOT_FOUND) {
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "presencectl user list",
                      "there is no user %s; nothing was changed", result->reason);
    } else if (result->outcome == STORE__RESULT__OUTCOME__REFUSED) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "presencectl user show USER",
                      "a user is already in the maximum number of teams; nothing was changed");
    } else if (result->outcome != STORE__RESULT__OUTCOME__DONE) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "a team name has 1 to 512 bytes (64 until all nodes are upgraded), and "
                      "one call changes at most 1,000 users");
    } else if (read_team(services_context_view(call), name, &row) != 1) {
        team_fail_unknown(call, name); /* removed meanwhile */
    } else {
        rpc_call_finish(call, &team_make(call, span_text(name), row)->base);
        store__team_row__free_unpacked(row, NULL);
    }
}

void directory_team_rpc_change(struct rpc_call *call, const ProtobufCMessage *request)
{
    const Admin__ChangeTeamRequest *ask = (const void *)request;
    Store__TeamChange change = STORE__TEAM_CHANGE__INIT;
    change.team = ask->team;
    change.joining = directory_account_jids(call, ask->joining, ask->n_joining);
    change.n_joining = ask->n_joining;
    if (!change.joining)
        return;
    change.leaving = directory_account_jids(call, ask->leaving, ask->n_leaving);
    change.n_leaving = ask->n_leaving;
    if (!change.leaving)
        return;
    call->user = ask->team;
    team_propose(call, &change, team_changed);
}

struct team_removal {
    struct arena *arena;
    char *team;
    Admin__RemoveTeamResponse answer;
};

static void team_remove_next(struct rpc_call *call);

static void team_removed(struct rpc_call *call, const Store__Result *result)
{
    const struct team_removal *removal = call->user;
    if (result->outcome != STORE__RESULT__OUTCOME__DONE) {
        team_fail_unknown(call, removal->team);
        return;
    }
    if (result->has_more) {
        team_remove_next(call);
        return;
    }
    rpc_call_finish(call, &removal->answer.base);
}

static void team_remove_next(struct rpc_call *call)
{
    Store__TeamChange change = STORE__TEAM_CHANGE__INIT;
    change.team = ((struct team_removal *)call->user)->team;
    change.is_removed = true;
    team_propose(call, &change, team_removed);
}

static bool team_note_room(struct span room, void *arg)
{
    struct team_removal *removal = arg;
    removal->answer.rooms[removal->answer.n_rooms++] = arena_text(removal->arena, room);
    return removal->answer.n_rooms < APPLY_ROOM_TEAM_ROOMS_MAX;
}

void directory_team_rpc_remove(struct rpc_call *call, const ProtobufCMessage *request)
{
    const Admin__RemoveTeamRequest *ask = (const void *)request;
    struct team_removal *removal = arena_zeroed(&call->arena, sizeof(*removal));
    *removal = (struct team_removal){
        .arena = &call->arena, .team = ask->team, .answer = ADMIN__REMOVE_TEAM_RESPONSE__INIT};
    removal->answer.rooms =
        arena_zeroed(&call->arena, APPLY_ROOM_TEAM_ROOMS_MAX * sizeof(char *));
    (void)read_team_rooms(services_context_view(call), ask->team, team_note_room, removal);
    call->user = removal;
    team_remove_next(call);
}

/* ---- Lists ------------------------------------------------------------------------------ */

struct team_page {
    struct arena *arena;
    void **items; /* messages */
    size_t count, max;
    const char *last, *next; /* next: token of the next page, or "" */
    struct rpc_call *call;
    const char *token, *search;
    uint32_t total;
};

static struct team_page team_page_new(struct rpc_call *call, uint32_t requested,
                                      const char *token, const char *search)
{
    struct team_page page = {.arena = &call->arena,
                             .last = "",
                             .next = "",
                             .call = call,
                             .token = token,
                             .search = search};
    page.max = requested > 0 && requested < TEAM_PAGE_MAX ? requested : TEAM_PAGE_MAX;
    page.items = arena_zeroed(page.arena, page.max * sizeof(void *));
    return page;
}

/* Whether the page has room for another item. If not, sets the next page's token. */
static bool team_page_has_space(struct team_page *page)
{
    if (page->count == page->max)
        page->next = page->last;
    return page->count < page->max;
}

/* Counts a name that matches, and returns whether it belongs on this page. */
static bool team_page_takes(struct team_page *page, struct span name)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    strbuf_add(&text, name);
    if (!strcasestr(strbuf_span(&text).ptr, page->search))
        return false;
    page->total++;
    return span_compare(name, span_text(page->token)) > 0 && team_page_has_space(page);
}

static bool team_page_add(struct span name, const Store__TeamRow *row, void *arg)
{
    struct team_page *page = arg;
    if (!team_page_takes(page, name))
        return true;
    Admin__Team *team = team_make(page->call, name, row);
    page->last = team->team;
    page->items[page->count++] = team;
    return true;
}

void directory_team_rpc_list(struct rpc_call *call, const ProtobufCMessage *request)
{
    const Admin__ListTeamsRequest *ask = (const void *)request;
    struct team_page page = team_page_new(call, ask->page_size, ask->page_token, ask->search);
    const int rc = read_team_list(services_context_view(call), SPAN_NONE, team_page_add, &page);
    if (rc < 0) {
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read");
        return;
    }
    Admin__ListTeamsResponse answer = ADMIN__LIST_TEAMS_RESPONSE__INIT;
    answer.teams = (Admin__Team **)page.items;
    answer.n_teams = page.count;
    answer.total = page.total;
    answer.next_page_token = UNCONST(page.next);
    rpc_call_finish(call, &answer.base);
}

static bool team_page_add_user(struct span name, void *arg)
{
    struct team_page *page = arg;
    if (!team_page_takes(page, name))
        return true;
    Admin__TeamUser *user = arena_zeroed(page->arena, sizeof(*user));
    admin__team_user__init(user);
    user->user = arena_text(page->arena, name);
    page->last = user->user;
    page->items[page->count++] = user;
    return true;
}

void directory_team_rpc_list_users(struct rpc_call *call, const ProtobufCMessage *request)
{
    const Admin__ListTeamUsersRequest *ask = (const void *)request;
    struct team_page page = team_page_new(call, ask->page_size, ask->page_token, ask->search);
    Store__TeamRow *row = NULL;
    int rc = read_team(services_context_view(call), ask->team, &row);
    store__team_row__free_unpacked(row, NULL);
    if (rc == 0) {
        team_fail_unknown(call, ask->team);
        return;
    }
    if (rc == 1)
        rc = read_team_users(services_context_view(call), ask->team, SPAN_NONE,
                             team_page_add_user, &page);
    if (rc < 0) {
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read");
        return;
    }
    Admin__ListTeamUsersResponse answer = ADMIN__LIST_TEAM_USERS_RESPONSE__INIT;
    answer.users = (Admin__TeamUser **)page.items;
    answer.n_users = page.count;
    answer.total = page.total;
    answer.next_page_token = UNCONST(page.next);
    rpc_call_finish(call, &answer.base);
}

/* ---- Teams of one user ------------------------------------------------------------------- */

static bool team_add_name(struct span name, void *arg)
{
    struct team_page *page = arg;
    if (team_page_has_space(page))
        page->items[page->count++] = arena_text(page->arena, name);
    return true;
}

void directory_team_rpc_fill(struct rpc_call *call, Admin__User *user)
{
    void *names[TEAM_PAGE_MAX];
    struct team_page page = {
        .arena = &call->arena, .last = "", .next = "", .items = names, .max = TEAM_PAGE_MAX};
    Store__ArchivePolicy policy;
    (void)read_account_policy(services_context_view(call), span_text(user->user), &policy);
    user->archive = archive_policy_format(&call->arena, &policy);
    (void)read_team_of(services_context_view(call), span_text(user->user), team_add_name,
                       &page);
    user->teams = arena_zeroed(&call->arena, (page.count + 1) * sizeof(char *));
    memcpy(user->teams, names, page.count * sizeof(char *));
    user->n_teams = page.count;
}
