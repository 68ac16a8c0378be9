/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/http/httpd_relay.h"

#include "base/event/loop.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"

struct httpd_relay_call {
    struct message message;
    struct httpd_relay *relay;
    struct httpd_relay_body body;
    size_t size;
    struct sockaddr_storage peer;
    struct http_exchange inner; /* the server's side, which collects the response */
    struct http_msg response;
    int status;
    struct loop *home;
    struct http_exchange *outer; /* the client's side, only for home; NULL: cancelled */
    void (*answered)(void *arg);
    void *arg;
};

void httpd_relay_add_body(struct httpd_relay *relay, struct httpd_relay_body *body,
                          struct http_exchange *x, struct span bytes)
{
    if (body->is_dropped)
        return;
    bytes = span_first(bytes, HTTPD_RELAY_BODY_MAX + 1 - x->request.body.size);
    http_msg_add_body(&x->request, bytes);
    if (x->request.body.size <= HTTPD_BODY_DEFAULT)
        return;
    body->counted += bytes.size;
    if (atomic_cell_raise(&relay->unfinished_size[body->is_authenticated], bytes.size) <=
        HTTPD_RELAY_SIZE_MAX)
        return;
    httpd_relay_end_body(relay, body);
    strbuf_wipe(&x->request.body);
    body->is_dropped = true;
}

void httpd_relay_end_body(struct httpd_relay *relay, struct httpd_relay_body *body)
{
    atomic_cell_lower(&relay->unfinished_size[body->is_authenticated], body->counted);
    body->counted = 0;
}

static void httpd_relay_free(struct message *message)
{
    struct httpd_relay_call *call = CONTAINER_OF(message, struct httpd_relay_call, message);
    arena_wipe(&call->inner.request.arena); /* the headers have passwords and tokens */
    arena_wipe(&call->response.arena);
    http_msg_done(&call->inner.request);
    http_msg_done(&call->response);
    free(call);
}

static void httpd_relay_returned(struct message *message, void *owner)
{
    struct httpd_relay_call *call = CONTAINER_OF(message, struct httpd_relay_call, message);
    (void)owner;
    atomic_cell_lower(&call->relay->size[call->body.is_authenticated], call->size);
    if (call->outer) {
        call->answered(call->arg);
        http_msg_head(call->outer, call->status, call->response.fields,
                      call->response.field_count);
        http_msg_body(call->outer, strbuf_span(&call->response.body));
        http_msg_end(call->outer, NULL, 0);
    }
    httpd_relay_free(message);
}

static void httpd_relay_head(struct http_exchange *x, int status,
                             const struct http_msg_field *fields, size_t count)
{
    struct httpd_relay_call *call = CONTAINER_OF(x, struct httpd_relay_call, inner);
    struct http_msg *m = &call->response;
    call->status = status;
    m->fields = arena_zeroed(&m->arena, (count + 1) * sizeof(*m->fields));
    m->field_count = count;
    for (size_t i = 0; i < count; i++)
        m->fields[i] = (struct http_msg_field){arena_copy(&m->arena, fields[i].name),
                                               arena_copy(&m->arena, fields[i].value)};
}

static void httpd_relay_body(struct http_exchange *x, struct span bytes)
{
    http_msg_add_body(&CONTAINER_OF(x, struct httpd_relay_call, inner)->response, bytes);
}

static void httpd_relay_end(struct http_exchange *x, const struct http_msg_field *trailers,
                            size_t count)
{
    struct httpd_relay_call *call = CONTAINER_OF(x, struct httpd_relay_call, inner);
    (void)trailers, (void)count;
    call->message =
        (struct message){.deliver = httpd_relay_returned, .discard = httpd_relay_free};
    loop_reply(call->home, &call->message);
}

static void httpd_relay_refuse(struct http_exchange *x)
{
    http_msg_answer(x, 503, "text/plain", SPAN("This node cannot serve: use another one\n"));
}

static void httpd_relay_arrived(struct message *message, void *owner)
{
    struct httpd_relay_call *call = CONTAINER_OF(message, struct httpd_relay_call, message);
    (void)owner;
    if (call->relay->server)
        httpd_serve(call->relay->server, &call->inner, &call->peer, call->body.is_dropped);
    else
        httpd_relay_refuse(&call->inner);
}

struct httpd_relay_call *httpd_relay_send(struct httpd_relay *relay, struct http_exchange *x,
                                          struct httpd_relay_body body,
                                          const struct sockaddr_storage *peer,
                                          void (*answered)(void *arg), void *arg)
{
    static const struct http_exchange_ops ops = {
        .head = httpd_relay_head, .body = httpd_relay_body, .end = httpd_relay_end};
    struct atomic_cell *total = &relay->size[body.is_authenticated];
    if (x->request.body.size > HTTPD_BODY_DEFAULT &&
        atomic_cell_get(total) + HTTP_MSG_HEAD_MAX + x->request.body.size >
            HTTPD_RELAY_SIZE_MAX) {
        strbuf_wipe(&x->request.body);
        body.is_dropped = true;
    }
    const size_t size = HTTP_MSG_HEAD_MAX + x->request.body.size;
    struct httpd_relay_call *call = mem_zeroed(1, sizeof(*call));
    *call = (struct httpd_relay_call){
        .message = {.deliver = httpd_relay_arrived, .discard = httpd_relay_free},
        .relay = relay,
        .body = body,
        .size = size,
        .peer = *peer,
        .inner = {.request = x->request, .ops = &ops, .version = x->version},
        .home = loop_current(),
        .outer = x,
        .answered = answered,
        .arg = arg};
    x->request = (struct http_msg){.method = x->request.method};
    if (atomic_cell_raise(total, size) <= HTTPD_RELAY_SIZE_MAX &&
        loop_post(relay->loop, &call->message) == 0)
        return call;
    atomic_cell_lower(total, size);
    httpd_relay_free(&call->message);
    httpd_relay_refuse(x);
    return NULL;
}

void httpd_relay_cancel(struct httpd_relay_call *call)
{
    if (call)
        call->outer = NULL;
}
