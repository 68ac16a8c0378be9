/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/directory_team_rpc.h"

#include <strings.h>

#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/directory/archive_policy.h"
#include "cluster/services/directory/directory_account.h"
#include "cluster/services/directory/directory_sync.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/directory/directory_user_rpc.h"
#include "cluster/services/directory/directory_wall.h"
#include "presenced/admin/v1/team.rpc.h"
#include "proto/auth/text_fold.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/chat/apply_room_team.h"
#include "replication/apply/refusal.h"
#include "replication/apply/user/apply_team.h"
#include "replication/raft/command.h"
#include "replication/read/read_removal.h"
#include "replication/read/read_team.h"
#include "replication/read/read_version.h"

enum { TEAM_PAGE_MAX = 1000 };
enum { TEAM_ROLE_USERS_MAX = 1000 }; /* one log entry changes all of their accounts */

static Admin__Team *team_make(struct rpc_call *call, struct span name,
                              const Store__TeamRow *row)
{
    struct arena *arena = &call->arena;
    static const Store__ArchivePolicy standard = STORE__ARCHIVE_POLICY__INIT;
    Admin__Team *team = RPC_MESSAGE_NEW(arena, admin__team);
    team->team = arena_text(arena, name);
    team->users = row->user_count;
    READ_EACH (read_team_rooms, it, services_context_view(call), team->team, NULL)
        ++team->rooms;
    team->archive = archive_policy_format(arena, row->archive ? row->archive : &standard);
    team->role = arena_text(arena, span_text(row->role));
    directory_wall_fill(call, team);
    team->ldap_groups = arena_zeroed(arena, (row->n_links + 1) * sizeof(void *));
    for (size_t i = 0; i < row->n_links; i++) {
        Admin__TeamGroup *group = RPC_MESSAGE_NEW(arena, admin__team_group);
        group->directory = arena_text(arena, span_text(row->links[i]->directory));
        group->name = arena_text(arena, span_text(row->links[i]->cn));
        group->ldap_id = arena_text(arena, span_text(row->links[i]->ldap_id));
        team->ldap_groups[team->n_ldap_groups++] = group;
    }
    return team;
}

static char *team_name_of(struct rpc_call *call, const char *name)
{
    return read_team_spelling(services_context_view(call), name, &call->arena);
}

/* NULL if there is no such team. */
static Admin__Team *team_read(struct rpc_call *call, const char *name)
{
    READ_OWNED Store__TeamRow *row = NULL;
    name = team_name_of(call, name);
    if (read_team(services_context_view(call), name, &row) != 1)
        return NULL;
    Admin__Team *team = team_make(call, span_text(name), row);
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

/* Adds to the warning of the reply, which is also in the call's audit record. NULL: nothing. */
static void team_warn(struct rpc_call *call, const char *text)
{
    CLEANUP(strbuf_done) struct strbuf all = {0};
    if (!text)
        return;
    if (call->warning)
        strbuf_printf(&all, "%s; ", call->warning);
    strbuf_add_text(&all, text);
    call->warning = arena_text(&call->arena, strbuf_span(&all));
}

/* Call after a change. `former` is the team before it, or NULL. */
static void team_check_admins(struct rpc_call *call, const Admin__Team *former)
{
    if (former && former->users > 0 &&
        rpc_table_role_parse(span_text(former->role)) == RPC_ROLE_ADMIN &&
        directory_user_rpc_lacks_admin(services_context_view(call)))
        team_warn(call, RPC_EFFECT(call, WARNING, DIRECTORY_USER_RPC_ADMIN_HINT,
                                   "no user has the role admin any more, so nobody can log in "
                                   "to the console as an administrator"));
}

struct team_edit {
    Store__TeamChange change;
    const Admin__Team *former; /* NULL: the team is new */
};

static const Store__TeamChange *team_begin_edit(struct rpc_call *call, Store__TeamChange change)
{
    struct team_edit *edit = arena_zeroed(&call->arena, sizeof(*edit));
    *edit = (struct team_edit){change, team_read(call, change.team)};
    call->user = edit;
    return &edit->change;
}

static void team_answer(struct rpc_call *call)
{
    const struct team_edit *edit = call->user;
    const char *name =
        edit->change.merged_into[0] ? edit->change.merged_into : edit->change.team;
    Admin__Team *team = team_read(call, name);
    if (!team) {
        team_fail_unknown(call, name); /* removed meanwhile */
        return;
    }
    (void)read_version(services_context_view(call), STORE__PRECONDITION__KIND__TEAM, name,
                       &team->version);
    team_check_admins(call, edit->former);
    team_warn(call, directory_wall_team_warning(call, &edit->change));
    if (call->warning)
        team->warning = UNCONST(call->warning);
    rpc_call_finish(call, &team->base);
}

/* Call before users leave a team. */
static void team_warn_of_hold(struct rpc_call *call, const char *name)
{
    const Admin__Team *team = team_read(call, name);
    if (team && team->users > 0 && strcmp(team->archive, "hold") == 0)
        call->warning =
            RPC_EFFECT(call, WARNING, "presencectl hold release ends the hold of each",
                       "the team's former users stay on hold");
}

static void team_changed(struct rpc_call *call, const Store__Result *result)
{
    if (result->outcome == STORE__RESULT__OUTCOME__NOT_FOUND) {
        const char *home = directory_account_elsewhere(call, result->reason);
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "presencectl user list",
                      "%s%s%s%s; nothing was changed", home[0] ? "" : "there is no user ",
                      result->reason, home[0] ? ": " : "", home);
    } else if (result->outcome == STORE__RESULT__OUTCOME__REFUSED) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "presencectl user show USER",
                      "a user %s; nothing was changed",
                      refusal_of(result) == REFUSAL_GUEST
                          ? "is a guest, who joins no team"
                          : "is already in the maximum number of teams");
    } else if (result->outcome == STORE__RESULT__OUTCOME__EXISTS) {
        rpc_call_fail(call, RPC_STATUS_ABORTED, "repeat the command",
                      "the team was created meanwhile, with its name in another case");
    } else if (result->outcome != STORE__RESULT__OUTCOME__DONE) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "a team name has 1 to 512 bytes, and a call at most 1,000 users");
    } else {
        team_answer(call);
    }
}

