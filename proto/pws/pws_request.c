/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/pws/pws_request.h"

#include "base/util/decimal.h"
#include "proto/http/http_params.h"
#include "proto/sip/body/body_xml.h"
#include "proto/xml/xml_node.h"

/* A request's parameters, wherever its protocol has them. */
struct pws_input {
    struct pws_request *request;
    struct arena *arena;
    const struct xml_node *body; /* the parent of the parameter elements; may be NULL */
    struct span id, expiry, override, basic; /* id SPAN_NONE: create */
    struct xml_node *rich;
};

const char *pws_request_name(enum pws_operation operation)
{
    static const char *const names[PWS_OPERATIONS + 1] = {"login",
                                                          "logout",
                                                          "setPresence",
                                                          "getPolledPresence",
                                                          "getSubscribedPresence",
                                                          "registerEndPoint",
                                                          "unregisterEndPoint",
                                                          "subscribe",
                                                          "unsubscribe",
                                                          "unknown"};
    return names[operation];
}

static const struct xml_node *pws_child(const struct xml_node *parent, const char *name)
{
    return parent ? xml_node_child(parent, name, NULL) : NULL;
}

/* SPAN_NONE if there is no such child. */
static struct span pws_child_text(const struct xml_node *parent, const char *name)
{
    const struct xml_node *child = pws_child(parent, name);
    return child ? body_xml_text(child) : SPAN_NONE;
}

/* ---- Parameters ------------------------------------------------------------------------- */

struct span pws_request_url_host(struct span url)
{
    const size_t start = span_has_prefix(url, SPAN("https://"))  ? strlen("https://")
                         : span_has_prefix(url, SPAN("http://")) ? strlen("http://")
                                                                 : url.size;
    for (size_t i = 0; i < url.size; i++)
        if (url.ptr[i] <= ' ' || url.ptr[i] >= 0x7f || url.ptr[i] == '#' || url.ptr[i] == '\\')
            return SPAN_NONE;
    struct span host = span_from(url, start);
    host = span_first(host, span_index(host, '/'));
    host = span_first(host, span_index(host, '?'));
    if (span_index(host, '@') < host.size)
        return SPAN_NONE;
    const bool is_ipv6 = span_has_prefix(host, SPAN("["));
    host = span_from(span_first(host, span_index(host, is_ipv6 ? ']' : ':')), is_ipv6);
    return host.size && url.size <= PWS_REQUEST_URL_MAX ? host : SPAN_NONE;
}

static enum pws_error pws_read_expiry(struct pws_input *in, bool is_optional)
{
    uint32_t *expiry_s = &in->request->expiry_s;
    const struct span element = pws_child_text(in->body, "expiration");
    const struct span text = element.size ? element : in->expiry;
    *expiry_s = is_optional ? 0 : PWS_REQUEST_EXPIRY_MIN_S;
    if (text.size && decimal_u32(text, expiry_s) < 0)
        return PWS_BAD_EXPIRY;
    const bool is_in_range =
        *expiry_s >= PWS_REQUEST_EXPIRY_MIN_S && *expiry_s <= PWS_REQUEST_EXPIRY_MAX_S;
    return is_in_range || (is_optional && *expiry_s == 0) ? PWS_OK : PWS_BAD_EXPIRY;
}

static enum pws_error pws_read_contacts(struct pws_input *in, bool is_optional)
{
    struct pws_request *r = in->request;
    const struct xml_node *list = in->body && xml_node_is(in->body, "contactsList", NULL)
                                      ? in->body
                                      : pws_child(in->body, "contactsList");
    if (!list)
        return is_optional ? PWS_OK : PWS_NO_LIST;
    const size_t count = xml_node_child_count(list);
    if (count > PWS_REQUEST_CONTACTS_MAX || (count == 0 && !is_optional))
        return PWS_CONTACT_COUNT;
    r->contacts = arena_zeroed(in->arena, count * sizeof(*r->contacts));
    for (const struct xml_node *n = pws_child(list, NULL); n;
         n = xml_node_next(n, NULL, NULL)) {
        const struct span uri = xml_node_attr(n, "contactURI");
        if (!span_is(n->name, "contact"))
            return PWS_BAD_ELEMENT;
        if (uri.size == 0)
            return span_is_none(uri) ? PWS_BAD_ATTRIBUTE : PWS_EMPTY_CONTACT;
        r->contacts[r->contact_count++] = uri;
    }
    return PWS_OK;
}

