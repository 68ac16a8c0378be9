/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/admin_conn.h"

#include <grp.h>
#include <stdio.h>
#include <unistd.h>

#include "admin/access/access_caller.h"
#include "admin/console/console_assets.h"
#include "admin/http/rest_call.h"
#include "admin/http/rest_openapi.h"
#include "admin/system/admin_health.h"
#include "base/event/loop.h"
#include "base/net/bytestream.h"
#include "base/net/cidr.h"
#include "base/net/listener.h"
#include "base/net/tls_pem.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "cluster/link/http_io.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "proto/http/http_conn.h"
#include "proto/rpc/rpc_call.h"
#include "proto/rpc/rpc_message.h"
#include "replication/replica.h"

enum {
    CONNECTIONS_PER_ADDRESS_MAX = 256,   /* a quarter of the listener's */
    FIRST_REQUEST_MS = 15000,            /* from accept to the first complete request */
    IDLE_MS = 300000,                    /* between requests */
    BUSY_MS = 60000,                     /* recheck interval while a request is open */
    BODY_MAX = RPC_MESSAGE_SIZE_MAX + 5, /* one gRPC message and its length prefix */
    GROUPS_MAX = 256
};

struct admin_conn {
    struct admin_conn_home *home;
    LIST_ENTRY(admin_conn) entry;
    struct listener *listener;
    struct http_io endpoint; /* couples the byte stream to `http` */
    struct http_conn *http;
    struct rpc_caller caller;
    uint8_t client_network[CIDR_ADDRESS_SIZE]; /* the IPv4 address or IPv6 network */
    struct wheel_timer idle;
    bool is_local;
    bool had_request; /* since the idle timer was set */
};

/* ---- Requests ------------------------------------------------------------------------- */

static void conn_answer_health(struct admin_conn *conn, struct http_exchange *x,
                               struct span only)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    const bool is_ready = admin_health_ready(conn->home->services, only, &text);
    const bool is_verbose = http_msg_has_query(&x->request, "verbose") || !is_ready;
    if (!is_verbose)
        strbuf_clear(&text);
    strbuf_add_text(&text, is_ready ? "ok\n" : "not ready\n");
    http_msg_answer(x, is_ready ? 200 : 503, "text/plain; charset=utf-8", strbuf_span(&text));
}

/* Fails while systemd's watchdog is not fed. */
static void conn_answer_live(const struct admin_conn *conn, struct http_exchange *x)
{
    struct replica_status status;
    replica_status(conn->home->services->replica, &status);
    if (status.health.is_stalled)
        http_msg_answer(x, 503, "text/plain", SPAN("a thread or the disk is stalled\n"));
    else
        http_msg_answer(x, 200, "text/plain", SPAN("ok\n"));
}

static void conn_answer_metrics(struct admin_conn *conn, struct http_exchange *x)
{
    const bool is_open = conn->is_local || conn->home->is_loopback;
    if (!is_open && conn->caller.role < RPC_ROLE_VIEWER) {
        http_msg_answer(
            x, 401, "text/plain",
            SPAN("a client certificate or API token with the viewer role is required\n"));
        return;
    }
    const struct span accept = http_msg_find(&x->request, "accept");
    const bool is_openmetrics =
        accept.size > 0 && memmem(accept.ptr, accept.size, "application/openmetrics-text", 28);
    CLEANUP(strbuf_done) struct strbuf text = {0};
    metric_render(&text, is_openmetrics);
    http_msg_answer(x, 200, is_openmetrics ? METRIC_TYPE_OPENMETRICS : METRIC_TYPE_TEXT,
                    strbuf_span(&text));
}

static void conn_answer_plain(struct admin_conn *conn, struct http_exchange *x)
{
    const struct http_msg *m = &x->request;
    if (!span_is(m->method, "GET") && !span_is(m->method, "HEAD"))
        http_msg_answer(x, 405, "text/plain",
                        SPAN("this path takes only GET; the API is under /v1/\n"));
    else if (span_is(m->path, "/livez"))
        conn_answer_live(conn, x);
    else if (span_is(m->path, "/readyz") || span_is(m->path, "/healthz"))
        conn_answer_health(conn, x, SPAN_NONE);
    else if (span_has_prefix(m->path, SPAN("/readyz/")))
        conn_answer_health(conn, x, span_from(m->path, sizeof("/readyz/") - 1));
    else if (span_is(m->path, "/metrics"))
        conn_answer_metrics(conn, x);
    else if (span_is(m->path, "/openapi.json"))
        rest_openapi_answer(x, conn->home->host->table, &conn->home->openapi);
    else
        console_assets_answer(x);
}

