/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/capture/capture_value.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <openssl/hmac.h>

#include "base/util/cleanup.h"
#include "base/util/hex.h"
#include "base/util/word_list.h"
#include "proto/auth/address.h"
#include "proto/http/edge_prefix.h"
#include "proto/http/http_params.h"

#define VALUE_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define VALUE_DIGITS  "0123456789"

enum {
    VALUE_HASH_SIZE = 4,
    VALUE_CONSTANT_MAX = 128,
    VALUE_NUMBER_MAX = 20,
    VALUE_WORD_MAX = 48,
    VALUE_WORD_DIGITS_MAX = 3,
};

static const struct {
    enum capture_value_place place;
    enum capture_value_kind kind;
    const char *names;
} value_places[] = {
    {CAPTURE_VALUE_ATTRIBUTE, CAPTURE_VALUE_CONSTANT,
     "type mechanism lang category action subscription ask affiliation role client-type "
     "client-version auth-type auth-policy algo"},
    {CAPTURE_VALUE_ATTRIBUTE, CAPTURE_VALUE_NUMBER,
     "h max version cup-version code ret-code status-code maxstanzas maxchars seconds start "
     "requestedcount returnedcount totalcount max_items"},
    {CAPTURE_VALUE_ATTRIBUTE, CAPTURE_VALUE_NAMESPACE, "node"},
    {CAPTURE_VALUE_ATTRIBUTE, CAPTURE_VALUE_KEY, "var"},
    {CAPTURE_VALUE_ATTRIBUTE, CAPTURE_VALUE_NAME, "name nick nickname group"},
    {CAPTURE_VALUE_ATTRIBUTE, CAPTURE_VALUE_ID, "id previd queryid sid"},
    {CAPTURE_VALUE_ATTRIBUTE, CAPTURE_VALUE_HOST, "domain host server.primary server.backup"},
    {CAPTURE_VALUE_ATTRIBUTE, CAPTURE_VALUE_ADDRESS, "to from jid by"},
    {CAPTURE_VALUE_ATTRIBUTE, CAPTURE_VALUE_USER, "persona-id imaddress"},
    {CAPTURE_VALUE_ATTRIBUTE, CAPTURE_VALUE_URL, "uri serversuri"},
    {CAPTURE_VALUE_ELEMENT, CAPTURE_VALUE_CONSTANT, "mechanism show protocol basic"},
    {CAPTURE_VALUE_ELEMENT, CAPTURE_VALUE_NUMBER, "priority max port tlsport version"},
    {CAPTURE_VALUE_ELEMENT, CAPTURE_VALUE_NAME,
     "resource nick nickname group firstname lastname displayname"},
    {CAPTURE_VALUE_ELEMENT, CAPTURE_VALUE_HOST, "server address hostname homecluster domain"},
    {CAPTURE_VALUE_ELEMENT, CAPTURE_VALUE_ADDRESS, "jid"},
    {CAPTURE_VALUE_ELEMENT, CAPTURE_VALUE_USER,
     "username userid persona-id email directoryuri"},
    {CAPTURE_VALUE_ELEMENT, CAPTURE_VALUE_URL, "uri"},
    {CAPTURE_VALUE_PARAMETER, CAPTURE_VALUE_CONSTANT,
     "response_type grant_type scope realm code_challenge_method token_type error transport"},
    {CAPTURE_VALUE_PARAMETER, CAPTURE_VALUE_IDENTIFIER, "client_id"},
    {CAPTURE_VALUE_PARAMETER, CAPTURE_VALUE_SERVICE, "service_name"},
    {CAPTURE_VALUE_PARAMETER, CAPTURE_VALUE_NUMBER,
     "start max expires expires_in rport reg-id"},
    {CAPTURE_VALUE_PARAMETER, CAPTURE_VALUE_NAME, "name first last displayname"},
    {CAPTURE_VALUE_PARAMETER, CAPTURE_VALUE_ID, "state device_id tag branch"},
    {CAPTURE_VALUE_PARAMETER, CAPTURE_VALUE_HOST, "received"},
    {CAPTURE_VALUE_PARAMETER, CAPTURE_VALUE_USER, "username email useridentifier login_hint"},
    {CAPTURE_VALUE_PARAMETER, CAPTURE_VALUE_URL,
     "redirect_uri iss issuer authorization_endpoint token_endpoint"},
    {CAPTURE_VALUE_HEADER, CAPTURE_VALUE_CONSTANT,
     "content-type accept user-agent server connection upgrade allow www-authenticate event "
     "proxy-authenticate subscription-state supported require transfer-encoding"},
    {CAPTURE_VALUE_HEADER, CAPTURE_VALUE_NUMBER,
     "content-length expires min-expires max-forwards retry-after"},
    {CAPTURE_VALUE_HEADER, CAPTURE_VALUE_NAMESPACE, "soapaction"},
    {CAPTURE_VALUE_HEADER, CAPTURE_VALUE_ID, "call-id sip-etag sip-if-match"},
    {CAPTURE_VALUE_HEADER, CAPTURE_VALUE_HOST, "host"},
    {CAPTURE_VALUE_HEADER, CAPTURE_VALUE_URL, "location origin"},
};

