/* SPDX-License-Identifier: Apache-2.0 */
/* The only file that includes sofia-sip, whose headers define hundreds of sip_ macros. The
 * library gets the start line and the fields that need its grammar, and never a body. */
#include "proto/sip/sip_msg.h"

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
#include "proto/sip/sip_msg_scan.h"
#include "proto/sip/sip_text.h"

struct sip_msg_storage {
    struct sip_msg message;
    msg_t *sofia;
    struct arena arena;
    char text[];
};

static const struct {
    const char *name;
    enum sip_msg_method method;
} sip_msg_methods[] = {
    {"NOTIFY", SIP_MSG_NOTIFY},
    {"PUBLISH", SIP_MSG_PUBLISH},
    {"SUBSCRIBE", SIP_MSG_SUBSCRIBE},
    {"REGISTER", SIP_MSG_REGISTER},
    {"MESSAGE", SIP_MSG_MESSAGE},
    {"OPTIONS", SIP_MSG_OPTIONS},
    {"ACK", SIP_MSG_ACK},
    {"CANCEL", SIP_MSG_CANCEL},
    {"INVITE", SIP_MSG_CALL},
    {"BYE", SIP_MSG_CALL},
    {"PRACK", SIP_MSG_CALL},
    {"UPDATE", SIP_MSG_CALL},
    {"INFO", SIP_MSG_CALL},
    {"REFER", SIP_MSG_CALL},
};
enum { SIP_MSG_METHOD_ROWS = COUNT_OF(sip_msg_methods) };

static enum sip_msg_method sip_msg_method_of(struct span name)
{
    for (size_t i = 0; i < SIP_MSG_METHOD_ROWS; i++)
        if (span_is(name, sip_msg_methods[i].name))
            return sip_msg_methods[i].method;
    return SIP_MSG_UNKNOWN;
}

const char *sip_msg_method_name(enum sip_msg_method method)
{
    for (size_t i = 0; i < SIP_MSG_METHOD_ROWS && method != SIP_MSG_CALL; i++)
        if (sip_msg_methods[i].method == method)
            return sip_msg_methods[i].name;
    return "other";
}

/* ---- URIs ------------------------------------------------------------------------------- */

static bool sip_msg_read_port(const char *text, uint16_t *ret_port)
{
    uint32_t port = 0;
    if (text && (decimal_u32(span_text(text), &port) < 0 || port == 0 || port > UINT16_MAX))
        return false;
    *ret_port = (uint16_t)port;
    return true;
}

static enum sip_msg_scheme sip_msg_scheme_of(const url_t *url)
{
    switch (url->url_type) {
    case url_sip:
        return SIP_MSG_SIP;
    case url_sips:
        return SIP_MSG_SIPS;
    case url_pres:
        return SIP_MSG_PRES;
    case url_im:
        return SIP_MSG_IM;
    default:
        return SIP_MSG_OTHER;
    }
}

/* Whether the URI is safe in a request line and between angle brackets. */
static bool sip_msg_is_uri_text(struct span text)
{
    for (size_t i = 0; i < text.size; i++) {
        const uint8_t c = (uint8_t)text.ptr[i];
        if (c <= ' ' || c >= 0x7f || c == '<' || c == '>' || c == '"')
            return false;
    }
    return text.size > 0 && text.size <= SIP_MSG_URI_MAX;
}

static bool sip_msg_read_uri(const url_t *url, struct arena *arena, struct sip_msg_uri *uri)
{
    char text[SIP_MSG_URI_MAX + 1];
    url_t bare = *url;
    bare.url_password = bare.url_headers = bare.url_fragment = NULL;
    if (!url->url_scheme || url->url_type == url_invalid || url->url_type == url_any)
        return false;
    const issize_t size = url_e(text, sizeof(text), &bare);
    if (size < 0 || size > SIP_MSG_URI_MAX || !sip_msg_is_uri_text(span_of(text, (size_t)size)))
        return false;
    *uri = (struct sip_msg_uri){.text = arena_copy(arena, span_of(text, (size_t)size)),
                                .user = span_text(url->url_user),
                                .host = span_text(url->url_host),
                                .params = span_text(url->url_params),
                                .scheme = sip_msg_scheme_of(url)};
    return uri->scheme == SIP_MSG_OTHER || (uri->host.size > 0 && !url->url_path &&
                                            sip_msg_read_port(url->url_port, &uri->port));
}

