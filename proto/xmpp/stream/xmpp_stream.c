/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/stream/xmpp_stream.h"

#include <ctype.h>

#include <assert.h>

#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "base/util/utf8.h"
#include "proto/auth/address.h"
#include "proto/auth/user_agent.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/stanza.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/register_stanza.h"
#include "proto/xmpp/stream/sm_stanza.h"
#include "proto/xmpp/stream/stream_header.h"
#include "proto/xmpp/stream/xmpp_features.h"

enum { STREAM_LANG_MAX = 64 }; /* maximum bytes of xml:lang; RFC 5646 needs 35 */

enum stream_state {
    STREAM_AWAIT_HEADER,
    STREAM_PLAIN,     /* only STARTTLS is allowed */
    STREAM_AWAIT_TLS, /* waiting for the owner's TLS handshake */
    STREAM_SIGN_IN,
    STREAM_AWAIT_AUTH,     /* waiting for the owner's answer */
    STREAM_AWAIT_REGISTER, /* the same */
    STREAM_RESPONSE,       /* a challenge was sent */
    STREAM_BIND,
    STREAM_AWAIT_BIND, /* waiting for the owner's answer */
    STREAM_AWAIT_RESUME,
    STREAM_READY,
    STREAM_CLOSED,
};

struct xmpp_stream {
    struct xmpp_stream_config config;
    struct xmpp_stream_request request;
    enum stream_state state;
    bool is_secured;
    bool is_authenticated;
    bool has_header;       /* our header was sent since the last restart */
    bool has_registration; /* registration was offered */
    struct strbuf domain;  /* prepared */
    struct strbuf address; /* bare after login, full after binding */
    struct strbuf lang;
    struct strbuf iq_id;    /* id of the request that the owner is handling */
    struct strbuf from, id; /* from the last header */

    bool is_sasl2; /* the last attempt uses SASL2, and its success is not yet sent */
    struct sasl_stanza *sasl2; /* its inline requests, in the arena; otherwise NULL */
    struct arena sasl2_arena;
    struct strbuf payload, inner; /* content of the success */
    struct strbuf resource;
};

struct xmpp_stream *xmpp_stream_new(const struct xmpp_stream_config *config)
{
    struct xmpp_stream *s = mem_zeroed(1, sizeof(*s));
    s->config = *config;
    s->is_secured = config->is_secured;
    return s;
}

/* Discards the SASL2 state of the last attempt. */
static void sasl2_done(struct xmpp_stream *s)
{
    s->is_sasl2 = false;
    s->request.sasl2 = s->sasl2 = NULL;
    arena_wipe(&s->sasl2_arena);
    strbuf_done(&s->payload);
    strbuf_wipe(&s->inner); /* may contain a token */
    strbuf_done(&s->resource);
}

void xmpp_stream_free(struct xmpp_stream *s)
{
    if (!s)
        return;
    strbuf_done(&s->domain);
    strbuf_done(&s->address);
    strbuf_done(&s->lang);
    strbuf_done(&s->iq_id);
    strbuf_done(&s->from);
    strbuf_done(&s->id);
    sasl2_done(s);
    free(s);
}

/* ---- Opening and closing the stream ------------------------------------------------------ */

static void header_format(struct xmpp_stream *s, struct span to, struct span id,
                          struct strbuf *out)
{
    s->has_header = true;
    stream_header_format(out, s->config.is_framed,
                         s->domain.size ? strbuf_span(&s->domain) : s->config.domain, to, id);
}

/* detail: the target of see-other-host, or SPAN_NONE. */
static enum xmpp_stream_action stream_end(struct xmpp_stream *s,
                                          enum stream_error_condition condition,
                                          const char *text, struct span detail,
                                          struct strbuf *out)
{
    if (s->state == STREAM_CLOSED)
        return XMPP_STREAM_CLOSE;
    if (!s->has_header) /* RFC 6120, 4.9.1.2 */
        header_format(s, SPAN_NONE, SPAN_NONE, out);
    /* RFC 7395, 3.6.1: a redirect has no error. */
    if (!s->config.is_framed || span_is_none(detail))
        stream_error_format(out, condition, text, detail);
    stream_header_end(out, s->config.is_framed, detail);
    s->state = STREAM_CLOSED;
    return XMPP_STREAM_CLOSE;
}

