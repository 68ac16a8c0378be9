/* SPDX-License-Identifier: Apache-2.0 */
/* Signs the JWTs with which this server authenticates itself to another service: ES256 with a
 * P-256 key, or RS256 with an RSA key (RFC 7518). Keys are unencrypted PEM. Pure. */
#pragma once

#include <jansson.h>

#include "base/util/strbuf.h"

/* "ES256", "RS256", or NULL if the text is no such private key. */
const char *jwt_assertion_algorithm(struct span pem);

/* Appends the compact JWS. key_id may be empty. */
bool jwt_assertion_sign(struct span pem, const char *key_id, const json_t *claims,
                        struct strbuf *out);
