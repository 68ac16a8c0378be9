/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/admin_logins.h"

#include <stdlib.h>

#include "admin/core/admin_fanout.h"
#include "admin/core/admin_hooks.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_account.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/login/login_event.h"
#include "presenced/admin/v1/person.rpc.h"
#include "proto/rpc/rpc_call.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read_identity.h"
#include "replication/replica.h"

enum { LOGINS_STANDARD = 100, LOGINS_MAX = 1000 };

typedef Admin__LoginEvent api_event;
typedef Admin__LoginList api_list;
typedef Admin__LoginThrottle api_throttle;

static char *logins_address(struct rpc_call *call, const uint8_t address[CIDR_ADDRESS_SIZE])
{
    return login_event_address_text(address,
                                    arena_zeroed(&call->arena, LOGIN_EVENT_ADDRESS_SIZE));
}

static api_event *logins_describe(struct rpc_call *call, const struct login_record_entry *entry)
{
    const struct login_reason_row *reason = login_reason_row(entry->reason);
    api_event *event = RPC_MESSAGE_NEW(&call->arena, admin__login_event);

    event->time_us = entry->time_us;
    event->first_us = entry->first_us;
    event->count = entry->count;
    event->is_success = entry->reason == LOGIN_REASON_NONE;
    event->name = rpc_call_text(call, entry->name);
    event->account = rpc_call_text(call, entry->account);
    event->account_id = rpc_call_text(call, entry->account_id ? entry->account_id : "");
    event->protocol = rpc_call_text(call, entry->protocol);
    event->mechanism = rpc_call_text(call, entry->mechanism);
    event->address = logins_address(call, entry->address);
    event->node = rpc_call_text(call, services_context_of(call)->node->name);
    event->reason = rpc_call_text(call, reason->code);
    event->text = rpc_call_text(call, reason->text);
    event->advice = rpc_call_text(call, reason->advice);
    return event;
}

/* This node's throttles of an account, which `lifts` also ends. Returns their count. */
static size_t logins_throttles(struct rpc_call *call, const char *account, bool lifts,
                               api_throttle ***ret_throttles)
{
    const struct services_context *services = services_context_of(call);
    char *id = NULL;
    (void)read_identity(services_context_view(call), span_text(account), &call->arena, &id);
    const struct login_record_query query = {
        .account = id, .is_failed_only = true, .max = LOGIN_RECORD_ACCOUNT_MAX};
    struct admin_hooks_throttles found = {.account = account, .lifts = lifts};
    struct login_record_entry *failures = NULL;

    if (!services->hooks->throttles)
        return 0;
    found.count = login_event_find(&query, &call->arena, &failures);
    for (size_t i = 0; i < found.count; i++)
        memcpy(found.rows[i].address, failures[i].address, CIDR_ADDRESS_SIZE);
    services->hooks->throttles(&found, services->hooks->arg);
    *ret_throttles = arena_zeroed(&call->arena, (found.count + 1) * sizeof(void *));
    for (size_t i = 0; i < found.count; i++) {
        api_throttle *t = RPC_MESSAGE_NEW(&call->arena, admin__login_throttle);
        t->node = rpc_call_text(call, services->node->name);
        t->address = logins_address(call, found.rows[i].address);
        t->failures = found.rows[i].failures;
        t->wait_seconds = (uint32_t)((found.rows[i].wait_ms + 999) / 1000);
        t->is_whole_address = found.rows[i].is_whole_address;
        (*ret_throttles)[i] = t;
    }
    return found.count;
}

/* user: NULL, or limits the query to the user's account and names. */
static api_list *logins_find(struct rpc_call *call, const Admin__EndUser *user,
                             struct login_record_query query)
{
    api_list *list = RPC_MESSAGE_NEW(&call->arena, admin__login_list);
    struct login_record_entry *entries = NULL;
    const size_t max = query.max++;

    if (user) {
        const char *local =
            arena_text(&call->arena, directory_user_local_part(span_text(user->address)));
        const char *const names[] = {user->address,       local,
                                     user->name,          user->mail,
                                     user->directory_uri, user->user_principal_name};
        query.account = user->uuid;
        query.names = memcpy(arena_zeroed(&call->arena, sizeof(names)), names, sizeof(names));
        query.name_count = COUNT_OF(names);
        list->n_throttles = logins_throttles(call, user->address, false, &list->throttles);
    }
    const size_t count = login_event_find(&query, &call->arena, &entries);
    list->has_more = count > max;
    list->next_until_us = count > max ? entries[max].time_us : 0;
    list->events = arena_zeroed(&call->arena, (count + 1) * sizeof(void *));
    for (size_t i = 0; i < count && i < max; i++)
        list->events[list->n_events++] = logins_describe(call, &entries[i]);
    return list;
}

api_list *admin_logins_of(struct rpc_call *call, const Admin__EndUser *user, size_t max)
{
    return logins_find(call, user, (struct login_record_query){.max = max});
}

