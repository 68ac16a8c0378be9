/* SPDX-License-Identifier: Apache-2.0 */
/* Messages of any text, each line one: what is taken is one element, and written again as a
 * stream would have it, it makes one message that reads as the same. */
#include <assert.h>
#include <stddef.h>
#include <stdint.h>

#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/stream/xmpp_framing.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static void check_again(const struct xml_node *n)
{
    struct strbuf written = {0}, message = {0};
    struct xml_reader_limits wide = xml_reader_limits_standard;
    struct xml_reader_event e;
    wide.element_size = wide.tag_size = 1U << 20; /* escapes make it longer */
    wide.attribute_count *= 2;
    struct xml_reader *r = xml_reader_new(&wide, 1);
    xml_writer_node(&written, n, SPAN(XMPP_NS_CLIENT));
    xml_writer_node(&written, n, SPAN(XMPP_NS_CLIENT));

    struct span rest = strbuf_span(&written);
    xmpp_framing_begin(r);
    for (int i = 0; i < 2; i++) {
        strbuf_clear(&message);
        const bool has_one = xmpp_framing_next(&rest, &message);
        assert(has_one);
        xmpp_framing_read(r, strbuf_span(&message), &e);
        assert(e.kind == XML_READER_ELEMENT && xml_node_equal(e.node, n));
    }
    assert(!xmpp_framing_next(&rest, &message));
    xml_reader_free(r);
    strbuf_done(&written);
    strbuf_done(&message);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct xml_reader *r = xml_reader_new(&xml_reader_limits_standard, 1);
    struct xml_reader_event e = {.kind = XML_READER_ELEMENT};
    struct span in = span_of(bytes, size);
    xmpp_framing_begin(r);
    while (in.size > 0 && e.kind != XML_READER_FAILED) {
        const struct span message = span_first(in, span_index(in, '\n'));
        in = span_from(in, message.size + 1);
        xmpp_framing_read(r, message, &e);
        if (e.kind == XML_READER_ELEMENT)
            check_again(e.node);
    }
    xml_reader_free(r);
    return 0;
}