static bool conn_is_grpc(const struct http_msg *m)
{
    return !rest_call_has_path(m) &&
           span_has_prefix(http_msg_find(m, "content-type"), SPAN("application/grpc"));
}

static void conn_identify(struct rpc_caller *caller, const struct http_msg *request)
{
    const struct admin_conn *conn = caller->line;
    if (conn) /* the admin socket knows its caller from the start */
        access_caller_identify(conn->home->services, &conn->home->trust,
                               bytestream_tls(conn->endpoint.stream), request, caller);
}

static void conn_requested(struct http_exchange *x, void *arg)
{
    struct admin_conn *conn = arg;
    conn->had_request = true;
    x->user = NULL;
    conn_identify(&conn->caller, &x->request);
    if (conn_is_grpc(&x->request))
        rpc_call_begin(conn->home->host, &conn->caller, x);
    else if (rest_call_has_path(&x->request))
        rest_call_begin(conn->home->host, &conn->caller, x);
    else
        conn_answer_plain(conn, x);
}

static bool conn_request_opened(struct http_exchange *x, void *arg)
{
    struct admin_conn *conn = arg;
    const struct rpc_method *method = rpc_table_find(conn->home->host->table, x->request.path);
    if (x->version != 20 || !conn_is_grpc(&x->request) || !method ||
        method->kind != RPC_KIND_CLIENT_STREAM)
        return false;
    conn->had_request = true;
    conn_identify(&conn->caller, &x->request);
    return rpc_call_open(conn->home->host, &conn->caller, x);
}

static void conn_request_received(struct http_exchange *x, struct span bytes, void *arg)
{
    (void)arg;
    rpc_call_received(x, bytes);
}

static void conn_cancelled(struct http_exchange *x, void *arg)
{
    (void)arg;
    if (rest_call_has_path(&x->request))
        rest_call_cancelled(x);
    else
        rpc_call_cancelled(x);
}

/* ---- Byte stream callbacks --------------------------------------------------------------- */

static void conn_wrote(void *arg)
{
    struct admin_conn *conn = arg;
    http_io_flush(&conn->endpoint);
}

static void conn_start_http(struct admin_conn *conn, struct span alpn)
{
    const uint64_t hsts_ms = conn->is_local ? 0 : conn->home->services->node->tls.hsts_ms;
    const struct http_msg_events events = {.requested = conn_requested,
                                           .opened = conn_request_opened,
                                           .received = conn_request_received,
                                           .cancelled = conn_cancelled,
                                           .wrote = conn_wrote,
                                           .arg = conn,
                                           .hsts_s = (uint32_t)(hsts_ms / 1000)};
    conn->http = http_conn_new(BODY_MAX, alpn, &events);
    conn->endpoint.type = &http_io_server;
    conn->endpoint.machine = conn->http;
}

static void conn_received(struct span bytes, void *arg)
{
    struct admin_conn *conn = arg;
    if (!conn->http)
        conn_start_http(conn, SPAN_NONE);
    http_io_received(&conn->endpoint, bytes);
}

static void conn_drained(void *arg)
{
    struct admin_conn *conn = arg;
    http_io_drained(&conn->endpoint);
}

static void conn_closed(int rc, void *arg)
{
    struct admin_conn *conn = arg;
    struct admin_conn_home *home = conn->home;
    (void)rc;
    http_conn_free(conn->http);
    wheel_cancel(loop_wheel(home->loop), &conn->idle);
    LIST_REMOVE(conn, entry);
    home->count--;
    listener_release(conn->listener);
    free(conn);
    home->ended(home->arg);
}

/* GOAWAY tells a gRPC client which of its calls were not processed, so that it may repeat them.
 */
static void conn_say_goodbye(struct admin_conn *conn)
{
    if (conn->http && !bytestream_is_closing(conn->endpoint.stream))
        http_conn_shut(conn->http);
}

static void conn_idle_expired(struct wheel_timer *timer, void *arg)
{
    struct admin_conn *conn = arg;
    const bool is_busy = conn->http && http_conn_is_busy(conn->http);
    if (!is_busy && !conn->had_request) {
        conn_say_goodbye(conn);
        bytestream_close(conn->endpoint.stream);
        return;
    }
    conn->had_request = is_busy; /* IDLE_MS starts only after that request has ended */
    loop_timer_after(conn->home->loop, timer, is_busy ? BUSY_MS : IDLE_MS);
}

/* ---- Authentication on the admin socket -------------------------------------------------- */

static bool is_in_group(int fd, gid_t primary, gid_t group)
{
    if (group == (gid_t)-1)
        return false;
    gid_t groups[GROUPS_MAX];
    socklen_t size = sizeof(groups);
    if (primary == group)
        return true;
    if (getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, groups, &size) < 0)
        return false;
    for (size_t i = 0; i < size / sizeof(groups[0]); i++)
        if (groups[i] == group)
            return true;
    return false;
}

