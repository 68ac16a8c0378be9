/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/admin_user_count.h"

#include "admin/core/admin_hooks.h"
#include "admin/users/admin_sessions.h"
#include "base/event/loop.h"
#include "base/util/container_of.h"
#include "base/util/strbuf.h"
#include "cluster/services/core/services_context.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "replication/read/read.h"
#include "replication/replica.h"

enum { CENSUS_STEP = 1000 }; /* users per loop iteration, so that other calls can run */

struct census {
    struct message step;
    struct rpc_call *call;
    Admin__UserCounts counts;
    struct strbuf last; /* the last user counted */
    bool counts_sessions;
    size_t seen; /* in this step */
};

static void census_finish(struct census *census, int rc)
{
    struct rpc_call *call = census->call;
    strbuf_done(&census->last);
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

static void census_continue(struct message *message, void *owner)
{
    struct census *census = CONTAINER_OF(message, struct census, step);
    const struct services_context *services = services_context_of(census->call);
    (void)owner;
    census->seen = 0;
    int rc = 0;
    READ_EACH (read_users, it, replica_view(services->replica),
               census->last.size ? strbuf_span(&census->last) : SPAN_NONE, CENSUS_STEP, &rc) {
        census->counts.guests += it.row->guest ? 1 : 0;
        census->counts.registered += it.row->guest ? 0 : 1;
        census->counts.disabled += it.row->is_disabled && !it.row->guest ? 1 : 0;
        census->seen++;
        strbuf_clear(&census->last);
        strbuf_add(&census->last, it.user);
    }
    if (rc < 0 || !census->call->exchange)
        census_finish(census, rc);
    else if (census->seen == CENSUS_STEP)
        loop_later(services->loop, &census->step);
    else if (census->counts_sessions)
        admin_sessions_count(census->call, census_online);
    else
        census_finish(census, 0);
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
