/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/core/sip_client.h"

#include "base/net/egress.h"
#include "base/sys/metric.h"
#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "node/sip/core/sip_random.h"
#include "node/sip/transport/sip_connection.h"
#include "node/sip/transport/sip_locator.h"
#include "proto/sip/sip_render.h"
#include "proto/sip/sip_text.h"
#include "proto/sip/sip_txn.h"

enum {
    CALL_UDP_MAX = 1300, /* RFC 3261, 18.1.1 */
    CALL_SIZE_MAX = 2 << 20,
    CALL_CONNECT_MS = 4000,
    CALL_UPGRADE_MS = 1000, /* to connect to a peer that may only have UDP */
    CALL_UDP_ONLY_MS = 600000,
    CALL_UDP_ONLY_MAX = 65536,
};

#define CALL_BRANCH ";rport;branch=" SIP_TXN_COOKIE

struct sip_client {
    struct sip_context *context;
    LIST_HEAD(, sip_client_call) calls; /* all of them */
    struct hashmap branches;            /* calls that await a response */
    struct hashmap udp_only;            /* hops that recently refused TCP */
    uint64_t udp_only_since_ms;
    struct strbuf text;
    struct metric *sent[SIP_MSG_METHODS], *retransmitted, *timeouts, *errors;
};

struct sip_client_call {
    struct sip_connection_waiter waiter;
    struct sip_client *client;
    LIST_ENTRY(sip_client_call) entry;
    sip_client_done_fn done;
    void *arg;
    struct wheel_timer timer;
    struct sip_txn txn;
    enum sip_msg_method method;
    char branch[SIP_RANDOM_TAG_SIZE];

    struct sip_hop flow, hop;
    struct sip_hop *found; /* hops not tried yet */
    size_t found_count;
    struct sip_locator_query *query;
    unsigned status; /* of the last failure, with error */
    const char *error;
    bool is_refused;
    bool has_contact, is_secure, has_flow, is_flow_only, is_located, is_sent, is_upgraded;

    /* Via and Contact depend on the hop, and go between start_line and rest. All point into
     * `text`. */
    struct span start_line, rest, next_uri;
    const char *tls_name, *tls_ca;
    char text[];
};

static void call_try_next(struct sip_client_call *call);

static void call_end_attempt(struct sip_client_call *call)
{
    if (call->is_sent)
        hashmap_remove(&call->client->branches, span_of(call->branch, sizeof(call->branch)));
    call->is_sent = false;
    sip_connection_stop_waiting(&call->waiter);
    wheel_cancel(loop_wheel(call->client->context->loop), &call->timer);
}

void sip_client_cancel(struct sip_client_call *call)
{
    if (!call)
        return;
    call_end_attempt(call);
    sip_locator_cancel(call->query);
    LIST_REMOVE(call, entry);
    free(call->found);
    free(call);
}

static void call_finish(struct sip_client_call *call, const struct sip_msg *response)
{
    const struct sip_client_result result = {.status =
                                                 response ? response->status : call->status,
                                             .response = response,
                                             .error = response ? NULL : call->error,
                                             .hop = call->hop,
                                             .is_refused = !response && call->is_refused};
    const sip_client_done_fn done = call->done;
    void *arg = call->arg;
    if (!response)
        metric_add(call->status == 408 ? call->client->timeouts : call->client->errors, 1);
    sip_client_cancel(call);
    if (done)
        done(&result, arg);
}

/* Continues with the next hop, in a later loop iteration. */
static void call_fail_attempt(struct sip_client_call *call, unsigned status, const char *error)
{
    call_end_attempt(call);
    call->status = status;
    call->error = error;
    call->is_refused = false;
    wheel_set(loop_wheel(call->client->context->loop), &call->timer, 0);
}

/* ---- One attempt ------------------------------------------------------------------------ */

/* Renders the request. The result is valid until the next call. */
static struct span call_render(const struct sip_client_call *call, enum sip_hop_transport over)
{
    struct strbuf *text = &call->client->text;
    const struct sip_transport *transport = call->client->context->transport;
    strbuf_clear(text);
    strbuf_add(text, call->start_line);
    sip_transport_add_via(transport, text, &call->hop, over);
    strbuf_add(text, SPAN(CALL_BRANCH));
    strbuf_add(text, span_of(call->branch, sizeof(call->branch)));
    strbuf_add(text, SPAN("\r\n"));
    if (call->has_contact)
        sip_transport_add_contact(transport, text, &call->hop, call->is_secure);
    strbuf_add(text, call->rest);
    return strbuf_span(text);
}

