/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/link/linkserver.h"

#include <openssl/x509.h>
#include <stdio.h>

#include "base/net/listener.h"
#include "base/net/tlsctx.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/link/nodeclient.h"
#include "cluster/link/rpc_conn.h"
#include "proto/rpc/rpc_call.h"
#include "proto/rpc/rpc_message.h"

/* A caller with a node certificate that has not sent Hello yet. It may call only Greet. */
enum { ROLE_UNGREETED = RPC_ROLE_VIEWER };

struct linkserver {
    struct linkserver_config config;
    struct tlsctx *tls;
    struct listener *listener;
    uint16_t port;
    struct rpc_method *methods; /* own_methods, then those of config.table */
    struct rpc_table table;
    struct rpc_host host;
    struct rpc_conn_list conns;
    size_t call_count;
    bool is_closing;
    struct message end;
};

struct linkserver_conn {
    struct rpc_conn rpc; /* caller.node_id is 0 without a node certificate */
    struct node_subject name;
    uint64_t epoch;
    uint32_t ping_count;   /* ping intervals since the connection was accepted */
    uint32_t missed_count; /* ping intervals since the last input */
    bool is_joiner, is_carrying;
};

/* ---- Greet and Carry ------------------------------------------------------------------ */

static struct linkserver *caller_server(const struct linkserver_conn *c)
{
    return c->rpc.list->server;
}

static bool caller_is_node(const struct rpc_conn *c)
{
    return c->caller.role == (enum rpc_role)LINKSERVER_ROLE_NODE;
}

/* The node's open connection, other than `but`. */
static struct linkserver_conn *caller_of_node(const struct linkserver *s, uint64_t node_id,
                                              const struct rpc_conn *but)
{
    struct rpc_conn *c = LIST_FIRST(&s->conns.open);
    while (c && (c == but || c->caller.node_id != node_id || !caller_is_node(c) ||
                 rpc_conn_is_closing(c)))
        c = LIST_NEXT(c, entry);
    return CONTAINER_OF_OR_NULL(c, struct linkserver_conn, rpc);
}

static const struct {
    enum rpc_status status;
    const char *why;
} refusals[] = {
    [LINKSERVER_REMOVED] = {RPC_STATUS_PERMISSION_DENIED, "was removed from the cluster"},
    [LINKSERVER_LOST] = {RPC_STATUS_ABORTED, "was removed by a lost-majority recovery"},
};

/* Whether to accept the node's Hello. If not, the call has failed. */
static bool caller_admits(struct linkserver_conn *c, struct rpc_call *call,
                          const Link__Hello *hello, int *ret_version)
{
    const struct linkserver_config *config = &caller_server(c)->config;
    CLEANUP(strbuf_done) struct strbuf why = {0};
    const int version = linkhello_check(config->self, &c->name, hello, &why);
    const enum linkserver_verdict verdict =
        version > 0 ? config->events->judge(hello->node_id, config->arg) : LINKSERVER_WELCOME;
    const struct linkserver_conn *other =
        caller_of_node(caller_server(c), hello->node_id, &c->rpc);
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
    const struct linkserver_config *config = &caller_server(c)->config;
    const Link__Hello *hello = (const void *)request;
    int version = 0;
    if (!caller_admits(c, call, hello, &version))
        return;
    struct linkserver_conn *other = caller_of_node(caller_server(c), hello->node_id, &c->rpc);
    if (other)
        rpc_conn_abort(&other->rpc);
    c->epoch = hello->epoch;
    c->rpc.caller.role = (enum rpc_role)LINKSERVER_ROLE_NODE;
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
    if (c->is_carrying) { /* each stream can buffer a large incomplete message */
        rpc_call_fail(call, RPC_STATUS_ALREADY_EXISTS, NULL,
                      "only one Carry call is allowed per connection");
        return;
    }
    c->is_carrying = true;
    call->user = c; /* the call ends before its connection does */
    call->gone = carry_gone;
}

