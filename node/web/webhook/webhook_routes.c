/* SPDX-License-Identifier: Apache-2.0 */
#include "node/web/webhook/webhook_routes.h"

#include <stdio.h>

#include "admin/admin_local_call.h"
#include "admin/users/admin_message.h"
#include "admin/users/admin_webhook.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/decimal.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "presenced/admin/v1/message.rpc.h"
#include "proto/webhook/webhook_payload.h"
#include "replication/replica.h"

struct webhook_service {
    const struct web_context *web;
    struct hashmap buckets; /* by a webhook's UUID */
};

struct webhook_call {
    struct admin_local_call send;
    struct httpd_request *request;
};

/* Senders repeat a request after a 5xx. The reason names users, so only the log has it. */
static void webhook_answered(struct admin_local_call *q, void *owner)
{
    struct webhook_call *call = CONTAINER_OF(q, struct webhook_call, send);
    (void)owner;

    if (q->status == RPC_STATUS_OK) /* Slack's clients compare the whole body */
        httpd_reply(call->request, 200, "text/plain", SPAN("ok"));
    else if (q->status == RPC_STATUS_NOT_FOUND || q->status == RPC_STATUS_INVALID_ARGUMENT)
        httpd_reply_text(call->request, 410, "the webhook's destination no longer exists");
    else if (q->status == RPC_STATUS_FAILED_PRECONDITION)
        httpd_reply_text(call->request, 409, "the destination does not accept the message");
    else
        httpd_reply_text(call->request, 503, "the message may not be stored; try again");
    admin_local_call_done(q);
    free(call);
}

/* The loop stops only after the last request was replied to. */
static void webhook_dropped(struct admin_local_call *q)
{
    (void)q;
    abort();
}

static void webhook_send(struct httpd_request *request, Admin__Webhook *hook)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    const struct webhook_service *service = request->context;
    Admin__SendMessageRequest message = ADMIN__SEND_MESSAGE_REQUEST__INIT;
    const char *wrong = webhook_payload_text(strbuf_span(&request->message.body), &text);

    if (wrong) {
        httpd_reply_text(request, 400, wrong);
        return;
    }
    if (!admin_webhook_follow(replica_view(service->web->replica), hook,
                              &request->message.arena)) {
        httpd_reply_text(request, 410, "the webhook's destination no longer exists");
        return;
    }
    message.room = hook->room;
    message.user = hook->user;
    message.team = hook->team;
    message.text = text.data;
    struct webhook_call *call = mem_zeroed(1, sizeof(*call));
    struct admin_local_call *q = &call->send;
    call->request = request;
    q->home = service->web->loop;
    q->answered = webhook_answered;
    q->dropped = webhook_dropped;
    q->caller.role = RPC_ROLE_SENDER;
    admin_local_call_set_address(&q->caller, &request->peer);
    (void)snprintf(q->caller.name, sizeof(q->caller.name), ADMIN_MESSAGE_WEBHOOK "%s",
                   hook->name);
    admin_local_call_fill(q, RPC_PATH(MessageService_Send),
                          RPC_REQUEST(MessageService_Send, &message));
    if (admin_local_call_ask(q, service->web->admin) < 0) {
        q->status = RPC_STATUS_UNAVAILABLE;
        webhook_answered(q, NULL);
    }
}

static void webhook_post(struct httpd_request *request)
{
    struct webhook_service *service = request->context;
    struct arena *arena = &request->message.arena;
    Admin__Webhook *hook = NULL;
    const int rc =
        admin_webhook_find(replica_view(service->web->replica), request->rest, arena, &hook);

    if (rc < 0) {
        httpd_reply_text(request, 503, "the store cannot be read");
        return;
    }
    if (rc == 0 || !hook->enabled) {
        httpd_reply_text(request, rc ? 403 : 404,
                         rc ? "the webhook is disabled" : "there is no such webhook");
        return;
    }
    const uint64_t wait_ms = admin_message_charge(
        &service->buckets, hook->uuid, hook->per_minute, loop_now_ms(service->web->loop));
    if (wait_ms == 0) {
        webhook_send(request, hook);
        return;
    }
    httpd_add_header(request, "retry-after", decimal_text(arena, (wait_ms + 999) / 1000));
    httpd_reply_text(request, 429, "too many requests for this webhook");
}

static void *webhook_open(struct web_context *context)
{
    struct webhook_service *service = mem_zeroed(1, sizeof(*service));

    service->web = context;
    return service;
}

static void webhook_close(void *state)
{
    struct webhook_service *service = state;

    admin_message_buckets_done(&service->buckets);
    free(service);
}

static const struct httpd_route webhook_routes[] = {
    {"POST", KINDS_WEBHOOK_PATH "*", webhook_post, .body_max = WEBHOOK_PAYLOAD_SIZE_MAX},
    {0},
};

const struct web_service webhook_routes_service = {.name = "webhook",
                                                   .routes = webhook_routes,
                                                   .is_central_only = true,
                                                   .open = webhook_open,
                                                   .close = webhook_close};