/* Two arrays of pointers as one. */
static void *logins_join(struct rpc_call *call, const void *first, size_t *count,
                         const void *second, size_t second_count)
{
    void **all = arena_zeroed(&call->arena, (*count + second_count + 1) * sizeof(void *));
    if (*count)
        memcpy((void *)all, first, *count * sizeof(void *));
    if (second_count)
        memcpy((void *)(all + *count), second, second_count * sizeof(void *));
    *count += second_count;
    return (void *)all;
}

static int logins_newest_first(const void *one, const void *other)
{
    const api_event *a = *(api_event *const *)one, *b = *(api_event *const *)other;
    return (a->time_us < b->time_us) - (a->time_us > b->time_us);
}

void admin_logins_merge(struct rpc_call *call, api_list *list, const api_list *other,
                        size_t max)
{
    if (!other)
        return;
    list->events =
        logins_join(call, list->events, &list->n_events, other->events, other->n_events);
    list->throttles = logins_join(call, list->throttles, &list->n_throttles, other->throttles,
                                  other->n_throttles);
    qsort(list->events, list->n_events, sizeof(void *), logins_newest_first);
    list->has_more = list->has_more || other->has_more || list->n_events > max;
    list->next_until_us = MAX(list->next_until_us, other->next_until_us);
    if (list->n_events <= max)
        return;
    list->next_until_us = MAX(list->next_until_us, list->events[max]->time_us);
    list->n_events = max;
}

/* ---- List ------------------------------------------------------------------------------- */

static size_t logins_limit(const struct rpc_call *call)
{
    const Admin__ListLoginsRequest *request = RPC_CALL_REQUEST(call, Admin__ListLoginsRequest);
    return !request->limit ? LOGINS_STANDARD : MIN(request->limit, LOGINS_MAX);
}

static void logins_listed(struct rpc_call *call, struct admin_fanout_answers answers)
{
    api_list *list = call->user;
    for (size_t i = 0; i < answers.count; i++)
        admin_logins_merge(call, list, answers.nodes[i].response, logins_limit(call));
    list->n_silent_nodes = admin_fanout_silent(call, answers, &list->silent_nodes);
    rpc_call_finish(call, &list->base);
}

static void logins_list(struct rpc_call *call, const Admin__ListLoginsRequest *request)
{
    Admin__EndUser *user = NULL;
    struct object_error error;
    struct cidr network;

    if (!services_context_has_directory(call))
        return;
    if (request->address[0] && cidr_parse(span_text(request->address), &network) < 0) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "the address must be an IP address, or a network such as 192.0.2.0/24");
        return;
    }
    if (request->user[0] &&
        directory_user_resolve(replica_view(services_context_of(call)->replica),
                               span_text(request->user), &call->arena, &user, &error) == 1)
        rpc_call_note_user(call, user->address);
    call->user = logins_find(
        call, user,
        (struct login_record_query){.text = request->user[0] && !user ? request->user : NULL,
                                    .network = request->address[0] ? &network : NULL,
                                    .is_failed_only = request->failed_only,
                                    .until_us = request->until_us,
                                    .max = logins_limit(call)});
    admin_fanout_ask(call, &(struct admin_fanout){.done = logins_listed});
}

/* ---- Unblock ---------------------------------------------------------------------------- */

static void logins_unblocked(struct rpc_call *call, struct admin_fanout_answers answers)
{
    Admin__UnblockLoginResponse answer = ADMIN__UNBLOCK_LOGIN_RESPONSE__INIT;

    answer.user = call->user;
    answer.n_lifted = logins_throttles(call, answer.user, true, &answer.lifted);
    for (size_t i = 0; i < answers.count; i++) {
        const Admin__UnblockLoginResponse *other = answers.nodes[i].response;
        if (other)
            answer.lifted = logins_join(call, answer.lifted, &answer.n_lifted, other->lifted,
                                        other->n_lifted);
    }
    answer.n_silent_nodes = admin_fanout_silent(call, answers, &answer.silent_nodes);
    rpc_call_finish(call, &answer.base);
}

static void logins_unblock(struct rpc_call *call, const Admin__UnblockLoginRequest *request)
{
    const char *user = directory_account_existing(call, request->user);
    if (!user)
        return;
    /* The caller could otherwise guess that user's password without delay. */
    if (!rpc_table_includes(call->caller.role, directory_user_role(services_context_view(call),
                                                                   span_text(user)))) {
        rpc_call_fail(call, RPC_STATUS_PERMISSION_DENIED, "ask an administrator with that role",
                      "%s has a role above yours", user);
        return;
    }
    call->user = rpc_call_text(call, user);
    admin_fanout_ask(call, &(struct admin_fanout){.done = logins_unblocked});
}

static const struct rpc_method logins_methods[] = {
    ADMIN_METHOD(LoginService_List, HELPDESK, logins_list),
    ADMIN_METHOD(LoginService_Unblock, HELPDESK, logins_unblock),
};

const struct services_module admin_logins_module = {SERVICES_METHODS(logins_methods)};
