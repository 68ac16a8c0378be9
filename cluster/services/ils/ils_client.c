/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ils/ils_client.h"

#include "base/net/tls_context.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "base/util/utf8.h"
#include "cluster/link/node_call.h"
#include "cluster/link/node_client.h"
#include "cluster/services/config/host_port.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/ils/ils_auth.h"
#include "cluster/services/ils/ils_message.h"
#include "proto/rpc/rpc_message.h"

enum { ILS_HELLO_MS = 10000 };

struct ils_client {
    struct services_context *services;
    struct arena arena; /* holds config */
    struct ils_client_config config;
    struct tls_context *tls;
    struct node_client *connection;
    struct wheel_timer refusal; /* reports a failure to connect asynchronously */
    struct strbuf why;
    const ProtobufCMessageDescriptor *answer; /* of the open call */
    ils_client_fn done;                       /* NULL: closed */
    void *arg;
    bool is_calling;
};

/* Frees the client, unless a call is still open: a call that began while the connection was
 * closing ends after the connection. */
static void ils_client_release(struct ils_client *c)
{
    c->done = NULL;
    c->connection = NULL;
    if (c->is_calling)
        return;
    tls_context_free(c->tls);
    arena_wipe(&c->arena);
    strbuf_done(&c->why);
    services_context_release(c->services);
    free(c);
}

static void ils_client_closed(int rc, const char *why, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    struct ils_client *c = arg;
    (void)rc;

    strbuf_printf(&text, "%s: %s",
                  host_port_format(c->config.to->host, c->config.to->port, &c->arena), why);
    if (c->done)
        c->done(NULL, utf8_printable(text.data, &c->arena), c->arg);
    ils_client_release(c);
}

static void ils_client_refused(struct wheel_timer *timer, void *arg)
{
    struct ils_client *c = arg;
    (void)timer;
    ils_client_closed(ERR_TLS, strbuf_span(&c->why).ptr, c);
}

static void ils_client_check_hello(struct ils_client *c, Peering__IlsHello *hello)
{
    const char *fault = ils_message_hello_fault(hello);

    if (fault)
        strbuf_add_text(&c->why, fault);
    else
        (void)ils_auth_check_hello(c->config.config, hello, node_client_stream(c->connection),
                                   ILS_AUTH_CALLEE, &c->why);
}

static void ils_client_answered(const struct node_call_answer *answer, void *arg)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    struct ils_client *c = arg;
    void *message = ils_message_unpack(c->answer, answer->body, &arena);

    c->is_calling = false;
    if (!c->connection) {
        ils_client_release(c);
        return;
    }
    if (!c->done)
        return;
    if (answer->status == RPC_STATUS_UNIMPLEMENTED)
        strbuf_add_text(&c->why, "it is not a telephony cluster with ILS");
    else if (answer->status != RPC_STATUS_OK)
        strbuf_printf(&c->why, "%.*s", SPAN_ARG(answer->message));
    else if (!message)
        strbuf_add_text(&c->why, "its answer is malformed");
    else if (c->answer == &peering__ils_hello__descriptor)
        ils_client_check_hello(c, message);
    if (answer->status == RPC_STATUS_OK && c->why.size == 0)
        c->done(message, NULL, c->arg);
    else
        node_client_close(c->connection, UV_ECANCELED, strbuf_span(&c->why).ptr);
}

void ils_client_call(struct ils_client *c, const char *path, const void *request,
                     const ProtobufCMessageDescriptor *answer, uint32_t deadline_ms)
{
    c->answer = answer;
    c->is_calling = true;
    node_call_start(
        node_call_new(c->services->loop, path, request, deadline_ms, ils_client_answered, c),
        c->connection);
}

static void ils_client_opened(const struct node_subject *name, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    struct ils_client *c = arg;
    struct bytestream *stream = node_client_stream(c->connection);
    (void)name;

    strbuf_add_text(&why, "its certificate is not trusted here: ");
    if (!ils_auth_check_certificate(c->config.config, stream, c->config.to, &why)) {
        node_client_close(c->connection, ERR_TLS, why.data);
        return;
    }
    Peering__IlsHello *hello =
        ils_auth_hello(c->config.config, c->config.own, stream, ILS_AUTH_CALLER, &c->arena);
    hello->is_join = c->config.is_join;
    ils_client_call(c, ILS_STORE_SERVICE "Hello", hello, &peering__ils_hello__descriptor,
                    ILS_HELLO_MS);
}

static void *ils_client_copy(const ProtobufCMessage *message, struct arena *arena)
{
    CLEANUP(strbuf_wipe) struct strbuf packed = {0};

    rpc_message_pack(message, &packed);
    void *copy = ils_message_unpack(message->descriptor, strbuf_span(&packed), arena);
    return copy ? copy : rpc_message_new(arena, message->descriptor);
}

struct ils_client *ils_client_open(struct services_context *services,
                                   const struct ils_client_config *config, ils_client_fn done,
                                   void *arg)
{
    static const struct node_client_events events = {.opened = ils_client_opened,
                                                     .closed = ils_client_closed};
    struct ils_client *c = mem_zeroed(1, sizeof(*c));
    const char *hosts[2];

    *c = (struct ils_client){.services = services, .config = *config, .done = done, .arg = arg};
    c->config.config = ils_client_copy(&config->config->base, &c->arena);
    c->config.own = ils_client_copy(&config->own->base, &c->arena);
    c->config.to = ils_client_copy(&config->to->base, &c->arena);
    c->tls = ils_auth_tls(services->node, ILS_AUTH_CALLER, &c->why);
    services_context_hold(services);
    const struct node_client_config connection = {.loop = services->loop,
                                                  .tls = c->tls,
                                                  .addresses = hosts,
                                                  .address_count =
                                                      host_port_candidates(config->to, hosts),
                                                  .port = (uint16_t)config->to->port,
                                                  .events = &events,
                                                  .arg = c};
    if (!c->tls || node_client_open(&connection, &c->connection) < 0) {
        c->refusal = (struct wheel_timer){.expired = ils_client_refused, .arg = c};
        loop_timer_after(services->loop, &c->refusal, 1);
    }
    return c;
}

void ils_client_close(struct ils_client *c)
{
    if (!c)
        return;
    c->done = NULL;
    if (c->connection)
        node_client_close(c->connection, UV_ECANCELED, "closed");
}
