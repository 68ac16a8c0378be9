/* SPDX-License-Identifier: Apache-2.0 */
/* The only file that includes sofia-sip, whose headers define hundreds of sip_ macros. The
 * library gets the start line and the fields that need its grammar, and never a body. */
#include "proto/sip/sipmsg.h"

#include <ctype.h>
#include <sofia-sip/msg.h>
#include <sofia-sip/msg_header.h>
#include <sofia-sip/sip.h>
#include <sofia-sip/sip_header.h>
#include <sofia-sip/sip_util.h>
#include <sofia-sip/url.h>
#include <stdio.h>

#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/decimal.h"
#include "base/util/mem.h"
#include "proto/sip/sip_text.h"
#include "proto/sip/sipmsg_scan.h"

struct sipmsg_storage {
    struct sipmsg message;
    msg_t *sofia;
    struct arena arena;
    char text[];
};

static const struct {
    const char *name;
    enum sipmsg_method method;
} sipmsg_methods[] = {
    {"NOTIFY", SIPMSG_NOTIFY},     {"PUBLISH", SIPMSG_PUBLISH}, {"SUBSCRIBE", SIPMSG_SUBSCRIBE},
    {"REGISTER", SIPMSG_REGISTER}, {"MESSAGE", SIPMSG_MESSAGE}, {"OPTIONS", SIPMSG_OPTIONS},
    {"ACK", SIPMSG_ACK},           {"CANCEL", SIPMSG_CANCEL},   {"INVITE", SIPMSG_CALL},
    {"BYE", SIPMSG_CALL},          {"PRACK", SIPMSG_CALL},      {"UPDATE", SIPMSG_CALL},
    {"INFO", SIPMSG_CALL},         {"REFER", SIPMSG_CALL},
};
enum { SIPMSG_METHOD_ROWS = sizeof(sipmsg_methods) / sizeof(sipmsg_methods[0]) };

static enum sipmsg_method sipmsg_method_of(struct span name)
{
    for (size_t i = 0; i < SIPMSG_METHOD_ROWS; i++)
        if (span_is(name, sipmsg_methods[i].name))
            return sipmsg_methods[i].method;
    return SIPMSG_UNKNOWN;
}

const char *sipmsg_method_name(enum sipmsg_method method)
{
    for (size_t i = 0; i < SIPMSG_METHOD_ROWS && method != SIPMSG_CALL; i++)
        if (sipmsg_methods[i].method == method)
            return sipmsg_methods[i].name;
    return "other";
}

/* ---- URIs ------------------------------------------------------------------------------- */

static bool sipmsg_read_port(const char *text, uint16_t *ret_port)
{
    uint32_t port = 0;
    if (text && (decimal_u32(span_text(text), &port) < 0 || port == 0 || port > UINT16_MAX))
        return false;
    *ret_port = (uint16_t)port;
    return true;
}

static enum sipmsg_scheme sipmsg_scheme_of(const url_t *url)
{
    switch (url->url_type) {
    case url_sip:
        return SIPMSG_SIP;
    case url_sips:
        return SIPMSG_SIPS;
    case url_pres:
        return SIPMSG_PRES;
    case url_im:
        return SIPMSG_IM;
    default:
        return SIPMSG_OTHER;
    }
}

/* Whether the URI is safe in a request line and between angle brackets. */
static bool sipmsg_is_uri_text(struct span text)
{
    for (size_t i = 0; i < text.size; i++) {
        const uint8_t c = (uint8_t)text.ptr[i];
        if (c <= ' ' || c >= 0x7f || c == '<' || c == '>' || c == '"')
            return false;
    }
    return text.size > 0 && text.size <= SIPMSG_URI_MAX;
}

static bool sipmsg_read_uri(const url_t *url, struct arena *arena, struct sipmsg_uri *uri)
{
    char text[SIPMSG_URI_MAX + 1];
    url_t bare = *url;
    bare.url_password = bare.url_headers = bare.url_fragment = NULL;
    if (!url->url_scheme || url->url_type == url_invalid || url->url_type == url_any)
        return false;
    const issize_t size = url_e(text, sizeof(text), &bare);
    if (size < 0 || size > SIPMSG_URI_MAX || !sipmsg_is_uri_text(span_of(text, (size_t)size)))
        return false;
    *uri = (struct sipmsg_uri){.text = arena_copy(arena, span_of(text, (size_t)size)),
                               .user = span_text(url->url_user),
                               .host = span_text(url->url_host),
                               .params = span_text(url->url_params),
                               .scheme = sipmsg_scheme_of(url)};
    return uri->scheme == SIPMSG_OTHER || (uri->host.size > 0 && !url->url_path &&
                                           sipmsg_read_port(url->url_port, &uri->port));
}

