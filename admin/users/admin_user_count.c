/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/admin_user_count.h"

#include "admin/core/admin_hooks.h"
#include "admin/users/admin_sessions.h"
#include "base/event/loop.h"
#include "base/util/container_of.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_search_rpc.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "replication/read/read_guest.h"
#include "replication/replica.h"

enum { CENSUS_STEP = 1000 }; /* guests per loop iteration, so that other calls can run */

struct census {
    struct message step;
    struct rpc_call *call;
    Admin__UserCounts counts;
    struct span last; /* the last guest counted */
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

/* Counts the guests, whom the directory index leaves out. */
static void census_continue(struct message *message, void *owner)
{
    struct census *census = CONTAINER_OF(message, struct census, step);
    const struct services_context *services = services_context_of(census->call);
    size_t seen = 0;
    int rc = 0;
    (void)owner;

    READ_EACH (read_guest_all, it, replica_view(services->replica), census->last, &rc) {
        census->counts.guests++;
        if (++seen == CENSUS_STEP) {
            census->last = arena_copy(&census->call->arena, it.address);
            break;
        }
    }
    if (rc < 0 || !census->call->exchange)
        census_finish(census, rc);
    else if (seen == CENSUS_STEP)
        loop_later(services->loop, &census->step);
    else
        census_search(census->call, 0, census_registered);
}

/* Never called: the loop stops only after its calls have ended. */
static void census_dropped(struct message *message)
{
    (void)message;
}

static void admin_user_count_count(struct rpc_call *call,
                                   const Admin__CountUsersRequest *request)
{
    if (!services_context_has_users(call))
        return;
    struct census *census = arena_zeroed(&call->arena, sizeof(*census));
    census->step.deliver = census_continue;
    census->step.discard = census_dropped;
    census->call = call;
    census->last = SPAN_NONE;
    census->counts_sessions = !request->without_sessions;
    admin__user_counts__init(&census->counts);
    call->user = census;
    loop_later(services_context_of(call)->loop, &census->step);
}

static const struct rpc_method admin_user_count_methods[] = {
    ADMIN_METHOD(UserService_Count, VIEWER, admin_user_count_count),
};

const struct services_module admin_user_count_module = {
    SERVICES_METHODS(admin_user_count_methods)};
