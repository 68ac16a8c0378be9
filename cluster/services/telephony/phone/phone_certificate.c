/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/telephony/phone/phone_certificate.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

X509_STORE *phone_certificate_store(const char *pem)
{
    X509_STORE *store = X509_STORE_new();
    BIO *input = BIO_new_mem_buf(pem, -1);

    if (!store || !input)
        abort();
    bool has_anchor = !pem[0] && X509_STORE_set_default_paths(store) == 1;
    for (X509 *ca = NULL; (ca = PEM_read_bio_X509(input, NULL, NULL, NULL)) != NULL;) {
        has_anchor |= X509_STORE_add_cert(store, ca) == 1;
        X509_free(ca);
    }
    BIO_free(input);
    ERR_clear_error();
    /* The anchor may be an intermediate CA, or the peer's own certificate. */
    (void)X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
    if (has_anchor)
        return store;
    X509_STORE_free(store);
    return NULL;
}

bool phone_certificate_names(X509 *certificate, const char *subject)
{
    const unsigned flags = X509_CHECK_FLAG_NO_WILDCARDS | X509_CHECK_FLAG_ALWAYS_CHECK_SUBJECT;
    const bool is_named = X509_check_ip_asc(certificate, subject, 0) == 1 ||
                          X509_check_host(certificate, subject, 0, flags, NULL) == 1;
    ERR_clear_error();
    return is_named;
}

const char *phone_certificate_verify(X509_STORE *store, X509 *certificate,
                                     STACK_OF(X509) * chain)
{
    X509_STORE_CTX *context = X509_STORE_CTX_new();

    if (!context || X509_STORE_CTX_init(context, store, certificate, chain) != 1)
        abort();
    const char *reason = X509_verify_cert(context) == 1
                             ? NULL
                             : X509_verify_cert_error_string(X509_STORE_CTX_get_error(context));
    X509_STORE_CTX_free(context);
    ERR_clear_error();
    return reason;
}
