/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/bench/load/load_negotiation.h"

#include <stdio.h>

#include "base/util/base64.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "tests/bench/load/load_sasl2.h"

enum { NONCE_SIZE = 40 };

static void negotiation_open(struct load_client *c, enum load_client_stage next)
{
    load_line_restart(&c->line);
    strbuf_printf(load_client_out(c),
                  "<?xml version='1.0'?><stream:stream to='%s' version='1.0' "
                  "xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams'>",
                  load_options_domain(c->crowd->options, c->account));
    c->stage = next;
}

/* Something else came than what had to. */
static void negotiation_refused(struct load_client *c, struct span element)
{
    (void)fprintf(stderr, "u%u, stage %d: %.*s\n", c->account, (int)c->stage,
                  SPAN_ARG(span_first(element, 300)));
    load_line_close(&c->line);
    c->stage = LOAD_CLIENT_GONE;
    c->crowd->gone(c, ERR_DENIED);
}

static void negotiation_online(struct load_client *c)
{
    c->stage = LOAD_CLIENT_ONLINE;
    if (!c->is_resumed && c->crowd->options->has_carbons && !c->crowd->options->has_fast)
        load_client_send(c, "<iq type='set' id='carbons'><enable xmlns='urn:xmpp:carbons:2'/>"
                            "</iq>");
    if (c->crowd->options->has_csi)
        strbuf_add_text(load_client_out(c), "<active xmlns='urn:xmpp:csi:0'/>");
    c->crowd->online(c);
}

void load_negotiation_connected(struct load_client *client)
{
    if (client->crowd->options->is_direct) {
        client->stage = LOAD_CLIENT_SHAKING;
        load_line_secure(&client->line);
        return;
    }
    negotiation_open(client, LOAD_CLIENT_HELLO);
}

void load_negotiation_secured(struct load_client *client)
{
    negotiation_open(client, LOAD_CLIENT_STREAM_OPENED);
}

static void negotiation_hello(struct load_client *c, struct span name, struct span element)
{
    if (!span_is(name, "stream:features") ||
        span_is_none(load_scan_inner(element, "starttls"))) {
        negotiation_refused(c, element);
        return;
    }
    strbuf_add_text(load_client_out(c), "<starttls xmlns='urn:ietf:params:xml:ns:xmpp-tls'/>");
    c->stage = LOAD_CLIENT_PROCEEDING;
}

static void negotiation_proceed(struct load_client *c, struct span name, struct span element)
{
    if (!span_is(name, "proceed")) {
        negotiation_refused(c, element);
        return;
    }
    c->stage = LOAD_CLIENT_SHAKING;
    load_line_secure(&c->line);
}

/* One nonce for each try: the run's random number and the moment. */
static struct span negotiation_nonce(const struct load_client *c, char *out)
{
    const int size = snprintf(out, NONCE_SIZE, "%08x%08x%llx", c->crowd->run, c->account,
                              (unsigned long long)c->begun_us);
    return span_of(out, (size_t)size);
}

static void negotiation_prove(struct load_client *c, struct span name, struct span element)
{
    const struct load_options *o = c->crowd->options;
    CLEANUP(strbuf_done) struct strbuf first = {0};
    char nonce[NONCE_SIZE];
    if (!span_is(name, "stream:features") ||
        span_is_none(load_scan_inner(element, o->has_fast ? "fast" : "mechanism"))) {
        negotiation_refused(c, element);
        return;
    }
    const char *mechanism = "SCRAM-SHA-256";
    if (c->fast_token) {
        mechanism = LOAD_SASL2_MECHANISM;
        load_sasl2_prove(c, &first);
    } else if (c->token) {
        mechanism = "OAUTHBEARER"; /* RFC 7628, 3.1 */
        strbuf_printf(&first, "n,,\001auth=Bearer %s\001\001", c->token);
    } else if (o->is_plain) {
        mechanism = "PLAIN";
        strbuf_printf(&first, "%cu%u%c%s", 0, c->account, 0, o->password);
    } else {
        strbuf_printf(&first, "n,,n=u%u,r=%.*s", c->account,
                      SPAN_ARG(negotiation_nonce(c, nonce)));
    }
    strbuf_clear(&c->proof);
    c->stage = LOAD_CLIENT_PROVING;
    if (o->has_fast) {
        load_sasl2_authenticate(c, mechanism, strbuf_span(&first));
        return;
    }
    struct strbuf *out = load_client_out(c);
    strbuf_printf(out, "<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='%s'>",
                  mechanism);
    base64_encode(out, strbuf_span(&first));
    strbuf_add_text(out, "</auth>");
}