/* Their beginnings. */
static const char value_namespaces[] =
    "jabber: urn:xmpp: urn:ietf: urn:cisco: storage: vcard-temp eu.siacs.conversations. "
    "http://jabber.org/ http://etherx.jabber.org/ http://www.w3.org/ "
    "http://schemas.xmlsoap.org/ http://www.cisco.com/AXL/";

/* Segments of this server's paths, which stay even if a user has such a name. */
static const char value_own_segments[] =
    "cucm-uds version servers users user private options devices credentials extensions "
    "service latest ssosp oauth authorize token revoke ws public config local login chat axl";

/* The beginnings of the constants that have a dot, as a host name has. */
static const char value_dotted_constants[] = "application/ presence.winfo";

/* The beginnings of the names of standard form fields, and of EPASSoap's properties. */
static const char value_own_keys[] =
    "muc# pubsub# AdhocSubscriptions. CUP. IM. MeetingDND. OfflineIM. PhoneDND. Presence.";

/* No top-level domain is among them. */
static const char value_file_extensions[] =
    "xml sgn tlv json wsdl xsd html js css txt ico svg png jpg jpeg gif";

/* The beginnings of the names of Cisco's devices and configuration files. */
static const char value_device_types[] = "SP CSF BOT TCT TAB SEP XML";

/* How many bytes at the start of the text are in the set. */
static size_t value_span(struct span text, const char *set)
{
    size_t size = 0;

    while (size < text.size && text.ptr[size] && strchr(set, text.ptr[size]))
        size++;
    return size;
}

/* The text before the first byte of the set. *rest then begins with that byte. */
static struct span value_take(struct span *rest, const char *set)
{
    size_t size = 0;

    while (size < rest->size && (!rest->ptr[size] || !strchr(set, rest->ptr[size])))
        size++;
    const struct span taken = span_first(*rest, size);
    *rest = span_from(*rest, size);
    return taken;
}

static struct span value_lower(struct span text, struct strbuf *buffer)
{
    for (size_t i = 0; i < text.size; i++)
        strbuf_add_byte(buffer, (char)tolower((unsigned char)text.ptr[i]));
    return strbuf_span(buffer);
}

enum capture_value_kind capture_value_kind_at(enum capture_value_place place, struct span name)
{
    CLEANUP(strbuf_done) struct strbuf buffer = {0};

    name = value_lower(name, &buffer);
    for (size_t i = 0; i < COUNT_OF(value_places); i++)
        if (value_places[i].place == place && word_list_has(value_places[i].names, name))
            return value_places[i].kind;
    return CAPTURE_VALUE_OTHER;
}

bool capture_value_is_word(struct span text)
{
    size_t digits = 0;

    for (size_t i = 0; i < text.size; i++)
        digits += isdigit((unsigned char)text.ptr[i]) != 0;
    return text.size > 0 && text.size <= VALUE_WORD_MAX && digits <= VALUE_WORD_DIGITS_MAX &&
           value_span(text, VALUE_LETTERS VALUE_DIGITS "-_.+") == text.size;
}

/* The size of the first word of the list with which the text begins; 0 if there is none. */
static size_t value_prefix_size(const char *list, struct span text)
{
    struct span rest = span_text(list), start;

    while ((start = word_list_next(&rest)).size > 0)
        if (span_has_prefix(text, start))
            return start.size;
    return 0;
}

bool capture_value_is_known_namespace(struct span ns)
{
    return value_prefix_size(value_namespaces, ns) > 0;
}

/* ---- Names inside words ----------------------------------------------------------------- */

/* Whether the text has the form of a host name, an IPv4 address or a name such as john.smith.
 * A version has not. */
static bool value_is_dotted_name(struct span text)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct in_addr address;

    for (size_t i = 1; i + 1 < text.size; i++)
        if (text.ptr[i] == '.' && isalpha((unsigned char)text.ptr[i + 1]))
            return true;
    return inet_pton(AF_INET, arena_text(&arena, text), &address) == 1;
}