static void directory_team_rpc_change(struct rpc_call *call,
                                      const Admin__ChangeTeamRequest *request)
{
    Store__TeamChange change = STORE__TEAM_CHANGE__INIT;
    change.team = team_name_of(call, request->team);
    if (request->is_new && team_read(call, change.team)) {
        rpc_call_fail(call, RPC_STATUS_ALREADY_EXISTS, "presencectl team list",
                      "the team %s exists already", change.team);
        return;
    }
    change.n_joining = request->n_joining;
    change.n_leaving = request->n_leaving;
    change.joining = directory_account_jids(call, request->joining, request->n_joining);
    if (!change.joining)
        return;
    change.leaving = directory_account_jids(call, request->leaving, request->n_leaving);
    if (!change.leaving)
        return;
    if (request->n_leaving > 0)
        team_warn_of_hold(call, request->team);
    services_propose_expect(call, STORE__PRECONDITION__KIND__TEAM, change.team,
                            request->version);
    team_propose(call, team_begin_edit(call, change), team_changed);
}

struct team_removal {
    char *team;
    const Admin__Team *former;
    Admin__RemoveTeamResponse answer;
};

static void team_remove_next(struct rpc_call *call);

static void team_removed(struct rpc_call *call, const Store__Result *result)
{
    struct team_removal *removal = call->user;
    if (result->outcome != STORE__RESULT__OUTCOME__DONE) {
        team_fail_unknown(call, removal->team);
        return;
    }
    if (result->has_more) {
        team_remove_next(call);
        return;
    }
    if (removal->former && strcmp(removal->former->archive, "hold") == 0)
        team_warn(call,
                  RPC_EFFECT(call, WARNING, "presencectl hold release ends it",
                             "the team's hold stays, and covers a new team of this name"));
    team_warn(call, directory_wall_removal_warning(call, removal->team));
    team_check_admins(call, removal->former);
    removal->answer.grace_days = read_removal_grace_days(services_context_view(call), result);
    if (call->warning)
        removal->answer.warning = UNCONST(call->warning);
    rpc_call_finish(call, &removal->answer.base);
}

static void team_remove_next(struct rpc_call *call)
{
    Store__TeamChange change = STORE__TEAM_CHANGE__INIT;
    change.team = ((struct team_removal *)call->user)->team;
    change.is_removed = true;
    team_propose(call, &change, team_removed);
}

