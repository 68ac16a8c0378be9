/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as PIDF, with a parser that is kept between inputs. What is accepted must render to
 * a document that is accepted again, with as many open tuples. */
#include <stdint.h>
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "proto/sip/body/pidf_render.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct xml_document_parser *parser;
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf text = {0};
    struct pidf_document first, second;

    parser = parser ? parser : xml_document_parser_new();
    if (pidf_parse(parser, span_of(data, size), &arena, &first) < 0) {
        if (!first.error)
            abort();
        return 0;
    }
    struct presence_state *state = presence_state_new(&first.fields);
    pidf_render_document(&text, first.entity, state,
                         size % 2 ? PIDF_RENDER_CISCO : PIDF_RENDER_STANDARD);
    if (text.size <= BODY_XML_SIZE_MAX) {
        if (pidf_parse(parser, strbuf_span(&text), &arena, &second) < 0)
            abort();
        for (size_t i = 0; i < state->tuple_count; i++)
            if (second.fields.tuples[i].is_open != state->tuples[i].is_open)
                abort();
    }
    presence_state_unref(state);
    return 0;
}