static bool value_is_own_name(const struct capture_value_rules *rules, struct span name)
{
    CLEANUP(strbuf_done) struct strbuf lower = {0};

    return name.size > 0 && !word_list_has(value_own_segments, name) &&
           (rules->is_user(name, rules->arg) ||
            rules->is_domain(value_lower(name, &lower), rules->arg));
}

/* Whether any sequence of the word's parts names a user or a domain of the cluster, also after
 * a device type. */
static bool value_has_own_name(const struct capture_value_rules *rules, struct span word)
{
    static const char separators[] = "-_.+";

    for (; word.size > 0; (void)value_take(&word, separators), word = span_from(word, 1)) {
        const size_t type_size = value_prefix_size(value_device_types, word);
        for (struct span rest = word; rest.size > 0; rest = span_from(rest, 1)) {
            (void)value_take(&rest, separators);
            const struct span parts = span_first(word, word.size - rest.size);
            if (value_is_own_name(rules, parts) ||
                (type_size > 0 && value_is_own_name(rules, span_from(parts, type_size))))
                return true;
        }
    }
    return false;
}

/* ---- Replacements ----------------------------------------------------------------------- */

/* Names and hosts are the same in any case. */
static void value_add_hash(struct strbuf *out, const struct capture_value_rules *rules,
                           const char *prefix, struct span value, bool ignores_case)
{
    CLEANUP(strbuf_done) struct strbuf buffer = {0};
    unsigned char hash[EVP_MAX_MD_SIZE] = {0};
    char digits[2 * VALUE_HASH_SIZE];

    if (value.size == 0)
        return;
    value = ignores_case ? value_lower(value, &buffer) : value;
    (void)HMAC(EVP_sha256(), rules->key, sizeof(rules->key), (const uint8_t *)value.ptr,
               value.size, hash, NULL);
    strbuf_add_text(out, prefix);
    strbuf_add(out, hex_write(span_of(hash, VALUE_HASH_SIZE), digits));
}

static void value_add_host(struct strbuf *out, const struct capture_value_rules *rules,
                           struct span host)
{
    enum { PORT_SIZE_MAX = 6 };
    CLEANUP(strbuf_done) struct strbuf lower = {0};
    struct span port =
        span_from(host, host.size && host.ptr[0] == '[' ? span_index(host, ']') : 0);

    port = span_from(port, span_index(port, ':'));
    if (port.size > PORT_SIZE_MAX ||
        value_span(span_from(port, 1), VALUE_DIGITS) + 1 != port.size)
        port = SPAN("");
    host = value_lower(span_first(host, host.size - port.size), &lower);
    const struct span label = span_first(host, span_index(host, '.'));
    if (label.size < host.size && word_list_has("conference upload pubsub", label)) {
        strbuf_add(out, span_first(host, label.size + 1));
        host = span_from(host, label.size + 1);
    }
    value_add_hash(out, rules, rules->is_domain(host, rules->arg) ? "domain-" : "host-", host,
                   true);
    strbuf_add_text(out, host.size ? ".example" : "");
    strbuf_add(out, port);
}

static void value_add_address(struct strbuf *out, const struct capture_value_rules *rules,
                              struct span address, bool is_user)
{
    const struct span bare = is_user ? address : address_bare_of(address);
    const size_t at = span_index(bare, '@');

    if (at < bare.size || is_user)
        value_add_hash(out, rules, "name-", span_first(bare, at), true);
    if (at < bare.size)
        strbuf_add_byte(out, '@');
    if (at < bare.size || !is_user)
        value_add_host(out, rules, span_from(bare, at < bare.size ? at + 1 : 0));
    value_add_hash(out, rules, "/name-", span_from(address, bare.size + 1), true);
}

static void value_add_url(struct strbuf *out, const struct capture_value_rules *rules,
                          struct span url)
{
    const struct span scheme = span_first(url, value_span(url, VALUE_LETTERS "+-."));

