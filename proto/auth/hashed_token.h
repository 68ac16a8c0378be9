/* SPDX-License-Identifier: Apache-2.0 */
/* The SASL mechanisms HT-SHA-256-* (draft-schmaus-kitten-sasl-ht-08), with which a client
 * proves possession of a FAST token (XEP-0484).
 *
 *     client: name NUL HMAC(token, "Initiator" binding)
 *     server: HMAC(token, "Responder" binding)
 *
 * HMAC replaces a key longer than its block by the key's hash (RFC 2104, 2). Our tokens are
 * that long, so the server needs and keeps only the hash. The hash is still secret: it is
 * enough to authenticate as the client.
 *
 * Pure; any thread. */
#pragma once

#include <stdint.h>

#include "proto/auth/channel_binding.h"

/* The numbers are those of store.proto (TokenMechanism). */
enum hashed_token_kind {
    HASHED_TOKEN_UNBOUND = 1,
    HASHED_TOKEN_EXPORTER = 2,
    HASHED_TOKEN_END_POINT = 3,
};

#define HASHED_TOKEN_KINDS       3
#define HASHED_TOKEN_RANDOM_SIZE 54 /* bytes: 72 characters, longer than a block */
#define HASHED_TOKEN_TEXT_SIZE   73 /* with the NUL */
#define HASHED_TOKEN_KEY_SIZE    32

/* "HT-SHA-256-EXPR"; static memory. */
const char *hashed_token_name(enum hashed_token_kind kind);
/* The kind of that name, or 0. */
enum hashed_token_kind hashed_token_find(struct span name);
/* CHANNEL_BINDING_NONE for HASHED_TOKEN_UNBOUND. */
enum channel_binding_type hashed_token_binding(enum hashed_token_kind kind);

/* Makes a token from fresh random bytes. The caller wipes the text. */
void hashed_token_make(const uint8_t random[HASHED_TOKEN_RANDOM_SIZE],
                       char ret_text[HASHED_TOKEN_TEXT_SIZE],
                       uint8_t ret_key[HASHED_TOKEN_KEY_SIZE]);

/* Splits the client's message into its two parts, borrowed; proof has HASHED_TOKEN_KEY_SIZE
 * bytes. ERR_INVALID if it is malformed. */
int hashed_token_parse(struct span message, struct span *ret_user, struct span *ret_proof);

/* Whether the proof matches the token with this key. binding: the channel binding data, empty
 * for HASHED_TOKEN_UNBOUND. */
bool hashed_token_matches(const uint8_t key[HASHED_TOKEN_KEY_SIZE], struct span binding,
                          const uint8_t proof[HASHED_TOKEN_KEY_SIZE]);
/* The server's own proof. */
void hashed_token_answer(const uint8_t key[HASHED_TOKEN_KEY_SIZE], struct span binding,
                         uint8_t ret_answer[HASHED_TOKEN_KEY_SIZE]);
