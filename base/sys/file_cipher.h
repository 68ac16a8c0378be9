/* SPDX-License-Identifier: Apache-2.0 */
/* Passphrase-based authenticated encryption of a file. Modification, truncation and reordering
 * are detected (ADR 18).
 *
 *   head    offset  0  8  "PRESSEAL"
 *                   8  1  version, 1
 *                   9  1  log2 of scrypt's N (r 8, p 1); 0 for a keyed file
 *                  10  6  zero
 *                  16 32  salt
 *                  48  8  key check, to tell a wrong passphrase from damage
 *                  56  8  from the SHA-256 of the preceding bytes
 *   chunks  u32be size; the highest bit marks the last chunk
 *           size bytes, AES-256-GCM
 *           16-byte tag, which also covers the head and the size
 *
 * The key is derived from passphrase and salt, so it is unique to the file. A chunk's nonce is
 * its position, so none can be dropped or moved. A keyed file derives its key from a random
 * key, the salt and its name by HMAC-SHA-512, so it cannot be read under another name.
 *
 * Threads: any, one at a time. Deriving a key from a passphrase blocks for some tenths of a
 * second and takes 128 MiB. */
#pragma once

#include <stdint.h>

#include "base/util/cursor.h"
#include "base/util/span.h"
#include "base/util/strbuf.h"

enum {
    FILE_CIPHER_HEAD_SIZE = 64,
    FILE_CIPHER_OVERHEAD = 20,       /* bytes added to each chunk */
    FILE_CIPHER_PIECE_MAX = 1 << 20, /* plaintext bytes per chunk */
    FILE_CIPHER_COST = 17,           /* log2 of scrypt's N for new files */
    FILE_CIPHER_COST_MAX = 18,       /* caps a reader's memory at 256 MiB */
};

struct file_cipher; /* opaque */

/* Appends a new header to out. cost: FILE_CIPHER_COST, except in tests. */
struct file_cipher *file_cipher_new(struct span passphrase, unsigned cost, struct strbuf *out);

/* Encrypts and appends one chunk of at most FILE_CIPHER_PIECE_MAX bytes. No chunk may follow
 * the last one. */
void file_cipher_add(struct file_cipher *s, struct span piece, bool is_last,
                     struct strbuf *out);

/* Reads a header of FILE_CIPHER_HEAD_SIZE bytes. Errors: ERR_PROTOCOL (not this format),
 * ERR_FOREIGN (a newer version), ERR_CORRUPT, ERR_DENIED (wrong passphrase). */
int file_cipher_open(struct span passphrase, struct span head,
                     struct file_cipher **ret_sealing);

/* The same two for a keyed file. ERR_DENIED: another key or name. */
struct file_cipher *file_cipher_new_keyed(struct span key, const char *name,
                                          struct strbuf *out);
int file_cipher_open_keyed(struct span key, const char *name, struct span head,
                           struct file_cipher **ret_sealing);

/* Decrypts the next chunk into ret_piece, which is emptied first. Returns 1; 0 if the input has
 * no complete chunk, and nothing is consumed; or ERR_CORRUPT. */
int file_cipher_next(struct file_cipher *s, struct cursor *in, struct strbuf *ret_piece);

/* Whether the last chunk was read. A file that ends earlier is truncated. */
bool file_cipher_is_over(const struct file_cipher *s);

void file_cipher_free(struct file_cipher *s); /* wipes the key; NULL is fine */