    if (span_has_prefix(span_from(url, scheme.size), SPAN("://"))) {
        url = span_from(url, scheme.size + 3);
        const struct span authority = value_take(&url, "/?#");
        strbuf_printf(out, "%.*s://", SPAN_ARG(span_first(scheme, VALUE_WORD_MAX)));
        const size_t at = span_index(authority, '@');
        value_add_host(out, rules, span_from(authority, at < authority.size ? at + 1 : 0));
    } else if (!span_has_prefix(url, SPAN("/"))) {
        strbuf_add_text(out, CAPTURE_VALUE_REMOVED);
        return;
    }
    (void)capture_value_add_path(out, rules, value_take(&url, "?#"));
    /* The values of a query are not examined, so that URLs do not nest. */
    while (url.size > 0) {
        strbuf_add_byte(out, (char)url.ptr[0]);
        url = span_from(url, 1);
        struct span pair = value_take(&url, "&#");
        const struct span name = value_take(&pair, "=");
        if (pair.size > 0 && capture_value_is_word(name))
            strbuf_printf(out, "%.*s=", SPAN_ARG(name));
        strbuf_add_text(out, CAPTURE_VALUE_REMOVED);
    }
}

/* The labels of an SRV name stay (RFC 2782), and its domain is replaced. */
static void value_add_service(struct strbuf *out, const struct capture_value_rules *rules,
                              struct span name)
{
    for (int i = 0; i < 2 && span_has_prefix(name, SPAN("_")); i++) {
        const struct span label = span_first(name, span_index(name, '.'));
        if (!capture_value_is_word(label))
            break;
        strbuf_add(out, span_first(name, label.size + 1));
        name = span_from(name, label.size + 1);
    }
    value_add_host(out, rules, name);
}

static bool value_is_fixed_key(const struct capture_value_rules *rules, struct span key)
{
    CLEANUP(strbuf_done) struct strbuf lower = {0};

    if (key.size > VALUE_CONSTANT_MAX ||
        value_span(key, VALUE_LETTERS VALUE_DIGITS "-_./+:#{}") < key.size)
        return false;
    if (capture_value_is_known_namespace(span_from(key, value_span(key, "{"))) ||
        span_has_prefix(key, SPAN("{urn:presenced:")))
        return true;
    if (value_prefix_size(value_own_keys, key) > 0)
        return !rules->is_user(key, rules->arg) &&
               !rules->is_domain(value_lower(key, &lower), rules->arg);
    return capture_value_is_word(key) && !value_is_dotted_name(key) &&
           !value_has_own_name(rules, key);
}

static struct span value_kept(enum capture_value_kind kind, struct span value)
{
    static const char constant[] = VALUE_LETTERS VALUE_DIGITS "-_./+:#*";

    value = span_from(value, value_span(value, "\""));
    const struct span word = span_first(value, value_span(value, constant));
    if (kind == CAPTURE_VALUE_NUMBER)
        return value.size <= VALUE_NUMBER_MAX &&
                       value_span(value, VALUE_DIGITS ".-") == value.size
                   ? value
                   : SPAN_NONE;
    if (kind == CAPTURE_VALUE_NAMESPACE && !capture_value_is_known_namespace(word))
        return SPAN_NONE;
    if (kind == CAPTURE_VALUE_CONSTANT &&
        (span_has_prefix(span_from(value, word.size), SPAN("@")) ||
         (value_is_dotted_name(word) && !capture_value_is_known_namespace(word) &&
          value_prefix_size(value_dotted_constants, word) == 0)))
        return SPAN_NONE;
    return word.size <= VALUE_CONSTANT_MAX && kind != CAPTURE_VALUE_OTHER ? word : SPAN_NONE;
}

void capture_value_add(struct strbuf *out, const struct capture_value_rules *rules,
                       enum capture_value_kind kind, struct span value)
{
    if (value.size == 0)
        return;
    switch (kind) {
    case CAPTURE_VALUE_NAME:
        value_add_hash(out, rules, "name-", value, true);
        return;
    case CAPTURE_VALUE_ID:
        value_add_hash(out, rules, "id-", value, false);
        return;
    case CAPTURE_VALUE_HOST:
        value_add_host(out, rules, value);
        return;
    case CAPTURE_VALUE_ADDRESS:
    case CAPTURE_VALUE_USER:
        value_add_address(out, rules, value, kind == CAPTURE_VALUE_USER);
        return;
    case CAPTURE_VALUE_URL:
        value_add_url(out, rules, value);
        return;
    case CAPTURE_VALUE_SERVICE:
        value_add_service(out, rules, value);
        return;
    case CAPTURE_VALUE_KEY:
        if (value_is_fixed_key(rules, value))
            strbuf_add(out, value);
        else
            value_add_address(out, rules, value, true);
        return;
    case CAPTURE_VALUE_OTHER:
    case CAPTURE_VALUE_IDENTIFIER:
    case CAPTURE_VALUE_CONSTANT:
    case CAPTURE_VALUE_NUMBER:
    case CAPTURE_VALUE_NAMESPACE:
        break;
    }
    value = value_kept(kind, value);
    strbuf_add(out, value.size ? value : SPAN(CAPTURE_VALUE_REMOVED));
}

