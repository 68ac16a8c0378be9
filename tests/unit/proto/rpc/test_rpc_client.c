/* SPDX-License-Identifier: Apache-2.0 */
/* Calls over a whole connection in memory: our client, our server, in pieces of any size. */
#include "tests/support/unit.h"

#include <grpc/health/v1/health.pb-c.h>

#include "base/util/err.h"
#include "base/util/mem.h"
#include "proto/http/h2_session.h"
#include "proto/rpc/rpc_call.h"
#include "proto/rpc/rpc_client.h"

struct world {
    struct h2_session *server;
    struct h2_client *client;
    struct rpc_client *call;
    size_t piece; /* bytes carried at a time */
    int ended, gone;
    enum rpc_status status;
    struct strbuf log; /* what the server saw */
    struct strbuf answers, message, hint;
    bool gives_up; /* the client, at the first answer */
};

/* ---- The server ----------------------------------------------------------------------- */

static void method_echo(struct rpc_call *call, const ProtobufCMessage *request)
{
    const Grpc__Health__V1__HealthCheckRequest *ask = (const void *)request;
    Grpc__Health__V1__HealthCheckResponse answer =
        GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__INIT;
    answer.status = GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__SERVING_STATUS__SERVING;
    if (ask->service[0] == '?')
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "ask for less", "no %s", ask->service);
    else if (ask->service[0] != '-') /* which is never answered */
        rpc_call_finish(call, &answer.base);
    else
        call->user = call->host->context;
}

static void method_gone(struct rpc_call *call)
{
    struct world *w = call->host->context;
    w->gone++;
    rpc_call_finish(call, NULL);
}

static void method_stream(struct rpc_call *call, const ProtobufCMessage *request)
{
    assert_null(request);
    call->gone = method_gone;
}

static void method_received(struct rpc_call *call, struct span message)
{
    struct world *w = call->host->context;
    Grpc__Health__V1__HealthCheckResponse answer =
        GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__INIT;
    if (span_is_none(message)) {
        rpc_call_finish(call, &answer.base);
    } else if (message.size && message.ptr[0] == '!') {
        rpc_call_fail(call, RPC_STATUS_ABORTED, NULL, "enough");
    } else {
        strbuf_add(&w->log, message);
        strbuf_add_byte(&w->log, ';');
    }
}

#define TYPES                                                                                  \
    .in = &grpc__health__v1__health_check_request__descriptor,                                 \
    .out = &grpc__health__v1__health_check_response__descriptor, .role = RPC_ROLE_ANYONE
static const struct rpc_method methods[] = {
    {.path = "/t/Echo", TYPES, .handle = method_echo},
    {.path = "/t/Stream",
     TYPES,
     .kind = RPC_KIND_CLIENT_STREAM,
     .handle = method_stream,
     .received = method_received,
     .message_max = 100},
    {.path = "/t/Admin",
     .in = &grpc__health__v1__health_check_request__descriptor,
     .out = &grpc__health__v1__health_check_response__descriptor,
     .role = RPC_ROLE_ADMIN,
     .kind = RPC_KIND_CLIENT_STREAM,
     .handle = method_stream,
     .received = method_received},
};
static const struct rpc_table table = {methods, 3};
static struct rpc_host host = {.table = &table};
static const struct rpc_caller caller = {.role = RPC_ROLE_VIEWER, .name = "test"};

static void server_requested(struct http_exchange *x, void *arg)
{
    (void)arg;
    rpc_call_begin(&host, &caller, x);
}

static bool server_opened(struct http_exchange *x, void *arg)
{
    (void)arg;
    return rpc_call_open(&host, &caller, x);
}

static void server_received(struct http_exchange *x, struct span bytes, void *arg)
{
    (void)arg;
    rpc_call_received(x, bytes);
}

static void server_cancelled(struct http_exchange *x, void *arg)
{
    struct rpc_call *call = x->user;
    const bool is_waiting = call && call->user; /* the others end by themselves */
    (void)arg;
    rpc_call_cancelled(x);
    if (is_waiting)
        rpc_call_finish(call, NULL);
}

