/* SPDX-License-Identifier: Apache-2.0 */
/* Keys: the client's side of SCRAM-SHA-256 (RFC 5802, 7677), with what PBKDF2 gives kept for
 * each (user, salt, iterations), in memory and in a file, so that a measured sign-in costs
 * three HMACs as it does a client that remembers its keys. */
#pragma once

#include "base/util/hashmap.h"
#include "base/util/strbuf.h"

enum { LOAD_KEYS_SIZE = 32, LOAD_KEYS_ITERATIONS_MAX = 1000000 };

struct load_keys_entry {
    uint8_t client_key[LOAD_KEYS_SIZE], stored_key[LOAD_KEYS_SIZE], server_key[LOAD_KEYS_SIZE];
};

/* Ready when zeroed. */
struct load_keys {
    struct hashmap entries; /* "user salt iterations" */
    uint32_t derived;       /* not found, computed */
};

void load_keys_done(struct load_keys *keys);

/* Lines `user salt iterations client-key server-key`, keys and salt in base64. No such file:
 * no entries. Returns 0; -errno; ERR_PROTOCOL for a line that is none. */
int load_keys_read(struct load_keys *keys, const char *path);
int load_keys_write(const struct load_keys *keys, const char *path);

/* The answer to the server's first message: client-final, appended to ret_final, and the
 * signature that the server has to show, in base64, appended to ret_signature. user and
 * nonce: as in client-first `n,,n=user,r=nonce`. ERR_PROTOCOL: not a server-first, or its
 * nonce does not continue ours, or its iterations are beyond the limit. */
int load_keys_answer(struct load_keys *keys, struct span user, struct span password,
                     struct span nonce, struct span server_first, struct strbuf *ret_final,
                     struct strbuf *ret_signature);