int sipmsg_uri_parse(struct span text, struct arena *arena, struct sipmsg_uri *ret_uri)
{
    url_t url = {.url_type = url_invalid};
    if (!sipmsg_is_uri_text(text) || url_d(&url, arena_text(arena, text)) < 0)
        return ERR_INVALID;
    return sipmsg_read_uri(&url, arena, ret_uri) ? 0 : ERR_INVALID;
}

/* ---- Header fields: each function returns NULL or an error text -------------------------- */

static bool sipmsg_read_token(struct span text, struct span *ret_token)
{
    *ret_token = text;
    return !text.ptr || (text.size <= SIPMSG_TOKEN_MAX && sip_text_is_token(text));
}

static const char *sipmsg_read_via(const sip_via_t *via, struct sipmsg_via *out)
{
    size_t count = 0;
    for (const sip_via_t *v = via; v; v = v->v_next)
        count++;
    if (count == 0 || count > SIPMSG_VIAS_MAX)
        return "Too many Via entries";
    out->host = span_text(via->v_host);
    out->has_rport = via->v_rport != NULL;
    if (out->host.size == 0 || out->host.size > SIPMSG_TOKEN_MAX ||
        !sipmsg_read_port(via->v_port, &out->port))
        return "Bad host or port in Via";
    return sipmsg_read_token(span_text(via->v_branch), &out->branch) ? NULL : "Bad Via branch";
}

static bool sipmsg_read_party(const sip_addr_t *address, struct arena *arena,
                              struct sipmsg_party *party)
{
    return sipmsg_read_uri(address->a_url, arena, &party->uri) &&
           sipmsg_read_token(span_text(address->a_tag), &party->tag);
}

static const char *sipmsg_read_contacts(struct sipmsg_storage *s, const sip_contact_t *first)
{
    size_t count = 0;
    for (const sip_contact_t *c = first; c; c = c->m_next)
        count++;
    if (count > SIPMSG_CONTACTS_MAX)
        return "More than 16 contacts";
    struct sipmsg_contact *contacts = arena_zeroed(&s->arena, count * sizeof(*contacts));
    s->message.contacts = contacts;
    for (const sip_contact_t *c = first; c; c = c->m_next) {
        if (c->m_url->url_type == url_any) {
            s->message.has_wildcard_contact = true;
            continue;
        }
        CLEANUP(strbuf_done) struct strbuf params = {0};
        struct sipmsg_contact *contact = &contacts[s->message.contact_count++];
        for (const msg_param_t *p = c->m_params; p && *p; p++)
            if (!sip_text_param(span_text(*p), "expires").ptr)
                strbuf_printf(&params, ";%s", *p);
        if (!sipmsg_read_uri(c->m_url, &s->arena, &contact->uri) ||
            params.size > SIPMSG_URI_MAX)
            return "Bad Contact";
        contact->params = arena_copy(&s->arena, strbuf_span(&params));
        contact->has_expires = c->m_expires != NULL;
        contact->expires =
            sip_text_seconds(span_text(c->m_expires), 3600); /* RFC 3261, 20.10 */
    }
    return NULL;
}

static bool sipmsg_read_routes(const sip_route_t *route, struct arena *arena,
                               struct span *ret_list)
{
    CLEANUP(strbuf_done) struct strbuf list = {0};
    for (size_t count = 0; route; route = route->r_next, count++) {
        struct sipmsg_uri uri;
        if (count == SIPMSG_ROUTES_MAX || !sipmsg_read_uri(route->r_url, arena, &uri))
            return false;
        strbuf_printf(&list, "%s<%.*s>", count ? ", " : "", SPAN_ARG(uri.text));
    }
    if (list.size > 0)
        *ret_list = arena_copy(arena, strbuf_span(&list));
    return list.size <= SIPMSG_HEADER_MAX / 2;
}

static const char *sipmsg_read_dialog(struct sipmsg_storage *s, const sip_t *sip)
{
    struct sipmsg *m = &s->message;
    if (!sip->sip_from || !sip->sip_to || !sip->sip_call_id || !sip->sip_cseq)
        return "From, To, Call-ID or CSeq is missing";
    if (!sipmsg_read_party(sip->sip_from, &s->arena, &m->from))
        return "Bad From";
    if (!sipmsg_read_party(sip->sip_to, &s->arena, &m->to))
        return "Bad To";
    m->call_id = span_text(sip->sip_call_id->i_id);
    if (m->call_id.size == 0 || m->call_id.size > SIPMSG_TOKEN_MAX)
        return "Bad Call-ID";
    m->cseq = sip->sip_cseq->cs_seq;
    if (m->cseq > INT32_MAX)
        return "CSeq is 2^31 or more";
    const struct span method = span_text(sip->sip_cseq->cs_method_name);
    if (m->method_name.ptr && !span_equal(method, m->method_name))
        return "CSeq names another method";
    m->method_name = method;
    m->method = sipmsg_method_of(method);
    if (!sipmsg_read_routes(sip->sip_route, &s->arena, &m->route) ||
        !sipmsg_read_routes(sip->sip_record_route, &s->arena, &m->record_route) ||
        !sipmsg_read_routes(sip->sip_path, &s->arena, &m->path))
        return "Route, Record-Route or Path is bad or too long";
    return sipmsg_read_contacts(s, sip->sip_contact);
}