static void wrote(void *arg)
{
    (void)arg;
}

/* ---- The client ----------------------------------------------------------------------- */

static void answer_received(struct span message, void *arg)
{
    struct world *w = arg;
    strbuf_add(&w->answers, message);
    strbuf_add_byte(&w->answers, ';');
    if (w->gives_up)
        rpc_client_cancel(w->call);
}

static void answer_ended(const struct rpc_client_outcome *outcome, void *arg)
{
    struct world *w = arg;
    w->ended++;
    w->status = outcome->status;
    strbuf_add(&w->message, outcome->message);
    if (!span_is_none(outcome->hint))
        strbuf_add(&w->hint, outcome->hint);
}

static const struct rpc_client_events client_events = {.received = answer_received,
                                                       .ended = answer_ended};

static void world_open(struct world *w, size_t piece)
{
    *w = (struct world){.piece = piece};
    host.context = w;
    const struct http_msg_events events = {.requested = server_requested,
                                           .opened = server_opened,
                                           .received = server_received,
                                           .cancelled = server_cancelled,
                                           .wrote = wrote};
    const struct h2_client_events own = {.wrote = wrote};
    w->server = h2_session_new(1000, &events);
    w->client = h2_client_new(&own);
}

static void world_close(struct world *w)
{
    h2_client_free(w->client);
    h2_session_free(w->server);
    strbuf_done(&w->log);
    strbuf_done(&w->answers);
    strbuf_done(&w->message);
    strbuf_done(&w->hint);
}

static void world_run(struct world *w)
{
    for (bool is_quiet = false; !is_quiet;) {
        struct strbuf up = {0}, down = {0};
        assert_int_equal(h2_client_fetch(w->client, &up), 0);
        for (size_t at = 0; at < up.size; at += w->piece)
            assert_int_equal(
                h2_session_receive(w->server,
                                   span_first(span_from(strbuf_span(&up), at), w->piece)),
                0);
        assert_int_equal(h2_session_fetch(w->server, &down), 0);
        for (size_t at = 0; at < down.size; at += w->piece)
            assert_int_equal(
                h2_client_receive(w->client,
                                  span_first(span_from(strbuf_span(&down), at), w->piece)),
                0);
        is_quiet = up.size == 0 && down.size == 0;
        strbuf_done(&up);
        strbuf_done(&down);
    }
}

static void world_call(struct world *w, const char *path)
{
    const struct rpc_client_config config = {.path = path,
                                             .authority = "n1",
                                             .agent = "test",
                                             .timeout_ms = 1000,
                                             .message_max = 100,
                                             .events = &client_events,
                                             .arg = w};
    w->call = rpc_client_begin(w->client, &config);
    assert_non_null(w->call);
}

static void world_ask(struct world *w, const char *service)
{
    Grpc__Health__V1__HealthCheckRequest ask = GRPC__HEALTH__V1__HEALTH_CHECK_REQUEST__INIT;
    ask.service = UNCONST(service);
    world_call(w, "/t/Echo");
    rpc_client_send(w->call, &ask.base);
    rpc_client_finish(w->call);
    world_run(w);
}

static const size_t pieces[] = {1, 7, 100000};

static void one_request_one_response(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(pieces); i++) {
        struct world w;
        world_open(&w, pieces[i]);
        world_ask(&w, "store");
        assert_int_equal(w.ended, 1);
        assert_int_equal(w.status, RPC_STATUS_OK);
        assert_string_equal(w.answers.data, "\x08\x01;");
        world_ask(&w, "?");
        assert_int_equal(w.status, RPC_STATUS_NOT_FOUND);
        assert_string_equal(w.message.data, "OKno ?");
        assert_string_equal(w.hint.data, "ask for less");
        world_close(&w);
    }
}

static void send_text(struct rpc_client *c, const char *text)
{
    struct strbuf frame = {0};
    rpc_frame_format(&frame, strlen(text));
    strbuf_add_text(&frame, text);
    rpc_client_send_frames(c, strbuf_span(&frame));
    strbuf_done(&frame);
}

