/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/compliance/retention_api.h"

#include "admin/users/archive_keep.h"
#include "base/util/cleanup.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/directory/archive_policy.h"
#include "cluster/services/directory/directory_account.h"
#include "cluster/services/directory/directory_index.h"
#include "proto/rpc/rpc_message.h"
#include "replication/raft/command.h"
#include "replication/read/policy_change.h"
#include "replication/read/read_account.h"
#include "replication/read/read_expiry.h"
#include "replication/read/read_team.h"

enum { RETENTION_PAGE_MAX = 1000 };

/* ---- List ------------------------------------------------------------------------------- */

/* A page token is "t" and a team, or "u" and an address. */
struct retention_page {
    struct rpc_call *call;
    Admin__ListRetentionResponse answer;
    size_t max;
};

/* Returns false if the page was full. */
static bool retention_add(struct retention_page *page, const Admin__ArchiveRetention *found)
{
    struct arena *arena = &page->call->arena;
    Admin__ListRetentionResponse *answer = &page->answer;

    if (answer->n_archives == page->max) {
        const Admin__ArchiveRetention *last = answer->archives[page->max - 1];
        answer->next_page_token = arena_printf(
            arena, "%c%s", strcmp(last->kind, "team") == 0 ? 't' : 'u', last->name);
        return false;
    }
    answer->archives[answer->n_archives] = arena_zeroed(arena, sizeof(*found));
    *answer->archives[answer->n_archives++] = *found;
    return true;
}

static int retention_list_teams(struct retention_page *page, struct span after)
{
    Admin__ArchiveRetention team = ADMIN__ARCHIVE_RETENTION__INIT;
    int rc = 0;

    team.kind = UNCONST("team");
    READ_EACH (read_team_list, it, services_context_view(page->call), after, &rc) {
        const Store__ArchivePolicy policy = policy_change_retention(it.row->archive);
        if (policy.kind == STORE__ARCHIVE_POLICY__KIND__STANDARD)
            continue;
        team.name = arena_text(&page->call->arena, it.name);
        team.retention = archive_policy_format(&page->call->arena, &policy);
        team.is_held = policy_change_is_held(it.row->archive);
        if (!retention_add(page, &team))
            break;
    }
    return rc;
}

/* Returns 1 for a user or room that belongs in the list, 0 or an error. */
static int retention_describe(struct rpc_call *call, struct span owner,
                              Admin__ArchiveRetention *ret_entry)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct statedb_view *view = services_context_view(call);
    const Store__ArchivePolicy *own = NULL;
    Store__ArchivePolicy effective;

    admin__archive_retention__init(ret_entry);
    int rc = read_hold_policy(view, READ_HOLD_USER, owner, &arena, &own);
    const bool is_user = own != NULL;
    if (is_user)
        rc = archive_policy_earlier(view, owner, &call->arena, &ret_entry->earlier_periods,
                                    &ret_entry->n_earlier_periods);
    else if (rc >= 0)
        rc = read_hold_policy(view, READ_HOLD_ROOM, owner, &arena, &own);
    Store__ArchivePolicy retention = policy_change_retention(own);
    if (rc < 0 || (retention.kind == STORE__ARCHIVE_POLICY__KIND__STANDARD &&
                   ret_entry->n_earlier_periods == 0))
        return MIN(rc, 0);
    ret_entry->is_held = policy_change_is_held(own);
    if (is_user) {
        rc = read_account_policy(view, owner, &effective);
        ret_entry->is_held = policy_change_is_held(&effective);
        rc = rc < 0 ? rc : read_account_retention(view, owner, &retention);
    }
    ret_entry->kind = UNCONST(is_user ? "user" : "room");
    ret_entry->name = arena_text(&call->arena, owner);
    ret_entry->retention = archive_policy_format(&call->arena, &retention);
    return rc < 0 ? rc : 1;
}

static int retention_list_archives(struct retention_page *page, struct span after)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct directory_index_result owners;
    const int rc =
        archive_policy_exceptions(services_context_view(page->call), after, &arena, &owners);

    for (size_t i = 0; i < owners.count; i++) {
        Admin__ArchiveRetention entry;
        const int found = retention_describe(page->call, owners.addresses[i], &entry);
        if (found < 0 || (found == 1 && !retention_add(page, &entry)))
            return MIN(found, 0);
    }
    return rc;
}

