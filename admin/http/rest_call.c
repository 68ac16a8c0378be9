/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/http/rest_call.h"

#include <stdlib.h>

#include "admin/access/access_caller.h"
#include "admin/http/rest_request.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/decimal.h"
#include "base/util/mem.h"
#include "presenced/admin/v1/admin.pb-c.h"
#include "proto/rpc/object/object_kind.h"
#include "proto/rpc/rpc_json.h"
#include "proto/rpc/rpc_json_input.h"

/* rpc_call_begin() reads the request only before the handler runs, so a synchronous response
 * may free this struct. */
enum { REST_CALL_OPEN_BODY_MAX = 16 * 1024 };

struct rest_call {
    struct http_exchange inner; /* the gRPC layer's exchange */
    struct http_exchange *outer;
    const struct rpc_host *host;
    struct rpc_caller caller;
    const struct rpc_method *method;
    const struct rpc_method *change; /* waits while `method` reads for rest_echo.h; or NULL */
    struct rest_request request;
    json_t *answer;     /* of a unary method */
    struct strbuf text; /* the last message, if `answer` does not have it */
    bool is_events;     /* server-sent events */
};

static void rest_call_free(struct rest_call *c)
{
    http_msg_done(&c->inner.request);
    rest_request_done(&c->request);
    json_decref(c->answer);
    strbuf_done(&c->text);
    free(c);
}

/* ---- Answers ---------------------------------------------------------------------------- */

/* An empty secret would clear the stored one if the client sent the object back. */
static void rest_call_omit_secrets(json_t *object, const struct object_kind *kind)
{
    for (void *at = json_object_iter(object), *next = NULL; at; at = next) {
        const char *key = json_object_iter_key(at);
        const struct object_field *rules = object_kind_field(
            kind, span_text(rpc_json_input_field(kind->type, span_text(key))->name));
        next = json_object_iter_next(object, at);
        if (rules && (rules->flags & (OBJECT_SECRET | OBJECT_PASSWORD | OBJECT_INPUT_ONLY)))
            (void)json_object_del(object, key);
    }
}

static json_t *rest_call_document(const ProtobufCMessage *message)
{
    const ProtobufCMessageDescriptor *type = message->descriptor;
    json_t *document = rpc_json_of(message), *list = json_object_get(document, "objects");
    const struct object_kind *kind =
        object_kind_by_type(list ? type->fields[0].descriptor : type);
    if (kind && !list)
        rest_call_omit_secrets(document, kind);
    for (size_t i = 0; kind && i < json_array_size(list); i++)
        rest_call_omit_secrets(json_array_get(list, i), kind);
    /* The same for a room, which is no configuration object. */
    if (type == &admin__room__descriptor &&
        json_is_true(json_object_get(document, "hasPassword")))
        (void)json_object_del(json_object_get(document, "options"), "password");
    return document;
}

/* Cuts a page out of the first list. The token is a position. */
static void rest_call_slice(const struct rest_request *r, json_t *document)
{
    void *at = json_object_iter(document);
    while (at && !json_is_array(json_object_iter_value(at)))
        at = json_object_iter_next(document, at);
    const json_t *all = json_object_iter_value(at);
    json_t *page = json_array();
    size_t next = r->page_start;
    for (;
         next < json_array_size(all) && (!r->page_size || next - r->page_start < r->page_size);
         next++)
        (void)json_array_append(page, json_array_get(all, next));
    json_t *token = next < json_array_size(all) ? json_sprintf("%zu", next) : json_string("");
    (void)json_object_iter_set_new(document, at, page);
    (void)json_object_set_new(document, "nextPageToken", token);
}

static void rest_call_add_line(struct strbuf *out, const char *name, const char *value)
{
    strbuf_add_text(out, name);
    strbuf_add_text(out, value);
    strbuf_add_byte(out, '\n');
}

/* event, id: those of a server-sent event, or NULL. */
static void rest_call_stream(struct rest_call *c, const char *text, const char *event,
                             const char *id)
{
    CLEANUP(strbuf_done) struct strbuf line = {0};
    const struct http_msg_field fields[] = {
        {SPAN("content-type"),
         span_text(c->is_events ? "text/event-stream" : "application/x-ndjson")},
        {SPAN("cache-control"), SPAN("no-store")},
        {SPAN("transfer-encoding"), SPAN("chunked")}};
    if (!c->outer->is_head_sent)
        http_msg_head(c->outer, 200, fields, c->outer->version == 11 ? 3 : 2);
    if (c->is_events && event)
        rest_call_add_line(&line, "event: ", event);
    if (c->is_events && id && id[0] && !strpbrk(id, "\r\n"))
        rest_call_add_line(&line, "id: ", id);
    rest_call_add_line(&line, c->is_events ? "data: " : "", text);
    if (c->is_events)
        strbuf_add_byte(&line, '\n');
    http_msg_body(c->outer, strbuf_span(&line));
}

