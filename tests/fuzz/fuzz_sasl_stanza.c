/* SPDX-License-Identifier: Apache-2.0 */
/* sasl_stanza_parse on any element: texts are never missing where they are promised, live as
 * long as their arena, and a copy of the element says the same. */
#include <assert.h>

#include "proto/xml/xml_reader.h"
#include "proto/xmpp/stream/sasl_stanza.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static void check_same(const struct sasl_stanza *a, const struct sasl_stanza *b)
{
    assert(span_equal(a->mechanism, b->mechanism) && span_equal(a->initial, b->initial));
    assert(span_is_none(a->initial) == span_is_none(b->initial));
    assert(span_equal(a->agent, b->agent) && span_equal(a->tag, b->tag));
    assert(span_equal(a->token_mechanism, b->token_mechanism));
    assert(a->token_count == b->token_count);
}

static void check_same_session(const struct sasl_stanza *a, const struct sasl_stanza *b)
{
    assert(a->has_resume == b->has_resume && a->h == b->h && span_equal(a->previd, b->previd));
    assert(a->has_bind == b->has_bind && a->has_acks == b->has_acks);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct arena arena = {0}, kept = {0}, other = {0};
    struct xml_node *parent = NULL;
    struct sasl_stanza one, two;
    if (size == 0 || size > 8192 ||
        xml_reader_fragment(span_of(bytes, size), SPAN("jabber:client"),
                            &xml_reader_limits_standard, &arena, &parent) < 0 ||
        !parent->first_child || parent->first_child->kind != XML_NODE_ELEMENT) {
        arena_done(&arena);
        return 0;
    }
    sasl_stanza_parse(parent->first_child, &kept, &one);
    sasl_stanza_parse(xml_node_copy(&other, parent->first_child), &other, &two);
    arena_done(&arena);
    assert(one.mechanism.ptr && one.agent.ptr && one.tag.ptr && one.token_mechanism.ptr);
    assert(one.has_bind || (!one.has_acks && !one.has_carbons && !one.is_inactive));
    check_same(&one, &two);
    check_same_session(&one, &two);
    arena_done(&kept);
    arena_done(&other);
    return 0;
}