static const char *sipmsg_read_event(struct sipmsg_storage *s, const sip_t *sip)
{
    struct sipmsg *m = &s->message;
    const struct span expires = sipmsg_header(m, "Expires");
    for (size_t i = 0; i < expires.size; i++)
        if (!isdigit((uint8_t)expires.ptr[i]))
            return "Expires is not a number of seconds";
    m->has_expires = expires.ptr != NULL;
    m->expires = sip_text_seconds(expires, 0);
    const unsigned long hops = sip->sip_max_forwards ? sip->sip_max_forwards->mf_count : 70;
    m->max_forwards = hops < UINT8_MAX ? (unsigned)hops : UINT8_MAX;
    if (sip->sip_event && (!sipmsg_read_token(span_text(sip->sip_event->o_type), &m->event) ||
                           !sipmsg_read_token(span_text(sip->sip_event->o_id), &m->event_id)))
        return "Bad Event";
    if (!sipmsg_read_token(sipmsg_header(m, "SIP-If-Match"), &m->if_match) ||
        !sipmsg_read_token(sipmsg_header(m, "SIP-ETag"), &m->etag))
        return "Bad entity tag";
    if (sip->sip_content_type && sip->sip_content_type->c_type) {
        char *type = arena_text(&s->arena, span_text(sip->sip_content_type->c_type));
        for (char *c = type; *c; c++)
            *c = (char)tolower((uint8_t)*c);
        m->content_type = span_text(type);
    }
    return NULL;
}

/* sofia-sip keeps a field that it could not parse in the error chain. */
static const char *sipmsg_name_error(struct sipmsg_storage *s, const sip_error_t *error)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    const msg_hclass_t *class = error->er_common->h_class;
    const char *name = class == sip_error_class ? error->er_name : class->hc_name;
    strbuf_printf(&text, "Bad %.32s", name && name[0] ? name : "start line");
    return arena_text(&s->arena, strbuf_span(&text));
}

static const char *sipmsg_read_all(struct sipmsg_storage *s, const struct sipmsg_scan *scan)
{
    CLEANUP(strbuf_done) struct strbuf typed = {0};
    struct sipmsg *m = &s->message;
    strbuf_reserve(&typed, 1000);
    strbuf_add(&typed, scan->start_line);
    for (size_t i = 0; i < scan->header_count; i++) {
        if (!scan->is_typed[i])
            continue;
        strbuf_add(&typed, SPAN("\r\n"));
        strbuf_add(&typed, scan->headers[i].name);
        strbuf_add_byte(&typed, ':');
        strbuf_add(&typed, scan->headers[i].value);
    }
    strbuf_add(&typed, SPAN("\r\n\r\n"));
    s->sofia = msg_make(sip_default_mclass(), 0, typed.data, (ssize_t)typed.size);
    const sip_t *sip = sip_object(s->sofia);
    if (sip && sip->sip_error)
        return sipmsg_name_error(s, sip->sip_error);
    if (!sip || (sip->sip_flags & (MSG_FLG_COMPLETE | MSG_FLG_ERROR | MSG_FLG_TRUNC)) !=
                    MSG_FLG_COMPLETE)
        return "Bad message syntax";
    if (m->status ? !sip->sip_status : !sip->sip_request)
        return "Bad start line";
    if (!m->status && !sipmsg_read_uri(sip->sip_request->rq_url, &s->arena, &m->uri))
        return "Bad Request-URI";
    const char *wrong = sipmsg_read_via(sip->sip_via, &m->via);
    if (!wrong)
        wrong = sipmsg_read_dialog(s, sip);
    if (!wrong)
        wrong = sipmsg_read_event(s, sip);
    return wrong || sip_sanity_check(sip) == 0 ? wrong : "Bad message syntax";
}

/* ---- Messages --------------------------------------------------------------------------- */

