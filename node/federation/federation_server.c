/* SPDX-License-Identifier: Apache-2.0 */
#include "node/federation/federation_server.h"

#include <unistd.h>

#include "base/net/listener.h"
#include "base/sys/entropy.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/hex.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "cluster/services/config/node_config.h"
#include "node/federation/federation_client.h"
#include "node/federation/federation_input.h"
#include "node/federation/federation_relay.h"
#include "node/federation/federation_stream.h"
#include "proto/auth/dialback_key.h"
#include "proto/xmpp/core/xmpp_ns.h"

enum {
    INCOMING_ID_SIZE = 16,
    INCOMING_ACCEPTS_PER_SECOND = 200,
    INCOMING_REQUESTS_MAX = 10000, /* negotiation elements per stream; bounds our replies */
};

/* A domain that a stream has proved, or is proving by dialback. */
struct incoming_claim {
    struct federation_peer *peer;
    struct span remote, local;
    struct federation_client *verifier;
    bool is_proved, is_by_dialback;
};

struct federation_peer {
    struct federation_stream stream;
    struct federation_server *server;
    LIST_ENTRY(federation_peer) entry;
    struct arena arena;
    struct span from, to; /* from the stream header; empty if absent */
    char id[2 * INCOMING_ID_SIZE];
    struct incoming_claim claims[FEDERATION_SERVER_DOMAINS_MAX];
    size_t claim_count, request_count;
    uint32_t number; /* random; tells streams apart in duplicate detection */
    bool is_authenticated;
};

static void incoming_refuse(struct federation_peer *p, enum stream_error_condition condition,
                            const char *why)
{
    metric_add(p->server->context->refused, 1);
    federation_stream_fail(&p->stream, condition, why);
}

static const char *incoming_certificate_fault(const struct federation_peer *p,
                                              struct span domain)
{
    return federation_tls_fault(&p->server->context->tls, p->stream.socket, domain);
}

/* ---- Domains ---------------------------------------------------------------------------- */

/* How the stream has proved the domain, or NULL. */
static const struct incoming_claim *incoming_proof(const struct federation_peer *p,
                                                   struct span domain)
{
    for (size_t i = 0; i < p->claim_count; i++)
        if (p->claims[i].is_proved && span_equal(p->claims[i].remote, domain))
            return &p->claims[i];
    return NULL;
}

/* Returns NULL after ending the stream. */
static struct incoming_claim *incoming_add_claim(struct federation_peer *p, struct span remote,
                                                 struct span local)
{
    if (p->claim_count == FEDERATION_SERVER_DOMAINS_MAX) {
        incoming_refuse(p, STREAM_ERROR_POLICY_VIOLATION, "too many domains on one stream");
        return NULL;
    }
    p->claims[p->claim_count] = (struct incoming_claim){.peer = p,
                                                        .remote = arena_copy(&p->arena, remote),
                                                        .local = arena_copy(&p->arena, local)};
    return &p->claims[p->claim_count++];
}

static void incoming_accept_claim(struct incoming_claim *claim)
{
    struct federation_peer *p = claim->peer;

    if (!p->is_authenticated)
        metric_add(p->server->context->incoming, 1);
    claim->is_proved = p->is_authenticated = true;
    federation_stream_established(&p->stream);
    log_info("federation: incoming stream authenticated", LOG_SPAN("domain", claim->remote),
             LOG_STR("by", claim->is_by_dialback ? "dialback" : "certificate"));
}

/* ---- SASL and dialback ------------------------------------------------------------------ */

static void incoming_auth(struct federation_peer *p, const struct server_stream_element *e)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    const struct span domain = e->text.size ? e->text : p->from;
    const char *failure = !span_is(e->type, "EXTERNAL") ? "invalid-mechanism"
                          : span_is_none(e->text)       ? "invalid-authzid"
                          : !federation_context_permits(p->server->context, domain) ||
                                  incoming_certificate_fault(p, domain)
                              ? "not-authorized"
                              : NULL;

    if (failure) {
        metric_add(p->server->context->refused, 1);
        strbuf_printf(&out, "<failure xmlns='" XMPP_NS_SASL "'><%s/></failure>", failure);
        federation_stream_write(&p->stream, strbuf_span(&out));
        return;
    }
    struct incoming_claim *claim = incoming_add_claim(p, domain, SPAN(""));
    if (!claim)
        return;
    incoming_accept_claim(claim);
    federation_stream_write(&p->stream, SPAN("<success xmlns='" XMPP_NS_SASL "'/>"));
    federation_stream_restart(&p->stream);
}