/* ---- Paths and forms -------------------------------------------------------------------- */

static struct span value_without_extensions(struct span name)
{
    for (size_t i = name.size; i-- > 0;) {
        if (name.ptr[i] != '.')
            continue;
        if (!word_list_has(value_file_extensions, span_from(name, i + 1)))
            break;
        name = span_first(name, i);
    }
    return name;
}

/* An edge prefix is the base64 of a domain, and may be a word. */
static bool value_is_edge_prefix(struct span segment)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};

    strbuf_printf(&path, "/%.*s/", SPAN_ARG(segment));
    return edge_prefix_find(strbuf_span(&path)).size > 0;
}

static bool value_is_fixed_segment(const struct capture_value_rules *rules, struct span segment)
{
    return word_list_has(value_own_segments, segment) ||
           (capture_value_is_word(segment) &&
            !value_is_dotted_name(value_without_extensions(segment)) &&
            !value_is_edge_prefix(segment) && !value_has_own_name(rules, segment));
}

/* A file such as CSFalice.cnf.xml is named after a device, and so often after its user. */
static bool value_add_device_file(struct strbuf *out, const struct capture_value_rules *rules,
                                  struct span segment)
{
    const struct span suffix =
        span_has_suffix(segment, SPAN(".sgn")) ? SPAN(".cnf.xml.sgn") : SPAN(".cnf.xml");

    if (!span_has_suffix(segment, suffix))
        return false;
    struct span name = span_first(segment, segment.size - suffix.size);
    const struct span type = span_first(name, span_has_prefix(name, SPAN("SP")) ? 2 : 3);
    if (word_list_has(value_device_types, type)) {
        strbuf_add(out, type);
        name = span_from(name, type.size);
    }
    if (span_is(name, "Default"))
        strbuf_add(out, name);
    else
        value_add_hash(out, rules, "name-", name, true);
    strbuf_add(out, suffix);
    return true;
}

bool capture_value_add_path(struct strbuf *out, const struct capture_value_rules *rules,
                            struct span path)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct span previous = SPAN("");

    path = span_from(path, span_index(path, '/'));
    const size_t prefix_size = path.size ? edge_prefix_find(path).size : 0;
    strbuf_add_text(out, prefix_size ? "/PREFIX" : "");
    for (path = span_from(path, prefix_size); path.size > 0;) {
        path = span_from(path, 1);
        const struct span encoded = value_take(&path, "/");
        const struct span segment = http_params_decode(encoded, &arena);
        strbuf_add_byte(out, '/');
        if (word_list_has("hooks upload", previous)) {
            strbuf_add_text(out, CAPTURE_VALUE_REMOVED);
            return false;
        }
        const bool is_name =
            word_list_has("user users Users Groups devices contacts", previous);
        previous = is_name ? SPAN("") : segment;
        if (!is_name && value_add_device_file(out, rules, segment))
            continue;
        if (!is_name && value_is_fixed_segment(rules, segment))
            strbuf_add(out, segment);
        else
            capture_value_add(out, rules, CAPTURE_VALUE_USER, segment.size ? segment : encoded);
    }
    return true;
}

void capture_value_add_form(struct strbuf *out, const struct capture_value_rules *rules,
                            struct span form)
{
    CLEANUP(arena_wipe) struct arena arena = {0};

    for (const char *separator = ""; form.size > 0;
         form = span_from(form, 1), separator = "&") {
        const struct span pair = value_take(&form, "&");
        const struct span name = span_first(pair, span_index(pair, '='));
        struct span value = SPAN_NONE;
        strbuf_add_text(out, separator);
        if (!capture_value_is_word(name) ||
            (name.size == pair.size && !span_is(name, "wsdl"))) {
            strbuf_add_text(out, CAPTURE_VALUE_REMOVED);
            continue;
        }
        strbuf_printf(out, "%.*s%s", SPAN_ARG(name), name.size < pair.size ? "=" : "");
        (void)http_params_find(pair, arena_text(&arena, name), &arena, &value);
        CLEANUP(strbuf_done) struct strbuf kept = {0};
        const enum capture_value_kind kind =
            capture_value_kind_at(CAPTURE_VALUE_PARAMETER, name);
        capture_value_add(&kept, rules, kind, value);
        if (kind == CAPTURE_VALUE_URL)
            http_params_encode(out, strbuf_span(&kept));
        else
            strbuf_add(out, strbuf_span(&kept));
    }
}
