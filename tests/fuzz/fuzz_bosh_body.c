/* SPDX-License-Identifier: Apache-2.0 */
/* Bodies of any text: what is taken says, as a stream, whole elements only, and no end of it
 * that the body did not ask for. */
#include <assert.h>
#include <stddef.h>
#include <stdint.h>

#include "proto/xml/xml_reader.h"
#include "proto/xmpp/stream/bosh_body.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct bosh_body body;
    struct strbuf stream = {0};
    struct xml_reader_event e = {0};
    if (bosh_body_parse(span_of(bytes, size), 10000, &body) < 0)
        return 0;
    const bool has_header = span_is_none(body.sid) || body.is_restart;
    if (!has_header)
        strbuf_add_text(&stream, "<stream:stream xmlns='jabber:client' "
                                 "xmlns:stream='http://etherx.jabber.org/streams'>");
    bosh_body_stream(&body, SPAN("d"), &stream);

    struct xml_reader_limits wide = xml_reader_limits_standard;
    wide.element_size = wide.tag_size = 1U << 20; /* escapes make it longer */
    wide.attribute_count *= 2;
    struct xml_reader *r = xml_reader_new(&wide, 1);
    xml_reader_feed(r, strbuf_span(&stream));
    int rc = xml_reader_next(r, &e);
    assert(rc == 1 && e.kind == XML_READER_OPENED);
    while ((rc = xml_reader_next(r, &e)) == 1 && e.kind == XML_READER_ELEMENT)
        ;
    assert(body.is_terminate ? rc == 1 && e.kind == XML_READER_CLOSED : rc == 0);
    assert(xml_reader_unread(r) == 0);
    xml_reader_free(r);
    strbuf_done(&stream);
    bosh_body_done(&body);
    return 0;
}
