/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/directory_group_rpc.h"

#include <strings.h>

#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/directory/directory_account.h"
#include "presenced/admin/v1/contact_group.rpc.h"
#include "proto/auth/text_fold.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/refusal.h"
#include "replication/raft/command.h"
#include "replication/read/read_contact_group.h"
#include "replication/read/read_cursor.h"
#include "replication/read/read_team.h"

#define GROUP_LIST_COMMAND "presencectl contact-group list"

enum { GROUP_PAGE_MAX = 1000, GROUP_SHOWN_MAX = 200 };

static Admin__ContactGroup *group_make(struct arena *arena, const Store__ContactGroupRow *row)
{
    Admin__ContactGroup *group = RPC_MESSAGE_NEW(arena, admin__contact_group);
    group->name = arena_text(arena, span_text(row->options->name));
    group->directory = arena_text(arena, span_text(row->options->directory));
    group->members = row->member_count;
    group->added_by = row->watcher_count;
    group->is_shared = row->options->is_shared;
    group->is_open = row->options->is_open;
    group->has_presence = row->options->has_presence;
    return group;
}

/* ---- List ------------------------------------------------------------------------------- */

struct group_page {
    struct arena *arena;
    const Admin__ListContactGroupsRequest *ask;
    Store__UserContactGroupsRow *of_user;
    Admin__ListContactGroupsResponse answer;
    size_t max;
    char *last; /* the token that continues after the page's last group */
};

/* A token sorts like the groups: it is the name in lower case, a tab and the ID. */
static bool group_page_add(uint64_t id, const Store__ContactGroupRow *row, void *arg)
{
    struct group_page *page = arg;
    CLEANUP(strbuf_done) struct strbuf token = {0};
    if (row->member_count == 0 || !text_fold_begins(row->options->name, page->ask->search) ||
        (page->ask->user[0] && !read_contact_group_is_viewer(page->of_user, id, row->options)))
        return true;
    page->answer.total++;
    for (const char *c = row->options->name; *c; c++)
        strbuf_add_byte(&token, (char)(*c >= 'A' && *c <= 'Z' ? *c - 'A' + 'a' : *c));
    strbuf_printf(&token, "\t%016llx", (unsigned long long)id);
    if (span_compare(strbuf_span(&token), span_text(page->ask->page_token)) <= 0)
        return true;
    if (page->answer.n_groups == page->max) {
        page->answer.next_page_token = page->last;
        return true;
    }
    page->answer.groups[page->answer.n_groups++] = group_make(page->arena, row);
    page->last = arena_text(page->arena, strbuf_span(&token));
    return true;
}

static void directory_group_rpc_list(struct rpc_call *call,
                                     const Admin__ListContactGroupsRequest *request)
{
    const bool is_small = request->page_size > 0 && request->page_size < GROUP_PAGE_MAX;
    struct group_page page = {.arena = &call->arena,
                              .ask = request,
                              .answer = ADMIN__LIST_CONTACT_GROUPS_RESPONSE__INIT,
                              .max = is_small ? request->page_size : GROUP_PAGE_MAX};
    const char *user = request->user[0] ? directory_account_existing(call, request->user) : "";
    if (!user)
        return;
    page.answer.groups = arena_zeroed(&call->arena, page.max * sizeof(void *));
    int rc = user[0] ? read_contact_group_of(services_context_view(call), span_text(user),
                                             &page.of_user)
                     : 0;
    if (rc >= 0)
        rc = read_contact_group_search(services_context_view(call), SPAN(""), group_page_add,
                                       &page);
    store__user_contact_groups_row__free_unpacked(page.of_user, NULL);
    if (rc < 0)
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read");
    else
        rpc_call_finish(call, &page.answer.base);
}

/* ---- Assign and Remove ------------------------------------------------------------------ */

struct group_target {
    struct arena *arena;
    const char *name, *directory;
    uint64_t id;
    Admin__ContactGroup *group;
    size_t count;
};

static bool group_match(uint64_t id, const Store__ContactGroupRow *row, void *arg)
{
    struct group_target *target = arg;
    /* An empty group, which waits for its LDAP group to return, yields to any other. */
    if ((row->member_count > 0 || target->count == 0) &&
        strcmp(row->options->name, target->name) == 0 &&
        (!target->directory[0] ||
         strcasecmp(row->options->directory[0] ? row->options->directory : "-",
                    target->directory) == 0)) {
        target->id = id;
        target->group = group_make(target->arena, row);
        target->count += row->member_count > 0;
    }
    return strcasecmp(row->options->name, target->name) == 0;
}

/* Sets call->user to the target. Returns NULL if it has failed the call. */
static const struct group_target *group_find(struct rpc_call *call, const char *name,
                                             const char *directory)
{
    struct group_target *target = call->user = arena_zeroed(&call->arena, sizeof(*target));
    const struct span shown = utf8_cut(span_text(name), GROUP_SHOWN_MAX);
    *target =
        (struct group_target){.arena = &call->arena, .name = name, .directory = directory};
    const int rc = read_contact_group_search(services_context_view(call), span_text(name),
                                             group_match, target);
    if (rc < 0)
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read");
    else if (!target->group)
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, GROUP_LIST_COMMAND,
                      "there is no contact group %.*s", SPAN_ARG(shown));
    else if (target->count > 1)
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, "--directory NAME",
                      "several directories have a group %.*s", SPAN_ARG(shown));
    else
        return target;
    return NULL;
}