int sip_msg_uri_parse(struct span text, struct arena *arena, struct sip_msg_uri *ret_uri)
{
    url_t url = {.url_type = url_invalid};
    if (!sip_msg_is_uri_text(text) || url_d(&url, arena_text(arena, text)) < 0)
        return ERR_INVALID;
    return sip_msg_read_uri(&url, arena, ret_uri) ? 0 : ERR_INVALID;
}

/* ---- Header fields: each function returns NULL or an error text -------------------------- */

static bool sip_msg_read_token(struct span text, struct span *ret_token)
{
    *ret_token = text;
    return !text.ptr || (text.size <= SIP_MSG_TOKEN_MAX && sip_text_is_token(text));
}

static const char *sip_msg_read_via(const sip_via_t *via, struct sip_msg_via *out)
{
    size_t count = 0;
    for (const sip_via_t *v = via; v; v = v->v_next)
        count++;
    if (count == 0 || count > SIP_MSG_VIAS_MAX)
        return "Too many Via entries";
    out->host = span_text(via->v_host);
    out->has_rport = via->v_rport != NULL;
    if (out->host.size == 0 || out->host.size > SIP_MSG_TOKEN_MAX ||
        !sip_msg_read_port(via->v_port, &out->port))
        return "Bad host or port in Via";
    return sip_msg_read_token(span_text(via->v_branch), &out->branch) ? NULL : "Bad Via branch";
}

static bool sip_msg_read_party(const sip_addr_t *address, struct arena *arena,
                               struct sip_msg_party *party)
{
    return sip_msg_read_uri(address->a_url, arena, &party->uri) &&
           sip_msg_read_token(span_text(address->a_tag), &party->tag);
}

static const char *sip_msg_read_contacts(struct sip_msg_storage *s, const sip_contact_t *first)
{
    size_t count = 0;
    for (const sip_contact_t *c = first; c; c = c->m_next)
        count++;
    if (count > SIP_MSG_CONTACTS_MAX)
        return "More than 16 contacts";
    struct sip_msg_contact *contacts = arena_zeroed(&s->arena, count * sizeof(*contacts));
    s->message.contacts = contacts;
    for (const sip_contact_t *c = first; c; c = c->m_next) {
        if (c->m_url->url_type == url_any) {
            s->message.has_wildcard_contact = true;
            continue;
        }
        CLEANUP(strbuf_done) struct strbuf params = {0};
        struct sip_msg_contact *contact = &contacts[s->message.contact_count++];
        for (const msg_param_t *p = c->m_params; p && *p; p++)
            if (!sip_text_param(span_text(*p), "expires").ptr)
                strbuf_printf(&params, ";%s", *p);
        if (!sip_msg_read_uri(c->m_url, &s->arena, &contact->uri) ||
            params.size > SIP_MSG_URI_MAX)
            return "Bad Contact";
        contact->params = arena_copy(&s->arena, strbuf_span(&params));
        contact->has_expires = c->m_expires != NULL;
        contact->expires =
            sip_text_seconds(span_text(c->m_expires), 3600); /* RFC 3261, 20.10 */
    }
    return NULL;
}

static bool sip_msg_read_routes(const sip_route_t *route, struct arena *arena,
                                struct span *ret_list)
{
    CLEANUP(strbuf_done) struct strbuf list = {0};
    for (size_t count = 0; route; route = route->r_next, count++) {
        struct sip_msg_uri uri;
        if (count == SIP_MSG_ROUTES_MAX || !sip_msg_read_uri(route->r_url, arena, &uri))
            return false;
        strbuf_printf(&list, "%s<%.*s>", count ? ", " : "", SPAN_ARG(uri.text));
    }
    if (list.size > 0)
        *ret_list = arena_copy(arena, strbuf_span(&list));
    return list.size <= SIP_MSG_HEADER_MAX / 2;
}

