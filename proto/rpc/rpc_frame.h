/* SPDX-License-Identifier: Apache-2.0 */
/* The five-byte prefix of a gRPC message (gRPC over HTTP/2, "Length-Prefixed-Message"): one
 * flag byte, then the length as a big-endian 32-bit number. */
#pragma once

#include <stddef.h>

#include "base/util/cursor.h"
#include "base/util/strbuf.h"

enum { RPC_FRAME_PREFIX_SIZE = 5 };

struct rpc_frame {
    bool is_compressed;
    const uint8_t *body; /* borrowed from the cursor's bytes */
    size_t body_size;    /* in bytes */
};

/* Parses one frame at the cursor and steps over it.
 *
 * Returns 1 with *ret_frame filled in; 0 when more bytes are needed, with the cursor where
 * it was; ERR_TOO_BIG when the announced body exceeds body_size_max; ERR_PROTOCOL for a
 * flag byte other than 0 or 1. */
int rpc_frame_parse(struct cursor *in, size_t body_size_max, struct rpc_frame *ret_frame);

/* Adds the prefix of an uncompressed body of that many bytes, at most UINT32_MAX. */
void rpc_frame_format(struct strbuf *out, size_t body_size);

/* The same, into space reserved for it. */
void rpc_frame_fill(char prefix[RPC_FRAME_PREFIX_SIZE], size_t body_size);

/* Reassembles frames from a stream's chunks. Initialize to zero. */
struct rpc_frame_reader {
    struct strbuf held; /* the beginning of an incomplete frame */
    struct cursor in;
};

void rpc_frame_reader_done(struct rpc_frame_reader *r);

/* Adds a chunk, borrowed until rpc_frame_next() returns 0. */
void rpc_frame_feed(struct rpc_frame_reader *r, struct span bytes);

/* The next frame, as from rpc_frame_parse(); its body is valid until the next call. Returns 0
 * if more bytes are needed. */
int rpc_frame_next(struct rpc_frame_reader *r, size_t body_size_max,
                   struct rpc_frame *ret_frame);
