/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/admin_user_count.h"

#include "admin/core/admin_hooks.h"
#include "admin/users/admin_sessions.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_search_rpc.h"
#include "cluster/services/guest/guest_list.h"
#include "presenced/admin/v1/admin.rpc.h"

struct census {
    struct rpc_call *call;
    Admin__UserCounts counts;
    bool counts_sessions;
};

static void census_finish(struct census *census, int rc)
{
    struct rpc_call *call = census->call;
    if (rc < 0)
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the users cannot be counted");
    else
        rpc_call_finish(call, &census->counts.base);
}

static void census_online(struct rpc_call *call, const struct admin_hooks_ask *ask)
{
    struct census *census = call->user;
    census->counts.online = ask->online_count;
    census->counts.active = ask->active_count;
    census_finish(census, 0);
}

static void census_disabled(struct rpc_call *call, const struct directory_search_rpc_page *page)
{
    struct census *census = call->user;
    census->counts.disabled = page->total;
    if (census->counts_sessions)
        admin_sessions_count(call, census_online);
    else
        census_finish(census, 0);
}

static void census_search(struct rpc_call *call, unsigned without,
                          directory_search_rpc_fn found)
{
    struct directory_index_query query = {.without = DIRECTORY_INDEX_REMOTE | without};

    directory_terms_want_all(query.clauses, &call->arena);
    directory_search_rpc_run(call, &query, found);
}

static void census_registered(struct rpc_call *call,
                              const struct directory_search_rpc_page *page)
{
    struct census *census = call->user;
    census->counts.registered = page->total;
    census_search(call, DIRECTORY_INDEX_ENABLED, census_disabled);
}

static void admin_user_count_count(struct rpc_call *call,
                                   const Admin__CountUsersRequest *request)
{
    if (!services_context_has_users(call))
        return;
    struct census *census = arena_zeroed(&call->arena, sizeof(*census));
    census->call = call;
    census->counts_sessions = !request->without_sessions;
    admin__user_counts__init(&census->counts);
    call->user = census;
    /* The directory index leaves guests out. */
    const int rc = guest_list_count(services_context_view(call), &census->counts.guests);
    if (rc < 0)
        census_finish(census, rc);
    else
        census_search(call, 0, census_registered);
}

static const struct rpc_method admin_user_count_methods[] = {
    ADMIN_METHOD(UserService_Count, VIEWER, admin_user_count_count),
};

const struct services_module admin_user_count_module = {
    SERVICES_METHODS(admin_user_count_methods)};
