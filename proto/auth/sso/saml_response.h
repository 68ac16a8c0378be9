/* SPDX-License-Identifier: Apache-2.0 */
/* The rules of the Web Browser SSO profile (OASIS saml-profiles-2.0-os, 4.1.4) for a response.
 *
 * Signatures and decryption are left to presenced-saml, which runs between the two functions.
 * The first sees unauthenticated bytes, so it can only refuse. The second reads only the
 * assertion that presenced-saml has verified. Both return false with claims->refusal set.
 * Pure. */
#pragma once

#include <stdint.h>

#include "proto/auth/sso/sso_claims.h"

#define SAML_RESPONSE_NS_ENCRYPTION    "http://www.w3.org/2001/04/xmlenc#"
#define SAML_RESPONSE_NS_ENCRYPTION_11 "http://www.w3.org/2009/xmlenc11#"
#define SAML_RESPONSE_RSA_OAEP         SAML_RESPONSE_NS_ENCRYPTION_11 "rsa-oaep"
#define SAML_RESPONSE_RSA_OAEP_MGF1P   SAML_RESPONSE_NS_ENCRYPTION "rsa-oaep-mgf1p"
#define SAML_RESPONSE_RSA_1_5          SAML_RESPONSE_NS_ENCRYPTION "rsa-1_5"

enum { SAML_RESPONSE_SIZE_MAX = 256 * 1024 }; /* in base64 */

struct saml_response_terms {
    const char *issuer;       /* the identity provider's entity ID */
    const char *audience;     /* the service provider's */
    const char *consumer_url; /* this and request_id: as in the request */
    const char *request_id;
    const char *attribute; /* Name or FriendlyName that identifies the user, or "NameID" */
    int64_t now_s, skew_s;
    int64_t clock_s; /* the system clock, which may be right if it is later than now_s */
};

/* Checks the status, the addressing, that there is exactly one assertion, and that
 * presenced-saml knows its cipher and key transport. */
bool saml_response_inspect(struct span document, const struct saml_response_terms *terms,
                           struct sso_claims *claims);

/* Checks issuer, times, audience and subject confirmation, and sets claims->user. */
bool saml_response_read_assertion(struct span document, const struct saml_response_terms *terms,
                                  struct sso_claims *claims);
