/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ils/ils_server.h"

#include "base/net/listener.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/ils/ils_auth.h"
#include "cluster/services/ils/ils_methods.h"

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
    struct tls_context *tls;
    struct rpc_host host;
    struct rpc_conn_list conns;
};

/* Unauthenticated connections count as those of one cluster. */
static bool ils_conn_is_same_cluster(const struct rpc_conn *other, const struct rpc_conn *c)
{
    return strcmp(CONTAINER_OF(other, struct ils_conn, rpc)->cluster,
                  CONTAINER_OF(c, struct ils_conn, rpc)->cluster) == 0;
}

/* The caller authenticates later, with Hello. */
static size_t ils_conn_identify(struct rpc_conn *c)
{
    c->caller.role = RPC_ROLE_VIEWER;
    return ILS_BODY_MAX;
}

static void ils_conn_received(struct rpc_conn *c)
{
    if (CONTAINER_OF(c, struct ils_conn, rpc)->cluster[0]) {
        rpc_conn_set_deadline(c, ILS_IDLE_MS);
        rpc_conn_limit(c, ILS_PER_CLUSTER_MAX, ils_conn_is_same_cluster);
    }
}

static void ils_conn_closed(struct rpc_conn *c, int rc)
{
    const struct ils_server *s = c->list->server;
    (void)rc;
    services_context_release(s->services);
}

static const struct rpc_conn_type ils_conn_type = {.size = sizeof(struct ils_conn),
                                                   .offset = offsetof(struct ils_conn, rpc),
                                                   .identify = ils_conn_identify,
                                                   .received = ils_conn_received,
                                                   .expired = rpc_conn_abort,
                                                   .closed = ils_conn_closed};

static void ils_server_accepted(int fd, const struct sockaddr_storage *address, void *arg)
{
    struct ils_server *s = arg;
    struct rpc_conn *c = NULL;
    (void)address;

    if (rpc_conn_accept(&s->conns, fd, ILS_IDLE_MS, &c) < 0)
        return;
    services_context_hold(s->services);
    rpc_conn_limit(c, ILS_UNAUTHENTICATED_MAX, ils_conn_is_same_cluster);
    if (rpc_conn_start_tls(c, s->tls))
        tls_pem_ask_any_certificate(bytestream_tls(c->io.stream));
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
    s->conns = (struct rpc_conn_list){
        .type = &ils_conn_type, .loop = services->loop, .host = &s->host, .server = s};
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
    else if (tls_context_files_changed(s->tls))
        (void)tls_context_reload(s->tls, &ignored);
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
    LIST_EACH (rpc, &s->conns.open, entry) {
        struct ils_conn *c = CONTAINER_OF(rpc, struct ils_conn, rpc);
        if (c->watch)
            ils_methods_answer_watch(c);
    }
}

void ils_server_disconnect(struct ils_server *s)
{
    rpc_conn_abort_all(&s->conns);
}

void ils_server_stop(struct ils_server *s)
{
    if (s->listener)
        listener_close(STEAL(s->listener));
    ils_server_disconnect(s);
}

void ils_server_free(struct ils_server *s)
{
    tls_context_free(s->tls);
    free(s);
}