static const char *sip_msg_read_dialog(struct sip_msg_storage *s, const sip_t *sip)
{
    struct sip_msg *m = &s->message;
    if (!sip->sip_from || !sip->sip_to || !sip->sip_call_id || !sip->sip_cseq)
        return "From, To, Call-ID or CSeq is missing";
    if (!sip_msg_read_party(sip->sip_from, &s->arena, &m->from))
        return "Bad From";
    if (!sip_msg_read_party(sip->sip_to, &s->arena, &m->to))
        return "Bad To";
    m->call_id = span_text(sip->sip_call_id->i_id);
    if (m->call_id.size == 0 || m->call_id.size > SIP_MSG_TOKEN_MAX)
        return "Bad Call-ID";
    m->cseq = sip->sip_cseq->cs_seq;
    if (m->cseq > INT32_MAX)
        return "CSeq is 2^31 or more";
    const struct span method = span_text(sip->sip_cseq->cs_method_name);
    if (m->method_name.ptr && !span_equal(method, m->method_name))
        return "CSeq names another method";
    m->method_name = method;
    m->method = sip_msg_method_of(method);
    if (!sip_msg_read_routes(sip->sip_route, &s->arena, &m->route) ||
        !sip_msg_read_routes(sip->sip_record_route, &s->arena, &m->record_route) ||
        !sip_msg_read_routes(sip->sip_path, &s->arena, &m->path))
        return "Route, Record-Route or Path is bad or too long";
    return sip_msg_read_contacts(s, sip->sip_contact);
}

static const char *sip_msg_read_event(struct sip_msg_storage *s, const sip_t *sip)
{
    struct sip_msg *m = &s->message;
    const struct span expires = sip_msg_header(m, "Expires");
    for (size_t i = 0; i < expires.size; i++)
        if (!isdigit((uint8_t)expires.ptr[i]))
            return "Expires is not a number of seconds";
    m->has_expires = expires.ptr != NULL;
    m->expires = sip_text_seconds(expires, 0);
    const unsigned long hops = sip->sip_max_forwards ? sip->sip_max_forwards->mf_count : 70;
    m->max_forwards = hops < UINT8_MAX ? (unsigned)hops : UINT8_MAX;
    if (sip->sip_event && (!sip_msg_read_token(span_text(sip->sip_event->o_type), &m->event) ||
                           !sip_msg_read_token(span_text(sip->sip_event->o_id), &m->event_id)))
        return "Bad Event";
    if (!sip_msg_read_token(sip_msg_header(m, "SIP-If-Match"), &m->if_match) ||
        !sip_msg_read_token(sip_msg_header(m, "SIP-ETag"), &m->etag))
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
static const char *sip_msg_name_error(struct sip_msg_storage *s, const sip_error_t *error)
{
    const msg_hclass_t *class = error->er_common->h_class;
    const char *name = class == sip_error_class ? error->er_name : class->hc_name;
    return arena_printf(&s->arena, "Bad %.32s", name && name[0] ? name : "start line");
}

static const char *sip_msg_read_all(struct sip_msg_storage *s, const struct sip_msg_scan *scan)
{
    CLEANUP(strbuf_done) struct strbuf typed = {0};
    struct sip_msg *m = &s->message;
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
        return sip_msg_name_error(s, sip->sip_error);
    if (!sip || (sip->sip_flags & (MSG_FLG_COMPLETE | MSG_FLG_ERROR | MSG_FLG_TRUNC)) !=
                    MSG_FLG_COMPLETE)
        return "Bad message syntax";
    if (m->status ? !sip->sip_status : !sip->sip_request)
        return "Bad start line";
    if (!m->status && !sip_msg_read_uri(sip->sip_request->rq_url, &s->arena, &m->uri))
        return "Bad Request-URI";
    const char *wrong = sip_msg_read_via(sip->sip_via, &m->via);
    if (!wrong)
        wrong = sip_msg_read_dialog(s, sip);
    if (!wrong)
        wrong = sip_msg_read_event(s, sip);
    return wrong || sip_sanity_check(sip) == 0 ? wrong : "Bad message syntax";
}

/* ---- Messages --------------------------------------------------------------------------- */

/* Returns false if it is not SIP. Sets status, or method_name. */
static bool sip_msg_read_start_line(struct sip_msg *m, struct span line)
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
    m->method = sip_msg_method_of(first);
    if (!sip_text_is(version, "SIP/2.0")) {
        m->fault = 505;
        m->fault_reason = "Only SIP/2.0 is supported";
    }
    return true;
}

