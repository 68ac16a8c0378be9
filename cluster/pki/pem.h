/* SPDX-License-Identifier: Apache-2.0 */
/* Converts OpenSSL certificates, requests and keys to and from PEM in memory.
 *
 * Readers return NULL for invalid or encrypted input and take the first of several objects.
 * Writers append to out and leave no other copy of a key; release out with strbuf_wipe() if it
 * holds one. Aborts without memory. Threads: any. */
#pragma once

#include <openssl/x509.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"

X509 *pem_read_certificate(struct span text);
X509_REQ *pem_read_request(struct span text);
EVP_PKEY *pem_read_key(struct span text);

void pem_write_certificate(X509 *certificate, struct strbuf *out);
void pem_write_request(const X509_REQ *request, struct strbuf *out);
void pem_write_key(const EVP_PKEY *key, struct strbuf *out);

/* For CLEANUP(). A key is wiped. */
void pem_release_certificate(X509 **certificate);
void pem_release_request(X509_REQ **request);
void pem_release_key(EVP_PKEY **key);
