/* SPDX-License-Identifier: Apache-2.0 */
/* A stream gives the same frames whole and in pieces, whose size is the first byte. */
#include <stdint.h>
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "proto/sip/sip_framer.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void collect_frames(struct span stream, size_t step, struct strbuf *out)
{
    CLEANUP(sip_framer_done) struct sip_framer framer = {.message_size = 0};
    for (size_t at = 0; at < stream.size; at += step) {
        struct span piece = span_first(span_from(stream, at), step), frame;
        for (enum sip_framer_event event;
             (event = sip_framer_feed(&framer, &piece, &frame)) != SIP_FRAMER_MORE;) {
            strbuf_add_byte(out, (char)event);
            if (event != SIP_FRAMER_PING)
                strbuf_add(out, frame);
            if (event != SIP_FRAMER_PING && event != SIP_FRAMER_MESSAGE)
                return;
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    CLEANUP(strbuf_done) struct strbuf whole = {0}, pieces = {0};
    if (size == 0)
        return 0;
    collect_frames(span_of(data + 1, size - 1), size, &whole);
    collect_frames(span_of(data + 1, size - 1), 1U + data[0], &pieces);
    if (!span_equal(strbuf_span(&whole), strbuf_span(&pieces)))
        abort();
    return 0;
}