/* why: NULL for success. */
static void incoming_answer_claim(struct incoming_claim *claim, const char *why)
{
    struct federation_peer *p = claim->peer;

    federation_stream_send_dialback(
        &p->stream,
        &(struct server_stream_element){.kind = SERVER_STREAM_DIALBACK_RESULT,
                                        .from = claim->local,
                                        .to = claim->remote,
                                        .type = span_text(why ? "invalid" : "valid")});
    if (!why) {
        incoming_accept_claim(claim);
        return;
    }
    metric_add(p->server->context->refused, 1);
    log_warn("federation: refused a domain", LOG_SPAN("domain", claim->remote),
             LOG_STR("why", why));
}

static void incoming_verified(enum federation_client_outcome outcome, const char *why,
                              void *arg)
{
    struct incoming_claim *claim = arg;

    claim->verifier = NULL;
    incoming_answer_claim(claim, outcome == FEDERATION_CLIENT_KEY_VALID ? NULL : why);
}

static void incoming_dialback(struct federation_peer *p, const struct server_stream_element *e)
{
    struct federation_context *context = p->server->context;
    struct incoming_claim *claim = incoming_add_claim(p, e->from, e->to);
    const char *fault = incoming_certificate_fault(p, e->from);

    if (!claim)
        return;
    if (!federation_context_permits(context, e->from)) {
        incoming_answer_claim(claim, "the domain is not permitted");
        return;
    }
    claim->is_by_dialback = fault && context->settings.accepts_dialback;
    if (claim->is_by_dialback)
        claim->verifier = federation_client_start(
            context,
            &(struct federation_client_config){.local = e->to,
                                               .remote = e->from,
                                               .key = e->text,
                                               .stream_id = span_of(p->id, sizeof(p->id)),
                                               .ended = incoming_verified,
                                               .arg = claim});
    if (!claim->verifier) /* XEP-0344: a valid certificate needs no dialback connection */
        incoming_answer_claim(claim, fault);
}

/* Verifies a dialback key as the authoritative server (XEP-0220). A peer may have made it. */
static void incoming_verify(struct federation_peer *p, const struct server_stream_element *e)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    struct dialback_key_input input = {federation_context_secret(p->server->context, &arena),
                                       e->from, e->to, e->id};
    const struct read_peer_list peers = federation_context_peers(p->server->context, &arena);
    bool is_valid = false;

    for (size_t i = 0; e->id.size && !is_valid && i <= peers.count; i++) {
        if (i > 0) {
            const ProtobufCBinaryData secret =
                read_peer_federation_policy(peers.rows[i - 1])->dialback_secret;
            input.secret = span_of(secret.data, secret.len);
        }
        is_valid = input.secret.size && dialback_key_matches(&input, e->text);
    }

    federation_stream_send_dialback(
        &p->stream,
        &(struct server_stream_element){.kind = SERVER_STREAM_DIALBACK_VERIFY,
                                        .from = e->to,
                                        .to = e->from,
                                        .id = e->id,
                                        .type = span_text(is_valid ? "valid" : "invalid")});
}

/* ---- The stream ------------------------------------------------------------------------- */

static void incoming_opened(struct federation_stream *s, const struct server_stream_element *h)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    struct federation_peer *p = CONTAINER_OF(s, struct federation_peer, stream);
    unsigned char id[INCOMING_ID_SIZE];
    unsigned features = SERVER_STREAM_HAS_DIALBACK;

    p->from = arena_copy(&p->arena, h->from.size ? h->from : SPAN(""));
    p->to = arena_copy(&p->arena, h->to.size ? h->to : SPAN(""));
    entropy_fill(id, sizeof(id));
    federation_stream_send_header(
        s, &(struct server_stream_element){
               .from = h->to, .to = h->from, .id = hex_write(span_of(id, sizeof(id)), p->id)});
    if (!federation_context_serves(s->context, h->to)) {
        incoming_refuse(p, STREAM_ERROR_HOST_UNKNOWN, "this server does not serve that domain");
        return;
    }
    if (h->from.size && !federation_context_permits(s->context, h->from)) {
        incoming_refuse(p, STREAM_ERROR_POLICY_VIOLATION, "the domain is not permitted");
        return;
    }
    if (!federation_stream_is_secure(s))
        features = SERVER_STREAM_HAS_STARTTLS;
    else if (p->is_authenticated)
        features = 0;
    else if (!incoming_certificate_fault(p, p->from))
        features |= SERVER_STREAM_HAS_EXTERNAL;
    server_stream_write_features(&out, features);
    federation_stream_write(s, strbuf_span(&out));
}