/* Authenticates the process at the other end of the Unix socket. False if it is refused. */
static bool conn_read_credentials(const struct admin_conn_home *home, int fd,
                                  struct rpc_caller *ret_caller)
{
    struct ucred peer = {0};
    socklen_t size = sizeof(peer);
    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) < 0)
        return false;
    if (peer.uid != 0 && peer.uid != geteuid() && !is_in_group(fd, peer.gid, home->group))
        return false;
    *ret_caller = (struct rpc_caller){.role = RPC_ROLE_ADMIN};
    (void)snprintf(ret_caller->name, sizeof(ret_caller->name), "uid %u", (unsigned)peer.uid);
    return true;
}

gid_t admin_conn_share(const char *socket_path)
{
    const struct group *group = getgrnam("presenced");
    if (!group)
        return (gid_t)-1;
    /* If chown() is not permitted, the socket's mode admits only root and the server's user. */
    if (chown(socket_path, (uid_t)-1, group->gr_gid) < 0)
        log_debug("admin: cannot change the group of the socket");
    return group->gr_gid;
}

/* ---- Accepting ------------------------------------------------------------------------ */

static void conn_opened(void *arg)
{
    struct admin_conn *conn = arg;
    conn_start_http(conn, bytestream_alpn(conn->endpoint.stream));
}

static const struct bytestream_events conn_events = {
    .opened = conn_opened,
    .received = conn_received,
    .drained = conn_drained,
    .closed = conn_closed,
};

static struct admin_conn *conn_open(struct admin_conn_home *home, struct listener *listener,
                                    int fd)
{
    struct admin_conn *conn = mem_zeroed(1, sizeof(*conn));
    const int rc = bytestream_open(home->loop, fd, &conn_events, conn, &conn->endpoint.stream);
    if (rc < 0) {
        log_debug("admin: cannot open a connection", LOG_RC(rc));
        listener_release(listener);
        free(conn);
        return NULL;
    }
    conn->home = home;
    conn->listener = listener;
    LIST_INSERT_HEAD(&home->conns, conn, entry);
    home->count++;
    conn->idle.expired = conn_idle_expired;
    conn->idle.arg = conn;
    loop_timer_after(home->loop, &conn->idle, FIRST_REQUEST_MS);
    return conn;
}

static size_t conn_count_from(const struct admin_conn_home *home, const uint8_t *client_network)
{
    size_t count = 0;
    LIST_EACH (conn, &home->conns, entry)
        count += !conn->is_local &&
                 memcmp(conn->client_network, client_network, CIDR_ADDRESS_SIZE) == 0;
    return count;
}

void admin_conn_accepted_tcp(int fd, const struct sockaddr_storage *peer, void *arg)
{
    struct admin_conn_home *home = arg;
    uint8_t client_network[CIDR_ADDRESS_SIZE];
    cidr_address(peer, client_network);
    cidr_client_network(client_network);
    if (conn_count_from(home, client_network) >= CONNECTIONS_PER_ADDRESS_MAX) {
        (void)close(fd);
        listener_release(home->tcp);
        return;
    }
    struct admin_conn *conn = conn_open(home, home->tcp, fd);
    if (!conn)
        return;
    conn->caller.line = conn;
    conn->caller.identify = conn_identify;
    memcpy(conn->client_network, client_network, sizeof(client_network));
    (void)uv_ip_name((const struct sockaddr *)peer, conn->caller.address,
                     sizeof(conn->caller.address));
    if (bytestream_start_tls(conn->endpoint.stream, home->tls) == 0)
        tls_pem_ask_any_certificate(bytestream_tls(conn->endpoint.stream));
}

void admin_conn_accepted_local(int fd, const struct sockaddr_storage *peer, void *arg)
{
    struct admin_conn_home *home = arg;
    (void)peer;
    struct rpc_caller caller;
    if (!conn_read_credentials(home, fd, &caller)) {
        log_warn("admin: refused a process on the admin socket");
        (void)close(fd);
        listener_release(home->local);
        return;
    }
    struct admin_conn *conn = conn_open(home, home->local, fd);
    if (!conn)
        return;
    conn->is_local = true;
    conn->caller = caller;
}

void admin_conn_end_all(struct admin_conn_home *home)
{
    LIST_EACH (conn, &home->conns, entry) {
        conn_say_goodbye(conn);
        if (conn->http)
            bytestream_close(conn->endpoint.stream);
        else
            bytestream_abort(conn->endpoint.stream);
    }
}
