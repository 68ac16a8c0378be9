/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/sip/sip_framer.h"

#include "proto/sip/sip_msg_scan.h"

/* The size of the header section with its empty line, or 0. The search starts at from. */
static size_t framer_head_size(struct span text, size_t from)
{
    const struct span rest = span_from(span_first(text, SIP_MSG_SIZE_MAX), from);
    const char *end = memmem(rest.ptr, rest.size, "\r\n\r\n", 4);
    return end ? (size_t)(end - text.ptr) + 4 : 0;
}

/* Sets message_size once text has a whole header section. */
static enum sip_framer_event framer_measure(struct sip_framer *framer, struct span text,
                                            size_t searched, struct span *ret_frame)
{
    const size_t head_size = framer_head_size(text, searched > 3 ? searched - 3 : 0);
    *ret_frame = span_first(text, head_size ? head_size : SIP_MSG_SIZE_MAX);
    if (head_size == 0)
        return text.size >= SIP_MSG_SIZE_MAX ? SIP_FRAMER_TOO_BIG : SIP_FRAMER_MORE;
    const int length = sip_msg_scan_content_length(*ret_frame);
    if (length < 0)
        return SIP_FRAMER_BAD_LENGTH;
    framer->message_size = head_size + (size_t)length;
    return framer->message_size > SIP_MSG_SIZE_MAX ? SIP_FRAMER_TOO_BIG : SIP_FRAMER_MORE;
}

/* Skips the line ends between messages. True after the second one. */
static bool framer_take_ping(struct sip_framer *framer, struct span *input)
{
    while (input->size > 0 && (input->ptr[0] == '\r' || input->ptr[0] == '\n')) {
        framer->blank_count += input->ptr[0] == '\n';
        *input = span_from(*input, 1);
        if (framer->blank_count == 2) {
            framer->blank_count = 0;
            return true;
        }
    }
    return false;
}

enum sip_framer_event sip_framer_feed(struct sip_framer *framer, struct span *input,
                                      struct span *ret_frame)
{
    if (framer->is_delivered)
        sip_framer_done(framer);
    const size_t held = framer->pending.size;
    if (held == 0 && framer_take_ping(framer, input))
        return SIP_FRAMER_PING;
    if (input->size == 0)
        return SIP_FRAMER_MORE;

    const size_t wanted = framer->message_size ? framer->message_size : SIP_MSG_SIZE_MAX;
    struct span text = span_first(*input, wanted - held);
    if (held > 0) {
        strbuf_add(&framer->pending, text);
        text = strbuf_span(&framer->pending);
    }
    const enum sip_framer_event event =
        framer->message_size ? SIP_FRAMER_MORE : framer_measure(framer, text, held, ret_frame);
    if (event != SIP_FRAMER_MORE)
        return event;
    if (framer->message_size == 0 || text.size < framer->message_size) {
        if (held == 0)
            strbuf_add(&framer->pending, text);
        *input = span_from(*input, input->size);
        return SIP_FRAMER_MORE;
    }
    *ret_frame = span_first(text, framer->message_size);
    *input = span_from(*input, framer->message_size - held);
    framer->is_delivered = true;
    return SIP_FRAMER_MESSAGE;
}

bool sip_framer_is_inside(const struct sip_framer *framer)
{
    return framer->pending.size > 0 && !framer->is_delivered;
}

void sip_framer_done(struct sip_framer *framer)
{
    strbuf_done(&framer->pending);
    *framer = (struct sip_framer){.message_size = 0};
}
