/* SPDX-License-Identifier: Apache-2.0 */
/* Extracts the JIDs from a client certificate (XEP-0178, 2; RFC 6120, 13.7.1.4). Only otherName
 * id-on-xmppAddr in subjectAltName counts, never a common name or an e-mail address.
 *
 * TLS must already have verified the certificate. Names that are not a user's bare JID are
 * skipped. Results live in the caller's arena. Pure. */
#pragma once

#include <openssl/x509.h>

#include "base/util/span.h"

struct arena;

#define CERTIFICATE_IDENTITY_MAX 8 /* further names are ignored */

struct certificate_identity {
    struct span users[CERTIFICATE_IDENTITY_MAX]; /* prepared bare addresses */
    size_t count;
};

/* Reads the names; count is 0 if there are none. */
void certificate_identity_read(const X509 *certificate, struct arena *arena,
                               struct certificate_identity *ret_identity);
