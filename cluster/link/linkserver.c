/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/link/linkserver.h"

#include <openssl/x509.h>
#include <stdio.h>

#include "base/net/listener.h"
#include "base/net/tlsctx.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/link/httpio.h"
#include "cluster/link/nodeclient.h"
#include "proto/http/http_conn.h"
#include "proto/rpc/rpc_call.h"
#include "proto/rpc/rpc_message.h"

/* Who has a node's certificate may greet. */
enum { ROLE_UNGREETED = RPC_ROLE_VIEWER };

struct linkserver {
    struct linkserver_config config;
    struct tlsctx *tls;
    struct listener *listener;
    uint16_t port;
    struct rpc_method *methods; /* ours, then the table's */
    struct rpc_table table;
    struct rpc_host host;
    struct linkserver_conn *first;
    size_t call_count;
    bool is_closing;
    struct message end;
};

struct linkserver_conn {
    struct linkserver *server;
    struct linkserver_conn *next, **where;
    struct httpio endpoint;
    struct http_conn *http;
    struct rpc_caller caller; /* node_id 0: a guest, or not known yet */
    struct node_subject name;
    uint64_t epoch;
    struct wheel_timer watch;
    uint32_t ping_count, missed_count; /* pings there were time for; of these not heard */
    bool is_joiner, is_carrying;
};

/* ---- The links' own methods ----------------------------------------------------------- */

static bool caller_is_node(const struct linkserver_conn *c)
{
    return c->caller.role == (enum rpc_role)LINKSERVER_ROLE_NODE;
}

static bool caller_is_unauthenticated(const struct linkserver_conn *c)
{
    return !caller_is_node(c);
}

static bool caller_is_joiner(const struct linkserver_conn *c)
{
    return c->is_joiner;
}

/* Strangers take each other's places, never those of nodes: when there are more than max, the
 * oldest goes, which has had most time to say what it wants. */
static void linkserver_make_room(const struct linkserver *s,
                                 bool (*is_one)(const struct linkserver_conn *c), size_t max)
{
    const struct linkserver_conn *oldest = NULL;
    size_t count = 0;
    for (const struct linkserver_conn *c = s->first; c; c = c->next) /* the newest is first */
        if (is_one(c) && !bytestream_is_closing(c->endpoint.stream)) {
            oldest = c;
            count++;
        }
    if (count > max)
        bytestream_abort(oldest->endpoint.stream);
}

static struct linkserver_conn *caller_of_node(const struct linkserver *s, uint64_t node_id,
                                              const struct linkserver_conn *but)
{
    struct linkserver_conn *c = s->first;
    while (c && (c == but || c->caller.node_id != node_id || !caller_is_node(c) ||
                 bytestream_is_closing(c->endpoint.stream)))
        c = c->next;
    return c;
}

static const struct {
    enum rpc_status status;
    const char *why;
} refusals[] = {
    [LINKSERVER_REMOVED] = {RPC_STATUS_PERMISSION_DENIED, "was removed from the cluster"},
    [LINKSERVER_LOST] = {RPC_STATUS_ABORTED, "was removed by a lost-majority recovery"},
};

/* Whether the node may come in; if not, its call has ended. */
static bool caller_admits(struct linkserver_conn *c, struct rpc_call *call,
                          const Link__Hello *hello, int *ret_version)
{
    const struct linkserver_config *config = &c->server->config;
    CLEANUP(strbuf_done) struct strbuf why = {0};
    const int version = linkhello_check(config->self, &c->name, hello, &why);
    const enum linkserver_verdict verdict =
        version > 0 ? config->events->judge(hello->node_id, config->arg) : LINKSERVER_WELCOME;
    const struct linkserver_conn *other = caller_of_node(c->server, hello->node_id, c);
    if (version < 0)
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, NULL, "%s", why.data);
    else if (verdict != LINKSERVER_WELCOME)
        rpc_call_fail(call, refusals[verdict].status, NULL, "%s %s", c->name.name,
                      refusals[verdict].why);
    else if (other && other->epoch > hello->epoch &&
             other->missed_count < LINKSERVER_DOUBTFUL_PINGS)
        rpc_call_fail(call, RPC_STATUS_PERMISSION_DENIED, NULL,
                      "%s is already connected with a newer epoch", c->name.name);
    else
        *ret_version = version;
    return version > 0 && *ret_version > 0;
}