static enum pws_error pws_read_login(struct pws_input *in)
{
    struct pws_request *r = in->request;
    const struct xml_node *password = pws_child(in->body, "password");
    r->password = password ? xml_node_text(password, in->arena) : SPAN_NONE;
    if (r->user.size == 0)
        return PWS_BAD_USER;
    if (r->password.size == 0 && r->key.size == 0)
        return password ? PWS_BAD_PASSWORD : PWS_BAD_LOGIN_TYPE;
    return PWS_OK;
}

static enum pws_error pws_read_presence(struct pws_input *in)
{
    struct pws_request *r = in->request;
    const bool is_override = xml_node_is_true(in->override);
    const bool is_word = span_is(in->override, "true") || span_is(in->override, "false");
    const bool is_digit = is_override || span_is(in->override, "0"); /* xs:boolean */
    if (!span_is_none(in->override) && !is_word && !(r->is_soap && is_digit))
        return PWS_BAD_OVERRIDE;
    const enum pws_error error = pws_read_expiry(in, false);
    if (error)
        return error;
    return r->is_rich ? pws_pidf_read_rich(in->rich, is_override, in->arena, &r->presence)
                      : pws_pidf_read_basic(in->basic, is_override, in->arena, &r->presence);
}

static enum pws_error pws_read_endpoint(struct pws_input *in)
{
    struct pws_request *r = in->request;
    r->url = pws_child_text(in->body, "url");
    if (r->url.size == 0 && r->id == 0)
        return PWS_BAD_URL;
    if (span_index(r->url, ' ') < r->url.size)
        return PWS_SPACE_IN_URL;
    if (r->url.size && span_is_none(pws_request_url_host(r->url))) {
        r->message = "The URL must be http or https, in at most 1024 ASCII characters, without "
                     "a user or fragment";
        return PWS_BAD_URL;
    }
    return pws_read_expiry(in, false);
}

static enum pws_error pws_read_subscription(struct pws_input *in)
{
    struct pws_request *r = in->request;
    const struct span type = pws_child_text(in->body, "subscriptionType");
    const struct span endpoint = pws_child_text(in->body, "endPointID");
    if (!span_is_none(type) && !span_is(type, "PRESENCE_NOTIFICATION"))
        return PWS_BAD_SUBSCRIPTION_TYPE;
    if (endpoint.size && decimal_u32(endpoint, &r->endpoint_id) < 0)
        return PWS_NO_ENDPOINT;
    enum pws_error error = pws_read_contacts(in, r->id != 0);
    if (!error)
        error = pws_read_expiry(in, r->id != 0);
    return !error && r->expiry_s == 0 && r->contact_count == 0 ? PWS_EMPTY_UPDATE : error;
}

/* In Cisco's layout, unsubscribeAll has no type and may be empty. */
static enum pws_error pws_read_unsubscription(struct pws_input *in)
{
    const struct xml_node *all = pws_child(in->body, "unsubscribeAll");
    const struct span value = pws_child_text(in->body, "unsubscribeAll");
    const bool is_all = !in->body || xml_node_is_true(value) ||
                        (all && value.size == 0 && !pws_child(in->body, "contactsList"));
    return is_all ? PWS_OK : pws_read_contacts(in, false);
}

static enum pws_error pws_read_parameters(struct pws_input *in)
{
    struct pws_request *r = in->request;
    const bool is_endpoint = r->operation == PWS_REGISTER || r->operation == PWS_UNREGISTER;
    if (!span_is_none(in->id) &&
        (decimal_u32(in->id, &r->id) < 0 || (r->id == 0 && !r->is_soap)))
        return is_endpoint ? PWS_NO_ENDPOINT : PWS_NO_SUBSCRIPTION;
    switch (r->operation) {
    case PWS_LOGIN:
        return pws_read_login(in);
    case PWS_SET_PRESENCE:
        return pws_read_presence(in);
    case PWS_POLL:
        return r->is_single ? PWS_OK : pws_read_contacts(in, false);
    case PWS_REGISTER:
        return pws_read_endpoint(in);
    case PWS_SUBSCRIBE:
        return pws_read_subscription(in);
    case PWS_UNSUBSCRIBE:
        return pws_read_unsubscription(in);
    default:
        return PWS_OK;
    }
}