enum xmpp_stream_action xmpp_stream_redirect(struct xmpp_stream *s, struct span host,
                                             struct strbuf *out)
{
    return stream_end(s, STREAM_ERROR_SEE_OTHER_HOST, NULL, host, out);
}

enum xmpp_stream_action xmpp_stream_fail(struct xmpp_stream *s,
                                         enum stream_error_condition condition,
                                         const char *text, struct strbuf *out)
{
    return stream_end(s, condition, text, SPAN_NONE, out);
}

enum xmpp_stream_action xmpp_stream_reader_failed(struct xmpp_stream *s,
                                                  const struct xml_reader_event *failed,
                                                  struct strbuf *out)
{
    return xmpp_stream_fail(s, stream_error_of_reader(failed->error), failed->why, out);
}

enum xmpp_stream_action xmpp_stream_ended(struct xmpp_stream *s, struct strbuf *out)
{
    if (s->state != STREAM_CLOSED && s->has_header)
        stream_header_end(out, s->config.is_framed, SPAN_NONE);
    s->state = STREAM_CLOSED;
    return XMPP_STREAM_CLOSE;
}

/* Sends the stream features for the next step (RFC 6120, 4.3.2). */
static void stream_offer(struct xmpp_stream *s, struct strbuf *out)
{
    if (!s->is_secured) {
        xmpp_features_plain(out, &s->config);
        s->state = STREAM_PLAIN;
    } else if (!s->is_authenticated) {
        struct xmpp_stream_offer offer = {0};
        s->config.hooks->offer(strbuf_span(&s->domain), &offer, s->config.arg);
        xmpp_features_sign_in(out, &s->config, &offer);
        s->has_registration = offer.has_registration;
        s->state = STREAM_SIGN_IN;
    } else {
        xmpp_features_signed_in(out, &s->config);
        s->state = STREAM_BIND;
    }
}

/* ---- The client's header ----------------------------------------------------------------- */

/* Validates the header's `to` domain and stores it. */
static struct stream_header_fault header_domain(struct xmpp_stream *s, struct span to)
{
    struct address_part storage;
    struct span domain;
    if (to.size == 0)
        return STREAM_HEADER_FAULT(IMPROPER_ADDRESSING,
                                   "the stream header needs a `to` domain");
    if (address_domain(to, &storage, &domain) < 0 ||
        !s->config.hooks->serves(domain, s->config.arg))
        return STREAM_HEADER_FAULT(HOST_UNKNOWN, "this server does not serve that domain");
    if (s->is_authenticated && !span_equal(domain, strbuf_span(&s->domain)))
        return STREAM_HEADER_FAULT(NOT_AUTHORIZED, "authenticated for another domain");
    strbuf_clear(&s->domain);
    strbuf_add(&s->domain, domain);
    return (struct stream_header_fault){0};
}

static struct stream_header_fault header_check(struct xmpp_stream *s,
                                               const struct xml_reader_event *opened)
{
    struct stream_header_fault fault = stream_header_check_namespaces(opened);
    if (!fault.is_fault)
        fault = header_domain(s, xml_node_attr(opened->node, "to"));
    if (!fault.is_fault)
        fault = stream_header_check_version(xml_node_attr(opened->node, "version"));
    return fault;
}

/* RFC 5646, 2.1, loosely: clients also send locale names such as en_US. */
static bool stream_is_language_tag(struct span tag)
{
    for (size_t i = 0; i < tag.size; i++)
        if ((unsigned char)tag.ptr[i] >= 0x80 ||
            (!isalnum((unsigned char)tag.ptr[i]) && tag.ptr[i] != '-' && tag.ptr[i] != '_'))
            return false;
    return tag.size <= STREAM_LANG_MAX;
}