static void method_greet(struct rpc_call *call, const ProtobufCMessage *request)
{
    struct linkserver_conn *c = call->caller.line;
    const struct linkserver_config *config = &c->server->config;
    const Link__Hello *hello = (const void *)request;
    int version = 0;
    if (!caller_admits(c, call, hello, &version))
        return;
    struct linkserver_conn *other = caller_of_node(c->server, hello->node_id, c);
    if (other)
        bytestream_abort(other->endpoint.stream);
    c->epoch = hello->epoch;
    c->caller.role = (enum rpc_role)LINKSERVER_ROLE_NODE;
    Link__Welcome welcome = LINK__WELCOME__INIT;
    welcome.version = (uint32_t)version;
    welcome.epoch = config->self->epoch;
    welcome.product = (char *)(uintptr_t)config->self->product;
    config->events->greeted(hello, config->arg);
    rpc_call_finish(call, &welcome.base);
}

static void carry_gone(struct rpc_call *call)
{
    rpc_call_finish(call, NULL);
}

static void method_carry(struct rpc_call *call, const ProtobufCMessage *request)
{
    struct linkserver_conn *c = call->caller.line;
    (void)request;
    if (c->is_carrying) { /* each may hold a large message that is not whole yet */
        rpc_call_fail(call, RPC_STATUS_ALREADY_EXISTS, NULL,
                      "only one Carry call is allowed per connection");
        return;
    }
    c->is_carrying = true;
    call->user = c; /* it ends before the connection does */
    call->gone = carry_gone;
}

static void method_carry_received(struct rpc_call *call, struct span parcel)
{
    const struct linkserver_conn *c = call->caller.line;
    const struct linkserver_config *config = &c->server->config;
    if (span_is_none(parcel)) {
        const Link__CarryResponse response = LINK__CARRY_RESPONSE__INIT;
        rpc_call_finish(call, &response.base);
        return;
    }
    struct cursor in = cursor_of(parcel.ptr, parcel.size);
    enum link_batch_channel channel;
    struct span message;
    int rc = 0;
    while (!bytestream_is_closing(c->endpoint.stream) &&
           (rc = link_batch_next(&in, &channel, &message)) == 1)
        config->events->received(call->caller.node_id, channel, message, config->arg);
    if (rc < 0)
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL, "malformed Parcel");
}

static const struct rpc_method own_methods[] = {
    {.path = "/presenced.link.v1.LinkService/Greet",
     .in = &link__hello__descriptor,
     .out = &link__welcome__descriptor,
     .role = (enum rpc_role)ROLE_UNGREETED,
     .handle = method_greet},
    {.path = "/presenced.link.v1.LinkService/Carry",
     .in = &link__parcel__descriptor,
     .out = &link__carry_response__descriptor,
     .kind = RPC_KIND_CLIENT_STREAM,
     .role = (enum rpc_role)LINKSERVER_ROLE_NODE,
     .handle = method_carry,
     .received = method_carry_received,
     .message_max = LINK_BATCH_SIZE_MAX},
};
enum { OWN_METHODS = sizeof(own_methods) / sizeof(own_methods[0]) };

/* ---- Calls ---------------------------------------------------------------------------- */

static void linkserver_end(struct linkserver *s);

static void linkserver_deadline_passed(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    rpc_call_expire(arg);
}

static void linkserver_call_began(struct rpc_call *call, void *arg)
{
    struct linkserver *s = arg;
    struct wheel_timer *deadline = arena_zeroed(&call->arena, sizeof(*deadline));
    *deadline = (struct wheel_timer){.expired = linkserver_deadline_passed, .arg = call};
    call->host_data = deadline;
    s->call_count++;
    if (call->timeout_ms)
        wheel_set(loop_wheel(s->config.loop), deadline,
                  loop_now_ms(s->config.loop) + call->timeout_ms);
}

static void linkserver_call_ended(struct rpc_call *call, enum rpc_status status, void *arg)
{
    struct linkserver *s = arg;
    (void)status;
    wheel_cancel(loop_wheel(s->config.loop), call->host_data);
    if (call->method->handle == method_carry && call->user)
        ((struct linkserver_conn *)call->user)->is_carrying = false;
    s->call_count--;
    linkserver_end(s);
}

