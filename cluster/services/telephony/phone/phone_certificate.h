/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the certificate of a SIP peer (RFC 5922). Threads: any. */
#pragma once

#include <openssl/x509.h>

/* The certificates of a PEM text as trust anchors; for an empty text the system's. NULL when
 * the text holds no certificate. The caller frees it with X509_STORE_free(). */
X509_STORE *phone_certificate_store(const char *pem);

/* Whether a subject alternative name (DNS name or IP address) or the common name is `subject`.
 * Wildcards do not match (RFC 5922, 7.2). */
bool phone_certificate_names(X509 *certificate, const char *subject);

/* NULL when the certificate is valid now and chains to the store; otherwise a static reason.
 * The extended key usage is not checked: a SIP server uses one certificate for both roles. */
const char *phone_certificate_verify(X509_STORE *store, X509 *certificate,
                                     STACK_OF(X509) * chain);
