/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/auth/sso/saml_response.h"

#include <inttypes.h>
#include <time.h>

#include "base/util/cleanup.h"
#include "base/util/macros.h"
#include "proto/auth/sso/saml_metadata.h"
#include "proto/xml/xml_document.h"

#define NS_A   SAML_METADATA_NS_ASSERTION
#define NS_P   SAML_METADATA_NS_PROTOCOL
#define NS_S   SAML_METADATA_NS_SIGNATURE
#define NS_E   SAML_RESPONSE_NS_ENCRYPTION
#define NS_E11 SAML_RESPONSE_NS_ENCRYPTION_11
/* Entra ID and AD FS list the methods of a login in this attribute. */
#define SAML_METHODS "http://schemas.microsoft.com/claims/authnmethodsreferences"

struct saml_reading {
    const struct saml_response_terms *terms;
    struct sso_claims *claims;
    struct arena *arena;
};

/* These three accept NULL, so that a path needs no check at each step. */
static const struct xml_node *saml_child(const struct xml_node *n, const char *name,
                                         const char *ns)
{
    return n ? xml_node_child(n, name, ns) : NULL;
}

static const char *saml_attribute(const struct xml_node *n, const char *name)
{
    const struct span value = n ? xml_node_attr(n, name) : SPAN_NONE;
    return value.size ? value.ptr : "";
}

/* Without the white space around it. */
static const char *saml_text(const struct saml_reading *r, const struct xml_node *n)
{
    char *text = arena_text(r->arena, n ? xml_node_text(n, r->arena) : SPAN(""));
    for (size_t size = strlen(text); size > 0 && strchr(" \t\r\n", text[size - 1]); size--)
        text[size - 1] = '\0';
    return text + strspn(text, " \t\r\n");
}

static const struct xml_node *saml_parse_root(const struct saml_reading *r,
                                              struct span document, const char *name,
                                              const char *ns)
{
    struct xml_node *root = NULL;
    const char *error = "it has another root element";
    if (xml_document_parse(document, r->arena, &root, &error) == 0 &&
        xml_node_is(root, name, ns))
        return root;
    sso_claims_refuse(r->claims, "not a SAML %s: %s", name, error);
    return NULL;
}

static bool saml_expect(const struct saml_reading *r, const char *what, const char *found,
                        const char *expected)
{
    return strcmp(found, expected) == 0 ||
           sso_claims_refuse(r->claims, "wrong %s: \"%.200s\" instead of \"%.200s\"", what,
                             found, expected);
}

/* Restricts the algorithms, because lasso also accepts SHA-1, and HMAC with a shared key. */
static bool saml_check_algorithm(const struct saml_reading *r, const struct xml_node *signed_)
{
    const struct xml_node *signature = saml_child(signed_, "Signature", NS_S);
    const char *method = saml_attribute(
        saml_child(saml_child(signature, "SignedInfo", NS_S), "SignatureMethod", NS_S),
        "Algorithm");
    return !signature || strstr(method, "#rsa-sha256") || strstr(method, "#rsa-sha384") ||
           strstr(method, "#rsa-sha512") ||
           sso_claims_refuse(r->claims,
                             "the signature algorithm \"%.100s\" is refused; use RSA-SHA256",
                             method);
}

/* ---- The response ----------------------------------------------------------------------- */

static bool saml_check_status(const struct saml_reading *r, const struct xml_node *response)
{
    const struct xml_node *status = saml_child(response, "Status", NS_P);
    const struct xml_node *code = saml_child(status, "StatusCode", NS_P);
    const char *value = saml_attribute(code, "Value");
    return strcmp(value, "urn:oasis:names:tc:SAML:2.0:status:Success") == 0 ||
           sso_claims_refuse(r->claims, "the provider reports a failure: %.100s %.100s %.200s",
                             value,
                             saml_attribute(saml_child(code, "StatusCode", NS_P), "Value"),
                             saml_text(r, saml_child(status, "StatusMessage", NS_P)));
}

static bool saml_check_method(const struct saml_reading *r, const char *what,
                              const struct xml_node *encrypted, const char *const *known)
{
    const char *method =
        saml_attribute(saml_child(encrypted, "EncryptionMethod", NS_E), "Algorithm");
    while (*known && strcmp(*known, method) != 0)
        known++;
    return *known ||
           sso_claims_refuse(r->claims, "the %s \"%.100s\" is not supported", what, method);
}

