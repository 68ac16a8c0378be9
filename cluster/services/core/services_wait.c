/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/core/services_wait.h"

#include "base/event/loop.h"
#include "cluster/services/core/services_context.h"

enum { LOOK_MS = 20 };

struct services_wait {
    struct wheel_timer timer;
    struct rpc_call *call;
    void *user; /* the handler's call->user */
    uint64_t give_up_ms;
    bool (*look)(struct rpc_call *call);
    const char *missing;
};

static void wait_gone(struct rpc_call *call)
{
    struct services_wait *wait = call->user;
    wheel_cancel(loop_wheel(services_context_of(call)->loop), &wait->timer);
    rpc_call_fail(call, RPC_STATUS_CANCELLED, NULL, "the caller has disconnected");
}

static void wait_look(struct wheel_timer *timer, void *arg)
{
    struct services_wait *wait = arg;
    struct rpc_call *call = wait->call;
    struct loop *loop = services_context_of(call)->loop;
    call->user = wait->user;
    call->gone = NULL; /* look() may end the call */
    if (wait->look(call))
        return;
    if (loop_now_ms(loop) >= wait->give_up_ms) {
        rpc_call_fail(call, RPC_STATUS_UNAVAILABLE, "presencectl cluster status", "%s",
                      wait->missing);
        return;
    }
    call->user = wait;
    call->gone = wait_gone;
    loop_timer_after(loop, timer, LOOK_MS);
}

void services_wait_start(struct rpc_call *call, bool (*look)(struct rpc_call *call),
                         const char *missing)
{
    struct services_wait *wait = arena_zeroed(&call->arena, sizeof(*wait));
    *wait = (struct services_wait){
        .timer = {.expired = wait_look, .arg = wait},
        .call = call,
        .user = call->user,
        .give_up_ms = loop_now_ms(services_context_of(call)->loop) + SERVICES_WAIT_MS,
        .look = look,
        .missing = missing,
    };
    wait_look(&wait->timer, wait);
}
