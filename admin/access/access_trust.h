/* SPDX-License-Identifier: Apache-2.0 */
/* Verifies client certificates against the file tls.admin_ca, as it is now.
 *
 * Every certificate in the file is a trust anchor, also an intermediate CA, and revocation
 * lists in the file count. The file is read again when it changes; a broken one changes
 * nothing.
 *
 * Threads: the admin loop, or before it runs. */
#pragma once

#include <openssl/x509.h>
#include <stdint.h>
#include <sys/stat.h>

#include "base/util/strbuf.h"

/* Zeroed trusts nothing. */
struct access_trust {
    const char *file; /* borrowed */
    X509_STORE *store;
    struct stat seen;
};

/* Returns 0, or ERR_TLS and why. An empty file name is no error. */
int access_trust_open(struct access_trust *t, const char *file, struct strbuf *why);
void access_trust_done(struct access_trust *t);

/* NULL if the certificate is trusted, otherwise the static reason. */
const char *access_trust_verify(struct access_trust *t, X509 *certificate,
                                STACK_OF(X509) * chain);
