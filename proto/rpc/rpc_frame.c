/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/rpc_frame.h"

#include <assert.h>

#include "base/util/err.h"

int rpc_frame_parse(struct cursor *in, size_t body_size_max, struct rpc_frame *ret_frame)
{
    struct cursor c = *in; /* advance only past a complete frame */

    const uint8_t flag = cursor_u8(&c);
    const uint32_t size = cursor_u32be(&c);
    if (c.is_short)
        return 0;
    if (flag > 1)
        return ERR_PROTOCOL;
    if (size > body_size_max)
        return ERR_TOO_BIG; /* before waiting for, or allocating, any of it */

    const uint8_t *body = cursor_take(&c, size);
    if (!body)
        return 0;

    *ret_frame =
        (struct rpc_frame){.is_compressed = flag == 1, .body = body, .body_size = size};
    *in = c;
    return 1;
}

void rpc_frame_fill(char prefix[RPC_FRAME_PREFIX_SIZE], size_t body_size)
{
    assert(body_size <= UINT32_MAX);
    prefix[0] = 0;
    for (int i = 1; i < RPC_FRAME_PREFIX_SIZE; i++)
        prefix[i] = (char)(body_size >> 8 * (RPC_FRAME_PREFIX_SIZE - 1 - i));
}

void rpc_frame_format(struct strbuf *out, size_t body_size)
{
    char prefix[RPC_FRAME_PREFIX_SIZE];
    rpc_frame_fill(prefix, body_size);
    strbuf_add(out, span_of(prefix, sizeof(prefix)));
}

void rpc_frame_reader_done(struct rpc_frame_reader *r)
{
    strbuf_wipe(&r->held);
}

void rpc_frame_feed(struct rpc_frame_reader *r, struct span bytes)
{
    if (r->held.size > 0) {
        strbuf_add(&r->held, bytes);
        bytes = strbuf_span(&r->held);
    }
    r->in = cursor_of(bytes.ptr, bytes.size);
}

int rpc_frame_next(struct rpc_frame_reader *r, size_t body_size_max,
                   struct rpc_frame *ret_frame)
{
    const int rc = rpc_frame_parse(&r->in, body_size_max, ret_frame);
    if (rc != 0)
        return rc;
    const size_t left = cursor_left(&r->in);
    if (r->held.size > 0)
        strbuf_consume(&r->held, r->held.size - left);
    else if (left > 0)
        strbuf_add(&r->held, span_of(r->in.pos, left));
    r->in = cursor_of("", 0);
    return 0;
}