static void caller_requested(struct http_exchange *x, void *arg)
{
    struct linkserver_conn *c = arg;
    rpc_call_begin(&c->server->host, &c->caller, x);
}

static bool caller_opened_call(struct http_exchange *x, void *arg)
{
    struct linkserver_conn *c = arg;
    return rpc_call_open(&c->server->host, &c->caller, x);
}

static void caller_received_body(struct http_exchange *x, struct span bytes, void *arg)
{
    (void)arg;
    rpc_call_received(x, bytes);
}

static void caller_cancelled(struct http_exchange *x, void *arg)
{
    (void)arg;
    rpc_call_cancelled(x);
}

static void caller_wrote(void *arg)
{
    struct linkserver_conn *c = arg;
    httpio_flush(&c->endpoint);
}

/* ---- Connections ---------------------------------------------------------------------- */

static void caller_identify(struct linkserver_conn *c)
{
    X509 *certificate = bytestream_peer_certificate(c->endpoint.stream);
    c->is_joiner = !certificate || node_subject_read(certificate, &c->name) < 0;
    X509_free(certificate);
    c->caller = (struct rpc_caller){.role = (enum rpc_role)LINKSERVER_ROLE_JOINER, .line = c};
    if (!c->is_joiner) {
        c->caller.role = (enum rpc_role)ROLE_UNGREETED;
        c->caller.node_id = c->name.node_id;
    }
    (void)snprintf(c->caller.name, sizeof(c->caller.name), "%s",
                   c->is_joiner ? "guest" : c->name.name);
}

static void caller_opened(void *arg)
{
    struct linkserver_conn *c = arg;
    caller_identify(c);
    linkserver_make_room(c->server, caller_is_joiner, LINKSERVER_JOINERS_MAX);
    const struct httpmsg_events events = {.requested = caller_requested,
                                          .opened = caller_opened_call,
                                          .received = caller_received_body,
                                          .cancelled = caller_cancelled,
                                          .wrote = caller_wrote,
                                          .arg = c};
    c->http = http_conn_new(c->is_joiner ? LINKSERVER_JOINER_BODY_MAX
                                         : RPC_MESSAGE_SIZE_MAX + RPC_FRAME_PREFIX_SIZE,
                            SPAN("h2"), &events);
    c->endpoint.type = &httpio_server;
    c->endpoint.machine = c->http;
    httpio_flush(&c->endpoint);
}

static void caller_received(struct span bytes, void *arg)
{
    struct linkserver_conn *c = arg;
    c->missed_count = 0;
    httpio_received(&c->endpoint, bytes);
}

static void caller_drained(void *arg)
{
    struct linkserver_conn *c = arg;
    httpio_drained(&c->endpoint);
}

static void caller_closed(int rc, void *arg)
{
    struct linkserver_conn *c = arg;
    struct linkserver *s = c->server;
    log_debug("link: inbound connection closed", LOG_STR("caller", c->caller.name), LOG_RC(rc));
    wheel_cancel(loop_wheel(s->config.loop), &c->watch);
    http_conn_free(c->http);
    *c->where = c->next;
    if (c->next)
        c->next->where = c->where;
    free(c);
    listener_release(s->listener);
    linkserver_end(s);
}

static const struct bytestream_events caller_events = {.opened = caller_opened,
                                                       .received = caller_received,
                                                       .drained = caller_drained,
                                                       .closed = caller_closed};

static void caller_watched(struct wheel_timer *timer, void *arg)
{
    struct linkserver_conn *c = arg;
    const struct linkserver_config *config = &c->server->config;
    if (++c->missed_count > LINKSERVER_SILENT_PINGS ||
        (++c->ping_count > LINKSERVER_JOINER_PINGS && c->is_joiner))
        bytestream_abort(c->endpoint.stream);
    else
        wheel_set(loop_wheel(config->loop), timer, loop_now_ms(config->loop) + config->ping_ms);
}