static void incoming_take(const struct federation_peer *p, struct federation_input *in)
{
    const struct incoming_claim *proof = incoming_proof(p, in->from.domain);

    metric_add(in->context->received, 1);
    in->stanza.from = address_full(&in->from);
    in->stanza.to = address_full(&in->to);
    if (!federation_relay_pass(in, !proof || proof->is_by_dialback))
        federation_input_take(in);
}

static void incoming_stanza(struct federation_peer *p, const struct xml_reader_event *event)
{
    struct federation_input in = {.context = p->server->context,
                                  .inbox = p->server->inbox,
                                  .arena = event->arena,
                                  .origin.stream = p->number};
    enum stanza_error_condition condition = STANZA_ERROR_BAD_REQUEST;
    const int rc = server_stream_adopt(event->node)
                       ? stanza_parse(event->node, &in.stanza, &condition)
                       : STANZA_FOREIGN;

    if (rc == STANZA_FOREIGN)
        incoming_refuse(p, STREAM_ERROR_UNSUPPORTED_STANZA_TYPE, NULL);
    else if (!p->is_authenticated)
        incoming_refuse(p, STREAM_ERROR_NOT_AUTHORIZED, "a stanza came before authentication");
    else if (span_is_none(in.stanza.from) || span_is_none(in.stanza.to) ||
             address_parse_in(in.stanza.from, in.arena, &in.from) < 0 ||
             address_parse_in(in.stanza.to, in.arena, &in.to) < 0)
        incoming_refuse(p, STREAM_ERROR_IMPROPER_ADDRESSING, NULL);
    else if (!incoming_proof(p, in.from.domain))
        incoming_refuse(p, STREAM_ERROR_INVALID_FROM,
                        "the stream has not proved the sender's domain");
    else if (!federation_context_serves(in.context, in.to.domain))
        incoming_refuse(p, STREAM_ERROR_HOST_UNKNOWN, "this server does not serve that domain");
    else if (rc == STANZA_INVALID)
        federation_input_refuse(&in, condition);
    else
        incoming_take(p, &in);
}

static void incoming_element(struct federation_stream *s, const struct server_stream_element *e,
                             const struct xml_reader_event *event)
{
    struct federation_peer *p = CONTAINER_OF(s, struct federation_peer, stream);
    const bool is_secure = federation_stream_is_secure(s);
    const bool is_dialback = e->kind >= SERVER_STREAM_DIALBACK_RESULT && span_is_none(e->type);

    if (e->kind == SERVER_STREAM_OTHER) {
        incoming_stanza(p, event);
    } else if (++p->request_count > INCOMING_REQUESTS_MAX) {
        incoming_refuse(p, STREAM_ERROR_POLICY_VIOLATION, "too many negotiation requests");
    } else if (!is_secure && e->kind == SERVER_STREAM_STARTTLS) {
        federation_stream_write(s, SPAN("<proceed xmlns='" XMPP_NS_TLS "'/>"));
        federation_stream_restart(s);
        federation_tls_accept(&s->context->tls, s->socket, p->to);
    } else if (!is_secure) {
        incoming_refuse(p, STREAM_ERROR_POLICY_VIOLATION, "TLS is required");
    } else if (e->kind == SERVER_STREAM_AUTH && !p->is_authenticated) {
        incoming_auth(p, e);
    } else if (!is_dialback) {
        incoming_refuse(p, STREAM_ERROR_UNSUPPORTED_STANZA_TYPE, NULL);
    } else if (span_is_none(e->from) || !federation_context_serves(s->context, e->to)) {
        incoming_refuse(p, STREAM_ERROR_IMPROPER_ADDRESSING, NULL);
    } else if (e->kind == SERVER_STREAM_DIALBACK_RESULT) {
        incoming_dialback(p, e);
    } else {
        incoming_verify(p, e);
    }
}