/* Returns false if it is not SIP. Sets status, or method_name. */
static bool sipmsg_read_start_line(struct sipmsg *m, struct span line)
{
    const struct span first = span_first(line, span_index(line, ' '));
    const struct span rest = span_from(line, first.size + 1);
    if (sip_text_is(first, "SIP/2.0")) {
        uint32_t status = 0;
        const struct span digits = span_first(rest, span_index(rest, ' '));
        if (digits.size != 3 || decimal_u32(digits, &status) < 0)
            return false;
        m->status = status;
        m->reason = span_from(rest, 4);
        return status >= 100 && status <= 699;
    }
    const char *space = memrchr(rest.ptr, ' ', rest.size);
    const struct span version = span_from(rest, space ? (size_t)(space - rest.ptr) + 1 : 0);
    if (!sip_text_is_token(first) || !sip_text_is(span_first(version, 4), "SIP/"))
        return false;
    m->method_name = first;
    m->method = sipmsg_method_of(first);
    if (!sip_text_is(version, "SIP/2.0")) {
        m->fault = 505;
        m->fault_reason = "Only SIP/2.0 is supported";
    }
    return true;
}

static void sipmsg_release(struct sipmsg_storage **storage)
{
    sipmsg_free(*storage ? &(*storage)->message : NULL);
}

int sipmsg_parse(struct span bytes, struct sipmsg **ret_message)
{
    struct sipmsg_scan scan;
    if (bytes.size == 0 || bytes.size > SIPMSG_SIZE_MAX)
        return ERR_PROTOCOL;
    CLEANUP(sipmsg_release)
    struct sipmsg_storage *s = mem_resized(NULL, 1, sizeof(*s) + bytes.size);
    struct sipmsg *m = &s->message;
    memset(s, 0, sizeof(*s));
    memcpy(s->text, bytes.ptr, bytes.size);
    sipmsg_scan_run(s->text, bytes.size, &scan);
    if (!scan.has_via || !sipmsg_read_start_line(m, scan.start_line))
        return ERR_PROTOCOL;

    const size_t size = scan.header_count * sizeof(scan.headers[0]);
    m->headers = memcpy(arena_zeroed(&s->arena, size), scan.headers, size);
    m->header_count = scan.header_count;
    m->body = scan.body;
    if (!m->fault) {
        m->fault_reason = scan.fault ? scan.fault_reason : sipmsg_read_all(s, &scan);
        m->fault = m->fault_reason ? 400 : 0;
    }
    if (!m->fault && !m->status && m->uri.scheme == SIPMSG_OTHER) {
        m->fault = 416;
        m->fault_reason = "The Request-URI must be a sip, sips, pres or im URI";
    }
    if (m->fault && m->status)
        return ERR_PROTOCOL;
    if (m->fault && m->via.host.size == 0)
        m->via = (struct sipmsg_via){.has_rport = true};
    *ret_message = &STEAL(s)->message;
    return 0;
}

void sipmsg_free(struct sipmsg *message)
{
    struct sipmsg_storage *s = CONTAINER_OF_OR_NULL(message, struct sipmsg_storage, message);
    if (!s)
        return;
    if (s->sofia)
        msg_destroy(s->sofia);
    arena_done(&s->arena);
    free(s);
}

struct span sipmsg_header(const struct sipmsg *message, const char *name)
{
    const size_t size = strlen(name);
    for (size_t i = 0; i < message->header_count; i++)
        if (message->headers[i].name.size == size &&
            sip_text_is(message->headers[i].name, name))
            return message->headers[i].value;
    return SPAN_NONE;
}

/* The first item with this value, with its parameters. */
static struct span sipmsg_find_item(const struct sipmsg *message, const char *name,
                                    const char *wanted)
{
    for (size_t i = 0; i < message->header_count; i++) {
        struct span list = message->headers[i].value;
        if (!sip_text_is(message->headers[i].name, name))
            continue;
        for (struct span item; (item = sip_text_next(&list, ',')).ptr;)
            if (sip_text_is(sip_text_value(item), wanted))
                return item;
    }
    return SPAN_NONE;
}

bool sipmsg_has_item(const struct sipmsg *message, const char *name, const char *item)
{
    return sipmsg_find_item(message, name, item).ptr != NULL;
}

bool sipmsg_accepts(const struct sipmsg *message, const char *type)
{
    char family[32];
    (void)snprintf(family, sizeof(family), "%.*s/*", (int)strcspn(type, "/"), type);
    const char *const ranges[] = {type, family, "*/*"};
    for (size_t i = 0; i < sizeof(ranges) / sizeof(ranges[0]); i++) {
        const struct span item = sipmsg_find_item(message, "Accept", ranges[i]);
        const struct span q = sip_text_param(item, "q");
        if (item.ptr) /* unless q is zero */
            return !q.ptr || !span_has_prefix(SPAN("0.000"), q);
    }
    return false;
}