static void rest_call_head(struct http_exchange *x, int status,
                           const struct http_msg_field *fields, size_t count)
{
    (void)x, (void)status, (void)fields, (void)count;
}

/* Whether a unary method's answer is changed or read before it is sent. */
static bool rest_call_needs_tree(const struct rest_call *c)
{
    static const char *const names[] = {"version", "objects", "session_token"};
    for (size_t i = 0; i < COUNT_OF(names); i++)
        if (protobuf_c_message_descriptor_get_field_by_name(c->method->out, names[i]))
            return true;
    return c->request.route->is_sliced || c->change || object_kind_by_type(c->method->out);
}

/* NULL if the message has no such field. */
static const char *rest_call_field_text(const ProtobufCMessage *message, const char *name)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(message->descriptor, name);
    return field ? *(char *const *)(const void *)((const char *)message + field->offset) : NULL;
}

/* rpc_call_send() writes one whole frame. */
static void rest_call_body(struct http_exchange *x, struct span frame)
{
    struct rest_call *c = CONTAINER_OF(x, struct rest_call, inner);
    CLEANUP(arena_done) struct arena arena = {0};
    ProtobufCAllocator allocator = {arena_on_allocate, arena_on_free, &arena};
    const struct span bytes = span_from(frame, RPC_FRAME_PREFIX_SIZE);
    const ProtobufCMessage *message = protobuf_c_message_unpack(
        c->method->out, &allocator, bytes.size, (const uint8_t *)bytes.ptr);
    if (!message)
        abort(); /* this process has just packed it */
    if (c->method->kind == RPC_KIND_UNARY && rest_call_needs_tree(c)) {
        c->answer = rest_call_document(message);
        return;
    }
    strbuf_clear(&c->text);
    rpc_json_write(message, &c->text);
    if (c->method->kind != RPC_KIND_UNARY)
        rest_call_stream(c, c->text.data, rest_call_field_text(message, "event_name"),
                         rest_call_field_text(message, "event_id"));
}

/* The session token of a login becomes a cookie that scripts cannot read. */
static void rest_call_set_cookie(struct rest_call *c)
{
    CLEANUP(strbuf_wipe) struct strbuf cookie = {0};
    const char *token = json_string_value(json_object_get(c->answer, "sessionToken"));
    strbuf_printf(&cookie,
                  ACCESS_CALLER_COOKIE "=%s; Path=/; HttpOnly; Secure; SameSite=Strict%s",
                  token, token[0] ? "" : "; Max-Age=0");
    (void)json_object_del(c->answer, "sessionToken");
    rest_problem_answer_json(
        c->outer, c->answer,
        (struct rest_problem_fields){.extra = {SPAN("set-cookie"), strbuf_span(&cookie)}});
}

static void rest_call_succeed(struct rest_call *c, struct span effects)
{
    CLEANUP(strbuf_done) struct strbuf version = {0};
    const char *text = json_string_value(json_object_get(c->answer, "version"));
    const bool has_version =
        text &&
        rpc_json_input_field(c->method->out, SPAN("version"))->type == PROTOBUF_C_TYPE_UINT64;
    if (c->request.route->is_sliced)
        rest_call_slice(&c->request, c->answer);
    if (has_version)
        strbuf_printf(&version, "\"%s\"", text);
    const struct http_msg_field etag = {SPAN("etag"), strbuf_span(&version)};
    rest_problem_answer_json(c->outer, c->answer, (struct rest_problem_fields){etag, effects});
}

static void rest_call_send(struct rest_call *c, struct span message);

