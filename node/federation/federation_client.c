/* SPDX-License-Identifier: Apache-2.0 */
#include "node/federation/federation_client.h"

#include "base/net/bytestream.h"
#include "base/net/dial.h"
#include "base/sys/metric.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "node/federation/federation_resolver.h"
#include "node/federation/federation_stream.h"
#include "proto/auth/dialback_key.h"
#include "proto/xmpp/core/xmpp_ns.h"

enum { S2S_CONNECT_MS = 5000 };

enum s2s_step {
    S2S_AWAITS_FEATURES,
    S2S_AWAITS_PROCEED,
    S2S_AWAITS_SASL,
    S2S_AWAITS_LAST_FEATURES,
    S2S_AWAITS_DIALBACK,
    S2S_AWAITS_VERIFY,
    S2S_READY,
    S2S_KEY_VALID,
};

struct federation_client {
    struct federation_stream stream;
    struct federation_context *context;
    struct federation_client_config config; /* its strings are in the arena */
    struct arena arena;
    struct federation_lookup *lookup;
    struct dial *dial;
    struct federation_targets targets;
    size_t tried;
    struct strbuf why;
    enum s2s_step step;
    struct span stream_id;
    const char *authentication;
    bool is_abandoned, has_negotiated, is_certificate_refused;
};

static void s2s_try_next(struct federation_client *c);

static void s2s_free(struct federation_client *c)
{
    federation_resolver_cancel(c->lookup);
    dial_cancel(c->dial);
    strbuf_done(&c->why);
    arena_done(&c->arena);
    free(c);
}

static void s2s_finish(struct federation_client *c, enum federation_client_outcome outcome)
{
    if (!c->is_abandoned)
        c->config.ended(outcome, c->why.size ? c->why.data : "", c->config.arg);
    s2s_free(c);
}

/* ---- Negotiation ------------------------------------------------------------------------ */

static void s2s_send_header(struct federation_client *c, enum s2s_step step)
{
    c->step = step;
    federation_stream_send_header(
        &c->stream,
        &(struct server_stream_element){.from = c->config.local, .to = c->config.remote});
}

static void s2s_start_tls(struct federation_client *c)
{
    federation_tls_connect(&c->context->tls, c->stream.socket, c->config.local,
                           c->config.remote);
}

static void s2s_become_ready(struct federation_client *c)
{
    c->step = S2S_READY;
    metric_add(c->context->outgoing, 1);
    federation_stream_established(&c->stream);
    c->config.ready(c->authentication, c->config.arg);
}

static void s2s_send_dialback(struct federation_client *c)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    char key[DIALBACK_KEY_SIZE];
    struct server_stream_element e = {.kind = SERVER_STREAM_DIALBACK_VERIFY,
                                      .from = c->config.local,
                                      .to = c->config.remote,
                                      .id = c->config.stream_id,
                                      .text = c->config.key};

    c->step = S2S_AWAITS_VERIFY;
    if (span_is_none(c->config.key)) {
        const struct dialback_key_input input = {federation_context_secret(c->context, &arena),
                                                 e.to, e.from, c->stream_id};
        c->step = S2S_AWAITS_DIALBACK;
        e.kind = SERVER_STREAM_DIALBACK_RESULT;
        e.text = dialback_key_make(&input, key);
    }
    federation_stream_send_dialback(&c->stream, &e);
}

static void s2s_authenticate(struct federation_client *c, unsigned features)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    const char *fault =
        federation_tls_fault(&c->context->tls, c->stream.socket, c->config.remote);

    c->authentication = fault ? "dialback" : "certificate";
    if (fault && !c->context->settings.accepts_dialback) {
        strbuf_printf(&out, "the server's certificate is not valid: %s", fault);
        federation_stream_fail(&c->stream, STREAM_ERROR_NOT_AUTHORIZED, out.data);
    } else if (span_is_none(c->config.key) && (features & SERVER_STREAM_HAS_EXTERNAL)) {
        c->step = S2S_AWAITS_SASL;
        server_stream_write_auth(&out, c->config.local);
        federation_stream_write(&c->stream, strbuf_span(&out));
    } else if (!span_is_none(c->config.key) || (features & SERVER_STREAM_HAS_DIALBACK)) {
        s2s_send_dialback(c);
    } else {
        federation_stream_fail(&c->stream, STREAM_ERROR_UNSUPPORTED_FEATURE,
                               "the server offers neither SASL EXTERNAL nor dialback; it may "
                               "not trust our certificate");
    }
}