static int negotiation_respond(struct load_client *c, struct span element)
{
    CLEANUP(strbuf_done) struct strbuf challenge = {0}, final = {0};
    char nonce[NONCE_SIZE], user[16];
    (void)snprintf(user, sizeof(user), "u%u", c->account);
    int rc = base64_decode(&challenge, load_scan_text(element));
    if (rc < 0)
        return rc;
    rc = load_keys_answer(&c->crowd->keys, span_text(user),
                          span_text(c->crowd->options->password), negotiation_nonce(c, nonce),
                          strbuf_span(&challenge), &final, &c->proof);
    if (rc < 0)
        return rc;
    struct strbuf *out = load_client_out(c);
    strbuf_printf(out, "<response xmlns='%s'>",
                  c->crowd->options->has_fast ? LOAD_SASL2_NS
                                              : "urn:ietf:params:xml:ns:xmpp-sasl");
    base64_encode(out, strbuf_span(&final));
    strbuf_add_text(out, "</response>");
    return 0;
}

/* RFC 5802, 3: the client checks the server's signature. */
static bool negotiation_is_proven(const struct load_client *c, struct span element)
{
    CLEANUP(strbuf_done) struct strbuf shown = {0};
    if (!c->fast_token && (c->token || c->crowd->options->is_plain))
        return true;
    if (c->crowd->options->has_fast)
        element = load_scan_inner(element, "additional-data");
    if (base64_decode(&shown, load_scan_text(element)) != 0)
        return false;
    if (c->fast_token)
        return load_sasl2_is_proven(c, strbuf_span(&shown));
    return c->proof.size > 0 && span_has_prefix(strbuf_span(&shown), SPAN("v=")) &&
           span_equal(span_from(strbuf_span(&shown), 2), strbuf_span(&c->proof));
}

static void negotiation_bind(struct load_client *c)
{
    strbuf_printf(load_client_out(c),
                  "<iq type='set' id='bind'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'>"
                  "<resource>r%u</resource></bind></iq>",
                  c->resource);
    c->stage = LOAD_CLIENT_BINDING;
}

static void negotiation_proven(struct load_client *c, struct span name, struct span element)
{
    if (!span_is(name, "stream:features") || span_is_none(load_scan_inner(element, "bind"))) {
        negotiation_refused(c, element);
        return;
    }
    if (!c->resume_id) {
        negotiation_bind(c);
        return;
    }
    strbuf_printf(load_client_out(c), "<resume xmlns='urn:xmpp:sm:3' previd='%s' h='%u'/>",
                  c->resume_id, c->received);
    c->stage = LOAD_CLIENT_RESUMING;
}

static void negotiation_binding(struct load_client *c, struct span name, struct span element)
{
    const struct span jid = load_scan_text(load_scan_inner(element, "jid"));
    if (!span_is(name, "iq") || jid.size == 0) {
        negotiation_refused(c, element);
        return;
    }
    free(c->jid);
    c->jid = mem_text(jid.ptr, jid.size);
    if (!c->crowd->options->has_sm) {
        negotiation_online(c);
        return;
    }
    strbuf_add_text(load_client_out(c), c->crowd->options->has_sm == LOAD_OPTIONS_ACKS
                                            ? "<enable xmlns='urn:xmpp:sm:3'/>"
                                            : "<enable xmlns='urn:xmpp:sm:3' resume='true'/>");
    c->stage = LOAD_CLIENT_ENABLING;
}

