/* SPDX-License-Identifier: Apache-2.0 */
/* Digest authentication for SIP (RFC 3261, 22.4; RFC 7616; RFC 8760), with MD5 or SHA-256 and
 * the quality of protection "auth". Hashes are lower-case hexadecimal text.
 *
 * Nonces are stateless: a time, a random part, and a MAC over both and the client's IP address.
 * Every node that has the key accepts them. Pure. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

struct arena;
struct strbuf;

enum {
    SIP_DIGEST_HEX_MAX = 64,
    SIP_DIGEST_KEY_SIZE = 32,
    SIP_DIGEST_NONCE_SIZE = 64,
    SIP_DIGEST_VALUE_MAX = 1024, /* bytes of one parameter */
};

enum sip_digest_algorithm { SIP_DIGEST_MD5, SIP_DIGEST_SHA256, SIP_DIGEST_ALGORITHMS };

/* The parameters of an Authorization header, unquoted. */
struct sip_digest {
    enum sip_digest_algorithm algorithm;
    struct span username, realm, nonce, uri, response;
    struct span qop, cnonce, nc; /* SPAN_NONE from an RFC 2069 client */
    struct span opaque;
    uint32_t count; /* nc as a number, or 0 */
};

/* "MD5" or "SHA-256". */
const char *sip_digest_name(enum sip_digest_algorithm algorithm);

/* H(username:realm:password), which is what the server stores. Returns a span within ret_hex.
 */
struct span sip_digest_ha1(enum sip_digest_algorithm algorithm, struct span username,
                           struct span realm, struct span password,
                           char ret_hex[SIP_DIGEST_HEX_MAX]);

/* Parses the value of an Authorization header into the arena. Returns 0, ERR_NOT_FOUND for
 * another scheme or an unknown algorithm, or ERR_PROTOCOL. */
int sip_digest_parse(struct span value, struct arena *arena, struct sip_digest *ret_digest);

/* Whether the digest response is correct. The comparison takes constant time. */
bool sip_digest_verify(const struct sip_digest *digest, struct span method, struct span ha1);

struct sip_digest_client {
    struct span username, password, method, uri, cnonce;
};

/* Appends the value of the Authorization header that answers a challenge, the value of a
 * WWW-Authenticate or Proxy-Authenticate header. Returns 0, ERR_NOT_FOUND for another scheme,
 * algorithm or quality of protection, or ERR_PROTOCOL. */
int sip_digest_answer(struct span challenge, const struct sip_digest_client *client,
                      struct strbuf *out);

/* Makes a nonce for the client at an IP address. issued: seconds since 1970. */
struct span sip_digest_nonce(const uint8_t key[SIP_DIGEST_KEY_SIZE], struct span client,
                             uint64_t issued, uint64_t random,
                             char ret_nonce[SIP_DIGEST_NONCE_SIZE]);

/* Whether the nonce was made with this key for this client, and if so when. */
bool sip_digest_nonce_check(const uint8_t key[SIP_DIGEST_KEY_SIZE], struct span client,
                            struct span nonce, uint64_t *ret_issued);
