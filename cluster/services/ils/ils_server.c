/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ils/ils_server.h"

#include "base/net/listener.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/ils/ils_auth.h"
#include "cluster/services/ils/ils_methods.h"
#include "proto/http/http_conn.h"

enum {
    ILS_BODY_MAX = 64 << 10,
    ILS_ACCEPTS_PER_SECOND = 50,  /* a connection can try one password */
    ILS_UNAUTHENTICATED_MAX = 64, /* connections; the oldest is evicted */
    ILS_PER_CLUSTER_MAX = 4,      /* likewise */
    ILS_IDLE_MS = 30000,
};

struct ils_server {
    struct services_context *services;
    struct listener *listener;
    struct tlsctx *tls;
    struct rpc_host host;
    struct ils_conn *first; /* the newest */
};

static void ils_conn_requested(struct http_exchange *x, void *arg)
{
    struct ils_conn *c = arg;
    rpc_call_begin(&c->server->host, &c->caller, x);
}

static void ils_conn_cancelled(struct http_exchange *x, void *arg)
{
    (void)arg;
    rpc_call_cancelled(x);
}

static void ils_conn_wrote(void *arg)
{
    httpio_flush(&((struct ils_conn *)arg)->io);
}

static void ils_conn_opened(void *arg)
{
    struct ils_conn *c = arg;
    const struct httpmsg_events events = {.requested = ils_conn_requested,
                                          .cancelled = ils_conn_cancelled,
                                          .wrote = ils_conn_wrote,
                                          .arg = c};

    c->io.type = &httpio_server;
    c->io.machine = http_conn_new(ILS_BODY_MAX, SPAN("h2"), &events);
    httpio_flush(&c->io);
}

static void ils_conn_extend(struct ils_conn *c)
{
    struct loop *loop = c->server->services->loop;
    wheel_set(loop_wheel(loop), &c->deadline, loop_now_ms(loop) + ILS_IDLE_MS);
}

/* Ends the oldest connections of the same caller. */
static void ils_conn_limit(const struct ils_conn *newest)
{
    const size_t max = newest->cluster[0] ? ILS_PER_CLUSTER_MAX : ILS_UNAUTHENTICATED_MAX;
    size_t count = 0;

    for (const struct ils_conn *c = newest->server->first; c; c = c->next)
        if (strcmp(c->cluster, newest->cluster) == 0 && !bytestream_is_closing(c->io.stream) &&
            ++count > max)
            bytestream_abort(c->io.stream);
}

static void ils_conn_received(struct span bytes, void *arg)
{
    struct ils_conn *c = arg;

    if (c->cluster[0]) {
        ils_conn_extend(c);
        ils_conn_limit(c);
    }
    httpio_received(&c->io, bytes);
}

static void ils_conn_drained(void *arg)
{
    httpio_drained(&((struct ils_conn *)arg)->io);
}

static void ils_conn_closed(int rc, void *arg)
{
    struct ils_conn *c = arg;
    struct services_context *services = c->server->services;
    (void)rc;

    wheel_cancel(loop_wheel(services->loop), &c->deadline);
    http_conn_free(c->io.machine);
    *c->where = c->next;
    if (c->next)
        c->next->where = c->where;
    free(c);
    services_context_release(services);
}

static void ils_conn_expired(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    bytestream_abort(((struct ils_conn *)arg)->io.stream);
}

static void ils_server_accepted(int fd, const struct sockaddr_storage *address, void *arg)
{
    static const struct bytestream_events events = {.opened = ils_conn_opened,
                                                    .received = ils_conn_received,
                                                    .drained = ils_conn_drained,
                                                    .closed = ils_conn_closed};
    struct ils_server *s = arg;
    struct ils_conn *c = mem_zeroed(1, sizeof(*c));
    (void)address;

    if (bytestream_open(s->services->loop, fd, &events, c, &c->io.stream) < 0) {
        free(c);
        return;
    }
    c->server = s;
    c->caller = (struct rpc_caller){.role = RPC_ROLE_VIEWER, .line = c};
    c->next = s->first;
    c->where = &s->first;
    if (c->next)
        c->next->where = &c->next;
    s->first = c;
    c->deadline = (struct wheel_timer){.expired = ils_conn_expired, .arg = c};
    ils_conn_extend(c);
    services_context_hold(s->services);
    ils_conn_limit(c);
    if (bytestream_start_tls(c->io.stream, s->tls) < 0)
        bytestream_abort(c->io.stream);
    else
        tlspem_ask_any_certificate(bytestream_tls(c->io.stream));
}

/* ---- The server ------------------------------------------------------------------------- */

static void ils_server_call_began(struct rpc_call *call, void *arg)
{
    (void)call;
    services_context_hold(arg);
}

static void ils_server_call_ended(struct rpc_call *call, enum rpc_status status, void *arg)
{
    (void)call, (void)status;
    services_context_release(arg);
}

struct ils_server *ils_server_new(struct services_context *services)
{
    struct ils_server *s = mem_zeroed(1, sizeof(*s));

    s->services = services;
    s->host = (struct rpc_host){.table = &ils_methods_table,
                                .began = ils_server_call_began,
                                .ended = ils_server_call_ended,
                                .arg = services};
    return s;
}

bool ils_server_listen(struct ils_server *s, struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf ignored = {0}; /* the other listeners report it */
    const struct node_config_listener *where = &s->services->node->listeners.peering;
    const struct listener_limits limits = {.accepts_per_second = ILS_ACCEPTS_PER_SECOND};

    if (!where->is_enabled) {
        strbuf_add_text(why, "listeners.peering is disabled");
        return false;
    }
    if (!s->tls)
        s->tls = ils_auth_tls(s->services->node, ILS_AUTH_CALLEE, why);
    else if (tlsctx_files_changed(s->tls))
        (void)tlsctx_reload(s->tls, &ignored);
    if (s->listener || !s->tls)
        return s->listener != NULL;
    int rc = listener_probe(where->bind, (uint16_t)where->port);
    if (rc == 0)
        rc = listener_open(s->services->loop, where->bind, (uint16_t)where->port, &limits,
                           ils_server_accepted, s, &s->listener);
    if (rc < 0)
        strbuf_printf(why, "cannot listen on %s port %u: %s", where->address,
                      (unsigned)where->port, err_name(rc));
    return rc >= 0;
}

void ils_server_tick(struct ils_server *s)
{
    for (struct ils_conn *c = s->first; c; c = c->next)
        if (c->watch)
            ils_methods_answer_watch(c);
}

void ils_server_disconnect(struct ils_server *s)
{
    for (const struct ils_conn *c = s->first; c; c = c->next)
        bytestream_abort(c->io.stream);
}

void ils_server_stop(struct ils_server *s)
{
    if (s->listener)
        listener_close(STEAL(s->listener));
    ils_server_disconnect(s);
}

void ils_server_free(struct ils_server *s)
{
    tlsctx_free(s->tls);
    free(s);
}
