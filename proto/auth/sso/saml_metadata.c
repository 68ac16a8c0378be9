/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/auth/sso/saml_metadata.h"

#include <openssl/err.h>
#include <openssl/x509.h>
#include <time.h>

#include "base/util/base64.h"
#include "base/util/cleanup.h"
#include "proto/xml/xml_builder.h"
#include "proto/xml/xml_document.h"

#define NS_METADATA      "urn:oasis:names:tc:SAML:2.0:metadata"
#define BINDING_REDIRECT "urn:oasis:names:tc:SAML:2.0:bindings:HTTP-Redirect"

enum { METADATA_ENTITY_ID_MAX = 1024, METADATA_RSA_BITS_MIN = 2048 };

struct span saml_metadata_compact(struct span text, struct arena *arena)
{
    char *compact = arena_zeroed(arena, text.size + 1);
    size_t size = 0;
    for (size_t i = 0; i < text.size; i++)
        if (!text.ptr[i] || !strchr(" \t\r\n", text.ptr[i]))
            compact[size++] = text.ptr[i];
    return span_of(compact, size);
}

/* ---- Reading ---------------------------------------------------------------------------- */

bool saml_metadata_parse_time(const char *text, int64_t *ret_s)
{
    struct tm parts = {0};
    const char *rest = strptime(text, "%Y-%m-%dT%H:%M:%S", &parts);
    if (rest && *rest == '.')
        rest += 1 + strspn(rest + 1, "0123456789");
    *ret_s = timegm(&parts);
    return rest && (!*rest || strcmp(rest, "Z") == 0 || strcmp(rest, "+00:00") == 0);
}

/* An xs:duration in whole seconds, at least 1. 0 if the text is not one. */
static int64_t metadata_parse_duration(const char *text)
{
    static const char units[] = "YMDTHMS";
    static const int64_t unit_s[] = {365 * 86400L, 30 * 86400L, 86400, 0, 3600, 60, 1};
    const char *next_unit = units;
    int64_t total_s = 0;
    if (text[0] != 'P' || !text[1])
        return 0;
    for (text++; *text; text++) {
        int64_t number = 0;
        for (; *text >= '0' && *text <= '9'; text++)
            number = MIN(number * 10 + (*text - '0'), INT32_MAX);
        if (*text == '.')
            text += 1 + strspn(text + 1, "0123456789");
        next_unit = *text ? strchr(next_unit, *text) : NULL;
        if (!next_unit)
            return 0;
        total_s += number * unit_s[next_unit++ - units];
    }
    return MAX(total_s, 1);
}

/* Malformed values are ignored. */
static void metadata_read_lifetime(const struct xml_node *n, struct saml_metadata *m)
{
    const struct span until = xml_node_attr(n, "validUntil");
    const struct span cache = xml_node_attr(n, "cacheDuration");
    const int64_t cache_s = cache.size ? metadata_parse_duration(cache.ptr) : 0;
    int64_t until_s = 0;
    if (until.size && saml_metadata_parse_time(until.ptr, &until_s) &&
        (!m->valid_until_s || until_s < m->valid_until_s))
        m->valid_until_s = MAX(until_s, 1);
    if (cache_s && (!m->cache_s || cache_s < m->cache_s))
        m->cache_s = cache_s;
}

uint32_t saml_metadata_refresh_s(const struct saml_metadata *metadata, int64_t now_s)
{
    int64_t wait_s = SAML_METADATA_REFRESH_MAX_S;
    if (metadata->cache_s)
        wait_s = MIN(wait_s, metadata->cache_s);
    if (metadata->valid_until_s)
        wait_s = MIN(wait_s, (metadata->valid_until_s - now_s) / 2);
    return (uint32_t)MAX(wait_s, SAML_METADATA_REFRESH_MIN_S);
}

static const char *metadata_add_certificate(struct saml_metadata *m, struct span text)
{
    CLEANUP(strbuf_done) struct strbuf der = {0};
    struct tm end = {0};
    if (m->certificate_count == SAML_METADATA_KEYS_MAX)
        return "it has more than 8 signing certificates";
    (void)base64_decode(&der, text);
    const unsigned char *bytes = (const unsigned char *)strbuf_span(&der).ptr;
    X509 *certificate = d2i_X509(NULL, &bytes, (long)der.size);
    const EVP_PKEY *key = certificate ? X509_get0_pubkey(certificate) : NULL;
    const bool is_valid = key && ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) == 1;
    const bool is_strong = is_valid && EVP_PKEY_is_a(key, "RSA") &&
                           EVP_PKEY_get_bits(key) >= METADATA_RSA_BITS_MIN;
    X509_free(certificate);
    ERR_clear_error();
    if (!is_strong)
        return is_valid ? "a signing certificate has no RSA key of at least 2,048 bits"
                        : "a signing certificate is damaged";
    m->certificates[m->certificate_count++] = text.ptr;
    if (timegm(&end) > m->expires_s)
        m->expires_s = timegm(&end);
    return NULL;
}

static const char *metadata_read_keys(const struct xml_node *role, struct arena *arena,
                                      struct saml_metadata *m)
{
    static const char *const path[] = {"KeyInfo", "X509Data", "X509Certificate"};
    const char *error = NULL;
    for (const struct xml_node *key = xml_node_child(role, "KeyDescriptor", NS_METADATA);
         key && !error; key = xml_node_next(key, "KeyDescriptor", NS_METADATA)) {
        const struct xml_node *n = key;
        for (size_t i = 0; n && i < COUNT_OF(path); i++)
            n = xml_node_child(n, path[i], SAML_METADATA_NS_SIGNATURE);
        if (n && !span_is(xml_node_attr(key, "use"), "encryption"))
            error = metadata_add_certificate(
                m, saml_metadata_compact(xml_node_text(n, arena), arena));
    }
    return error || m->certificate_count ? error : "it has no signing certificate";
}

