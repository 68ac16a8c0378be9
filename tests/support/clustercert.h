/* SPDX-License-Identifier: Apache-2.0 */
/* A cluster CA and node certificates, as PEM text. The subject has UID=node id (16 hex digits),
 * CN=node name and O=cluster id (32 hex digits). */
#pragma once

#include <inttypes.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>

#include "base/net/tls_pem.h"
#include "base/util/strbuf.h"
#include "tests/support/unit.h"

struct clustercert_ca {
    EVP_PKEY *key;
    X509 *cert;
    struct strbuf pem;
    uint8_t fingerprint[TLS_PEM_FINGERPRINT_SIZE];
};

struct clustercert {
    struct strbuf cert, key;
};

static inline void clustercert_take(BIO *from, struct strbuf *to)
{
    char *text = NULL;
    const long size = BIO_get_mem_data(from, &text);
    strbuf_add(to, span_of(text, (size_t)size));
    BIO_free(from);
}

static inline void clustercert_add(X509_NAME *subject, const char *type, const char *text)
{
    assert_int_equal(X509_NAME_add_entry_by_txt(subject, type, MBSTRING_UTF8,
                                                (const unsigned char *)text, -1, -1, 0),
                     1);
}

/* A NULL issuer makes a self-signed CA. NULL subject fields are omitted. */
static inline X509 *clustercert_sign(EVP_PKEY *key, const struct clustercert_ca *issuer,
                                     const char *cluster, const char *name, const char *uid)
{
    X509 *cert = X509_new();
    X509_set_version(cert, X509_VERSION_3);
    ASN1_INTEGER_set(X509_get_serialNumber(cert), issuer ? 2 : 1);
    X509_gmtime_adj(X509_getm_notBefore(cert), -3600);
    X509_gmtime_adj(X509_getm_notAfter(cert), 3600);
    X509_NAME *subject = X509_get_subject_name(cert);
    if (cluster)
        clustercert_add(subject, "O", cluster);
    if (name)
        clustercert_add(subject, "CN", name);
    if (uid)
        clustercert_add(subject, "UID", uid);
    X509_set_issuer_name(cert, issuer ? X509_get_subject_name(issuer->cert) : subject);
    X509_set_pubkey(cert, key);
    if (!issuer) {
        X509_EXTENSION *is_ca =
            X509V3_EXT_conf_nid(NULL, NULL, NID_basic_constraints, "critical,CA:TRUE");
        X509_add_ext(cert, is_ca, -1);
        X509_EXTENSION_free(is_ca);
    }
    assert_true(X509_sign(cert, issuer ? issuer->key : key, EVP_sha256()) > 0);
    return cert;
}

static inline void clustercert_ca_make(struct clustercert_ca *ca, const char *cluster)
{
    unsigned size = 0;
    *ca = (struct clustercert_ca){.key = EVP_EC_gen("P-256")};
    ca->cert = clustercert_sign(ca->key, NULL, cluster, "cluster CA", NULL);
    BIO *out = BIO_new(BIO_s_mem());
    PEM_write_bio_X509(out, ca->cert);
    clustercert_take(out, &ca->pem);
    assert_int_equal(X509_digest(ca->cert, EVP_sha256(), ca->fingerprint, &size), 1);
}

static inline void clustercert_ca_done(struct clustercert_ca *ca)
{
    X509_free(ca->cert);
    EVP_PKEY_free(ca->key);
    strbuf_done(&ca->pem);
}

static inline void clustercert_make(struct clustercert *c, const struct clustercert_ca *ca,
                                    const char *cluster, const char *name, uint64_t node_id)
{
    char uid[17];
    (void)snprintf(uid, sizeof(uid), "%016" PRIx64, node_id);
    *c = (struct clustercert){0};
    EVP_PKEY *key = EVP_EC_gen("P-256");
    X509 *cert = clustercert_sign(key, ca, cluster, name, uid);
    BIO *out = BIO_new(BIO_s_mem());
    PEM_write_bio_X509(out, cert);
    clustercert_take(out, &c->cert);
    out = BIO_new(BIO_s_mem());
    PEM_write_bio_PrivateKey(out, key, NULL, NULL, 0, NULL, NULL);
    clustercert_take(out, &c->key);
    X509_free(cert);
    EVP_PKEY_free(key);
}

static inline void clustercert_done(struct clustercert *c)
{
    strbuf_done(&c->cert);
    strbuf_done(&c->key);
}

/* The result points into c and ca. */
static inline struct tls_pem clustercert_pem(const struct clustercert *c,
                                             const struct clustercert_ca *ca)
{
    return (struct tls_pem){.cert = strbuf_span(&c->cert),
                            .key = strbuf_span(&c->key),
                            .ca = strbuf_span(&ca->pem)};
}