enum xmpp_stream_action xmpp_stream_opened(struct xmpp_stream *s,
                                           const struct xml_reader_event *opened,
                                           struct span stream_id, struct strbuf *out)
{
    if (s->state == STREAM_CLOSED)
        return XMPP_STREAM_CLOSE;
    if (s->state != STREAM_AWAIT_HEADER) /* only a framed stream can repeat its header */
        return xmpp_stream_fail(s, STREAM_ERROR_POLICY_VIOLATION, "unexpected element", out);

    const struct stream_header_fault fault = header_check(s, opened);
    header_format(s, xml_node_attr(opened->node, "from"), stream_id, out);
    if (fault.is_fault)
        return xmpp_stream_fail(s, fault.condition, fault.text, out);
    strbuf_clear(&s->lang);
    if (stream_is_language_tag(xml_node_lang(opened->node)))
        strbuf_add(&s->lang, xml_node_lang(opened->node));
    strbuf_clear(&s->from);
    strbuf_add(&s->from, utf8_cut(xml_node_attr(opened->node, "from"), ADDRESS_TEXT_MAX));
    strbuf_clear(&s->id);
    strbuf_add(&s->id, stream_id);
    /* Redirect before sending features: some clients ignore an error that follows them. */
    CLEANUP(strbuf_done) struct strbuf host = {0};
    if (!s->is_authenticated && s->config.hooks->redirect &&
        s->config.hooks->redirect(&host, s->config.arg)) /* RFC 6120, 4.9.3.19 */
        return host.size ? xmpp_stream_redirect(s, strbuf_span(&host), out)
                         : xmpp_stream_fail(s, STREAM_ERROR_SYSTEM_SHUTDOWN, NULL, out);
    stream_offer(s, out);
    return XMPP_STREAM_CONTINUE;
}

/* ---- Elements, by state ---- */

static enum xmpp_stream_action plain_element(struct xmpp_stream *s, const struct xml_node *n,
                                             struct strbuf *out)
{
    if (!xml_node_is(n, "starttls", XMPP_NS_TLS)) /* RFC 6120, 5.3.1 */
        return xmpp_stream_fail(s, STREAM_ERROR_POLICY_VIOLATION, "use STARTTLS first", out);
    strbuf_add_text(out, "<proceed xmlns='" XMPP_NS_TLS "'/>");
    s->state = STREAM_AWAIT_TLS;
    return XMPP_STREAM_START_TLS;
}

static enum xmpp_stream_action auth_element(struct xmpp_stream *s, const struct xml_node *n)
{
    sasl2_done(s);
    s->is_sasl2 = span_is(n->ns, XMPP_NS_SASL2);
    if (s->is_sasl2) {
        s->sasl2 = arena_zeroed(&s->sasl2_arena, sizeof(*s->sasl2));
        sasl_stanza_parse(n, &s->sasl2_arena, s->sasl2);
        s->request = (struct xmpp_stream_request){.mechanism = s->sasl2->mechanism,
                                                  .payload = s->sasl2->initial,
                                                  .from = strbuf_span(&s->from),
                                                  .sasl2 = s->sasl2};
    } else {
        s->request.mechanism = xml_node_attr(n, "mechanism");
        s->request.payload = xml_node_first_text(n);
    }
    s->state = STREAM_AWAIT_AUTH;
    return XMPP_STREAM_AUTH_START;
}

static enum xmpp_stream_action register_element(struct xmpp_stream *s, const struct xml_node *n,
                                                struct strbuf *out)
{
    const enum register_stanza_kind kind = register_stanza_read(
        n, &s->request.username, &s->request.password); /* borrowed from the element */
    strbuf_clear(&s->iq_id);
    strbuf_add(&s->iq_id, xml_node_attr(n, "id"));
    switch (kind) {
    case REGISTER_STANZA_GET_FIELDS:
        register_stanza_offer(out, strbuf_span(&s->iq_id));
        return XMPP_STREAM_CONTINUE;
    case REGISTER_STANZA_ACCOUNT:
        s->state = STREAM_AWAIT_REGISTER;
        return XMPP_STREAM_REGISTER;
    case REGISTER_STANZA_INCOMPLETE:
        register_stanza_refuse(out, strbuf_span(&s->iq_id), STANZA_ERROR_NOT_ACCEPTABLE, NULL);
        return XMPP_STREAM_CONTINUE;
    case REGISTER_STANZA_OTHER:
        break;
    }
    return xmpp_stream_fail(s, STREAM_ERROR_NOT_AUTHORIZED, "authenticate first", out);
}

