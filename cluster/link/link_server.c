/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/link/link_server.h"

#include <openssl/x509.h>
#include <stdio.h>

#include "base/net/listener.h"
#include "base/net/tls_psk.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "cluster/link/node_client.h"
#include "cluster/link/rpc_conn.h"
#include "proto/http/h2_client.h"
#include "proto/rpc/rpc_call.h"
#include "proto/rpc/rpc_message.h"

enum { LINK_SERVER_REMOVED_MAX = 8 }; /* removed callers that are remembered */

struct refused_caller {
    char text[NODE_SUBJECT_NAME_SIZE + 64]; /* "NAME at ADDRESS" */
    uint64_t at_ms;                         /* when it was last refused */
    bool is_repeated;
};

struct link_server {
    struct link_server_config config;
    struct tls_context *tls;
    struct listener *listener;
    uint16_t port;
    struct rpc_method *methods; /* own_methods, then those of config.table */
    struct rpc_table table;
    struct rpc_host host;
    struct rpc_conn_list conns;
    size_t call_count;
    bool is_closing;
    struct message end;
    struct refused_caller duplicate, removed[LINK_SERVER_REMOVED_MAX];
};

struct link_server_conn {
    struct rpc_conn rpc; /* caller.node_id is 0 without a node certificate */
    struct node_subject name;
    uint64_t epoch, nonce; /* of its Hello */
    uint64_t place; /* hash of where it runs: its source address, and those in its Hello */
    uint64_t received_ms; /* of the last input */
    uint64_t redialed_ms; /* when a caller from another place first asked to replace it; or 0 */
    uint32_t ping_count;  /* ping intervals since the connection was accepted */
    uint32_t missed_count; /* ping intervals since the last input */
    bool is_joiner, is_carrying;
};

/* ---- Greet and Carry ------------------------------------------------------------------ */

static struct link_server *caller_server(const struct link_server_conn *c)
{
    return c->rpc.list->server;
}

static bool caller_is_node(const struct rpc_conn *c)
{
    return c->caller.role == (enum rpc_role)LINK_SERVER_ROLE_NODE;
}

/* The node's open connection, other than `but`. */
static struct link_server_conn *caller_of_node(const struct link_server *s, uint64_t node_id,
                                               const struct rpc_conn *but)
{
    struct rpc_conn *c = LIST_FIRST(&s->conns.open);
    while (c && (c == but || c->caller.node_id != node_id || !caller_is_node(c) ||
                 rpc_conn_is_closing(c)))
        c = LIST_NEXT(c, entry);
    return CONTAINER_OF_OR_NULL(c, struct link_server_conn, rpc);
}

static const struct {
    enum rpc_status status;
    const char *why;
} refusals[] = {
    [LINK_SERVER_REMOVED] = {RPC_STATUS_PERMISSION_DENIED, LINK_HELLO_REMOVED},
    [LINK_SERVER_UNDECIDED] = {RPC_STATUS_UNAVAILABLE, "is being removed"},
    [LINK_SERVER_LOST] = {RPC_STATUS_ABORTED, "was removed by a lost-majority recovery"},
    [LINK_SERVER_REPLACED] = {RPC_STATUS_DATA_LOSS, "must join again under another id"},
    [LINK_SERVER_REPLACEABLE] = {RPC_STATUS_UNAVAILABLE,
                                 "has not stated what it has committed"},
    [LINK_SERVER_DIVERGED] = {RPC_STATUS_PERMISSION_DENIED, LINK_HELLO_DIVERGED},
};

static const char *refused_text(const struct link_server *s, const struct refused_caller *r)
{
    return loop_now_ms(s->config.loop) - r->at_ms < LINK_SERVER_REFUSED_MS ? r->text : "";
}

/* Records a refusal in the caller's slot, or else in the oldest. Returns false if it repeats a
 * recent one. */
static bool refused_note(const struct link_server *s, struct refused_caller *slots,
                         size_t count, const char *name, const char *address)
{
    struct refused_caller now = {.at_ms = loop_now_ms(s->config.loop)}, *slot = slots;
    (void)snprintf(now.text, sizeof(now.text), "%s at %.45s", name, address);
    for (size_t i = 0; i < count && !now.is_repeated; i++) {
        now.is_repeated = strcmp(refused_text(s, &slots[i]), now.text) == 0;
        if (now.is_repeated || slots[i].at_ms < slot->at_ms)
            slot = &slots[i];
    }
    *slot = now;
    return !now.is_repeated;
}