static void directory_team_rpc_remove(struct rpc_call *call,
                                      const Admin__RemoveTeamRequest *request)
{
    team_warn_of_hold(call, request->team);
    struct team_removal *removal = arena_zeroed(&call->arena, sizeof(*removal));
    *removal = (struct team_removal){.team = team_name_of(call, request->team),
                                     .answer = ADMIN__REMOVE_TEAM_RESPONSE__INIT};
    removal->former = team_read(call, request->team);
    removal->answer.rooms =
        arena_zeroed(&call->arena, APPLY_ROOM_TEAM_ROOMS_MAX * sizeof(char *));
    READ_EACH (read_team_rooms, it, services_context_view(call), removal->team, NULL) {
        removal->answer.rooms[removal->answer.n_rooms++] = arena_text(&call->arena, it.room);
        if (removal->answer.n_rooms >= APPLY_ROOM_TEAM_ROOMS_MAX)
            break;
    }
    services_propose_expect(call, STORE__PRECONDITION__KIND__TEAM, removal->team,
                            request->version);
    call->user = removal;
    team_remove_next(call);
}

/* ---- LDAP groups and roles -------------------------------------------------------------- */

/* Fails the call if there is no such team. */
static const Admin__Team *team_require(struct rpc_call *call, const char *name)
{
    const Admin__Team *team = team_read(call, name);
    if (!team)
        team_fail_unknown(call, name);
    return team;
}

static void team_step_applied(struct rpc_call *call, const Store__Result *result)
{
    const Store__TeamChange *change = &((struct team_edit *)call->user)->change;
    if (result->outcome == STORE__RESULT__OUTCOME__NOT_FOUND)
        team_fail_unknown(call, change->team);
    else if (result->outcome == STORE__RESULT__OUTCOME__MALFORMED)
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "a team name has 1 to 512 bytes");
    else if (refusal_of(result) == REFUSAL_TOO_MANY_GROUPS)
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "presencectl team unlink",
                      "a team has at most %d LDAP groups", (int)APPLY_TEAM_LINKS_MAX);
    else if (result->outcome != STORE__RESULT__OUTCOME__DONE)
        rpc_call_fail(call, RPC_STATUS_ABORTED, "repeat that command, or sync",
                      "a rename or merge of one of the teams has not finished");
    else if (result->has_more)
        team_propose(call, change, team_step_applied);
    else
        team_answer(call);
}

static void team_begin_steps(struct rpc_call *call, Store__TeamChange change)
{
    team_propose(call, team_begin_edit(call, change), team_step_applied);
}

static void directory_team_rpc_link(struct rpc_call *call,
                                    const Admin__LinkTeamRequest *request)
{
    const Admin__Team *other = team_require(call, request->other);
    if (!other) /* the call has ended */
        return;
    const Admin__Team *team = team_read(call, request->team);
    Store__TeamChange change = STORE__TEAM_CHANGE__INIT;
    if (team && strcmp(team->team, other->team) == 0) /* only the case changes */
        team = NULL;
    change.team = other->team;
    change.merged_into = team ? team->team : request->team;
    const char *walls = directory_wall_between_teams(call, change.team, change.merged_into);
    if (!request->team[0] || strcmp(change.team, change.merged_into) == 0) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "two different names are needed");
    } else if (walls[0]) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "presencectl wall list",
                      "the wall %s separates %s from %.200s", walls, change.team,
                      change.merged_into);
    } else if (team && strcmp(other->archive, "standard") != 0 &&
               strcmp(other->archive, team->archive) != 0) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "give both the same one: presencectl archive keep POLICY @TEAM",
                      "%s would lose its archive policy (%s)", other->team, other->archive);
    } else if (team && other->role[0] && strcmp(other->role, team->role) != 0) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "give both the same one: presencectl team role TEAM ROLE",
                      "%s would lose its role (%s)", other->team, other->role);
    } else if (team && directory_sync_shares_source(team, other)) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "presencectl team unlink",
                      "a team has at most one group of each SCIM source");
    } else if (team && team->rooms + other->rooms > APPLY_ROOM_TEAM_ROOMS_MAX) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, NULL,
                      "a team is a member of at most %d rooms", (int)APPLY_ROOM_TEAM_ROOMS_MAX);
    } else {
        services_propose_expect(call, STORE__PRECONDITION__KIND__TEAM, change.merged_into,
                                request->version);
        change.is_new = !team;
        team_begin_steps(call, change);
    }
}

