/* SPDX-License-Identifier: Apache-2.0 */
#include "node/web/guest/guest_routes.h"

#include <jansson.h>
#include <stdlib.h>

#include "admin/admin_local_call.h"
#include "base/event/pool.h"
#include "base/sys/entropy.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "base/util/utc_time.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/directory/directory_password.h"
#include "cluster/services/edge/edge_policy.h"
#include "cluster/services/guest/guest_plan.h"
#include "node/auth/auth_penalty.h"
#include "node/auth/credentials.h"
#include "proto/auth/verifier_record.h"
#include "proto/http/http_params.h"
#include "replication/commit_send.h"
#include "replication/replica.h"

enum { GUEST_WAIT_MAX_MS = 4000 }; /* a request that must wait longer gets 429 */

/* A request in progress:
 *
 *     guest_begin -> its delay -> guest_look
 *                              -> guest_check -> guest_derive (pool) -> guest_derived
 *                                             -> guest_committed */
struct guest_call {
    struct httpd_request *request;
    const struct web_context *web;
    struct span secret, name, password; /* in the request's arena */
    struct rpc_caller client;           /* only its IP address */
    struct wheel_timer delay;
    struct pool_job job;
    uint32_t iterations;
    int rc; /* of the pool's work */
    struct verifier_record_set set;
    struct guest_plan plan;
};

static struct guest_plan_caller guest_caller(const struct guest_call *call)
{
    return (struct guest_plan_caller){.view = replica_view(call->web->replica),
                                      .arena = &call->request->message.arena,
                                      .now_us = wallclock_us(),
                                      .node = call->web->node->name,
                                      .address = call->client.address};
}

/* Takes json, and frees the call. */
static void guest_reply(struct guest_call *call, int status, json_t *json)
{
    char *text = json_dumps(json, JSON_COMPACT);

    json_decref(json);
    httpd_reply(call->request, status, "application/json", span_text(text ? text : "{}"));
    free(text);
    verifier_record_wipe(&call->set);
    free(call);
}

static void guest_fail(struct guest_call *call, int status, const char *error, const char *text)
{
    if (status == 429 || status == 503)
        httpd_add_header(call->request, "retry-after", status == 429 ? SPAN("60") : SPAN("2"));
    guest_reply(call, status, json_pack("{s:s,s:s}", "error", error, "text", text));
}

static void guest_reply_refusal(struct guest_call *call, struct guest_plan_refusal refusal)
{
    if (refusal.cause == GUEST_PLAN_BAD_LINK) {
        auth_penalty_failed(credentials_throttle(call->web->credentials),
                            SPAN(AUTH_PENALTY_GUEST_LINKS), &call->request->peer,
                            loop_now_ms(call->web->loop));
        guest_fail(call, 404, "link", refusal.text);
    } else if (refusal.cause == GUEST_PLAN_INVALID) {
        guest_fail(call, 400, "name", refusal.text);
    } else if (refusal.cause == GUEST_PLAN_FAILED) {
        guest_fail(call, 503, "unavailable", refusal.text);
    } else {
        guest_fail(call, 409, "refused", refusal.text);
    }
}

static void guest_look(struct wheel_timer *timer, void *arg)
{
    struct guest_call *call = arg;
    const struct guest_plan_caller caller = guest_caller(call);
    const struct guest_plan_offer offer = guest_plan_look(&caller, call->secret);
    char until[UTC_TIME_SIZE];
    (void)timer;

    if (offer.refusal.cause != GUEST_PLAN_OK)
        guest_reply_refusal(call, offer.refusal);
    else
        guest_reply(call, 200,
                    json_pack("{s:s,s:s,s:s}", "room", offer.room, "roomName", offer.room_name,
                              "until",
                              utc_time_format(offer.until_us, UTC_TIME_RFC3339, until)));
}

/* ---- Accepting -------------------------------------------------------------------------- */

static void guest_committed(int rc, const Store__Result *result, void *arg)
{
    struct guest_call *call = arg;
    char until[UTC_TIME_SIZE];

    const struct guest_plan_refusal refusal =
        rc < 0 ? (struct guest_plan_refusal){GUEST_PLAN_FAILED,
                                             "the account may not be stored; try to log in"}
               : guest_plan_outcome(result, &call->request->message.arena);
    if (refusal.cause != GUEST_PLAN_OK)
        guest_reply_refusal(call, refusal);
    else
        guest_reply(call, 200,
                    json_pack("{s:s,s:s,s:s}", "address", call->plan.guest, "room",
                              call->plan.room, "until",
                              utc_time_format(call->plan.until_us, UTC_TIME_RFC3339, until)));
}