static void many_messages_one_answer(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(pieces); i++) {
        struct world w;
        world_open(&w, pieces[i]);
        world_call(&w, "/t/Stream");
        world_run(&w);
        send_text(w.call, "one");
        send_text(w.call, "");
        world_run(&w);
        assert_string_equal(w.log.data, "one;;");
        send_text(w.call, "two");
        rpc_client_finish(w.call);
        world_run(&w);
        assert_string_equal(w.log.data, "one;;two;");
        assert_int_equal(w.status, RPC_STATUS_OK);
        assert_int_equal(w.ended, 1);
        assert_int_equal(w.gone, 0);
        world_close(&w);
    }
}

struct stream_case {
    const char *name;
    const char *path;
    const char *bytes;
    size_t size;
    bool is_finished;
    enum rpc_status want;
};

static const struct stream_case streams[] = {
    {"refused in the middle", "/t/Stream", "\0\0\0\0\1!\0\0\0\0\1x", 12, false,
     RPC_STATUS_ABORTED},
    {"too large", "/t/Stream", "\0\0\0\0\x65", 5, false, RPC_STATUS_RESOURCE_EXHAUSTED},
    {"compressed", "/t/Stream", "\1\0\0\0\0", 5, false, RPC_STATUS_UNIMPLEMENTED},
    {"no frame", "/t/Stream", "\2\0\0\0\0", 5, false, RPC_STATUS_INTERNAL},
    {"cut short", "/t/Stream", "\0\0\0\0\2x", 6, true, RPC_STATUS_INTERNAL},
    {"too low a role", "/t/Admin", "\0\0\0\0\1x", 6, false, RPC_STATUS_PERMISSION_DENIED},
    {"no such method", "/t/None", "\0\0\0\0\1x", 6, true, RPC_STATUS_UNIMPLEMENTED},
};

static void stream_ends(void **state)
{
    const struct stream_case *c = *state;
    struct world w;
    world_open(&w, 3);
    world_call(&w, c->path);
    rpc_client_send_frames(w.call, span_of(c->bytes, c->size));
    if (c->is_finished)
        rpc_client_finish(w.call);
    world_run(&w);
    assert_int_equal(w.ended, 1);
    assert_int_equal(w.status, c->want);
    assert_int_equal(w.log.size, 0);
    assert_int_equal(h2_session_stream_count(w.server), 0);
    world_close(&w);
}

static void leaving_is_noticed(void **state)
{
    (void)state;
    struct world w;
    world_open(&w, 1000);
    world_call(&w, "/t/Stream");
    world_run(&w);
    rpc_client_cancel(w.call);
    world_run(&w);
    assert_int_equal(w.gone, 1);
    assert_int_equal(w.ended, 0);

    world_ask(&w, "-"); /* never answered */
    assert_int_equal(w.ended, 0);
    rpc_client_expire(w.call);
    assert_int_equal(w.ended, 1);
    assert_int_equal(w.status, RPC_STATUS_DEADLINE_EXCEEDED);
    world_run(&w);

    w.gives_up = true;
    world_ask(&w, "store");
    assert_int_equal(w.ended, 1);

    world_call(&w, "/t/Stream");
    world_run(&w);
    h2_client_free(w.client);
    w.client = NULL;
    assert_int_equal(w.ended, 2);
    assert_int_equal(w.status, RPC_STATUS_UNAVAILABLE);
    world_close(&w);
}

int main(void)
{
    struct CMUnitTest rows[COUNT_OF(streams) + 3];
    for (size_t i = 0; i < COUNT_OF(streams); i++)
        rows[i] = (struct CMUnitTest){.name = streams[i].name,
                                      .test_func = stream_ends,
                                      .initial_state = (void *)&streams[i]};
    rows[COUNT_OF(streams)] = (struct CMUnitTest)cmocka_unit_test(one_request_one_response);
    rows[COUNT_OF(streams) + 1] = (struct CMUnitTest)cmocka_unit_test(many_messages_one_answer);
    rows[COUNT_OF(streams) + 2] = (struct CMUnitTest)cmocka_unit_test(leaving_is_noticed);
    return cmocka_run_group_tests(rows, NULL, NULL);
}
