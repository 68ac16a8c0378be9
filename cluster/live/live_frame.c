/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/live/live_frame.h"

#include "base/util/cursor.h"
#include "base/util/err.h"

/* Protobuf field numbers and wire types. */
enum live_frame_field {
    FRAME_ORIGIN = 1,
    FRAME_TARGET,
    FRAME_EPOCH,
    FRAME_RUN,
    FRAME_POSITION,
    FRAME_HEARD_EPOCH,
    FRAME_HEARD_RUN,
    FRAME_HEARD_POSITION,
    FRAME_IS_LOST,
    FRAME_MESSAGES,
    FRAME_FIELDS
};
enum { TYPE_VARINT = 0, TYPE_64 = 1, TYPE_BYTES = 2, TYPE_32 = 5 };

static const uint8_t frame_types[FRAME_FIELDS] = {
    [FRAME_ORIGIN] = TYPE_64, [FRAME_TARGET] = TYPE_64, [FRAME_MESSAGES] = TYPE_BYTES};

/* ---- Writing ---------------------------------------------------------------------------- */

static char *frame_put_varint(char *at, uint64_t number)
{
    for (; number >= 0x80; number >>= 7)
        *at++ = (char)(number | 0x80);
    *at++ = (char)number;
    return at;
}

static char *frame_put(char *at, enum live_frame_field field, uint64_t number)
{
    if (number == 0) /* protobuf omits default values */
        return at;
    *at++ = (char)(field << 3 | frame_types[field]);
    if (frame_types[field] != TYPE_64)
        return frame_put_varint(at, number);
    for (int i = 0; i < 8; i++, number >>= 8)
        *at++ = (char)number;
    return at;
}

void live_frame_format(const struct live_frame *frame, struct strbuf *out)
{
    const uint64_t numbers[FRAME_MESSAGES] = {
        [FRAME_ORIGIN] = frame->origin,       [FRAME_TARGET] = frame->target,
        [FRAME_EPOCH] = frame->epoch,         [FRAME_RUN] = frame->run,
        [FRAME_POSITION] = frame->position,   [FRAME_HEARD_EPOCH] = frame->heard_epoch,
        [FRAME_HEARD_RUN] = frame->heard_run, [FRAME_HEARD_POSITION] = frame->heard_position,
        [FRAME_IS_LOST] = frame->is_lost,
    };
    char *at = strbuf_reserve(out, LIVE_FRAME_HEAD_MAX + frame->messages.size);
    for (unsigned i = FRAME_ORIGIN; i < FRAME_MESSAGES; i++)
        at = frame_put(at, i, numbers[i]);
    at = frame_put(at, FRAME_MESSAGES, frame->messages.size);
    out->size = (size_t)(at - out->data);
    strbuf_add(out, frame->messages);
}

/* ---- Reading ---------------------------------------------------------------------------- */

static uint64_t frame_fixed64(struct cursor *in)
{
    uint64_t number = 0;
    const uint8_t *bytes = cursor_take(in, 8);
    for (unsigned i = 0; bytes && i < 8; i++)
        number |= (uint64_t)bytes[i] << 8 * i;
    return number;
}

/* Reads a field's numeric value. For a bytes field it returns the length, and the bytes follow
 * at the cursor. */
static uint64_t frame_value(struct cursor *in, unsigned type)
{
    switch (type) {
    case TYPE_VARINT:
    case TYPE_BYTES:
        return cursor_varint(in);
    case TYPE_64:
        return frame_fixed64(in);
    case TYPE_32: /* a field of a later version */
        (void)cursor_take(in, 4);
        return 0;
    default:
        in->is_short = true;
        return 0;
    }
}

int live_frame_parse(struct span bytes, struct live_frame *ret_frame)
{
    struct cursor in = cursor_of(bytes.ptr, bytes.size);
    uint64_t numbers[FRAME_FIELDS] = {0};
    struct span messages = SPAN("");
    while (!in.is_short && cursor_left(&in) > 0) {
        const uint64_t tag = cursor_varint(&in);
        const uint64_t field = tag >> 3;
        const unsigned type = tag & 7;
        if (field == 0 || (field < FRAME_FIELDS && type != frame_types[field]))
            return ERR_PROTOCOL;
        const uint64_t value = frame_value(&in, type);
        const uint8_t *body = type == TYPE_BYTES ? cursor_take(&in, (size_t)value) : NULL;
        if (field < FRAME_FIELDS)
            numbers[field] = value;
        if (field == FRAME_MESSAGES && body)
            messages = span_of(body, (size_t)value);
    }
    if (in.is_short || !numbers[FRAME_ORIGIN] || !numbers[FRAME_TARGET] ||
        !numbers[FRAME_EPOCH])
        return ERR_PROTOCOL;
    *ret_frame = (struct live_frame){.origin = numbers[FRAME_ORIGIN],
                                     .target = numbers[FRAME_TARGET],
                                     .epoch = numbers[FRAME_EPOCH],
                                     .run = numbers[FRAME_RUN],
                                     .position = numbers[FRAME_POSITION],
                                     .heard_epoch = numbers[FRAME_HEARD_EPOCH],
                                     .heard_run = numbers[FRAME_HEARD_RUN],
                                     .heard_position = numbers[FRAME_HEARD_POSITION],
                                     .is_lost = numbers[FRAME_IS_LOST] != 0,
                                     .messages = messages};
    return 0;
}