/* The root, or the only identity provider of an EntitiesDescriptor. */
static const char *metadata_find_entity(const struct xml_node *root,
                                        const struct xml_node **ret_entity)
{
    const struct xml_node *n = xml_node_is(root, "EntityDescriptor", NS_METADATA)
                                   ? root
                                   : xml_node_child(root, "EntityDescriptor", NS_METADATA);
    for (; n; n = xml_node_next(n, "EntityDescriptor", NS_METADATA)) {
        if (!xml_node_child(n, "IDPSSODescriptor", NS_METADATA))
            continue;
        if (*ret_entity)
            return "it describes more than one identity provider";
        *ret_entity = n;
    }
    return *ret_entity ? NULL : "it describes no identity provider (IDPSSODescriptor)";
}

const char *saml_metadata_parse(struct span document, struct arena *arena,
                                struct saml_metadata *ret_metadata)
{
    struct xml_node *root = NULL;
    const struct xml_node *entity = NULL;
    const char *error = NULL;
    *ret_metadata = (struct saml_metadata){0};
    if (xml_document_parse(document, arena, &root, &error) < 0)
        return error;
    error = metadata_find_entity(root, &entity);
    if (error)
        return error;
    const struct span id = xml_node_attr(entity, "entityID");
    if (id.size == 0 || id.size > METADATA_ENTITY_ID_MAX)
        return "its entityID is missing or longer than 1,024 bytes";
    ret_metadata->entity_id = id.ptr;
    const struct xml_node *role = xml_node_child(entity, "IDPSSODescriptor", NS_METADATA);
    const struct xml_node *service = xml_node_child(role, "SingleSignOnService", NS_METADATA);
    while (service && !span_is(xml_node_attr(service, "Binding"), BINDING_REDIRECT))
        service = xml_node_next(service, "SingleSignOnService", NS_METADATA);
    if (!service)
        return "it has no SingleSignOnService with the HTTP-Redirect binding";
    if (!sso_claims_is_https_url(xml_node_attr(service, "Location")))
        return "the Location of its SingleSignOnService is not an https URL";
    ret_metadata->login_url = xml_node_attr(service, "Location").ptr;
    metadata_read_lifetime(root, ret_metadata);
    metadata_read_lifetime(entity, ret_metadata);
    metadata_read_lifetime(role, ret_metadata);
    return metadata_read_keys(role, arena, ret_metadata);
}

/* ---- Writing ---------------------------------------------------------------------------- */

static void metadata_open_role(struct xml_builder *b, const char *entity_id, const char *role)
{
    xml_builder_declaration(b);
    xml_builder_open(b, "md:EntityDescriptor");
    xml_builder_attr(b, "xmlns:md", SPAN(NS_METADATA));
    xml_builder_attr(b, "xmlns:ds", SPAN(SAML_METADATA_NS_SIGNATURE));
    xml_builder_attr(b, "entityID", span_text(entity_id));
    xml_builder_open(b, role);
    xml_builder_attr(b, "protocolSupportEnumeration", SPAN(SAML_METADATA_NS_PROTOCOL));
}

static void metadata_write_key(struct xml_builder *b, const char *use, const char *certificate)
{
    xml_builder_open(b, "md:KeyDescriptor");
    xml_builder_attr(b, "use", span_text(use));
    xml_builder_open(b, "ds:KeyInfo");
    xml_builder_open(b, "ds:X509Data");
    xml_builder_leaf(b, "ds:X509Certificate", certificate);
    for (int depth = 3; depth > 0; depth--)
        xml_builder_close(b);
}

const char *saml_metadata_write_provider(const struct saml_metadata *metadata,
                                         struct arena *arena)
{
    CLEANUP(xml_builder_done) struct xml_builder b = {0};
    metadata_open_role(&b, metadata->entity_id, "md:IDPSSODescriptor");
    for (size_t i = 0; i < metadata->certificate_count; i++)
        metadata_write_key(&b, "signing", metadata->certificates[i]);
    xml_builder_open(&b, "md:SingleSignOnService");
    xml_builder_attr(&b, "Binding", SPAN(BINDING_REDIRECT));
    xml_builder_attr(&b, "Location", span_text(metadata->login_url));
    return arena_text(arena, xml_builder_finish(&b));
}

const char *saml_metadata_write_service(const char *entity_id, const char *certificate,
                                        char *const *urls, size_t url_count,
                                        struct arena *arena)
{
    CLEANUP(xml_builder_done) struct xml_builder b = {0};
    metadata_open_role(&b, entity_id, "md:SPSSODescriptor");
    xml_builder_attr(&b, "AuthnRequestsSigned", SPAN("true"));
    xml_builder_attr(&b, "WantAssertionsSigned", SPAN("true"));
    metadata_write_key(&b, "signing", certificate);
    metadata_write_key(&b, "encryption", certificate);
    xml_builder_leaf(&b, "md:NameIDFormat",
                     "urn:oasis:names:tc:SAML:2.0:nameid-format:transient");
    for (size_t i = 0; i < url_count; i++) {
        xml_builder_open(&b, "md:AssertionConsumerService");
        xml_builder_attr(&b, "Binding", SPAN(SAML_METADATA_POST));
        xml_builder_attr(&b, "Location", span_text(urls[i]));
        xml_builder_attr_number(&b, "index", i);
        xml_builder_close(&b);
    }
    return arena_text(arena, xml_builder_finish(&b));
}