static void caller_refuse_former_member(struct rpc_call *call, enum link_server_verdict verdict,
                                        const char *address)
{
    const struct link_server_conn *c = call->caller.line;
    struct link_server *s = caller_server(c);
    if (verdict == LINK_SERVER_REPLACEABLE)
        verdict = s->config.events->compare(RPC_CALL_REQUEST(call, Link__Hello), s->config.arg);
    if ((verdict == LINK_SERVER_REMOVED || verdict == LINK_SERVER_LOST) &&
        refused_note(s, s->removed, COUNT_OF(s->removed), c->name.name, address))
        log_warn("cluster: refused a removed node", LOG_STR("peer", c->name.name),
                 LOG_STR("address", address));
    rpc_call_fail(call, refusals[verdict].status, NULL, "%s %s", c->name.name,
                  refusals[verdict].why);
}

static void caller_refuse_duplicate(struct rpc_call *call, const char *name,
                                    const char *address)
{
    const struct link_server_conn *c = call->caller.line;
    struct link_server *s = caller_server(c);
    if (refused_note(s, &s->duplicate, 1, name, address))
        log_error("cluster: refused a duplicate of a running node", LOG_STR("peer", name),
                  LOG_STR("address", address));
    rpc_call_fail(call, RPC_STATUS_ALREADY_EXISTS, NULL,
                  "%s is already running at another address", name);
}

static bool caller_is_running(const struct link_server_conn *c)
{
    return c &&
           loop_now_ms(caller_server(c)->config.loop) - c->received_ms < LINK_SERVER_RUNNING_MS;
}

bool link_server_refuse_duplicate(struct rpc_call *call, uint64_t node_id, const char *address)
{
    const struct link_server_conn *c = call->caller.line;
    const struct link_server_conn *other = caller_of_node(caller_server(c), node_id, &c->rpc);
    const bool is_duplicate = caller_is_running(other);
    if (is_duplicate)
        caller_refuse_duplicate(call, other->name.name, address);
    return is_duplicate;
}

bool link_server_requires_secret(struct rpc_call *call)
{
    const struct link_server_conn *c = call->caller.line;
    const bool is_proven = tls_psk_is_proven(bytestream_tls(c->rpc.io.stream));
    if (!is_proven)
        rpc_call_fail(call, RPC_STATUS_UNAUTHENTICATED, NULL,
                      "this needs the formation secret");
    return is_proven;
}

const char *link_server_duplicate(const struct link_server *s)
{
    return refused_text(s, &s->duplicate);
}

const char *link_server_removed(const struct link_server *s)
{
    for (size_t i = 0; i < COUNT_OF(s->removed); i++)
        if (s->removed[i].is_repeated && refused_text(s, &s->removed[i])[0])
            return s->removed[i].text;
    return "";
}

/* Two processes cannot listen at one place, so a caller from the same place has restarted. */
static uint64_t caller_place(const struct link_server_conn *c, const Link__Hello *hello)
{
    uint64_t place = hashmap_hash(span_text(c->rpc.caller.address)) + hello->port;
    for (size_t i = 0; i < hello->n_addresses; i++)
        place += hashmap_hash(span_text(hello->addresses[i]));
    return place;
}

/* A copy of a running machine has valid nonces too. But after a true redial the former
 * connection falls silent. Returns false once it has not. */
static bool caller_may_fall_silent(struct link_server_conn *other)
{
    if (other->redialed_ms == 0)
        other->redialed_ms = loop_now_ms(caller_server(other)->config.loop);
    return other->received_ms < other->redialed_ms + LINK_SERVER_RUNNING_MS;
}