/* Makes the change that has waited for the stored object, or refuses it. */
static void rest_call_resume(struct rest_call *c)
{
    CLEANUP(strbuf_done) struct strbuf detail = {0};
    const char *edited = rest_echo_edited_field(&c->request.echo, c->answer);
    if (!edited) {
        c->method = STEAL(c->change);
        json_decref(STEAL(c->answer));
        rest_call_send(c, strbuf_span(&c->request.message));
        return;
    }
    strbuf_printf(&detail, "%s is read-only here, and differs from the stored value", edited);
    c->outer->user = NULL;
    rest_problem_answer(
        c->outer, &(struct rest_problem){.code = RPC_STATUS_INVALID_ARGUMENT,
                                         .detail = detail.data,
                                         .hint = "send only what changes; a room's settings "
                                                 "belong in options"});
    rest_call_free(c);
}

static void rest_call_end(struct http_exchange *x, const struct http_msg_field *trailers,
                          size_t count)
{
    struct rest_call *c = CONTAINER_OF(x, struct rest_call, inner);
    CLEANUP(strbuf_done) struct strbuf detail = {0}, hint = {0};
    uint32_t code = RPC_STATUS_UNKNOWN;
    struct span effects = SPAN_NONE;
    for (size_t i = 0; i < count; i++) {
        if (span_is(trailers[i].name, "grpc-status"))
            (void)decimal_u32(trailers[i].value, &code);
        else if (span_is(trailers[i].name, RPC_EFFECT_FIELD))
            effects = trailers[i].value;
        else
            rpc_status_unescape(span_is(trailers[i].name, "grpc-message") ? &detail : &hint,
                                trailers[i].value);
    }
    if (c->change && code == RPC_STATUS_OK) {
        rest_call_resume(c);
        return;
    }
    const struct rest_problem problem = {.code = (enum rpc_status)code,
                                         .detail = strbuf_span(&detail).ptr,
                                         .hint = hint.data,
                                         .effects = effects};
    c->outer->user = NULL;
    if (c->outer->is_head_sent) {
        json_t *error = json_pack("{so}", "error", rest_problem_document(&problem));
        CLEANUP(mem_release) char *text = json_dumps(error, JSON_COMPACT);
        if (code != RPC_STATUS_OK)
            rest_call_stream(c, text, "problem", NULL);
        json_decref(error);
        http_msg_end(c->outer, NULL, 0);
    } else if (code != RPC_STATUS_OK) {
        rest_problem_answer(c->outer, &problem);
    } else if (strstr(c->method->path, ".AuthService/Log")) {
        rest_call_set_cookie(c);
    } else if (c->answer) {
        rest_call_succeed(c, effects);
    } else if (c->text.size) {
        rest_problem_answer_text(c->outer, 200, c->text.data,
                                 (struct rest_problem_fields){.effects = effects});
    } else { /* a stream without messages */
        http_msg_answer(c->outer, 200, "application/x-ndjson", SPAN(""));
    }
    rest_call_free(c);
}

static void rest_call_reset(struct http_exchange *x)
{
    rest_call_end(x, NULL, 0);
}

static size_t rest_call_queued(struct http_exchange *x)
{
    return http_msg_queued(CONTAINER_OF(x, struct rest_call, inner)->outer);
}

/* ---- Requests --------------------------------------------------------------------------- */

bool rest_call_has_path(const struct http_msg *m)
{
    return span_has_prefix(m->path, SPAN("/v1/"));
}

/* Guards against cross-site request forgery: a browser also attaches its certificate or cookie
 * to requests made by other sites. */
static bool rest_call_is_cross_site(const struct http_msg *m)
{
    const struct span origin = http_msg_find(m, "origin"),
                      site = http_msg_find(m, "sec-fetch-site");
    struct span host = http_msg_find(m, ":authority");
    if (site.size)
        return !span_is(site, "same-origin") && !span_is(site, "none");
    host = host.size ? host : http_msg_find(m, "host");
    return origin.size && !span_equal(span_from(origin, span_index(origin, ':') + 3), host);
}