static void method_carry_received(struct rpc_call *call, struct span parcel)
{
    const struct linkserver_conn *c = call->caller.line;
    const struct linkserver_config *config = &caller_server(c)->config;
    if (span_is_none(parcel)) {
        const Link__CarryResponse response = LINK__CARRY_RESPONSE__INIT;
        rpc_call_finish(call, &response.base);
        return;
    }
    struct cursor in = cursor_of(parcel.ptr, parcel.size);
    enum link_batch_channel channel;
    struct span message;
    int rc = 0;
    while (!rpc_conn_is_closing(&c->rpc) &&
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

/* ---- Connections ---------------------------------------------------------------------- */

static bool caller_is_unauthenticated(const struct rpc_conn *other, const struct rpc_conn *c)
{
    (void)c;
    return !caller_is_node(other);
}

static bool caller_is_joiner(const struct rpc_conn *other, const struct rpc_conn *c)
{
    (void)c;
    return CONTAINER_OF(other, struct linkserver_conn, rpc)->is_joiner;
}

static size_t caller_identify(struct rpc_conn *rpc)
{
    struct linkserver_conn *c = CONTAINER_OF(rpc, struct linkserver_conn, rpc);
    X509 *certificate = bytestream_peer_certificate(rpc->io.stream);
    c->is_joiner = !certificate || node_subject_read(certificate, &c->name) < 0;
    X509_free(certificate);
    rpc->caller.role = (enum rpc_role)LINKSERVER_ROLE_JOINER;
    if (!c->is_joiner) {
        rpc->caller.role = (enum rpc_role)ROLE_UNGREETED;
        rpc->caller.node_id = c->name.node_id;
    }
    (void)snprintf(rpc->caller.name, sizeof(rpc->caller.name), "%s",
                   c->is_joiner ? "guest" : c->name.name);
    rpc_conn_limit(rpc, LINKSERVER_JOINERS_MAX, caller_is_joiner);
    return c->is_joiner ? LINKSERVER_JOINER_BODY_MAX
                        : RPC_MESSAGE_SIZE_MAX + RPC_FRAME_PREFIX_SIZE;
}

static void caller_received(struct rpc_conn *rpc)
{
    CONTAINER_OF(rpc, struct linkserver_conn, rpc)->missed_count = 0;
}

static void caller_ping_interval_passed(struct rpc_conn *rpc)
{
    struct linkserver_conn *c = CONTAINER_OF(rpc, struct linkserver_conn, rpc);
    if (++c->missed_count > LINKSERVER_SILENT_PINGS ||
        (++c->ping_count > LINKSERVER_JOINER_PINGS && c->is_joiner))
        rpc_conn_abort(rpc);
    else
        rpc_conn_set_deadline(rpc, caller_server(c)->config.ping_ms);
}

static void caller_closed(struct rpc_conn *c, int rc)
{
    struct linkserver *s = c->list->server;
    log_debug("link: inbound connection closed", LOG_STR("caller", c->caller.name), LOG_RC(rc));
    listener_release(s->listener);
    linkserver_end(s);
}

static const struct rpc_conn_type caller_type = {.size = sizeof(struct linkserver_conn),
                                                 .identify = caller_identify,
                                                 .received = caller_received,
                                                 .expired = caller_ping_interval_passed,
                                                 .closed = caller_closed};

static void linkserver_accepted(int fd, const struct sockaddr_storage *peer, void *arg)
{
    struct linkserver *s = arg;
    struct rpc_conn *c = NULL;
    (void)peer;
    const int rc = rpc_conn_accept(&s->conns, fd, s->config.ping_ms, &c);
    if (rc < 0) {
        log_debug("link: cannot open a connection", LOG_RC(rc));
        listener_release(s->listener);
        return;
    }
    /* A flood never evicts a node. The oldest goes: it has had the most time to authenticate.
     */
    rpc_conn_limit(c, LINKSERVER_UNAUTHENTICATED_MAX, caller_is_unauthenticated);
    (void)rpc_conn_start_tls(c, s->tls);
}

/* ---- The server ----------------------------------------------------------------------- */

static void linkserver_ended(struct message *self, void *owner)
{
    struct linkserver *s = CONTAINER_OF(self, struct linkserver, end);
    (void)owner;
    const struct linkserver_events *events = s->config.events;
    void *arg = s->config.arg;
    free(s->methods);
    free(s);
    events->closed(arg);
}

static void linkserver_end_discarded(struct message *self)
{
    struct linkserver *s = CONTAINER_OF(self, struct linkserver, end);
    free(s->methods);
    free(s);
}

/* Called when a connection or call has ended; the last one completes the close. */
static void linkserver_end(struct linkserver *s)
{
    if (!s->is_closing || !LIST_EMPTY(&s->conns.open) || s->call_count > 0)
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
    s->conns = (struct rpc_conn_list){
        .type = &caller_type, .loop = config->loop, .host = &s->host, .server = s};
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
    LIST_EACH (c, &s->conns.open, entry)
        if (caller_is_node(c) &&
            s->config.events->judge(c->caller.node_id, s->config.arg) != LINKSERVER_WELCOME)
            rpc_conn_abort(c);
}

void linkserver_cut(struct linkserver *s)
{
    rpc_conn_abort_all(&s->conns);
}

void linkserver_close(struct linkserver *s)
{
    listener_close(s->listener);
    linkserver_cut(s);
    s->is_closing = true;
    linkserver_end(s);
}
