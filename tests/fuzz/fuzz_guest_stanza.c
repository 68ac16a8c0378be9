/* SPDX-License-Identifier: Apache-2.0 */
/* The parsers of guest_stanza on any XML: a request has the text that its kind needs. */
#include <assert.h>

#include "proto/xml/xml_reader.h"
#include "proto/xmpp/ext/guest_stanza.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static void check_request(const struct xml_node *n, struct arena *arena)
{
    struct guest_stanza request;

    if (!guest_stanza_parse(n, false, arena, &request))
        assert(request.kind <= GUEST_STANZA_STATUS);
    if (!guest_stanza_parse(n, true, arena, &request))
        assert(request.kind == GUEST_STANZA_CREATE || request.text[0]);
    if (!guest_stanza_parse_form(n, 1, arena, &request))
        assert(strlen(request.text) <= GUEST_STANZA_TEXT_MAX && request.until_us != 1);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct arena arena = {0};
    struct xml_node *parent = NULL;
    if (size <= 8192 &&
        xml_reader_fragment(span_of(bytes, size), SPAN(XMPP_NS_GUEST),
                            &xml_reader_limits_standard, &arena, &parent) == 0) {
        const struct xml_node *n = xml_node_child(parent, NULL, NULL);
        for (; n; n = xml_node_next(n, NULL, NULL))
            check_request(n, &arena);
    }
    arena_done(&arena);
    return 0;
}