/* ---- SOAP ------------------------------------------------------------------------------- */

static enum pws_error pws_read_soap_presence(struct pws_input *in)
{
    struct pws_request *r = in->request;
    const struct xml_node *info = pws_child(in->body, "presenceInfo");
    const struct xml_node *rich = pws_child(info, "richPresence");
    struct span type = pws_child_text(in->body, "presenceType");
    if (span_is_none(type) && r->operation == PWS_SET_PRESENCE)
        type = rich ? SPAN("RICH_PRESENCE") : SPAN("BASIC_PRESENCE");
    r->is_rich = span_is(type, "RICH_PRESENCE");
    if (!r->is_rich && !span_is(type, "BASIC_PRESENCE"))
        return PWS_BAD_PRESENCE_TYPE;
    in->basic = pws_child_text(info, "basicPresence");
    in->override = pws_child_text(info, "override");
    if (!rich || !r->is_rich)
        return PWS_OK;
    in->rich = xml_node_child(rich, NULL, NULL); /* or else PIDF as text */
    if (!in->rich &&
        xml_document_parse(body_xml_text(rich), in->arena, &in->rich, &r->message) < 0)
        return PWS_BAD_XML;
    return PWS_OK;
}

enum pws_error pws_request_read_soap(struct http_msg *m, struct pws_request *ret_request)
{
    struct pws_request *r = ret_request;
    struct soap_envelope envelope;
    const struct span body = strbuf_span(&m->body);
    int rc = soap_envelope_parse(body, SOAP_ENVELOPE_11, PWS_NS_SESSION, &m->arena, &envelope);
    if (rc < 0 && envelope.fault == SOAP_ENVELOPE_MUST_UNDERSTAND) /* Cisco's session-key */
        rc = soap_envelope_parse(body, SOAP_ENVELOPE_11, PWS_NS, &m->arena, &envelope);
    *r = (struct pws_request){.is_soap = true, .version = envelope.version};
    while (r->operation < PWS_OPERATIONS &&
           (rc < 0 || !span_is(envelope.operation->name, pws_request_name(r->operation))))
        r->operation++;
    if (r->operation == PWS_OPERATIONS) {
        r->message = rc < 0 ? envelope.error : "There is no such operation";
        return rc < 0 ? PWS_BAD_XML : PWS_BAD_ROOT;
    }
    struct pws_input in = {.request = r, .arena = &m->arena, .body = envelope.operation};
    const bool is_endpoint = r->operation == PWS_REGISTER || r->operation == PWS_UNREGISTER;
    if (r->operation == PWS_UNSUBSCRIBE && pws_child(in.body, "unsubscribeRequest"))
        in.body = pws_child(in.body, "unsubscribeRequest");
    r->key = pws_child_text(envelope.header, "session-key");
    in.id = pws_child_text(in.body, is_endpoint ? "endPointID" : "subscriptionID");
    if (r->operation == PWS_LOGIN) {
        r->user = pws_child_text(in.body, "username");
        r->is_forced = xml_node_is_true(xml_node_attr(in.body, "force"));
        if (pws_child(in.body, "app-session-id"))
            r->key = pws_child_text(in.body, "app-session-id");
    }
    const bool has_type = r->operation == PWS_SET_PRESENCE || r->operation == PWS_POLL ||
                          r->operation == PWS_FETCH;
    const enum pws_error error = has_type ? pws_read_soap_presence(&in) : PWS_OK;
    return error ? error : pws_read_parameters(&in);
}

/* ---- REST ------------------------------------------------------------------------------- */

