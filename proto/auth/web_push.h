/* SPDX-License-Identifier: Apache-2.0 */
/* The cryptography of Web Push: message encryption (RFC 8291), and the server's public key for
 * VAPID (RFC 8292).
 *
 * A subscription's `keys` are its "p256dh" and "auth" in unpadded base64url, with a blank
 * between them.
 *
 * Threads: any. */
#pragma once

#include "base/util/strbuf.h"

enum { WEB_PUSH_PLAIN_MAX = 3993 }; /* bytes; RFC 8291, 4 */

/* Whether they are a point on P-256 and a secret of 16 bytes. */
bool web_push_are_keys(struct span keys);

/* Appends a body in the content coding aes128gcm, with a new salt and sender key. Returns false
 * and appends nothing if the keys are invalid or the plaintext is too long. */
bool web_push_encrypt(struct span keys, struct span plain, struct strbuf *out);

/* Appends the public point of a P-256 private key in PEM, in base64url. */
bool web_push_public_key(const char *pem, struct strbuf *out);
