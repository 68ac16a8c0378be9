/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/auth/sso/saml_request.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>
#include <time.h>

#include "base/util/arena.h"
#include "base/util/base64.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/utc_time.h"
#include "base/util/word_list.h"
#include "proto/auth/sso/saml_metadata.h"
#include "proto/http/http_params.h"
#include "proto/xml/xml_builder.h"

enum { SAML_KEY_BITS = 2048, SAML_KEY_DAYS = 20 * 365 };

void saml_request_make_key(int64_t now_s, struct strbuf *ret_key,
                           struct strbuf *ret_certificate)
{
    EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "RSA", (size_t)SAML_KEY_BITS);
    X509 *c = X509_new();
    BIO *pem = BIO_new(BIO_s_secmem());
    time_t now = now_s;
    unsigned char *der = NULL;
    char *text = NULL;
    if (!key || !c || !pem || !X509_set_version(c, X509_VERSION_3) ||
        !ASN1_INTEGER_set_int64(X509_get_serialNumber(c), now_s) ||
        !X509_time_adj_ex(X509_getm_notBefore(c), -1, 0, &now) ||
        !X509_time_adj_ex(X509_getm_notAfter(c), SAML_KEY_DAYS, 0, &now) ||
        !X509_NAME_add_entry_by_txt(X509_get_subject_name(c), "CN", MBSTRING_ASC,
                                    (const unsigned char *)"presenced SAML", -1, -1, 0) ||
        !X509_set_issuer_name(c, X509_get_subject_name(c)) || !X509_set_pubkey(c, key) ||
        !X509_sign(c, key, EVP_sha256()) ||
        !PEM_write_bio_PrivateKey(pem, key, NULL, NULL, 0, NULL, NULL))
        abort();
    const int der_size = i2d_X509(c, &der);
    const long text_size = BIO_get_mem_data(pem, &text);
    if (der_size <= 0)
        abort();
    base64_encode(ret_certificate, span_of(der, (size_t)der_size));
    strbuf_add(ret_key, span_of(text, (size_t)text_size));
    OPENSSL_free(der);
    BIO_free(pem);
    X509_free(c);
    EVP_PKEY_free(key);
}

static void saml_request_add_base64(struct strbuf *query, const char *name, struct span bytes)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    base64_encode(&text, bytes);
    strbuf_add_text(query, name);
    http_params_encode(query, strbuf_span(&text));
}

/* The binding requires DEFLATE. One stored block (RFC 1951, 3.2.4) is valid, and a request is
 * too short to gain from compression. */
static void saml_request_add_deflated(struct strbuf *query, struct span xml)
{
    CLEANUP(strbuf_done) struct strbuf block = {0};
    const uint8_t head[] = {1, (uint8_t)xml.size, (uint8_t)(xml.size >> 8U), (uint8_t)~xml.size,
                            (uint8_t)(~xml.size >> 8U)};
    strbuf_add(&block, span_of(head, sizeof(head)));
    strbuf_add(&block, xml);
    saml_request_add_base64(query, "SAMLRequest=", strbuf_span(&block));
}

static bool saml_request_sign(const char *pem, struct strbuf *query)
{
    char no_passphrase[] = "";
    unsigned char signature[SAML_KEY_BITS / 8];
    size_t size = sizeof(signature);
    BIO *in = BIO_new_mem_buf(pem, -1);
    EVP_PKEY *key = in ? PEM_read_bio_PrivateKey(in, NULL, NULL, no_passphrase) : NULL;
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    const bool is_signed =
        key && context && EVP_DigestSignInit(context, NULL, EVP_sha256(), NULL, key) == 1 &&
        EVP_DigestSign(context, signature, &size, (unsigned char *)query->data, query->size) ==
            1;
    EVP_MD_CTX_free(context);
    EVP_PKEY_free(key);
    BIO_free(in);
    ERR_clear_error();
    if (is_signed)
        saml_request_add_base64(query, "&Signature=", span_of(signature, size));
    return is_signed;
}

static void saml_request_add_contexts(struct xml_builder *b, struct span rest)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct span name = word_list_next(&rest);
    if (name.size == 0)
        return;
    xml_builder_open(b, "samlp:RequestedAuthnContext");
    for (; name.size > 0; name = word_list_next(&rest))
        xml_builder_leaf(b, "saml:AuthnContextClassRef", arena_text(&arena, name));
    xml_builder_close(b);
}

int saml_request_write_url(const struct saml_request *request, struct strbuf *out)
{
    CLEANUP(xml_builder_done) struct xml_builder b = {0};
    CLEANUP(strbuf_done) struct strbuf query = {0};
    char instant[UTC_TIME_SIZE];
    (void)utc_time_format_s(request->now_s, UTC_TIME_RFC3339, instant);
    xml_builder_open(&b, "samlp:AuthnRequest");
    xml_builder_attr(&b, "xmlns:samlp", SPAN(SAML_METADATA_NS_PROTOCOL));
    xml_builder_attr(&b, "xmlns:saml", SPAN(SAML_METADATA_NS_ASSERTION));
    xml_builder_attr(&b, "ID", span_text(request->id));
    xml_builder_attr(&b, "Version", SPAN("2.0"));
    xml_builder_attr(&b, "IssueInstant", span_text(instant));
    xml_builder_attr(&b, "Destination", span_text(request->login_url));
    xml_builder_attr(&b, "AssertionConsumerServiceURL", span_text(request->consumer_url));
    xml_builder_attr(&b, "ProtocolBinding", SPAN(SAML_METADATA_POST));
    if (request->is_forced)
        xml_builder_attr(&b, "ForceAuthn", SPAN("true"));
    xml_builder_leaf(&b, "saml:Issuer", request->entity_id);
    saml_request_add_contexts(&b, span_text(request->contexts));
    saml_request_add_deflated(&query, xml_builder_finish(&b));
    strbuf_add_text(&query, "&RelayState=");
    http_params_encode(&query, span_text(request->id));
    strbuf_add_text(&query, "&SigAlg=");
    http_params_encode(&query, SPAN("http://www.w3.org/2001/04/xmldsig-more#rsa-sha256"));
    if (!saml_request_sign(request->key, &query))
        return ERR_INVALID;
    strbuf_printf(out, "%s%c%s", request->login_url,
                  strchr(request->login_url, '?') ? '&' : '?', query.data);
    return 0;
}
