/* SPDX-License-Identifier: Apache-2.0 */
/* Passphrase-based authenticated encryption of a file. Modification, truncation and reordering
 * are detected (ADR 18).
 *
 *   head    offset  0  8  "PRESSEAL"
 *                   8  1  version, 1
 *                   9  1  log2 of scrypt's N (r 8, p 1)
 *                  10  6  zero
 *                  16 32  salt
 *                  48  8  key check, to tell a wrong passphrase from damage
 *                  56  8  from the SHA-256 of the preceding bytes
 *   chunks  u32be size; the highest bit marks the last chunk
 *           size bytes, AES-256-GCM
 *           16-byte tag, which also covers the head and the size
 *
 * The key is derived from passphrase and salt, so it is unique to the file. A chunk's nonce is
 * its position, so none can be dropped or moved.
 *
 * Threads: any, one at a time. Key derivation blocks for some tenths of a second and takes 128
 * MiB. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/util/cursor.h"
#include "base/util/span.h"
#include "base/util/strbuf.h"

enum {
    SEALING_HEAD_SIZE = 64,
    SEALING_PIECE_MAX = 1 << 20, /* plain bytes */
    SEALING_COST = 17,           /* log2 of N, of what we write */
    SEALING_COST_MAX = 18,       /* caps a reader's memory at 256 MiB */
};

struct sealing; /* opaque */

/* Adds a new head to out. cost: SEALING_COST, but for tests. */
struct sealing *sealing_new(struct span passphrase, unsigned cost, struct strbuf *out);

/* Adds one piece more, of at most SEALING_PIECE_MAX bytes; nothing follows the last one. */
void sealing_add(struct sealing *s, struct span piece, bool is_last, struct strbuf *out);

/* Reads a head of SEALING_HEAD_SIZE bytes. ERR_PROTOCOL (not this format), ERR_FOREIGN (a newer
 * version), ERR_CORRUPT, ERR_DENIED (wrong passphrase). */
int sealing_open(struct span passphrase, struct span head, struct sealing **ret_sealing);

/* Decrypts the next chunk into ret_piece, which is emptied first. Returns 1; 0 if the input has
 * no complete chunk, and nothing is consumed; or ERR_CORRUPT. */
int sealing_next(struct sealing *s, struct cursor *in, struct strbuf *ret_piece);

/* Whether the last chunk was read. A file that ends earlier is truncated. */
bool sealing_is_over(const struct sealing *s);

void sealing_free(struct sealing *s); /* wipes the key; NULL is fine */