/* Whether to accept the node's Hello. If not, the call has failed. */
static bool caller_admits(struct link_server_conn *c, struct rpc_call *call,
                          const Link__Hello *hello, int *ret_version)
{
    const struct link_server_config *config = &caller_server(c)->config;
    CLEANUP(strbuf_done) struct strbuf why = {0};
    const int version = link_hello_check(config->self, &c->name, hello, &why);
    const enum link_server_verdict verdict =
        version > 0 ? config->events->judge(hello->node_id, config->arg) : LINK_SERVER_WELCOME;
    struct link_server_conn *other = caller_of_node(caller_server(c), hello->node_id, &c->rpc);
    const bool is_redial =
        other && other->nonce != 0 &&
        (other->nonce == hello->former_nonce || other->nonce == hello->nonce);
    /* A connection's epoch is 0 if its node had just started, so the first one wins a tie. */
    const bool is_second = other && !is_redial && other->epoch >= hello->epoch &&
                           other->place != caller_place(c, hello);
    const bool is_contested =
        is_redial && caller_is_running(other) && other->place != caller_place(c, hello);
    const char *address = hello->n_addresses ? hello->addresses[0] : "";
    if (version < 0)
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, NULL, "%s", why.data);
    else if (verdict != LINK_SERVER_WELCOME)
        caller_refuse_former_member(call, verdict, address);
    else if (is_contested && !hello->is_duplicate && caller_may_fall_silent(other))
        rpc_call_fail(call, RPC_STATUS_UNAVAILABLE, NULL, "%s still has its former connection",
                      c->name.name);
    else if (hello->is_duplicate || is_contested || (is_second && caller_is_running(other)))
        caller_refuse_duplicate(call, c->name.name, address);
    else if (other && (is_second || other->epoch > hello->epoch) &&
             other->missed_count < LINK_SERVER_DOUBTFUL_PINGS)
        rpc_call_fail(call, RPC_STATUS_PERMISSION_DENIED, NULL,
                      "%s is already connected with a newer epoch", c->name.name);
    else
        *ret_version = version;
    return version > 0 && *ret_version > 0;
}

static void method_hello(struct rpc_call *call, const ProtobufCMessage *request)
{
    (void)request;
    struct link_server_conn *c = call->caller.line;
    const struct link_server_config *config = &caller_server(c)->config;
    const Link__Hello *hello = RPC_CALL_REQUEST(call, Link__Hello);
    int version = 0;
    if (!caller_admits(c, call, hello, &version))
        return;
    struct link_server_conn *other = caller_of_node(caller_server(c), hello->node_id, &c->rpc);
    if (other)
        rpc_conn_abort(&other->rpc);
    c->epoch = hello->epoch;
    c->nonce = hello->nonce;
    c->place = caller_place(c, hello);
    c->rpc.caller.role = (enum rpc_role)LINK_SERVER_ROLE_NODE;
    Link__Welcome welcome = LINK__WELCOME__INIT;
    welcome.version = (uint32_t)version;
    welcome.epoch = config->self->epoch;
    welcome.product = UNCONST(config->self->product);
    config->events->accepted(hello, c->rpc.caller.address, config->arg);
    rpc_call_finish(call, &welcome.base);
}

static void carry_gone(struct rpc_call *call)
{
    rpc_call_finish(call, NULL);
}

static void method_carry(struct rpc_call *call, const ProtobufCMessage *request)
{
    struct link_server_conn *c = call->caller.line;
    (void)request;
    if (c->is_carrying) { /* each stream can buffer a large incomplete message */
        rpc_call_fail(call, RPC_STATUS_ALREADY_EXISTS, NULL,
                      "only one Carry call is allowed per connection");
        return;
    }
    c->is_carrying = true;
    http_msg_widen(call->exchange, H2_CLIENT_WINDOW); /* for a distant member that catches up */
    call->user = c; /* the call ends before its connection does */
    call->gone = carry_gone;
}

static void method_carry_received(struct rpc_call *call, struct span batch)
{
    const struct link_server_conn *c = call->caller.line;
    const struct link_server_config *config = &caller_server(c)->config;
    if (span_is_none(batch)) {
        const Link__CarryResponse response = LINK__CARRY_RESPONSE__INIT;
        rpc_call_finish(call, &response.base);
        return;
    }
    struct cursor in = cursor_of(batch.ptr, batch.size);
    enum link_batch_channel channel;
    struct span message;
    int rc = 0;
    while (!rpc_conn_is_closing(&c->rpc) &&
           (rc = link_batch_next(&in, &channel, &message)) == 1)
        config->events->received(call->caller.node_id, channel, message, config->arg);
    if (rc < 0)
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL, "malformed Batch");
}

