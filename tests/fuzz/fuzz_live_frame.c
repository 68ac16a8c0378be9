/* SPDX-License-Identifier: Apache-2.0 */
/* live_frame_parse() on any bytes: an accepted frame keeps its meaning when it is encoded
 * again, and protobuf-c reads it the same way. */
#include <assert.h>
#include <presenced/link/v1/link.pb-c.h>
#include <stdint.h>

#include "cluster/live/live_frame.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static bool fuzz_is_same(const struct live_frame *a, const struct live_frame *b)
{
    return a->origin == b->origin && a->target == b->target && a->epoch == b->epoch &&
           a->run == b->run && a->position == b->position && a->heard_epoch == b->heard_epoch &&
           a->heard_run == b->heard_run && a->heard_position == b->heard_position &&
           a->is_lost == b->is_lost && span_equal(a->messages, b->messages);
}

/* If it reads the bytes at all. */
static void fuzz_protobuf(const struct live_frame *frame, const uint8_t *bytes, size_t size)
{
    Link__LiveFrame *read = link__live_frame__unpack(NULL, size, bytes);
    if (!read)
        return;
    const struct live_frame same = {
        .origin = read->origin,
        .target = read->target,
        .epoch = read->epoch,
        .run = read->run,
        .position = read->position,
        .heard_epoch = read->heard_epoch,
        .heard_run = read->heard_run,
        .heard_position = read->heard_position,
        .is_lost = read->is_lost,
        .messages = span_of(read->messages.data, read->messages.len),
    };
    assert(fuzz_is_same(frame, &same));
    link__live_frame__free_unpacked(read, NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct live_frame frame, again;
    if (live_frame_parse(span_of(bytes, size), &frame) < 0)
        return 0;
    struct strbuf out = {0};
    live_frame_format(&frame, &out);
    assert(out.size <= LIVE_FRAME_HEAD_MAX + frame.messages.size);
    assert(live_frame_parse(strbuf_span(&out), &again) == 0 && fuzz_is_same(&frame, &again));
    fuzz_protobuf(&frame, bytes, size);
    strbuf_done(&out);
    return 0;
}