/* Takes one directory's users out of a team, in steps, and then removes its links. */
struct team_separation {
    struct team_edit edit; /* first, for team_step_applied() */
    Store__TeamChange step;
    struct span after;
    size_t read_count;
};

static void team_separate(struct rpc_call *call, const Store__Result *result)
{
    struct team_separation *s = call->user;
    CLEANUP(arena_done) struct arena scratch = {0};
    if (result && result->outcome != STORE__RESULT__OUTCOME__DONE) {
        rpc_call_fail(call, RPC_STATUS_ABORTED, "repeat the command",
                      "a user of the team was removed or renamed meanwhile");
        return;
    }
    if (result && s->read_count < TEAM_PAGE_MAX) {
        team_propose(call, &s->edit.change, team_step_applied);
        return;
    }
    s->read_count = s->step.n_leaving = 0;
    int rc = 0;
    READ_EACH (read_team_users, it, services_context_view(call), s->step.team, s->after, &rc) {
        Admin__EndUser *user = NULL;
        if (directory_user_by_address(services_context_view(call), it.user, &scratch, &user) ==
                1 &&
            directory_sync_provides(user, s->edit.change.unlink->directory))
            s->step.leaving[s->step.n_leaving++] = arena_text(&call->arena, it.user);
        if (++s->read_count < TEAM_PAGE_MAX)
            continue;
        s->after = span_text(arena_text(&call->arena, it.user));
        break;
    }
    if (rc < 0)
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read");
    else
        team_propose(call, &s->step, team_separate);
}

static void team_begin_separation(struct rpc_call *call, struct team_edit edit)
{
    struct team_separation *s = arena_zeroed(&call->arena, sizeof(*s));
    *s = (struct team_separation){
        .edit = edit, .step = STORE__TEAM_CHANGE__INIT, .after = SPAN_NONE};
    s->step.team = edit.change.team;
    s->step.leaving = arena_zeroed(&call->arena, TEAM_PAGE_MAX * sizeof(char *));
    call->user = s;
    team_separate(call, NULL);
}

/* Without the link, a confirmation would not find the team, and its leavers would stay. */
static bool team_may_lose_links(struct rpc_call *call, const char *team)
{
    const int rc = directory_sync_has_waiting(services_context_view(call), team);
    if (rc < 0)
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read");
    else if (rc == 1)
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "presencectl check scim",
                      "removals from the team %s wait for a confirmation", team);
    return rc == 0;
}

static void directory_team_rpc_unlink(struct rpc_call *call,
                                      const Admin__UnlinkTeamRequest *request)
{
    const Admin__Team *team = team_require(call, request->team);
    Store__TeamChange change = STORE__TEAM_CHANGE__INIT;
    size_t count = 0;
    if (!team)
        return;
    for (size_t i = 0; i < team->n_ldap_groups; i++)
        count += !request->directory[0] ||
                 strcasecmp(team->ldap_groups[i]->directory, request->directory) == 0;
    if (count == 0) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "presencectl team list",
                      "the team %s has no LDAP group%s%.128s", team->team,
                      request->directory[0] ? " in " : "", request->directory);
        return;
    }
    const bool stays_linked = count < team->n_ldap_groups;
    if (!stays_linked && !team_may_lose_links(call, team->team))
        return;
    if (stays_linked)
        team_warn_of_hold(call, request->team);
    if (team->role[0] && !stays_linked)
        team_warn(
            call,
            RPC_EFFECT(
                call, WARNING, "presencectl team role TEAM none ends it",
                "the team's users keep its role, also when they leave the unlinked groups"));
    change.team = team->team;
    change.unlink = RPC_MESSAGE_NEW(&call->arena, store__team_link);
    change.unlink->directory = request->directory;
    services_propose_expect(call, STORE__PRECONDITION__KIND__TEAM, team->team,
                            request->version);
    if (stays_linked)
        team_begin_separation(call, (struct team_edit){change, team});
    else
        team_begin_steps(call, change);
}