static void s2s_take_features(struct federation_client *c, unsigned features)
{
    if (federation_stream_is_secure(&c->stream)) {
        s2s_authenticate(c, features);
    } else if (features & SERVER_STREAM_HAS_STARTTLS) {
        c->step = S2S_AWAITS_PROCEED;
        federation_stream_write(&c->stream, SPAN("<starttls xmlns='" XMPP_NS_TLS "'/>"));
    } else {
        federation_stream_fail(&c->stream, STREAM_ERROR_POLICY_VIOLATION,
                               "the server does not offer TLS");
    }
}

static void s2s_take_verdict(struct federation_client *c, const struct server_stream_element *e)
{
    const bool is_valid = span_is(e->type, "valid") && span_equal(e->from, c->config.remote) &&
                          span_equal(e->to, c->config.local);

    if (c->step == S2S_AWAITS_VERIFY) {
        if (is_valid && span_equal(e->id, c->config.stream_id))
            c->step = S2S_KEY_VALID;
        c->tried = c->targets.count;
        strbuf_add_text(&c->stream.why, "the domain's server does not know the key");
        federation_stream_close(&c->stream);
    } else if (is_valid) {
        s2s_become_ready(c);
    } else {
        federation_stream_fail(&c->stream, STREAM_ERROR_NOT_AUTHORIZED,
                               "the server accepts neither our certificate nor dialback");
    }
}

static void s2s_element(struct federation_stream *s, const struct server_stream_element *e,
                        const struct xml_reader_event *event)
{
    struct federation_client *c = CONTAINER_OF(s, struct federation_client, stream);
    (void)event;

    if (c->step == S2S_AWAITS_FEATURES && e->kind == SERVER_STREAM_FEATURES) {
        s2s_take_features(c, e->features);
    } else if (c->step == S2S_AWAITS_PROCEED && e->kind == SERVER_STREAM_PROCEED) {
        federation_stream_restart(s);
        s2s_start_tls(c);
        s2s_send_header(c, S2S_AWAITS_FEATURES);
    } else if (c->step == S2S_AWAITS_SASL && e->kind == SERVER_STREAM_SUCCESS) {
        federation_stream_restart(s);
        s2s_send_header(c, S2S_AWAITS_LAST_FEATURES);
    } else if (c->step == S2S_AWAITS_SASL && e->kind == SERVER_STREAM_SASL_FAILURE) {
        c->is_certificate_refused = true;
        s2s_send_dialback(c);
    } else if (c->step == S2S_AWAITS_LAST_FEATURES && e->kind == SERVER_STREAM_FEATURES) {
        s2s_become_ready(c);
    } else if ((c->step == S2S_AWAITS_DIALBACK && e->kind == SERVER_STREAM_DIALBACK_RESULT) ||
               (c->step == S2S_AWAITS_VERIFY && e->kind == SERVER_STREAM_DIALBACK_VERIFY)) {
        s2s_take_verdict(c, e);
    } else {
        federation_stream_fail(s, STREAM_ERROR_UNSUPPORTED_STANZA_TYPE,
                               "the server sent an unexpected element");
    }
}

static void s2s_opened(struct federation_stream *s, const struct server_stream_element *header)
{
    struct federation_client *c = CONTAINER_OF(s, struct federation_client, stream);
    c->stream_id = arena_copy(&c->arena, header->id.size ? header->id : SPAN(""));
}

/* ---- Connections ------------------------------------------------------------------------ */

static void s2s_note_failure(struct federation_client *c, const char *why)
{
    const struct federation_target *target = &c->targets.list[c->tried - 1];

    strbuf_clear(&c->why);
    strbuf_printf(&c->why, "%s port %u: %s", target->address, (unsigned)target->port, why);
    if (c->is_certificate_refused && c->step != S2S_READY)
        strbuf_add_text(&c->why,
                        "; it has refused our certificate, as ejabberd before 25.08 does "
                        "with one that lacks clientAuth, unless it uses dialback");
    c->is_certificate_refused = false;
}