static const struct rpc_method own_methods[] = {
    {.path = "/presenced.link.v1.LinkService/Greet",
     .in = &link__hello__descriptor,
     .out = &link__welcome__descriptor,
     .role = (enum rpc_role)LINK_SERVER_ROLE_UNGREETED,
     .handle = method_hello},
    {.path = "/presenced.link.v1.LinkService/Carry",
     .in = &link__batch__descriptor,
     .out = &link__carry_response__descriptor,
     .kind = RPC_KIND_CLIENT_STREAM,
     .role = (enum rpc_role)LINK_SERVER_ROLE_NODE,
     .handle = method_carry,
     .received = method_carry_received,
     .message_max = LINK_BATCH_SIZE_MAX},
};
enum { OWN_METHODS = COUNT_OF(own_methods) };

/* ---- Calls ---------------------------------------------------------------------------- */

static void link_server_end(struct link_server *s);

static void link_server_deadline_passed(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    rpc_call_expire(arg);
}

static void link_server_call_began(struct rpc_call *call, void *arg)
{
    struct link_server *s = arg;
    struct wheel_timer *deadline = arena_zeroed(&call->arena, sizeof(*deadline));
    *deadline = (struct wheel_timer){.expired = link_server_deadline_passed, .arg = call};
    call->host_data = deadline;
    s->call_count++;
    if (call->timeout_ms)
        loop_timer_after(s->config.loop, deadline, call->timeout_ms);
}

static void link_server_call_ended(struct rpc_call *call, enum rpc_status status, void *arg)
{
    struct link_server *s = arg;
    (void)status;
    wheel_cancel(loop_wheel(s->config.loop), call->host_data);
    if (call->method->handle == method_carry && call->user)
        ((struct link_server_conn *)call->user)->is_carrying = false;
    s->call_count--;
    link_server_end(s);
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
    return CONTAINER_OF(other, struct link_server_conn, rpc)->is_joiner;
}

static size_t caller_identify(struct rpc_conn *rpc)
{
    struct link_server_conn *c = CONTAINER_OF(rpc, struct link_server_conn, rpc);
    X509 *certificate = bytestream_peer_certificate(rpc->io.stream);
    c->is_joiner = !certificate || node_subject_read(certificate, &c->name) < 0;
    X509_free(certificate);
    rpc->caller.role = (enum rpc_role)LINK_SERVER_ROLE_JOINER;
    if (!c->is_joiner) {
        rpc->caller.role = (enum rpc_role)LINK_SERVER_ROLE_UNGREETED;
        rpc->caller.node_id = c->name.node_id;
    }
    (void)snprintf(rpc->caller.name, sizeof(rpc->caller.name), "%s",
                   c->is_joiner ? "guest" : c->name.name);
    rpc_conn_limit(rpc, LINK_SERVER_JOINERS_MAX, caller_is_joiner);
    return c->is_joiner ? LINK_SERVER_JOINER_BODY_MAX
                        : RPC_MESSAGE_SIZE_MAX + RPC_FRAME_PREFIX_SIZE;
}

static void caller_received(struct rpc_conn *rpc)
{
    struct link_server_conn *c = CONTAINER_OF(rpc, struct link_server_conn, rpc);
    c->missed_count = 0;
    c->received_ms = loop_now_ms(caller_server(c)->config.loop);
}

static void caller_ping_interval_passed(struct rpc_conn *rpc)
{
    struct link_server_conn *c = CONTAINER_OF(rpc, struct link_server_conn, rpc);
    if (++c->missed_count > LINK_SERVER_SILENT_PINGS ||
        (++c->ping_count > LINK_SERVER_JOINER_PINGS && c->is_joiner))
        rpc_conn_abort(rpc);
    else
        rpc_conn_set_deadline(rpc, caller_server(c)->config.ping_ms);
}

