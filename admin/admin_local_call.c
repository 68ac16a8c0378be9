/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/admin_local_call.h"

#include <stdlib.h>
#include <uv.h>

#include "admin/access/audit_trail.h"
#include "admin/admin_server.h"
#include "base/sys/log.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "proto/rpc/rpc_message.h"

/* ---- HTTP exchange without a connection -------------------------------------------------- */

static struct admin_local_call *local_call_of(struct http_exchange *x)
{
    return CONTAINER_OF(x, struct admin_local_call, exchange);
}

static void local_call_head(struct http_exchange *x, int status,
                            const struct http_msg_field *fields, size_t count)
{
    (void)x, (void)status, (void)fields, (void)count;
}

static void local_call_body(struct http_exchange *x, struct span bytes)
{
    strbuf_add(&local_call_of(x)->frame, bytes);
}

static void local_call_deliver(struct message *message, void *owner)
{
    struct admin_local_call *q = CONTAINER_OF(message, struct admin_local_call, message);
    q->answered(q, owner);
}

static void local_call_discard(struct message *message)
{
    struct admin_local_call *q = CONTAINER_OF(message, struct admin_local_call, message);
    q->dropped(q);
}

static void local_call_return(struct admin_local_call *q)
{
    http_msg_done(&q->exchange.request);
    q->message.deliver = local_call_deliver;
    q->message.discard = local_call_discard;
    loop_reply(q->home, &q->message);
}

static void local_call_end(struct http_exchange *x, const struct http_msg_field *trailers,
                           size_t count)
{
    struct admin_local_call *q = local_call_of(x);
    q->status = RPC_STATUS_UNKNOWN;
    for (size_t i = 0; i < count; i++) {
        if (span_is(trailers[i].name, "grpc-status")) /* our own string, so NUL-terminated */
            q->status = (enum rpc_status)strtoul(trailers[i].value.ptr, NULL, 10);
        else if (span_is(trailers[i].name, "grpc-message"))
            rpc_status_unescape(&q->text, trailers[i].value);
    }
    local_call_return(q);
}

static void local_call_reset(struct http_exchange *x)
{
    local_call_end(x, NULL, 0);
}

static const struct http_exchange_ops local_call_ops = {.head = local_call_head,
                                                        .body = local_call_body,
                                                        .end = local_call_end,
                                                        .reset = local_call_reset};

/* ---- Submitting and completing a call ---------------------------------------------------- */

static void local_call_prepare(struct admin_local_call *q, const char *path)
{
    q->path = path;
    q->exchange = (struct http_exchange){.ops = &local_call_ops, .version = 20};
    struct http_msg *m = &q->exchange.request;
    m->method = SPAN("POST");
    (void)http_msg_set_target(m, span_text(path));
    (void)http_msg_add(m, SPAN("te"), SPAN("trailers"));
    (void)http_msg_add(m, SPAN("content-type"), SPAN("application/grpc"));
    /* A forwarded call outlasts the deadline of the node that asks. */
    (void)http_msg_add(m, SPAN("grpc-timeout"), q->caller.node_id ? SPAN("60S") : SPAN("30S"));
    strbuf_clear(&q->text);
    strbuf_clear(&q->frame);
}

void admin_local_call_fill(struct admin_local_call *q, const char *path,
                           const ProtobufCMessage *request)
{
    local_call_prepare(q, path);
    rpc_message_pack_frame(request, &q->exchange.request.body);
}

void admin_local_call_fill_packed(struct admin_local_call *q, const char *path,
                                  struct span request)
{
    local_call_prepare(q, path);
    rpc_frame_format(&q->exchange.request.body, request.size);
    strbuf_add(&q->exchange.request.body, request);
}

static void local_call_arrived(struct message *message, void *owner)
{
    struct admin_local_call *q = CONTAINER_OF(message, struct admin_local_call, message);
    admin_server_take(owner, &q->caller, &q->exchange);
}

/* The admin server stopped before it could run the call. */
static void inquiry_rejected(struct message *message)
{
    struct admin_local_call *q = CONTAINER_OF(message, struct admin_local_call, message);
    q->status = RPC_STATUS_UNAVAILABLE;
    strbuf_add_text(&q->text, "the node is stopping");
    local_call_return(q);
}

int admin_local_call_ask(struct admin_local_call *q, struct admin_server *server)
{
    q->message.deliver = local_call_arrived;
    q->message.discard = inquiry_rejected;
    return loop_post(admin_server_loop(server), &q->message);
}

const void *admin_local_call_take(const struct admin_local_call *q,
                                  const ProtobufCMessageDescriptor *type, struct arena *arena)
{
    ProtobufCMessage *message = NULL;
    const struct span body = span_from(strbuf_span(&q->frame), RPC_FRAME_PREFIX_SIZE);
    if (q->status != RPC_STATUS_OK || q->frame.size < RPC_FRAME_PREFIX_SIZE ||
        rpc_message_unpack(type, body, arena, &message) < 0)
        return NULL;
    return message;
}

void admin_local_call_done(struct admin_local_call *q)
{
    http_msg_done(&q->exchange.request);
    strbuf_done(&q->text);
    strbuf_done(&q->frame);
}

/* ---- The audit trail -------------------------------------------------------------------- */

void admin_local_call_set_address(struct rpc_caller *caller,
                                  const struct sockaddr_storage *peer)
{
    (void)uv_ip_name((const struct sockaddr *)peer, caller->address, sizeof(caller->address));
}

struct local_event {
    struct message message;
    struct arena arena;
    struct audit_trail_event event;
    struct audit_queue_waiter waiter;
    struct loop *home;
    struct message *recorded;
};

static void local_event_end(struct audit_queue_waiter *waiter)
{
    struct local_event *e = CONTAINER_OF(waiter, struct local_event, waiter);
    if (e->recorded)
        loop_reply(e->home, e->recorded);
    arena_done(&e->arena);
    free(e);
}

static void local_event_dropped(struct message *message)
{
    struct local_event *e = CONTAINER_OF(message, struct local_event, message);
    log_warn("admin: audit record dropped", LOG_STR("method", e->event.operation),
             LOG_STR("caller", e->event.caller.name));
    local_event_end(&e->waiter);
}

static void local_event_arrived(struct message *message, void *owner)
{
    struct local_event *e = CONTAINER_OF(message, struct local_event, message);
    struct services_context *services = admin_server_services(owner);
    if (!audit_trail_add_event(services, &e->event) || !e->recorded ||
        !audit_trail_wait(services, &e->waiter))
        local_event_end(&e->waiter);
}

void admin_local_call_record(struct admin_server *server, const struct audit_trail_event *event,
                             struct message *recorded)
{
    struct local_event *e = mem_zeroed(1, sizeof(*e));
    const char **texts[] = {&e->event.operation, &e->event.field, &e->event.value,
                            &e->event.users, &e->event.message};

    e->message =
        (struct message){.deliver = local_event_arrived, .discard = local_event_dropped};
    e->waiter.done = local_event_end;
    e->home = loop_current();
    e->recorded = recorded;
    e->event = *event;
    for (size_t i = 0; i < COUNT_OF(texts); i++)
        if (*texts[i])
            *texts[i] = arena_text(&e->arena, span_text(*texts[i]));
    if (recorded) /* the number of waiting requests limits these */
        loop_reply(admin_server_loop(server), &e->message);
    else if (loop_post(admin_server_loop(server), &e->message) < 0)
        local_event_dropped(&e->message);
}
