/* SPDX-License-Identifier: Apache-2.0 */
/* I/O buffers shared by all TLS connections of one loop.
 *
 * OpenSSL reads from input and writes to output, and a connection uses them for one step only:
 * the caller sets input before the step and takes output after it. An idle connection thus
 * holds no buffer, whereas a memory BIO would keep its peak size.
 *
 * Threads: the loop's own only. */
#pragma once

#include <openssl/bio.h>

#include "base/event/loop.h"
#include "base/util/strbuf.h"

enum {
    SCRATCH_BIO_WIRE_SIZE = 65536,  /* one read from a socket */
    SCRATCH_BIO_PLAIN_SIZE = 16384, /* one TLS record: RFC 8446, 5.1 */
    SCRATCH_BIO_KEEP_SIZE = 262144, /* a larger output buffer is freed after use */
};

struct scratch_bio {
    struct span input;
    struct strbuf output;
    char wire[SCRATCH_BIO_WIRE_SIZE];
    char plain[SCRATCH_BIO_PLAIN_SIZE];
};

/* The loop's buffers, created on first use and freed with the loop. */
struct scratch_bio *scratch_bio_of(struct loop *loop);

/* Creates a BIO over the shared buffers for one connection. SSL_free() frees it. */
BIO *scratch_bio_new(struct scratch_bio *scratch);

/* Empties output and releases it if it has grown too large. */
void scratch_bio_clear(struct scratch_bio *scratch);