static enum xmpp_stream_action sign_in_element(struct xmpp_stream *s, const struct xml_node *n,
                                               struct strbuf *out)
{
    const bool is_sasl2 = span_is(n->ns, XMPP_NS_SASL2);
    const char *profile = is_sasl2 ? XMPP_NS_SASL2 : XMPP_NS_SASL;

    if (xml_node_is(n, is_sasl2 ? "authenticate" : "auth", profile))
        return auth_element(s, n);
    if (s->state == STREAM_RESPONSE && is_sasl2 == s->is_sasl2 &&
        xml_node_is(n, "response", profile)) {
        s->request.payload = is_sasl2 ? sasl_stanza_text(n) : xml_node_first_text(n);
        s->state = STREAM_AWAIT_AUTH;
        return XMPP_STREAM_AUTH_NEXT;
    }
    if (xml_node_is(n, "response", profile)) { /* no challenge is pending */
        sasl_stanza_failure(out, is_sasl2, SASL_CONDITION_MALFORMED_REQUEST, NULL);
        return XMPP_STREAM_CONTINUE;
    }
    if (xml_node_is(n, "abort", profile)) {
        sasl_stanza_failure(out, is_sasl2, SASL_CONDITION_ABORTED, NULL);
        s->state = STREAM_SIGN_IN;
        return XMPP_STREAM_AUTH_ABORT;
    }
    if (xml_node_is(n, "starttls", XMPP_NS_TLS)) { /* RFC 6120, 5.4.2.2 */
        strbuf_add_text(out, "<failure xmlns='" XMPP_NS_TLS "'/>");
        stream_header_end(out, s->config.is_framed, SPAN_NONE);
        s->state = STREAM_CLOSED;
        return XMPP_STREAM_CLOSE;
    }
    if (s->has_registration && xml_node_is(n, "iq", XMPP_NS_CLIENT))
        return register_element(s, n, out);
    if (xml_node_is(n, "enable", XMPP_NS_SM) || xml_node_is(n, "resume", XMPP_NS_SM)) {
        sm_stanza_failed(out, STANZA_ERROR_UNEXPECTED_REQUEST, false, 0); /* XEP-0198, 3 */
        return XMPP_STREAM_CONTINUE;
    }
    /* RFC 6120, 4.9.3.12: nothing else is allowed before authentication. */
    return xmpp_stream_fail(s, STREAM_ERROR_NOT_AUTHORIZED, "authenticate first", out);
}

static enum xmpp_stream_action resume_element(struct xmpp_stream *s, const struct xml_node *n,
                                              struct strbuf *out)
{
    struct sm_stanza sm;
    sm_stanza_parse(n, &sm);
    if (sm.kind != SM_STANZA_RESUME) {
        /* XEP-0198, 3: <enable/> before binding, or a malformed or unexpected element. */
        sm_stanza_failed(out,
                         sm.kind == SM_STANZA_MALFORMED ? STANZA_ERROR_BAD_REQUEST
                                                        : STANZA_ERROR_UNEXPECTED_REQUEST,
                         false, 0);
        return XMPP_STREAM_CONTINUE;
    }
    s->request.previd = sm.previd;
    s->request.h = sm.h;
    s->state = STREAM_AWAIT_RESUME;
    return XMPP_STREAM_RESUME;
}

static enum xmpp_stream_action bind_element(struct xmpp_stream *s, struct xml_node *n,
                                            struct strbuf *out)
{
    struct stanza iq = {0};
    enum stanza_error_condition condition;
    if (span_is(n->ns, XMPP_NS_SM))
        return resume_element(s, n, out);