static void directory_team_rpc_set_role(struct rpc_call *call,
                                        const Admin__SetTeamRoleRequest *request)
{
    const bool is_none = strcmp(request->role, "none") == 0;
    Store__TeamChange change = STORE__TEAM_CHANGE__INIT;
    if (!directory_account_accepts_role(call, request->role))
        return;
    const Admin__Team *team = team_require(call, request->team);
    if (!team)
        return;
    /* A team that has grown beyond the limit must be able to lose its role. */
    if (!is_none && !team->role[0] && team->users > TEAM_ROLE_USERS_MAX) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "use a smaller group",
                      "only a team of at most %d users can be given a role, and %s has %u",
                      (int)TEAM_ROLE_USERS_MAX, team->team, team->users);
        return;
    }
    change.team = team->team;
    services_propose_expect(call, STORE__PRECONDITION__KIND__TEAM, team->team,
                            request->version);
    change.role = RPC_MESSAGE_NEW(&call->arena, store__user_role);
    if (!is_none)
        change.role->role = request->role;
    team_begin_steps(call, change);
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
    if (!text_fold_has(strbuf_span(&text).ptr, page->search))
        return false;
    page->total++;
    return span_compare(name, span_text(page->token)) > 0 && team_page_has_space(page);
}

static void directory_team_rpc_list(struct rpc_call *call,
                                    const Admin__ListTeamsRequest *request)
{
    struct team_page page =
        team_page_new(call, request->page_size, request->page_token, request->search);
    int rc = 0;
    READ_EACH (read_team_list, it, services_context_view(call), SPAN_NONE, &rc) {
        if (!team_page_takes(&page, it.name))
            continue;
        Admin__Team *team = team_make(call, it.name, it.row);
        page.last = team->team;
        page.items[page.count++] = team;
    }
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

static void directory_team_rpc_list_users(struct rpc_call *call,
                                          const Admin__ListTeamUsersRequest *request)
{
    struct team_page page =
        team_page_new(call, request->page_size, request->page_token, request->search);
    READ_OWNED Store__TeamRow *row = NULL;
    const char *team = team_name_of(call, request->team);
    int rc = read_team(services_context_view(call), team, &row);
    if (rc == 0) {
        team_fail_unknown(call, request->team);
        return;
    }
    if (rc == 1)
        READ_EACH (read_team_users, it, services_context_view(call), team, SPAN_NONE, &rc) {
            if (!team_page_takes(&page, it.user))
                continue;
            Admin__TeamUser *user = RPC_MESSAGE_NEW(page.arena, admin__team_user);
            user->user = arena_text(page.arena, it.user);
            page.last = user->user;
            page.items[page.count++] = user;
        }
    if (rc < 0) {
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read");
        return;
    }
    Admin__ListTeamUsersResponse answer = ADMIN__LIST_TEAM_USERS_RESPONSE__INIT;
    (void)read_version(services_context_view(call), STORE__PRECONDITION__KIND__TEAM, team,
                       &answer.version);
    answer.users = (Admin__TeamUser **)page.items;
    answer.n_users = page.count;
    answer.total = page.total;
    answer.next_page_token = UNCONST(page.next);
    rpc_call_finish(call, &answer.base);
}

/* ---- Teams of one user ------------------------------------------------------------------- */

void directory_team_rpc_fill(struct rpc_call *call, Admin__User *user)
{
    void *names[TEAM_PAGE_MAX];
    struct team_page page = {
        .arena = &call->arena, .last = "", .next = "", .items = names, .max = TEAM_PAGE_MAX};
    READ_EACH (read_team_of, it, services_context_view(call), span_text(user->user), NULL)
        if (team_page_has_space(&page))
            page.items[page.count++] = arena_text(page.arena, it.team);
    user->teams = arena_zeroed(&call->arena, (page.count + 1) * sizeof(char *));
    memcpy(user->teams, names, page.count * sizeof(char *));
    user->n_teams = page.count;
    archive_policy_fill(services_context_view(call), user, &call->arena);
}

/* ---- The module -------------------------------------------------------------------------- */

static const struct rpc_method directory_team_rpc_methods[] = {
    ADMIN_METHOD(TeamService_Change, ADMIN, directory_team_rpc_change),
    ADMIN_METHOD(TeamService_List, VIEWER, directory_team_rpc_list),
    ADMIN_METHOD(TeamService_ListUsers, VIEWER, directory_team_rpc_list_users),
    ADMIN_METHOD(TeamService_Remove, ADMIN, directory_team_rpc_remove),
    ADMIN_METHOD(TeamService_Link, ADMIN, directory_team_rpc_link),
    ADMIN_METHOD(TeamService_Unlink, ADMIN, directory_team_rpc_unlink),
    ADMIN_METHOD(TeamService_SetRole, ADMIN, directory_team_rpc_set_role),
};

const struct services_module directory_team_rpc_module = {
    SERVICES_METHODS(directory_team_rpc_methods)};