static void s2s_ending(struct federation_stream *s)
{
    const struct federation_client *c = CONTAINER_OF(s, struct federation_client, stream);
    if (c->step == S2S_READY)
        c->config.ending(c->config.arg);
}

static void s2s_closed(struct federation_stream *s)
{
    struct federation_client *c = CONTAINER_OF(s, struct federation_client, stream);

    strbuf_clear(&c->why);
    if (s->why.size || c->step != S2S_READY)
        s2s_note_failure(c, s->why.size ? s->why.data : "the server closed the stream");
    c->has_negotiated = true;
    federation_stream_done(s);
    if (c->step == S2S_READY)
        metric_add(c->context->outgoing, -1);
    if (c->step == S2S_KEY_VALID)
        s2s_finish(c, FEDERATION_CLIENT_KEY_VALID);
    else if (c->step == S2S_READY || c->is_abandoned)
        s2s_finish(c, FEDERATION_CLIENT_CLOSED);
    else
        s2s_try_next(c);
}

static void s2s_connected(int fd, void *arg)
{
    static const struct federation_stream_events events = {.opened = s2s_opened,
                                                           .element = s2s_element,
                                                           .ending = s2s_ending,
                                                           .closed = s2s_closed};
    struct federation_client *c = arg;
    const int rc = fd < 0 ? fd : federation_stream_open(&c->stream, c->context, &events, fd);

    c->dial = NULL;
    if (rc < 0) {
        if (!c->has_negotiated) /* keep the more informative negotiation error */
            s2s_note_failure(c, err_name(rc));
        s2s_try_next(c);
        return;
    }
    if (c->targets.list[c->tried - 1].is_direct_tls)
        s2s_start_tls(c);
    s2s_send_header(c, S2S_AWAITS_FEATURES);
}

static void s2s_try_next(struct federation_client *c)
{
    while (c->tried < c->targets.count) {
        const struct federation_target *target = &c->targets.list[c->tried++];
        const char *address = target->address;
        if (dial_start(c->context->loop, &address, 1, target->port, S2S_CONNECT_MS,
                       s2s_connected, c, &c->dial) == 0)
            return;
    }
    s2s_finish(c, FEDERATION_CLIENT_FAILED);
}

static void s2s_resolved(const struct federation_targets *targets, void *arg)
{
    struct federation_client *c = arg;

    c->lookup = NULL;
    c->targets = *targets;
    if (targets->count > 0) {
        s2s_try_next(c);
        return;
    }
    strbuf_add_text(&c->why, targets->is_unanswered ? "the DNS server does not answer"
                                                    : "DNS has no server for the domain");
    s2s_finish(c, targets->is_unanswered ? FEDERATION_CLIENT_FAILED
                                         : FEDERATION_CLIENT_NO_SUCH_DOMAIN);
}

struct federation_client *federation_client_start(struct federation_context *context,
                                                  const struct federation_client_config *config)
{
    struct federation_client *c = mem_zeroed(1, sizeof(*c));
    struct span *const texts[] = {&c->config.local, &c->config.remote, &c->config.key,
                                  &c->config.stream_id};

    c->context = context;
    c->config = *config;
    for (size_t i = 0; i < COUNT_OF(texts); i++)
        if (!span_is_none(*texts[i]))
            *texts[i] = arena_copy(&c->arena, *texts[i]);
    c->lookup = federation_resolver_start(context, config->remote, s2s_resolved, c);
    if (c->lookup)
        return c;
    s2s_free(c);
    return NULL;
}

void federation_client_close(struct federation_client *c)
{
    if (c && c->stream.socket) {
        c->is_abandoned = true;
        federation_stream_close(&c->stream);
    } else if (c) {
        s2s_free(c);
    }
}

void federation_client_write(struct federation_client *c, struct span stanzas)
{
    federation_stream_write(&c->stream, stanzas);
}

size_t federation_client_unsent(const struct federation_client *c)
{
    return federation_stream_is_open(&c->stream) ? bytestream_queued(c->stream.socket)
                                                 : SIZE_MAX;
}