    const int rc = stanza_parse(n, &iq, &condition);
    const struct xml_node *bind = rc == 0 ? xml_node_child(n, "bind", XMPP_NS_BIND) : NULL;
    if (rc == STANZA_FOREIGN)
        return xmpp_stream_fail(s, STREAM_ERROR_UNSUPPORTED_STANZA_TYPE, NULL, out);
    if (!bind || iq.kind != STANZA_IQ || iq.type != STANZA_SET) /* RFC 6120, 7.1 */
        return xmpp_stream_fail(s, STREAM_ERROR_NOT_AUTHORIZED, "bind a resource first", out);

    const struct xml_node *resource = xml_node_child(bind, "resource", XMPP_NS_BIND);
    s->request.resource = resource ? xml_node_first_text(resource) : SPAN("");
    strbuf_clear(&s->iq_id);
    strbuf_add(&s->iq_id, iq.id);
    s->state = STREAM_AWAIT_BIND;
    return XMPP_STREAM_BIND;
}

enum xmpp_stream_action xmpp_stream_element(struct xmpp_stream *s, struct xml_node *element,
                                            struct strbuf *out)
{
    s->request = (struct xmpp_stream_request){0};
    switch (s->state) {
    case STREAM_PLAIN:
        return plain_element(s, element, out);
    case STREAM_SIGN_IN:
    case STREAM_RESPONSE:
        return sign_in_element(s, element, out);
    case STREAM_BIND:
        return bind_element(s, element, out);
    case STREAM_READY:
        return XMPP_STREAM_STANZA;
    case STREAM_CLOSED:
        return XMPP_STREAM_CLOSE;
    case STREAM_AWAIT_HEADER:
    case STREAM_AWAIT_TLS:
    case STREAM_AWAIT_AUTH:
    case STREAM_AWAIT_REGISTER:
    case STREAM_AWAIT_BIND:
    case STREAM_AWAIT_RESUME:
        break;
    }
    return xmpp_stream_fail(s, STREAM_ERROR_POLICY_VIOLATION, "unexpected element", out);
}

const struct xmpp_stream_request *xmpp_stream_request(const struct xmpp_stream *s)
{
    return &s->request;
}

/* ---- The owner's answers, ignored once the stream is closed ------------------------------ */

static void stream_restart(struct xmpp_stream *s)
{
    s->state = STREAM_AWAIT_HEADER;
    s->has_header = false;
}

void xmpp_stream_secured(struct xmpp_stream *s)
{
    if (s->state == STREAM_CLOSED)
        return;
    assert(s->state == STREAM_AWAIT_TLS);
    s->is_secured = true;
    stream_restart(s);
}

void xmpp_stream_challenge(struct xmpp_stream *s, struct span payload, struct strbuf *out)
{
    if (s->state == STREAM_CLOSED)
        return;
    assert(s->state == STREAM_AWAIT_AUTH);
    s->state = STREAM_RESPONSE;
    sasl_stanza_challenge(out, s->is_sasl2, payload);
}

/* ---- Inline requests of SASL2 (XEP-0388, 2.6.1) ------------------------------------------ */

/* Sends the SASL2 success and the remaining features. No stream restart follows. */
static void inline_succeed(struct xmpp_stream *s, struct strbuf *out)
{
    const struct sasl_stanza_success success = {.payload = strbuf_span(&s->payload),
                                                .address = strbuf_span(&s->address),
                                                .inner = strbuf_span(&s->inner)};
    sasl_stanza_success(out, &success);
    if (s->state == STREAM_READY)
        xmpp_features_bound(out, &s->config, !s->sasl2->has_acks);
    else
        xmpp_features_signed_in(out, &s->config);
    sasl2_done(s);
}

/* XEP-0386, 3.2: try to resume first, and bind a resource only if that fails. */
static enum xmpp_stream_action inline_next(struct xmpp_stream *s, struct strbuf *out)
{
    s->request = (struct xmpp_stream_request){.sasl2 = s->sasl2};
    if (s->sasl2->has_resume) {
        s->sasl2->has_resume = false;
        s->request.previd = s->sasl2->previd;
        s->request.h = s->sasl2->h;
        s->state = STREAM_AWAIT_RESUME;
        return XMPP_STREAM_RESUME;
    }
    if (s->sasl2->has_bind) {
        /* Without a user agent id, the resource is derived from the stream id. */
        user_agent_resource(&s->resource, s->sasl2->tag, strbuf_span(&s->address),
                            s->sasl2->agent.size ? s->sasl2->agent : strbuf_span(&s->id));
        s->request.resource = strbuf_span(&s->resource);
        s->state = STREAM_AWAIT_BIND;
        return XMPP_STREAM_BIND;
    }
    s->state = STREAM_BIND;
    inline_succeed(s, out);
    return XMPP_STREAM_CONTINUE;
}