/* lasso would only report that the assertion is missing. */
static bool saml_check_encryption(const struct saml_reading *r,
                                  const struct xml_node *assertion)
{
    static const char *const ciphers[] = {
        NS_E "aes128-cbc",   NS_E "aes192-cbc",   NS_E "aes256-cbc",    NS_E11 "aes128-gcm",
        NS_E11 "aes192-gcm", NS_E11 "aes256-gcm", NS_E "tripledes-cbc", NULL};
    static const char *const transports[] = {
        SAML_RESPONSE_RSA_OAEP, SAML_RESPONSE_RSA_OAEP_MGF1P, SAML_RESPONSE_RSA_1_5, NULL};
    const struct xml_node *data = saml_child(assertion, "EncryptedData", NS_E);
    const struct xml_node *key = saml_child(assertion, "EncryptedKey", NS_E);
    if (!key)
        key = saml_child(saml_child(data, "KeyInfo", NS_S), "EncryptedKey", NS_E);
    if (!key)
        return sso_claims_refuse(r->claims, "the encrypted assertion has no EncryptedKey");
    return saml_check_method(r, "cipher", data, ciphers) &&
           saml_check_method(r, "key transport", key, transports);
}

bool saml_response_inspect(struct span document, const struct saml_response_terms *terms,
                           struct sso_claims *claims)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct saml_reading r = {terms, claims, &arena};
    const struct xml_node *root = saml_parse_root(&r, document, "Response", NS_P);
    const char *destination = saml_attribute(root, "Destination");
    const struct xml_node *issuer = saml_child(root, "Issuer", NS_A), *assertion = NULL;
    size_t count = 0;
    if (!root || !saml_check_status(&r, root) || !saml_check_algorithm(&r, root) ||
        (issuer && !saml_expect(&r, "issuer", saml_text(&r, issuer), terms->issuer)) ||
        (destination[0] && !saml_expect(&r, "destination", destination, terms->consumer_url)))
        return false;
    for (const struct xml_node *n = xml_node_child(root, NULL, NULL); n;
         n = xml_node_next(n, NULL, NULL)) {
        if (xml_node_is(n, "Assertion", NULL) || xml_node_is(n, "EncryptedAssertion", NULL)) {
            assertion = n;
            count++;
        }
    }
    if (count != 1)
        return sso_claims_refuse(claims, "the response has %zu assertions instead of one",
                                 count);
    if (span_is(assertion->name, "EncryptedAssertion"))
        return saml_check_encryption(&r, assertion);
    if (!saml_child(root, "Signature", NS_S) && !saml_child(assertion, "Signature", NS_S))
        return sso_claims_refuse(claims, "neither the response nor the assertion is signed");
    return true;
}

/* ---- The assertion ---------------------------------------------------------------------- */

static bool saml_check_times(const struct saml_reading *r, const struct xml_node *n)
{
    const char *from = saml_attribute(n, "NotBefore");
    const char *until = saml_attribute(n, "NotOnOrAfter");
    const int64_t now_s = r->terms->now_s;
    int64_t from_s = 0, until_s = 0;
    if ((from[0] && !saml_metadata_parse_time(from, &from_s)) ||
        (until[0] && !saml_metadata_parse_time(until, &until_s)))
        return sso_claims_refuse(r->claims, "the assertion has a malformed time");
    if (from[0] && MAX(now_s, r->terms->clock_s) + r->terms->skew_s < from_s)
        return sso_claims_refuse(
            r->claims, "the assertion is not valid for another %" PRId64 " s; check the clocks",
            from_s - now_s);
    if (until[0] && now_s - r->terms->skew_s >= until_s)
        return sso_claims_refuse(r->claims, "the assertion expired %" PRId64 " s ago",
                                 now_s - until_s);
    return true;
}

static bool saml_check_audience(const struct saml_reading *r,
                                const struct xml_node *restriction)
{
    const char *audience = "";
    for (const struct xml_node *n = saml_child(restriction, "Audience", NS_A);
         n && strcmp(audience, r->terms->audience) != 0; n = xml_node_next(n, "Audience", NS_A))
        audience = saml_text(r, n);
    return saml_expect(r, "audience", audience, r->terms->audience);
}

/* Every audience restriction must hold, and an unknown condition makes the assertion unusable
 * (saml-core-2.0-os, 2.5.1). */
static bool saml_check_conditions(const struct saml_reading *r,
                                  const struct xml_node *conditions)
{
    if (!saml_child(conditions, "AudienceRestriction", NS_A))
        return sso_claims_refuse(r->claims, "the assertion names no audience");
    for (const struct xml_node *n = xml_node_child(conditions, NULL, NULL); n;
         n = xml_node_next(n, NULL, NULL)) {
        if (xml_node_is(n, "AudienceRestriction", NS_A)) {
            if (!saml_check_audience(r, n))
                return false;
        } else if (!xml_node_is(n, "OneTimeUse", NS_A) &&
                   !xml_node_is(n, "ProxyRestriction", NS_A)) {
            return sso_claims_refuse(r->claims, "the assertion has an unknown condition");
        }
    }
    return saml_check_times(r, conditions);
}