void retention_api_list(struct rpc_call *call, const Admin__ListRetentionRequest *request)
{
    struct retention_page page = {
        call, ADMIN__LIST_RETENTION_RESPONSE__INIT,
        request->page_size ? MIN(request->page_size, RETENTION_PAGE_MAX) : RETENTION_PAGE_MAX};
    const char part = request->page_token[0];
    const struct span after = part ? span_text(request->page_token + 1) : SPAN_NONE;

    if (!services_context_has_users(call))
        return;
    if (part && part != 't' && part != 'u') {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL, "the page token is not valid");
        return;
    }
    page.answer.archives = arena_zeroed(&call->arena, page.max * sizeof(void *));
    int rc = read_grace_days(services_context_view(call), "archive.days",
                             &page.answer.standard_days);
    if (rc >= 0 && part != 'u')
        rc = retention_list_teams(&page, after);
    if (rc >= 0 && !page.answer.next_page_token[0])
        rc = retention_list_archives(&page, part == 'u' ? after : SPAN_NONE);
    if (rc < 0)
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read");
    else
        rpc_call_finish(call, &page.answer.base);
}

/* ---- Shorten ---------------------------------------------------------------------------- */

/* `users` has the addresses that are left. */
static void retention_shorten_next(struct rpc_call *call, const Store__Result *result)
{
    struct archive_keep *users = call->user;
    Admin__ShortenRetentionResponse *answer = users->arg;
    Store__ArchivePolicySet set = STORE__ARCHIVE_POLICY_SET__INIT;

    if (result && result->outcome != STORE__RESULT__OUTCOME__DONE) {
        rpc_call_fail(call, RPC_STATUS_ABORTED, "repeat the command",
                      "a user was removed or renamed meanwhile");
        return;
    }
    answer->user_count += result ? (uint32_t)result->number : 0;
    set.ends_earlier = true;
    set.users = arena_zeroed(&call->arena, ARCHIVE_KEEP_NAMES_MAX * sizeof(char *));
    while (users->count > 0 && set.n_users < ARCHIVE_KEEP_NAMES_MAX)
        set.users[set.n_users++] = users->subjects[--users->count].name;
    if (set.n_users == 0)
        rpc_call_finish(call, &answer->base);
    else
        services_propose(call, STORE_COMMAND(ARCHIVE_POLICY_SET, archive_policy_set, &set),
                         retention_shorten_next);
}

static int retention_select(struct rpc_call *call, struct archive_keep *users, struct span user)
{
    struct read_expiry_rule rule;

    const int rc = read_expiry_rule(services_context_view(call), user, &rule);
    if (rc == 0 && rule.earlier_count > 0)
        archive_keep_add(call, users, READ_HOLD_USER, user);
    return rc;
}

/* Returns 1, 0 if there is no such team, or an error. */
static int retention_select_team(struct rpc_call *call, struct archive_keep *users,
                                 const char *name)
{
    READ_OWNED Store__TeamRow *team = NULL;

    int rc = read_team(services_context_view(call), name, &team);
    if (rc != 1)
        return rc;
    READ_EACH (read_team_users, it, services_context_view(call), name, SPAN_NONE, &rc)
        (void)read_cursor_check(&it.cursor, retention_select(call, users, it.user));
    return rc < 0 ? rc : 1;
}

void retention_api_shorten(struct rpc_call *call, const Admin__ShortenRetentionRequest *request)
{
    struct archive_keep *users = archive_keep_new(call);
    int rc = 0;

    if (request->n_users + request->n_teams == 0 ||
        MAX(request->n_users, request->n_teams) > ARCHIVE_KEEP_NAMES_MAX) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "1 to %d users or teams are needed", ARCHIVE_KEEP_NAMES_MAX);
        return;
    }
    users->arg = RPC_MESSAGE_NEW(&call->arena, admin__shorten_retention_response);
    for (size_t i = 0; rc >= 0 && i < request->n_users; i++) {
        const char *user = directory_account_existing(call, request->users[i]);
        if (!user)
            return;
        rc = retention_select(call, users, span_text(user));
    }
    for (size_t i = 0; rc >= 0 && i < request->n_teams; i++) {
        rc = retention_select_team(
            call, users,
            read_team_spelling(services_context_view(call), request->teams[i], &call->arena));
        if (rc != 0)
            continue;
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "presencectl team list",
                      "there is no team %.200s; nothing was changed", request->teams[i]);
        return;
    }
    if (rc < 0)
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read");
    else if (!request->confirm)
        rpc_call_fail(
            call, RPC_STATUS_FAILED_PRECONDITION,
            "set confirm; RetentionService.Preview counts the messages",
            "this shortens the retention of older messages, and needs a confirmation");
    else
        retention_shorten_next(call, NULL);
}