void xmpp_stream_grant(struct xmpp_stream *s, struct span token, uint64_t expires_us)
{
    if (s->is_sasl2)
        sasl_stanza_token(&s->inner, token, expires_us);
}

/* ---- The owner's answers, continued ------------------------------------------------------ */

enum xmpp_stream_action xmpp_stream_authenticated(struct xmpp_stream *s, struct span user,
                                                  struct span payload, struct strbuf *out)
{
    if (s->state == STREAM_CLOSED)
        return XMPP_STREAM_CLOSE;
    assert(s->state == STREAM_AWAIT_AUTH);
    strbuf_add(&s->address, user);
    s->is_authenticated = true;
    if (s->is_sasl2) {
        strbuf_add(&s->payload, payload);
        return inline_next(s, out);
    }
    strbuf_add_text(out, "<success xmlns='" XMPP_NS_SASL "'>");
    xml_writer_text(out, payload);
    strbuf_add_text(out, "</success>");
    stream_restart(s);
    return XMPP_STREAM_RESTART;
}

enum xmpp_stream_action xmpp_stream_refused(struct xmpp_stream *s,
                                            enum sasl_condition condition, const char *text,
                                            bool is_exhausted, struct strbuf *out)
{
    if (s->state == STREAM_CLOSED)
        return XMPP_STREAM_CLOSE;
    assert(s->state == STREAM_AWAIT_AUTH);
    sasl_stanza_failure(out, s->is_sasl2, condition, text);
    s->state = STREAM_SIGN_IN;
    if (is_exhausted) /* RFC 6120, 6.4.5 */
        return xmpp_stream_fail(s, STREAM_ERROR_POLICY_VIOLATION, "too many attempts", out);
    return XMPP_STREAM_CONTINUE;
}

enum xmpp_stream_action xmpp_stream_registered(struct xmpp_stream *s,
                                               enum stanza_error_condition refusal,
                                               const char *text, struct strbuf *out)
{
    if (s->state == STREAM_CLOSED)
        return XMPP_STREAM_CLOSE;
    assert(s->state == STREAM_AWAIT_REGISTER);
    if (refusal == STANZA_ERROR_CONDITIONS)
        register_stanza_accept(out, strbuf_span(&s->iq_id));
    else
        register_stanza_refuse(out, strbuf_span(&s->iq_id), refusal, text);
    s->state = STREAM_SIGN_IN;
    return XMPP_STREAM_CONTINUE;
}

static void stream_ready(struct xmpp_stream *s, struct span full_address)
{
    strbuf_clear(&s->address);
    strbuf_add(&s->address, full_address);
    strbuf_done(&s->iq_id);
    strbuf_done(&s->id);
    s->state = STREAM_READY;
}

void xmpp_stream_bound(struct xmpp_stream *s, struct span full_address, struct span enabled,
                       struct strbuf *out)
{
    if (s->state == STREAM_CLOSED)
        return;
    assert(s->state == STREAM_AWAIT_BIND);
    if (s->is_sasl2) {
        sasl_stanza_bound(&s->inner, enabled);
        stream_ready(s, full_address);
        inline_succeed(s, out);
        return;
    }
    strbuf_add_text(out, "<iq type='result'");
    xml_writer_attr(out, "id", strbuf_span(&s->iq_id));
    strbuf_add_text(out, "><bind xmlns='" XMPP_NS_BIND "'><jid>");
    xml_writer_text(out, full_address);
    strbuf_add_text(out, "</jid></bind></iq>");
    stream_ready(s, full_address);
}