static void sip_msg_release(struct sip_msg_storage **storage)
{
    sip_msg_free(*storage ? &(*storage)->message : NULL);
}

int sip_msg_parse(struct span bytes, struct sip_msg **ret_message)
{
    struct sip_msg_scan scan;
    if (bytes.size == 0 || bytes.size > SIP_MSG_SIZE_MAX)
        return ERR_PROTOCOL;
    CLEANUP(sip_msg_release)
    struct sip_msg_storage *s = mem_resized(NULL, 1, sizeof(*s) + bytes.size);
    struct sip_msg *m = &s->message;
    memset(s, 0, sizeof(*s));
    memcpy(s->text, bytes.ptr, bytes.size);
    sip_msg_scan_run(s->text, bytes.size, &scan);
    if (!scan.has_via || !sip_msg_read_start_line(m, scan.start_line))
        return ERR_PROTOCOL;

    const size_t size = scan.header_count * sizeof(scan.headers[0]);
    m->headers = memcpy(arena_zeroed(&s->arena, size), scan.headers, size);
    m->header_count = scan.header_count;
    m->body = scan.body;
    if (!m->fault) {
        m->fault_reason = scan.fault ? scan.fault_reason : sip_msg_read_all(s, &scan);
        m->fault = m->fault_reason ? 400 : 0;
    }
    if (!m->fault && !m->status && m->uri.scheme == SIP_MSG_OTHER) {
        m->fault = 416;
        m->fault_reason = "The Request-URI must be a sip, sips, pres or im URI";
    }
    if (m->fault && m->status)
        return ERR_PROTOCOL;
    if (m->fault && m->via.host.size == 0)
        m->via = (struct sip_msg_via){.has_rport = true};
    *ret_message = &STEAL(s)->message;
    return 0;
}

void sip_msg_free(struct sip_msg *message)
{
    struct sip_msg_storage *s = CONTAINER_OF_OR_NULL(message, struct sip_msg_storage, message);
    if (!s)
        return;
    if (s->sofia)
        msg_destroy(s->sofia);
    arena_done(&s->arena);
    free(s);
}

struct span sip_msg_header(const struct sip_msg *message, const char *name)
{
    const size_t size = strlen(name);
    for (size_t i = 0; i < message->header_count; i++)
        if (message->headers[i].name.size == size &&
            sip_text_is(message->headers[i].name, name))
            return message->headers[i].value;
    return SPAN_NONE;
}

/* The first item with this value, with its parameters. */
static struct span sip_msg_find_item(const struct sip_msg *message, const char *name,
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

bool sip_msg_has_item(const struct sip_msg *message, const char *name, const char *item)
{
    return sip_msg_find_item(message, name, item).ptr != NULL;
}

bool sip_msg_accepts(const struct sip_msg *message, const char *type)
{
    char family[32];
    (void)snprintf(family, sizeof(family), "%.*s/*", (int)strcspn(type, "/"), type);
    const char *const ranges[] = {type, family, "*/*"};
    for (size_t i = 0; i < COUNT_OF(ranges); i++) {
        const struct span item = sip_msg_find_item(message, "Accept", ranges[i]);
        const struct span q = sip_text_param(item, "q");
        if (item.ptr) /* unless q is zero */
            return !q.ptr || !span_has_prefix(SPAN("0.000"), q);
    }
    return false;
}