static struct sip_connection *call_connect(struct sip_client_call *call)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct sip_transport *transport = call->client->context->transport;
    struct sip_connection_peer peer = {call->hop, call->tls_name, call->tls_ca,
                                       CALL_CONNECT_MS};
    struct sip_msg_uri uri = {.host = SPAN("")};
    if (call->hop.connection)
        return sip_connection_find(transport, &call->hop);
    if (call->is_upgraded) {
        peer.hop.transport = SIP_HOP_TCP;
        peer.connect_ms = CALL_UPGRADE_MS;
    }
    if (peer.hop.transport == SIP_HOP_TLS && !peer.tls_name) {
        (void)sip_msg_uri_parse(call->next_uri, &arena, &uri);
        peer.tls_name = arena_text(&arena, uri.host);
    }
    return sip_connection_to(transport, &peer);
}

static bool call_is_udp_only(struct sip_client *client, const struct sip_hop *hop)
{
    const uint64_t now_ms = loop_now_ms(client->context->loop);
    if (now_ms - client->udp_only_since_ms > CALL_UDP_ONLY_MS ||
        hashmap_count(&client->udp_only) > CALL_UDP_ONLY_MAX) {
        hashmap_done(&client->udp_only);
        client->udp_only = (struct hashmap){0};
        client->udp_only_since_ms = now_ms;
    }
    return hashmap_find(&client->udp_only, span_of(hop, sizeof(*hop)));
}

static void call_attempt(struct sip_client_call *call, struct sip_hop hop)
{
    struct sip_client *client = call->client;
    /* A request over a user's own flow goes to a client, not to another system. */
    const char *refusal = call->is_flow_only ? NULL : egress_refusal(EGRESS_ACT);
    call->hop = hop;
    if (refusal) {
        call_fail_attempt(call, 503, refusal);
        return;
    }
    hashmap_set(&client->branches, sip_random_tag(client->context->random, call->branch), call);
    call->is_sent = true;
    struct span bytes = call_render(call, (enum sip_hop_transport)hop.transport);
    call->is_upgraded = hop.transport == SIP_HOP_UDP && bytes.size > CALL_UDP_MAX &&
                        !call_is_udp_only(client, &hop);
    const bool is_reliable = hop.transport != SIP_HOP_UDP || call->is_upgraded;
    call->txn = sip_txn_client(is_reliable, loop_now_ms(client->context->loop));
    wheel_set(loop_wheel(call->client->context->loop), &call->timer, call->txn.due_ms);
    if (!is_reliable) {
        const int rc = sip_transport_send(client->context->transport, &hop, bytes);
        if (rc == ERR_TOO_BIG)
            call_fail_attempt(call, 513, "the request is too large for UDP");
        else if (rc < 0)
            call_fail_attempt(call, 503, "this node has no UDP socket for that address");
        return;
    }
    struct sip_connection *connection = call_connect(call);
    if (call->is_upgraded)
        bytes = call_render(call, SIP_HOP_TCP);
    if (connection)
        sip_connection_write(connection, bytes, &call->waiter);
    else
        call_fail_attempt(call, 503, "limits.connections_max is reached");
}

static void call_connection_lost(struct sip_connection_waiter *waiter, const char *why)
{
    struct sip_client_call *call = CONTAINER_OF(waiter, struct sip_client_call, waiter);
    if (!call->is_upgraded) {
        call_fail_attempt(call, 503, why);
        call->is_refused = strcmp(why, SIP_CONNECTION_REFUSED) == 0;
        return;
    }
    hashmap_set(&call->client->udp_only, span_of(&call->hop, sizeof(call->hop)), call->client);
    call_end_attempt(call);
    call_attempt(call, call->hop);
}

static void call_timer_expired(struct wheel_timer *timer, void *arg)
{
    struct sip_client_call *call = arg;
    const struct sip_context *context = call->client->context;
    (void)timer;
    if (!call->is_sent) {
        call_try_next(call);
        return;
    }
    const enum sip_txn_action action =
        sip_txn_client_step(&call->txn, SIP_TXN_TIMER, loop_now_ms(context->loop));
    if (action == SIP_TXN_TIME_OUT) {
        call_fail_attempt(call, 408, "no response within 32 s");
        return;
    }
    wheel_set(loop_wheel(call->client->context->loop), &call->timer, call->txn.due_ms);
    if (action == SIP_TXN_SEND) {
        metric_add(call->client->retransmitted, 1);
        (void)sip_transport_send(context->transport, &call->hop,
                                 call_render(call, SIP_HOP_UDP));
    }
}

/* ---- Choosing hops ---------------------------------------------------------------------- */

static void call_found(const struct sip_hop *hops, size_t count, void *arg)
{
    struct sip_client_call *call = arg;
    call->query = NULL;
    if (count == 0) {
        call_fail_attempt(call, 503, "DNS has no address for the host");
        return;
    }
    call->found = mem_zeroed(count, sizeof(*hops));
    for (size_t i = count - 1; i > 0; i--)
        call->found[call->found_count++] = hops[i];
    call_attempt(call, hops[0]);
}