static void group_assigned(struct rpc_call *call, const Store__Result *result)
{
    const Admin__AssignContactGroupRequest *request =
        RPC_CALL_REQUEST(call, Admin__AssignContactGroupRequest);
    struct group_target *target = call->user;
    READ_OWNED Store__ContactGroupRow *row = NULL;
    if (refusal_of(result) == REFUSAL_OVER_QUOTA) {
        rpc_call_fail(
            call, RPC_STATUS_FAILED_PRECONDITION, "presencectl setting get roster.max",
            "the contact list is full, or has %d added groups", READ_CONTACT_GROUP_ADDED_MAX);
    } else if (result->outcome == STORE__RESULT__OUTCOME__REFUSED) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, NULL,
                      "a shared group is in the contact list of all its members");
    } else if (result->outcome != STORE__RESULT__OUTCOME__DONE && request->is_removed) {
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, GROUP_LIST_COMMAND " --user USER",
                      "the user has not added this group");
    } else if (result->outcome != STORE__RESULT__OUTCOME__DONE) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      target->group->directory[0]
                          ? "presencectl ldap update NAME --enterprise-groups, and a sync"
                          : "presencectl contact-group add TEAM --open",
                      "only members can add this group");
    } else {
        if (read_contact_group(services_context_view(call), target->id, &row) == 1)
            target->group = group_make(&call->arena, row);
        rpc_call_finish(call, &target->group->base);
    }
}

static void directory_group_rpc_assign(struct rpc_call *call,
                                       const Admin__AssignContactGroupRequest *request)
{
    const char *user = directory_account_unless_guest(
        call, directory_account_existing(call, request->user), "contacts");
    const struct group_target *target =
        user ? group_find(call, request->name, request->directory) : NULL;
    Store__RosterSet set = STORE__ROSTER_SET__INIT;
    Store__RosterRemove remove = STORE__ROSTER_REMOVE__INIT;
    Store__Command command = STORE__COMMAND__INIT;
    struct cluster_settings settings;
    if (!target)
        return;
    cluster_settings_get(&settings, services_context_view(call));
    set.user = remove.user = UNCONST(user);
    set.contact_group = remove.contact_group = target->id;
    set.items_max = settings.roster_max;
    if (request->is_removed) {
        command = *STORE_COMMAND(ROSTER_REMOVE, roster_remove, &remove);
    } else {
        command = *STORE_COMMAND(ROSTER_SET, roster_set, &set);
    }
    services_propose(call, &command, group_assigned);
}

/* result: NULL before the first step. NOT_FOUND means that a sync has completed the removal. */
static void group_remove_next(struct rpc_call *call, const Store__Result *result)
{
    const struct group_target *target = call->user;
    Store__ContactGroupChange change = STORE__CONTACT_GROUP_CHANGE__INIT;
    if (result && !result->has_more) {
        rpc_call_finish(call, &target->group->base);
        return;
    }
    change.id = target->id;
    change.is_removed = true;
    services_propose(call, STORE_COMMAND(CONTACT_GROUP_CHANGE, contact_group_change, &change),
                     group_remove_next);
}

static void directory_group_rpc_remove(struct rpc_call *call,
                                       const Admin__RemoveContactGroupRequest *request)
{
    if (group_find(call, request->name, request->directory))
        group_remove_next(call, NULL);
}

/* ---- AddTeam ---------------------------------------------------------------------------- */

static void group_team_added(struct rpc_call *call, const Store__Result *result)
{
    READ_OWNED Store__ContactGroupRow *row = NULL;
    if (refusal_of(result) == REFUSAL_OVER_QUOTA)
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, NULL,
                      "the team has more than %d users", READ_CONTACT_GROUP_STEP_MAX);
    else if (read_contact_group(services_context_view(call), result->number, &row) != 1)
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "presencectl team list",
                      "there is no such team");
    else
        rpc_call_finish(call, &group_make(&call->arena, row)->base);
}

static bool group_find_synced(uint64_t id, const Store__ContactGroupRow *row, void *arg)
{
    struct group_target *target = arg;
    (void)id;
    target->count += row->member_count > 0 && row->options->directory[0] &&
                     strcmp(row->options->name, target->name) == 0;
    return strcasecmp(row->options->name, target->name) == 0;
}

static void directory_group_rpc_add_team(struct rpc_call *call,
                                         const Admin__AddTeamContactGroupRequest *request)
{
    Store__ContactGroupChange change = STORE__CONTACT_GROUP_CHANGE__INIT;
    Store__ContactGroupOptions options = STORE__CONTACT_GROUP_OPTIONS__INIT;
    char *team = read_team_spelling(services_context_view(call), request->team, &call->arena);
    struct group_target synced = {.name = team};
    options.is_open = request->is_open;
    change.options = &options;
    change.team = team;
    (void)read_contact_group_search(services_context_view(call), span_text(team),
                                    group_find_synced, &synced);
    if (!team[0] || strcmp(team, "Contacts") == 0)
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, "presencectl team list",
                      "a team is needed, and its name cannot be Contacts");
    else if (synced.count > 0)
        rpc_call_fail(call, RPC_STATUS_ALREADY_EXISTS, GROUP_LIST_COMMAND,
                      "an LDAP group of that name is a contact group already");
    else
        services_propose(call,
                         STORE_COMMAND(CONTACT_GROUP_CHANGE, contact_group_change, &change),
                         group_team_added);
}

/* ---- The module -------------------------------------------------------------------------- */

static const struct rpc_method directory_group_rpc_methods[] = {
    ADMIN_METHOD(ContactGroupService_List, VIEWER, directory_group_rpc_list),
    ADMIN_METHOD(ContactGroupService_AddTeam, ADMIN, directory_group_rpc_add_team),
    ADMIN_METHOD(ContactGroupService_Assign, OPERATOR, directory_group_rpc_assign),
    ADMIN_METHOD(ContactGroupService_Remove, ADMIN, directory_group_rpc_remove),
};

const struct services_module directory_group_rpc_module = {
    SERVICES_METHODS(directory_group_rpc_methods)};
