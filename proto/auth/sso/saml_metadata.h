/* SPDX-License-Identifier: Apache-2.0 */
/* SAML 2.0 metadata (OASIS saml-metadata-2.0-os): reading an identity provider's, and writing a
 * service provider's. The document's own signature is not checked, because an administrator
 * imports it or it comes over verified TLS. Pure. */
#pragma once

#include <stdint.h>

#include "base/util/arena.h"
#include "proto/auth/sso/sso_claims.h"

#define SAML_METADATA_NS_PROTOCOL  "urn:oasis:names:tc:SAML:2.0:protocol"
#define SAML_METADATA_NS_ASSERTION "urn:oasis:names:tc:SAML:2.0:assertion"
#define SAML_METADATA_NS_SIGNATURE "http://www.w3.org/2000/09/xmldsig#"
#define SAML_METADATA_POST         "urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST"

enum {
    SAML_METADATA_KEYS_MAX = 8,
    SAML_METADATA_REFRESH_MIN_S = 60,
    SAML_METADATA_REFRESH_MAX_S = 4 * 3600,
};

struct saml_metadata {
    const char *entity_id;
    const char *login_url;                            /* for the HTTP-Redirect binding */
    const char *certificates[SAML_METADATA_KEYS_MAX]; /* for signing; DER in base64 */
    size_t certificate_count;
    int64_t expires_s; /* of the certificate that lasts longest */
    /* The least validUntil and cacheDuration of the role and the elements around it. 0: none.
     */
    int64_t valid_until_s, cache_s;
};

/* Returns NULL, or a sentence that says why the document cannot be used. Texts live in the
 * arena. */
const char *saml_metadata_parse(struct span document, struct arena *arena,
                                struct saml_metadata *ret_metadata);

/* When to fetch it again: after cacheDuration or half of the time to validUntil, whichever is
 * shorter, within the bounds above. */
uint32_t saml_metadata_refresh_s(const struct saml_metadata *metadata, int64_t now_s);

/* SAML times are in UTC (saml-core-2.0-os, 1.3.3). False if the text is not one. */
bool saml_metadata_parse_time(const char *text, int64_t *ret_s);

/* Rewrites the identity provider's metadata with only what is needed to verify a response. */
const char *saml_metadata_write_provider(const struct saml_metadata *metadata,
                                         struct arena *arena);

/* Writes a service provider's metadata, with one assertion consumer service for each URL. */
const char *saml_metadata_write_service(const char *entity_id, const char *certificate,
                                        char *const *urls, size_t url_count,
                                        struct arena *arena);

/* The text without white space, as base64_decode() needs it. */
struct span saml_metadata_compact(struct span text, struct arena *arena);