/* Fails the SASL2 login because its inline bind failed. The client may reconnect. */
static enum xmpp_stream_action
inline_fail(struct xmpp_stream *s, enum stanza_error_condition condition, struct strbuf *out)
{
    /* The client has authenticated, so its account was disabled or removed since then. */
    const bool is_denied = condition == STANZA_ERROR_NOT_ALLOWED;
    sasl_stanza_failure(out, true,
                        is_denied ? SASL_CONDITION_ACCOUNT_DISABLED
                                  : SASL_CONDITION_TEMPORARY_AUTH_FAILURE,
                        NULL);
    return xmpp_stream_fail(
        s, is_denied ? STREAM_ERROR_NOT_AUTHORIZED : STREAM_ERROR_RESOURCE_CONSTRAINT, NULL,
        out);
}

enum xmpp_stream_action xmpp_stream_bind_refused(struct xmpp_stream *s,
                                                 enum stanza_error_condition condition,
                                                 struct strbuf *out)
{
    if (s->state == STREAM_CLOSED)
        return XMPP_STREAM_CLOSE;
    assert(s->state == STREAM_AWAIT_BIND);
    if (s->is_sasl2)
        return inline_fail(s, condition, out);
    strbuf_add_text(out, "<iq type='error'");
    xml_writer_attr(out, "id", strbuf_span(&s->iq_id));
    strbuf_printf(out, "><error type='%s'><%s xmlns='" XMPP_NS_STANZA_ERRORS "'/></error></iq>",
                  stanza_error_type_name(stanza_error_type_of(condition)),
                  stanza_error_name(condition));
    s->state = STREAM_BIND;
    return XMPP_STREAM_CONTINUE;
}

void xmpp_stream_resumed(struct xmpp_stream *s, struct span full_address, struct span previd,
                         uint32_t h, struct strbuf *out)
{
    if (s->state == STREAM_CLOSED)
        return;
    assert(s->state == STREAM_AWAIT_RESUME);
    sm_stanza_resumed(s->is_sasl2 ? &s->inner : out, previd, h);
    stream_ready(s, full_address);
    if (s->is_sasl2) {
        s->sasl2->has_acks = true;
        inline_succeed(s, out);
    }
}

enum xmpp_stream_action xmpp_stream_resume_refused(struct xmpp_stream *s,
                                                   enum stanza_error_condition condition,
                                                   bool has_h, uint32_t h, struct strbuf *out)
{
    if (s->state == STREAM_CLOSED)
        return XMPP_STREAM_CLOSE;
    assert(s->state == STREAM_AWAIT_RESUME);
    sm_stanza_failed(s->is_sasl2 ? &s->inner : out, condition, has_h, h);
    if (s->is_sasl2)
        return inline_next(s, out);
    s->state = STREAM_BIND;
    return XMPP_STREAM_CONTINUE;
}

/* ---- Accessors --------------------------------------------------------------------------- */

bool xmpp_stream_is_ready(const struct xmpp_stream *s)
{
    return s->state == STREAM_READY;
}

bool xmpp_stream_is_secured(const struct xmpp_stream *s)
{
    return s->is_secured;
}

bool xmpp_stream_is_authenticated(const struct xmpp_stream *s)
{
    return s->is_authenticated;
}

bool xmpp_stream_is_closed(const struct xmpp_stream *s)
{
    return s->state == STREAM_CLOSED;
}

static struct span known(const struct strbuf *text)
{
    return text->size ? strbuf_span(text) : SPAN_NONE;
}

struct span xmpp_stream_from(const struct xmpp_stream *s)
{
    return known(&s->from);
}

struct span xmpp_stream_domain(const struct xmpp_stream *s)
{
    return known(&s->domain);
}

struct span xmpp_stream_user(const struct xmpp_stream *s)
{
    return s->is_authenticated ? address_bare_of(strbuf_span(&s->address)) : SPAN_NONE;
}

struct span xmpp_stream_address(const struct xmpp_stream *s)
{
    return s->state == STREAM_READY ? strbuf_span(&s->address) : SPAN_NONE;
}

struct span xmpp_stream_lang(const struct xmpp_stream *s)
{
    return known(&s->lang);
}