static void incoming_idle(struct federation_stream *s)
{
    const struct federation_peer *p = CONTAINER_OF(s, struct federation_peer, stream);

    federation_inbox_flush(p->server->inbox);
    if (p->is_authenticated && federation_inbox_is_full(p->server->inbox))
        federation_stream_hold(s, true);
}

static void incoming_closed(struct federation_stream *s)
{
    struct federation_peer *p = CONTAINER_OF(s, struct federation_peer, stream);

    if (s->why.size && p->from.size)
        log_info("federation: incoming stream ended", LOG_SPAN("domain", p->from),
                 LOG_STR("why", s->why.data));
    if (p->is_authenticated)
        metric_add(s->context->incoming, -1);
    for (size_t i = 0; i < p->claim_count; i++)
        federation_client_close(p->claims[i].verifier);
    LIST_REMOVE(p, entry);
    p->server->count--;
    federation_stream_done(s);
    arena_done(&p->arena);
    free(p);
}

/* ---- Ports ------------------------------------------------------------------------------ */

static void incoming_accepted(int fd, const struct sockaddr_storage *address, void *arg)
{
    static const struct federation_stream_events events = {.opened = incoming_opened,
                                                           .element = incoming_element,
                                                           .idle = incoming_idle,
                                                           .closed = incoming_closed};
    const struct federation_port *port = arg;
    struct federation_server *server = port->server;
    (void)address;

    if (server->count == FEDERATION_SERVER_STREAMS_MAX) {
        metric_add(server->context->refused, 1);
        (void)close(fd);
        return;
    }
    struct federation_peer *p = mem_zeroed(1, sizeof(*p));
    if (federation_stream_open(&p->stream, server->context, &events, fd) < 0) {
        free(p);
        return;
    }
    p->server = server;
    entropy_fill(&p->number, sizeof(p->number));
    LIST_INSERT_HEAD(&server->peers, p, entry);
    server->count++;
    if (port->is_direct_tls)
        federation_tls_accept(&server->context->tls, p->stream.socket, SPAN_NONE);
}

static void incoming_listen(struct federation_server *server,
                            const struct node_config_listener *where, bool is_direct_tls)
{
    const struct listener_limits limits = {.accepts_per_second = INCOMING_ACCEPTS_PER_SECOND};
    struct federation_port *port = &server->ports[is_direct_tls];

    if (port->listener || !where->is_enabled)
        return;
    port->server = server;
    port->is_direct_tls = is_direct_tls;
    int rc = listener_probe(where->bind, (uint16_t)where->port);
    if (rc == 0)
        rc = listener_open(server->context->loop, where->bind, (uint16_t)where->port, &limits,
                           incoming_accepted, port, &port->listener);
    if (rc < 0 && !port->has_warned)
        log_warn("federation: cannot open the port, trying again",
                 LOG_STR("address", where->address), LOG_U64("port", where->port), LOG_RC(rc));
    port->has_warned = rc < 0;
}

static bool incoming_is_permitted(const struct federation_peer *p)
{
    const struct federation_context *context = p->server->context;

    for (size_t i = 0; i < p->claim_count; i++) {
        const struct incoming_claim *claim = &p->claims[i];
        if (claim->is_proved &&
            (!federation_context_permits(context, claim->remote) ||
             (claim->is_by_dialback && !context->settings.accepts_dialback)))
            return false;
    }
    return true;
}

void federation_server_refresh(struct federation_server *server, const struct node_config *node)
{
    incoming_listen(server, &node->listeners.federation, false);
    incoming_listen(server, &node->listeners.federation_tls, true);
    LIST_EACH (p, &server->peers, entry)
        if (!incoming_is_permitted(p))
            federation_stream_fail(&p->stream, STREAM_ERROR_POLICY_VIOLATION,
                                   "the domain is no longer permitted");
}

void federation_server_stop(struct federation_server *server)
{
    listener_close(STEAL(server->ports[0].listener));
    listener_close(STEAL(server->ports[1].listener));
    LIST_EACH (p, &server->peers, entry)
        federation_stream_fail(&p->stream, STREAM_ERROR_SYSTEM_SHUTDOWN, NULL);
}

void federation_server_resume(void *server)
{
    LIST_EACH (p, &((struct federation_server *)server)->peers, entry)
        if (p->stream.is_held)
            federation_stream_hold(&p->stream, false);
}