static void call_locate(struct sip_client_call *call)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct sip_msg_uri uri;
    struct sip_hop hop;
    const bool is_secure =
        call->is_secure || (call->has_flow && call->flow.transport == SIP_HOP_TLS);
    call->is_located = true;
    if (call->has_flow && call->flow.transport == SIP_HOP_WSS) { /* it accepts no connection */
        call_fail_attempt(call, 503, "the connection was closed");
        return;
    }
    if (sip_msg_uri_parse(call->next_uri, &arena, &uri) < 0 || uri.scheme == SIP_MSG_OTHER) {
        call_fail_attempt(call, 503, "the next hop is not a SIP URI");
        return;
    }
    const bool is_literal = sip_locator_read(&uri, is_secure, &hop);
    if (call->is_flow_only) {
        hop.transport = call->flow.transport;
        if (is_literal && memcmp(hop.address, call->flow.address, sizeof(hop.address)) != 0) {
            call_fail_attempt(call, 503, "the connection was closed");
            return;
        }
        memcpy(hop.address, call->flow.address, sizeof(hop.address));
    }
    if (is_literal || call->is_flow_only)
        call_attempt(call, hop);
    else
        call->query =
            sip_locator_find(call->client->context->locator, &uri, is_secure, call_found, call);
}

static void call_try_next(struct sip_client_call *call)
{
    if (call->found_count > 0)
        call_attempt(call, call->found[--call->found_count]);
    else if (!call->is_located && call->status != 408)
        call_locate(call);
    else
        call_finish(call, NULL);
}

static void call_begin(struct sip_client_call *call)
{
    const bool is_udp = call->flow.transport == SIP_HOP_UDP;
    if (call->rest.size > CALL_SIZE_MAX) {
        call->is_located = true;
        call_fail_attempt(call, 513, "the request is larger than 2 MiB");
    } else if (call->has_flow && (is_udp ? call->is_flow_only
                                         : sip_connection_find(call->client->context->transport,
                                                               &call->flow) != NULL)) {
        call->is_located = is_udp;
        call_attempt(call, call->flow);
    } else {
        call_locate(call);
    }
}

/* ---- Starting a request ----------------------------------------------------------------- */

static void call_add_party(struct strbuf *out, const char *start, struct span uri,
                           struct span tag)
{
    strbuf_add_text(out, start);
    strbuf_add(out, uri);
    strbuf_add_text(out, tag.size ? ">;tag=" : ">");
    strbuf_add(out, tag);
    strbuf_add(out, SPAN("\r\n"));
}

/* Renders the start line and the rest, and returns the URI of the next hop. */
static struct span call_compose(struct sip_client *client, const struct sip_client_request *r)
{
    char tag[SIP_RANDOM_TAG_SIZE];
    struct strbuf *out = &client->text;
    struct span routes = r->route, first = sip_text_next(&routes, ',');
    first = first.size > 2 ? span_of(first.ptr + 1, first.size - 2) : SPAN_NONE;
    const bool is_strict =
        first.ptr && !sip_text_param(first, "lr").ptr; /* RFC 3261, 12.2.1.1 */
    strbuf_clear(out);
    strbuf_add_text(out, sip_msg_method_name(r->method));
    strbuf_add_byte(out, ' ');
    strbuf_add(out, is_strict ? first : r->uri);
    strbuf_add(out, SPAN(" SIP/2.0\r\nMax-Forwards: 70\r\n"));
    if (is_strict)
        strbuf_printf(out, "Route:%.*s%s <%.*s>\r\n", SPAN_ARG(routes), routes.size ? "," : "",
                      SPAN_ARG(r->uri));
    else if (first.ptr)
        strbuf_printf(out, "Route: %.*s\r\n", SPAN_ARG(r->route));
    call_add_party(out, "From: <", r->from,
                   r->from_tag.size ? r->from_tag
                                    : sip_random_tag(client->context->random, tag));
    call_add_party(out, "To: <", r->to.size ? r->to : r->uri, r->to_tag);
    strbuf_add(out, SPAN("Call-ID: "));
    strbuf_add(out,
               r->call_id.size ? r->call_id : sip_random_tag(client->context->random, tag));
    strbuf_add(out, SPAN("\r\nCSeq: "));
    strbuf_add_number(out, r->cseq ? r->cseq : 1);
    strbuf_add_byte(out, ' ');
    strbuf_add_text(out, sip_msg_method_name(r->method));
    strbuf_add(out, SPAN("\r\n"));
    strbuf_add(out, r->headers);
    sip_render_body(out, r->content_type, r->body);
    if (r->next_hop.size > 0)
        return r->next_hop;
    return first.ptr ? first : r->uri;
}