static void linkserver_accepted(int fd, const struct sockaddr_storage *peer, void *arg)
{
    struct linkserver *s = arg;
    (void)peer;
    struct linkserver_conn *c = mem_zeroed(1, sizeof(*c));
    int rc = bytestream_open(s->config.loop, fd, &caller_events, c, &c->endpoint.stream);
    if (rc < 0) {
        log_debug("link: cannot open a connection", LOG_RC(rc));
        free(c);
        listener_release(s->listener);
        return;
    }
    c->server = s;
    c->next = s->first;
    c->where = &s->first;
    if (c->next)
        c->next->where = &c->next;
    s->first = c;
    linkserver_make_room(s, caller_is_unauthenticated, LINKSERVER_UNAUTHENTICATED_MAX);
    c->watch = (struct wheel_timer){.expired = caller_watched, .arg = c};
    wheel_set(loop_wheel(s->config.loop), &c->watch,
              loop_now_ms(s->config.loop) + s->config.ping_ms);
    if (s->tls)
        (void)bytestream_start_tls(c->endpoint.stream, s->tls);
    else
        bytestream_abort(c->endpoint.stream);
}

/* ---- The server ----------------------------------------------------------------------- */

static void linkserver_ended(struct message *self, void *owner)
{
    struct linkserver *s =
        (struct linkserver *)((char *)self - offsetof(struct linkserver, end));
    (void)owner;
    const struct linkserver_events *events = s->config.events;
    void *arg = s->config.arg;
    free(s->methods);
    free(s);
    events->closed(arg);
}

static void linkserver_end_discarded(struct message *self)
{
    struct linkserver *s =
        (struct linkserver *)((char *)self - offsetof(struct linkserver, end));
    free(s->methods);
    free(s);
}

/* Comes by whenever something has ended. */
static void linkserver_end(struct linkserver *s)
{
    if (!s->is_closing || s->first || s->call_count > 0)
        return;
    s->is_closing = false; /* once */
    s->end = (struct message){.deliver = linkserver_ended, .discard = linkserver_end_discarded};
    loop_later(s->config.loop, &s->end);
}

int linkserver_open(const struct linkserver_config *config, struct linkserver **ret_server)
{
    const struct listener_limits limits = {.connections_max = LINKSERVER_CONNECTIONS_MAX,
                                           .accepts_per_second = LINKSERVER_ACCEPTS_MAX};
    CLEANUP(mem_release) struct linkserver *s = mem_zeroed(1, sizeof(*s));
    s->config = *config;
    if (!s->config.ping_ms)
        s->config.ping_ms = NODECLIENT_PING_MS;
    const int rc = listener_open(config->loop, config->address, config->port, &limits,
                                 linkserver_accepted, s, &s->listener);
    if (rc < 0)
        return rc;
    s->port = listener_port(s->listener);
    const size_t count = config->table ? config->table->count : 0;
    s->methods = mem_zeroed(OWN_METHODS + count, sizeof(*s->methods));
    memcpy(s->methods, own_methods, sizeof(own_methods));
    if (count > 0)
        memcpy(s->methods + OWN_METHODS, config->table->methods, count * sizeof(*s->methods));
    s->table = (struct rpc_table){.methods = s->methods, .count = OWN_METHODS + count};
    s->host = (struct rpc_host){.table = &s->table,
                                .context = config->context,
                                .began = linkserver_call_began,
                                .ended = linkserver_call_ended,
                                .arg = s};
    *ret_server = STEAL(s);
    return 0;
}

void linkserver_set_tls(struct linkserver *s, struct tlsctx *tls)
{
    s->tls = tls;
}

uint16_t linkserver_port(const struct linkserver *s)
{
    return s->port;
}

bool linkserver_is_called_by(const struct linkserver *s, uint64_t node_id)
{
    return caller_of_node(s, node_id, NULL) != NULL;
}

void linkserver_review(struct linkserver *s)
{
    for (struct linkserver_conn *c = s->first; c; c = c->next)
        if (caller_is_node(c) &&
            s->config.events->judge(c->caller.node_id, s->config.arg) != LINKSERVER_WELCOME)
            bytestream_abort(c->endpoint.stream);
}

void linkserver_cut(struct linkserver *s)
{
    for (struct linkserver_conn *c = s->first; c; c = c->next)
        bytestream_abort(c->endpoint.stream);
}

void linkserver_close(struct linkserver *s)
{
    listener_close(s->listener);
    linkserver_cut(s);
    s->is_closing = true;
    linkserver_end(s);
}