static void negotiation_enabling(struct load_client *c, struct span name, struct span element)
{
    if (!span_is(name, "enabled")) {
        negotiation_refused(c, element);
        return;
    }
    const struct span id = load_scan_attribute(element, "id");
    free(c->resume_id);
    c->resume_id = id.size ? mem_text(id.ptr, id.size) : NULL;
    c->received = c->unasked = c->sent = 0;
    c->is_counting = c->is_managed = true;
    negotiation_online(c);
}

static void negotiation_resuming(struct load_client *c, struct span name, struct span element)
{
    if (!span_is(name, "resumed")) { /* <failed/>: XEP-0198, 5: a new session, same stream */
        free(c->resume_id);
        c->resume_id = NULL;
        negotiation_bind(c);
        return;
    }
    (void)load_scan_number(load_scan_attribute(element, "h"),
                           &c->sent); /* nothing goes again */
    c->is_counting = c->is_managed = c->is_resumed = true;
    negotiation_online(c);
}

/* A SASL2 success also holds the outcome of the resumption or the bind. */
static void negotiation_succeeded(struct load_client *c, struct span element)
{
    const struct span token = load_scan_attribute(load_scan_inner(element, "token"), "token");
    const struct span resumed = load_scan_inner(element, "resumed");
    const struct span enabled = load_scan_inner(element, "enabled");
    const struct span jid =
        load_scan_text(load_scan_inner(element, "authorization-identifier"));
    c->crowd->fast_count += c->fast_token != NULL;
    if (token.size > 0) {
        free(c->fast_token);
        c->fast_token = mem_text(token.ptr, token.size);
    }
    if (!span_is_none(resumed)) {
        negotiation_resuming(c, SPAN("resumed"), resumed);
        return;
    }
    if (jid.size == 0 || span_is_none(load_scan_inner(element, "bound")) ||
        (c->crowd->options->has_sm && span_is_none(enabled))) {
        negotiation_refused(c, element);
        return;
    }
    free(c->jid);
    c->jid = mem_text(jid.ptr, jid.size);
    if (c->crowd->options->has_sm)
        negotiation_enabling(c, SPAN("enabled"), enabled);
    else
        negotiation_online(c);
}

static void negotiation_proving(struct load_client *c, struct span name, struct span element)
{
    if (span_is(name, "success") && negotiation_is_proven(c, element)) {
        strbuf_done(&c->proof);
        if (c->crowd->options->has_fast)
            negotiation_succeeded(c, element);
        else
            negotiation_open(c, LOAD_CLIENT_PROVEN);
        return;
    }
    if (span_is(name, "challenge") && c->proof.size == 0 &&
        negotiation_respond(c, element) == 0)
        return;
    free(c->fast_token); /* the next login uses the password */
    c->fast_token = NULL;
    negotiation_refused(c, element);
}

typedef void (*negotiation_fn)(struct load_client *c, struct span name, struct span element);

/* What each stage does with the next element; where nothing stands, nothing may come. */
static const negotiation_fn steps[LOAD_CLIENT_STAGES] = {
    [LOAD_CLIENT_HELLO] = negotiation_hello,
    [LOAD_CLIENT_PROCEEDING] = negotiation_proceed,
    [LOAD_CLIENT_STREAM_OPENED] = negotiation_prove,
    [LOAD_CLIENT_PROVING] = negotiation_proving,
    [LOAD_CLIENT_PROVEN] = negotiation_proven,
    [LOAD_CLIENT_BINDING] = negotiation_binding,
    [LOAD_CLIENT_ENABLING] = negotiation_enabling,
    [LOAD_CLIENT_RESUMING] = negotiation_resuming,
};

void load_negotiation_found(struct load_client *client, struct span name, struct span element)
{
    if (steps[client->stage])
        steps[client->stage](client, name, element);
    else
        negotiation_refused(client, element);
}