/* In a path, U is a user, T a presence type, N an ID and C a contact. */
static const struct pws_resource {
    const char *method, *path;
    const char *root; /* of the body; NULL: the body is ignored */
    enum pws_operation operation;
    bool needs_body;
} pws_resources[] = {
    {"POST", "users/U/sessions", "session", PWS_LOGIN, false},
    {"PUT", "users/U/session", "session", PWS_LOGIN, false},
    {"DELETE", "users/U/session", NULL, PWS_LOGOUT, false},
    {"PUT", "users/U/presence/T", "presence", PWS_SET_PRESENCE, true},
    {"GET", "users/U/presence/T/contacts/C", NULL, PWS_POLL, false},
    {"POST", "users/U/presence/T/contacts", "contactsList", PWS_POLL, true},
    {"GET", "users/U/presence/T/subscriptions/N", NULL, PWS_FETCH, false},
    {"POST", "endpoints", "endpoint", PWS_REGISTER, true},
    {"PUT", "endpoints/N", "endpoint", PWS_REGISTER, false},
    {"DELETE", "endpoints/N", NULL, PWS_UNREGISTER, false},
    {"POST", "users/U/subscriptions", "subscription", PWS_SUBSCRIBE, true},
    {"PUT", "users/U/subscriptions/N", "subscription", PWS_SUBSCRIBE, false},
    {"DELETE", "users/U/subscriptions/N", "subscription", PWS_UNSUBSCRIBE, false},
    {0},
};

struct pws_path {
    struct span user, type, id, contact; /* decoded; SPAN_NONE where the path has none */
};

static struct span pws_take_segment(struct span *path)
{
    const struct span segment = span_first(*path, span_index(*path, '/'));
    *path = span_from(*path, segment.size + 1);
    return segment;
}

static bool pws_match_path(struct span pattern, struct span path, struct arena *arena,
                           struct pws_path *ret_path)
{
    const struct span letters = SPAN("UTNC");
    struct span *const fields[] = {&ret_path->user, &ret_path->type, &ret_path->id,
                                   &ret_path->contact};
    *ret_path = (struct pws_path){0};
    while (pattern.size && path.size) {
        const struct span wanted = pws_take_segment(&pattern), given = pws_take_segment(&path);
        const size_t field = span_index(letters, wanted.ptr[0]);
        if (field == letters.size ? !span_equal(wanted, given) : given.size == 0)
            return false;
        if (field < letters.size &&
            span_is_none(*fields[field] = http_params_decode(given, arena)))
            return false;
    }
    return pattern.size == 0 && path.size == 0;
}

static enum pws_error pws_read_body(const struct http_msg *m,
                                    const struct pws_resource *resource, struct pws_input *in)
{
    struct span body = strbuf_span(&m->body);
    while (body.size && (unsigned char)body.ptr[0] <= ' ' && body.ptr[0] != '\0')
        body = span_from(body, 1); /* scripts put white space before the XML declaration */
    if (!resource->root || body.size == 0)
        return resource->needs_body ? PWS_BAD_BODY : PWS_OK;
    if (xml_document_parse(body, in->arena, &in->rich, &in->request->message) < 0)
        return PWS_BAD_XML;
    in->request->message = NULL;
    in->body = in->rich;
    in->basic = body_xml_text(in->body);
    return xml_node_is(in->body, resource->root, NULL) ? PWS_OK : PWS_BAD_ROOT;
}

enum pws_error pws_request_read_rest(struct http_msg *m, struct span path,
                                     struct pws_request *ret_request)
{
    struct pws_request *r = ret_request;
    const struct pws_resource *resource = pws_resources;
    struct pws_path parts = {0};
    while (resource->method &&
           !(span_is(m->method, resource->method) &&
             pws_match_path(span_text(resource->path), path, &m->arena, &parts)))
        resource++;
    *r = (struct pws_request){.operation =
                                  resource->method ? resource->operation : PWS_OPERATIONS};
    if (!resource->method)
        return PWS_OK;
    r->key = http_msg_find(m, "presence-session-key");
    r->user = parts.user;
    r->is_forced = span_is(m->method, "PUT");
    r->is_rich = span_is(parts.type, "rich");
    r->is_single = parts.contact.size > 0;
    if (r->is_single) {
        r->contacts = arena_zeroed(&m->arena, sizeof(*r->contacts));
        r->contacts[r->contact_count++] = parts.contact;
    }
    if (parts.type.size && !r->is_rich && !span_is(parts.type, "basic"))
        return PWS_BAD_PRESENCE_TYPE;
    struct pws_input in = {.request = r,
                           .arena = &m->arena,
                           .id = parts.id,
                           .expiry = http_msg_find(m, "presence-expiry"),
                           .override = http_msg_find(m, "presence-override")};
    const enum pws_error error = pws_read_body(m, resource, &in);
    return error ? error : pws_read_parameters(&in);
}
