/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/link/link_batch.h"

#include <assert.h>

#include "base/util/err.h"

enum { FIELD_BYTES = 2 }; /* protobuf's wire type of bytes */

void link_batch_add(struct strbuf *batch, enum link_batch_channel channel, struct span message)
{
    assert(message.size <= LINK_BATCH_MESSAGE_MAX);
    char *field = strbuf_reserve(batch, LINK_BATCH_FIELD_MAX + message.size);
    size_t at = 0, left = message.size;
    field[at++] = (char)((unsigned)channel << 3 | FIELD_BYTES);
    for (; left >= 0x80; left >>= 7)
        field[at++] = (char)(left | 0x80);
    field[at++] = (char)left;
    if (message.size > 0)
        memcpy(field + at, message.ptr, message.size);
    batch->size += at + message.size;
    batch->data[batch->size] = '\0';
}

int link_batch_next(struct cursor *in, enum link_batch_channel *ret_channel,
                    struct span *ret_message)
{
    while (cursor_left(in) > 0) {
        const uint64_t tag = cursor_varint(in);
        const uint64_t size = cursor_varint(in);
        if (in->is_short || (tag & 7) != FIELD_BYTES || tag >> 3 == 0)
            return ERR_PROTOCOL;
        const uint8_t *message = cursor_take(in, (size_t)size);
        if (!message)
            return ERR_PROTOCOL;
        if (tag >> 3 > LINK_BATCH_STREAM)
            continue; /* a channel of a later version */
        *ret_channel = (enum link_batch_channel)(tag >> 3);
        *ret_message = span_of(message, (size_t)size);
        return 1;
    }
    return 0;
}