static void caller_closed(struct rpc_conn *c, int rc)
{
    struct link_server *s = c->list->server;
    log_debug("link: inbound connection closed", LOG_STR("caller", c->caller.name), LOG_RC(rc));
    listener_release(s->listener);
    link_server_end(s);
}

static const struct rpc_conn_type caller_type = {.size = sizeof(struct link_server_conn),
                                                 .offset =
                                                     offsetof(struct link_server_conn, rpc),
                                                 .identify = caller_identify,
                                                 .received = caller_received,
                                                 .expired = caller_ping_interval_passed,
                                                 .closed = caller_closed};

static void link_server_accepted(int fd, const struct sockaddr_storage *peer, void *arg)
{
    struct link_server *s = arg;
    struct rpc_conn *c = NULL;
    const int rc = rpc_conn_accept(&s->conns, fd, s->config.ping_ms, &c);
    if (rc < 0) {
        log_debug("link: cannot open a connection", LOG_RC(rc));
        listener_release(s->listener);
        return;
    }
    (void)uv_ip_name((const struct sockaddr *)peer, c->caller.address,
                     sizeof(c->caller.address));
    /* A flood never evicts a node. The oldest goes: it has had the most time to authenticate.
     */
    rpc_conn_limit(c, LINK_SERVER_UNAUTHENTICATED_MAX, caller_is_unauthenticated);
    (void)rpc_conn_start_tls(c, s->tls);
}

/* ---- The server ----------------------------------------------------------------------- */

static void link_server_ended(struct message *self, void *owner)
{
    struct link_server *s = CONTAINER_OF(self, struct link_server, end);
    (void)owner;
    const struct link_server_events *events = s->config.events;
    void *arg = s->config.arg;
    free(s->methods);
    free(s);
    events->closed(arg);
}

static void link_server_end_discarded(struct message *self)
{
    struct link_server *s = CONTAINER_OF(self, struct link_server, end);
    free(s->methods);
    free(s);
}

/* Called when a connection or call has ended; the last one completes the close. */
static void link_server_end(struct link_server *s)
{
    if (!s->is_closing || !LIST_EMPTY(&s->conns.open) || s->call_count > 0)
        return;
    s->is_closing = false; /* once */
    s->end =
        (struct message){.deliver = link_server_ended, .discard = link_server_end_discarded};
    loop_later(s->config.loop, &s->end);
}

int link_server_open(const struct link_server_config *config, struct link_server **ret_server)
{
    const struct listener_limits limits = {.connections_max = LINK_SERVER_CONNECTIONS_MAX,
                                           .budget = FD_BUDGET_NODE,
                                           .accepts_per_second = LINK_SERVER_ACCEPTS_MAX};
    CLEANUP(mem_release) struct link_server *s = mem_zeroed(1, sizeof(*s));
    s->config = *config;
    if (!s->config.ping_ms)
        s->config.ping_ms = NODE_CLIENT_PING_MS;
    const int rc = listener_open(config->loop, config->address, config->port, &limits,
                                 link_server_accepted, s, &s->listener);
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
                                .began = link_server_call_began,
                                .ended = link_server_call_ended,
                                .arg = s};
    s->conns = (struct rpc_conn_list){
        .type = &caller_type, .loop = config->loop, .host = &s->host, .server = s};
    *ret_server = STEAL(s);
    return 0;
}

void link_server_set_tls(struct link_server *s, struct tls_context *tls)
{
    s->tls = tls;
}

uint16_t link_server_port(const struct link_server *s)
{
    return s->port;
}

bool link_server_is_called_by(const struct link_server *s, uint64_t node_id)
{
    return caller_of_node(s, node_id, NULL) != NULL;
}

void link_server_review(struct link_server *s)
{
    LIST_EACH (c, &s->conns.open, entry)
        if (caller_is_node(c) &&
            s->config.events->judge(c->caller.node_id, s->config.arg) != LINK_SERVER_WELCOME)
            rpc_conn_abort(c);
}

void link_server_cut(struct link_server *s)
{
    rpc_conn_abort_all(&s->conns);
}

void link_server_close(struct link_server *s)
{
    listener_close(s->listener);
    link_server_cut(s);
    s->is_closing = true;
    link_server_end(s);
}