static void guest_derive(struct pool_job *job)
{
    struct guest_call *call = CONTAINER_OF(job, struct guest_call, job);
    uint8_t salts[VERIFIER_RECORD_SALTS_SIZE];

    entropy_fill(salts, sizeof(salts));
    call->rc = verifier_record_derive(call->password, SCRAM_VERIFIER_ALL, call->iterations,
                                      salts, &call->set);
}

/* Refuses the request and returns false if it cannot be accepted now. */
static bool guest_make_plan(struct guest_call *call)
{
    const struct guest_plan_caller caller = guest_caller(call);

    call->plan = guest_plan_accept(&caller, call->secret, call->name, call->set.pointers,
                                   call->set.count);
    if (call->plan.command)
        return true;
    guest_reply_refusal(call, call->plan.refusal);
    return false;
}

static void guest_derived(struct message *message, void *owner)
{
    struct guest_call *call = CONTAINER_OF(message, struct guest_call, job.done);
    (void)owner;

    if (call->rc < 0)
        guest_fail(call, 400, "password", "the password has a character that is not allowed");
    else if (guest_make_plan(call))
        commit_send_within(call->web->replica, call->web->loop, call->plan.command,
                           COMMIT_SEND_HTTP_MS, guest_committed, call);
}

/* The pool and the loop stop only after the last request was replied to. */
static void guest_discarded(struct message *message)
{
    (void)message;
    abort();
}

/* The first plan has no verifiers, so that only a good request costs the hashing. */
static void guest_check(struct wheel_timer *timer, void *arg)
{
    struct guest_call *call = arg;
    struct cluster_settings settings;
    struct object_error error;
    (void)timer;

    if (!guest_make_plan(call))
        return;
    directory_password_settings(replica_view(call->web->replica), call->plan.guest, &settings);
    call->iterations = settings.auth_iterations;
    call->job =
        (struct pool_job){.done = {.deliver = guest_derived, .discard = guest_discarded},
                          .work = guest_derive,
                          .home = call->web->loop};
    if (call->password.size == 0)
        guest_fail(call, 400, "password", "the password is empty");
    else if (!directory_password_check(&settings, call->password, call->name.ptr,
                                       call->plan.guest, &error))
        guest_fail(call, 400, "password", error.text);
    else if (pool_submit(call->web->pool, &call->job) < 0)
        guest_fail(call, 503, "unavailable", "the node is busy; try again");
}

/* ---- Requests --------------------------------------------------------------------------- */

/* An absent field is empty. Returns false for a malformed one. */
static bool guest_field(struct httpd_request *request, const char *name, struct span *ret_value)
{
    const int rc = http_params_find(strbuf_span(&request->message.body), name,
                                    &request->message.arena, ret_value);
    if (rc == 0)
        *ret_value = SPAN("");
    return rc >= 0;
}

static void guest_begin(struct httpd_request *request,
                        void (*proceed)(struct wheel_timer *timer, void *arg))
{
    struct guest_call *call = mem_zeroed(1, sizeof(*call));
    uint64_t delay_ms = 0;

    call->request = request;
    call->web = request->context;
    admin_local_call_set_address(&call->client, &request->peer);
    call->delay = (struct wheel_timer){.expired = proceed, .arg = call};
    if (!guest_field(request, "secret", &call->secret) ||
        !guest_field(request, "name", &call->name) ||
        !guest_field(request, "password", &call->password))
        guest_fail(call, 400, "request", "give each field of the form once and in UTF-8");
    else if (auth_penalty_ask_within(credentials_throttle(call->web->credentials),
                                     SPAN(AUTH_PENALTY_GUEST_LINKS), &request->peer,
                                     loop_now_ms(call->web->loop), GUEST_WAIT_MAX_MS,
                                     &delay_ms) < 0)
        guest_fail(call, 429, "throttled", "too many wrong links; try again later");
    else
        loop_timer_after(call->web->loop, &call->delay, delay_ms);
}

static void guest_handle_look(struct httpd_request *request)
{
    guest_begin(request, guest_look);
}

static void guest_handle_accept(struct httpd_request *request)
{
    guest_begin(request, guest_check);
}

static const struct httpd_route guest_routes[] = {
    {.method = "POST", .path = EDGE_POLICY_GUEST_PATH "look", .handle = guest_handle_look},
    {.method = "POST", .path = EDGE_POLICY_GUEST_PATH "accept", .handle = guest_handle_accept},
    {0},
};

const struct web_service guest_routes_service = {
    .name = "guest", .routes = guest_routes, .is_central_only = true};
