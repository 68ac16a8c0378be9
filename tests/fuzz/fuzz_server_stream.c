/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a server-to-server stream. An answer that echoes them must be well-formed. */
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "proto/xmpp/core/stanza.h"
#include "proto/xmpp/stream/server_stream.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void echo(struct server_stream_element e)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    struct xml_reader_limits limits = xml_reader_limits_standard;
    struct xml_reader_event event;

    limits.element_size = limits.tag_size = 1 << 20;
    struct xml_reader *reader = xml_reader_new(&limits, 1);
    e.type = SPAN_NONE;
    server_stream_write_header(&out, &e);
    server_stream_write_dialback(&out, &e);
    xml_reader_feed(reader, strbuf_span(&out));
    (void)xml_reader_next(reader, &event); /* the header */
    if (xml_reader_next(reader, &event) != 1 || event.kind != XML_READER_ELEMENT ||
        server_stream_parse(event.node, event.arena).kind != e.kind)
        abort();
    xml_reader_free(reader);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct xml_reader *reader = xml_reader_new(&xml_reader_limits_standard, 1);
    enum stanza_error_condition condition = STANZA_ERROR_BAD_REQUEST;
    struct server_stream_element e;
    struct xml_reader_event event;
    struct stanza stanza;

    xml_reader_feed(reader, span_of(data, size));
    while (xml_reader_next(reader, &event) == 1) {
        if (event.kind == XML_READER_OPENED)
            (void)server_stream_parse_header(&event, &e);
        if (event.kind != XML_READER_ELEMENT)
            continue;
        e = server_stream_parse(event.node, event.arena);
        if (e.kind >= SERVER_STREAM_DIALBACK_RESULT)
            echo(e);
        else if (server_stream_adopt(event.node))
            (void)stanza_parse(event.node, &stanza, &condition);
    }
    xml_reader_free(reader);
    return 0;
}
