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
    SCRATCHBIO_WIRE_SIZE = 65536,  /* one read from a socket */
    SCRATCHBIO_PLAIN_SIZE = 16384, /* one TLS record: RFC 8446, 5.1 */
    SCRATCHBIO_KEEP_SIZE = 262144, /* a larger output buffer is freed after use */
};

struct scratchbio {
    struct span input;
    struct strbuf output;
    char wire[SCRATCHBIO_WIRE_SIZE];
    char plain[SCRATCHBIO_PLAIN_SIZE];
};

/* The loop's buffers, created on first use and freed with the loop. */
struct scratchbio *scratchbio_of(struct loop *loop);

/* Creates a BIO over the shared buffers for one connection. SSL_free() frees it. */
BIO *scratchbio_new(struct scratchbio *scratch);

/* Empties output and releases it if it has grown too large. */
void scratchbio_clear(struct scratchbio *scratch);