static bool saml_check_subject(const struct saml_reading *r, const struct xml_node *subject)
{
    const struct xml_node *n = saml_child(subject, "SubjectConfirmation", NS_A);
    while (n &&
           strcmp(saml_attribute(n, "Method"), "urn:oasis:names:tc:SAML:2.0:cm:bearer") != 0)
        n = xml_node_next(n, "SubjectConfirmation", NS_A);
    const struct xml_node *data = saml_child(n, "SubjectConfirmationData", NS_A);
    if (!saml_attribute(data, "NotOnOrAfter")[0])
        return sso_claims_refuse(r->claims,
                                 "the assertion has no bearer confirmation with an expiry");
    if (strcmp(saml_attribute(data, "InResponseTo"), r->terms->request_id) != 0)
        return sso_claims_refuse(r->claims, "the assertion answers another request: it is "
                                            "replayed or unsolicited");
    return saml_check_times(r, data) &&
           saml_expect(r, "recipient", saml_attribute(data, "Recipient"),
                       r->terms->consumer_url);
}

/* Providers that follow the X.500 attribute profile send only the OID. */
static bool saml_is_user_attribute(const struct xml_node *attribute, const char *wanted)
{
    const char *name = saml_attribute(attribute, "Name");
    if (strcmp(name, "urn:oid:0.9.2342.19200300.100.1.1") == 0 && strcmp(wanted, "uid") == 0)
        return true;
    if (strcmp(name, "urn:oid:0.9.2342.19200300.100.1.3") == 0 && strcmp(wanted, "mail") == 0)
        return true;
    return strcmp(name, wanted) == 0 ||
           strcmp(saml_attribute(attribute, "FriendlyName"), wanted) == 0;
}

static bool saml_take_value(const struct saml_reading *r, const char *name,
                            const struct xml_node *value, bool is_user)
{
    const struct span text = span_text(saml_text(r, value));
    sso_claims_note(r->claims, span_text(name), text);
    if (strcmp(name, SAML_METHODS) == 0)
        sso_claims_add_amr(r->claims, text);
    return !is_user || sso_claims_set_user(r->claims, r->terms->attribute, text);
}

static bool saml_read_statement(const struct saml_reading *r, const struct xml_node *statement)
{
    for (const struct xml_node *a = xml_node_child(statement, "Attribute", NS_A); a;
         a = xml_node_next(a, "Attribute", NS_A))
        for (const struct xml_node *v = xml_node_child(a, "AttributeValue", NS_A); v;
             v = xml_node_next(v, "AttributeValue", NS_A))
            if (!saml_take_value(r, saml_attribute(a, "Name"), v,
                                 saml_is_user_attribute(a, r->terms->attribute)))
                return false;
    return true;
}

static void saml_read_login(const struct saml_reading *r, const struct xml_node *statement)
{
    const struct xml_node *context = saml_child(statement, "AuthnContext", NS_A);
    const char *name = saml_text(r, saml_child(context, "AuthnContextClassRef", NS_A));
    int64_t time_s = 0;
    if (saml_metadata_parse_time(saml_attribute(statement, "AuthnInstant"), &time_s) &&
        time_s > 0)
        r->claims->auth_time_s = MIN(time_s, r->terms->now_s);
    sso_claims_set_acr(r->claims, span_text(name));
}

bool saml_response_read_assertion(struct span document, const struct saml_response_terms *terms,
                                  struct sso_claims *claims)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct saml_reading r = {terms, claims, &arena};
    const struct xml_node *root = saml_parse_root(&r, document, "Assertion", NS_A);
    const struct xml_node *subject = saml_child(root, "Subject", NS_A);
    const struct xml_node *name_id = saml_child(subject, "NameID", NS_A);
    if (!root || !saml_check_algorithm(&r, root) ||
        !saml_expect(&r, "issuer", saml_text(&r, saml_child(root, "Issuer", NS_A)),
                     terms->issuer) ||
        !saml_check_conditions(&r, saml_child(root, "Conditions", NS_A)) ||
        !saml_check_subject(&r, subject))
        return false;
    if (!saml_child(root, "AuthnStatement", NS_A))
        return sso_claims_refuse(claims, "the assertion has no AuthnStatement");
    saml_read_login(&r, saml_child(root, "AuthnStatement", NS_A));
    if (name_id &&
        !saml_take_value(&r, "NameID", name_id, strcmp(terms->attribute, "NameID") == 0))
        return false;
    for (const struct xml_node *n = xml_node_child(root, "AttributeStatement", NS_A); n;
         n = xml_node_next(n, "AttributeStatement", NS_A))
        if (!saml_read_statement(&r, n))
            return false;
    return claims->user[0] ||
           sso_claims_refuse(claims, "the assertion has no attribute %s", terms->attribute);
}