static bool rest_call_prepare(struct rest_call *c, const struct rpc_host *host,
                              const struct rpc_caller *caller)
{
    const struct http_msg *m = &c->outer->request;
    struct rest_request *r = &c->request;
    if (rest_call_is_cross_site(m)) {
        r->problem = (struct rest_problem){.code = RPC_STATUS_PERMISSION_DENIED,
                                           .detail = "requests from other sites are refused"};
        return false;
    }
    if (!rest_request_route(r, m))
        return false;
    c->method = rpc_table_find(host->table, span_text(r->route->method));
    if (!c->method || (c->method->kind != RPC_KIND_UNARY &&
                       (span_is(m->method, "HEAD") || c->outer->version == 10))) {
        r->problem = (struct rest_problem){
            .code = RPC_STATUS_FAILED_PRECONDITION,
            .detail = c->method ? "a stream needs GET, and HTTP/1.1 or later"
                                : "this node does not serve that method"};
        return false;
    }
    /* A JSON tree can take 70 times the size of its text. */
    if (c->method->role == RPC_ROLE_ANYONE && m->body.size > REST_CALL_OPEN_BODY_MAX) {
        r->problem = (struct rest_problem){
            .code = RPC_STATUS_INVALID_ARGUMENT,
            .status = 413,
            .detail = "the body of a request that needs no login has at most 16 KiB"};
        return false;
    }
    /* The gRPC layer refuses a caller without the role, so such a request is not parsed. */
    return !rpc_table_allows(c->method, caller->role) || rest_request_read(r, m, c->method);
}

/* Calls c->method. The call may have been freed when this returns. */
static void rest_call_send(struct rest_call *c, struct span message)
{
    static const struct http_exchange_ops ops = {.head = rest_call_head,
                                                 .body = rest_call_body,
                                                 .end = rest_call_end,
                                                 .reset = rest_call_reset,
                                                 .queued = rest_call_queued};
    static const char *const passed[] = {"presenced-consistent", "last-event-id",
                                         "grpc-timeout"};
    struct http_exchange *x = c->outer;
    struct http_msg *m = &c->inner.request;
    http_msg_done(m);
    c->inner = (struct http_exchange){.ops = &ops, .version = 20};
    m->method = SPAN("POST");
    /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): resetting inner keeps c->method */
    (void)http_msg_set_target(m, span_text(c->method->path));
    (void)http_msg_add(m, SPAN("te"), SPAN("trailers"));
    (void)http_msg_add(m, SPAN("content-type"), SPAN("application/grpc"));
    if (c->request.is_consistent)
        (void)http_msg_add(m, SPAN("presenced-consistent"), SPAN("1"));
    for (size_t i = 0; i < COUNT_OF(passed); i++)
        if (http_msg_find(&x->request, passed[i]).size)
            (void)http_msg_add(m, span_text(passed[i]), http_msg_find(&x->request, passed[i]));
    const struct span consent = http_msg_find(&x->request, RPC_EFFECT_CONFIRM_FIELD);
    if (consent.size && !c->change)
        (void)http_msg_add(m, SPAN(RPC_EFFECT_CONFIRM_FIELD), consent);
    for (size_t i = 0; c->method->kind != RPC_KIND_UNARY && i < x->request.field_count; i++) {
        const struct http_msg_field field = x->request.fields[i];
        if (span_is(field.name, "authorization") || span_is(field.name, "cookie"))
            (void)http_msg_add(m, field.name, field.value); /* for rpc_call_is_authorized() */
    }
    strbuf_add_byte(&m->body, 0);
    strbuf_add_u32be(&m->body, (uint32_t)message.size);
    strbuf_add(&m->body, message);
    x->user = c;
    rpc_call_begin(c->host, &c->caller, &c->inner);
}

void rest_call_begin(const struct rpc_host *host, const struct rpc_caller *caller,
                     struct http_exchange *x)
{
    CLEANUP(strbuf_done) struct strbuf reading = {0};
    const struct span accept = http_msg_find(&x->request, "accept");
    struct rest_call *c = mem_zeroed(1, sizeof(*c));
    c->outer = x;
    c->host = host;
    c->caller = *caller;
    c->is_events = accept.size && memmem(accept.ptr, accept.size, "text/event-stream", 17);
    if (!rest_call_prepare(c, host, caller)) {
        rest_problem_answer(x, &c->request.problem);
        rest_call_free(c);
        return;
    }
    const struct rest_echo *echo = &c->request.echo;
    const struct rpc_method *reader =
        echo->reader ? rpc_table_find(host->table, span_text(echo->reader)) : NULL;
    if (reader &&
        rpc_json_input_pack(reader->in, echo->request, &reading, &c->request.detail) == 0) {
        c->change = c->method;
        c->method = reader;
    }
    rest_call_send(c, strbuf_span(c->change ? &reading : &c->request.message));
}

void rest_call_cancelled(struct http_exchange *x)
{
    struct rest_call *c = STEAL(x->user);
    if (!c)
        return;
    rpc_call_cancelled(&c->inner);
    rest_call_free(c);
}