/* Copies text with a NUL to *room, and advances it. */
static struct span call_keep(char **room, struct span text)
{
    const struct span copy = span_of(*room, text.size);
    if (!text.ptr)
        return SPAN_NONE;
    memcpy(*room, text.ptr, text.size);
    (*room)[text.size] = '\0';
    *room += text.size + 1;
    return copy;
}

struct sip_client_call *sip_client_send(struct sip_context *context,
                                        const struct sip_client_request *request,
                                        sip_client_done_fn done, void *arg)
{
    struct sip_client *client = context->client;
    const struct span next_uri = call_compose(client, request);
    const struct span name = span_text(request->tls_name), ca = span_text(request->tls_ca);
    const size_t size = client->text.size + next_uri.size + name.size + ca.size + 4;
    struct sip_client_call *call = mem_resized(NULL, 1, sizeof(*call) + size);
    *call = (struct sip_client_call){
        .waiter.lost = call_connection_lost,
        .client = client,
        .done = done,
        .arg = arg,
        .timer = {.expired = call_timer_expired, .arg = call},
        .method = request->method,
        .flow = request->flow ? *request->flow : (struct sip_hop){.port = 0},
        .hop = request->flow ? *request->flow : (struct sip_hop){.port = 0},
        .has_contact = request->has_contact,
        .is_secure = sip_text_is(span_first(request->uri, 5), "sips:"),
        .has_flow = request->flow != NULL,
        .is_flow_only = request->flow && request->is_flow_only};
    char *buffer = call->text;
    const struct span text = call_keep(&buffer, strbuf_span(&client->text));
    call->start_line = span_first(text, span_index(text, '\n') + 1);
    call->rest = span_from(text, call->start_line.size);
    call->next_uri = call_keep(&buffer, next_uri);
    call->tls_name = call_keep(&buffer, name).ptr;
    call->tls_ca = call_keep(&buffer, ca).ptr;
    LIST_INSERT_HEAD(&client->calls, call, entry);
    metric_add(client->sent[request->method], 1);
    call_begin(call);
    return call;
}

/* ---- Input ------------------------------------------------------------------------------ */

void sip_client_received(struct sip_client *client, const struct sip_msg *response)
{
    if (!span_has_prefix(response->via.branch, SPAN(SIP_TXN_COOKIE)))
        return;
    struct sip_client_call *call = hashmap_find(
        &client->branches, span_from(response->via.branch, strlen(SIP_TXN_COOKIE)));
    const enum sip_txn_event event =
        response->status < 200 ? SIP_TXN_PROVISIONAL : SIP_TXN_FINAL;
    if (!call || call->method != response->method ||
        sip_txn_client_step(&call->txn, event, loop_now_ms(client->context->loop)) !=
            SIP_TXN_DELIVER)
        return;
    if (response->status == 503 && call->found_count > 0)
        call_fail_attempt(call, 503, "the server is unavailable");
    else
        call_finish(call, response);
}

void sip_client_refused(struct sip_client *client, struct span datagram, bool is_closed)
{
    const char *mark = memmem(datagram.ptr, datagram.size, CALL_BRANCH, strlen(CALL_BRANCH));
    if (!mark)
        return;
    const struct span branch =
        span_from(datagram, (size_t)(mark - datagram.ptr) + strlen(CALL_BRANCH));
    struct sip_client_call *call =
        hashmap_find(&client->branches, span_first(branch, SIP_RANDOM_TAG_SIZE));
    if (!call)
        return;
    call_fail_attempt(call, 503, "the destination is unreachable");
    call->is_refused = is_closed;
}

struct sip_client *sip_client_new(struct sip_context *context)
{
    static const char failures[] = "SIP requests of ours that got no response, by cause.";
    struct sip_client *client = mem_zeroed(1, sizeof(*client));
    client->context = context;
    for (int method = SIP_MSG_OPTIONS; method <= SIP_MSG_MESSAGE; method++)
        client->sent[method] =
            metric_counter("sip_requests_sent_total", "SIP requests sent, by method.", "method",
                           sip_msg_method_name((enum sip_msg_method)method));
    client->retransmitted =
        metric_counter("sip_retransmissions_sent_total", "SIP requests sent again over UDP.");
    client->timeouts =
        metric_counter("sip_request_failures_total", failures, "cause", "timeout");
    client->errors =
        metric_counter("sip_request_failures_total", failures, "cause", "transport");
    return client;
}

void sip_client_free(struct sip_client *client)
{
    LIST_EACH_SAFE (call, &client->calls, entry)
        sip_client_cancel(call);
    hashmap_done(&client->branches);
    hashmap_done(&client->udp_only);
    strbuf_done(&client->text);
    free(client);
}
