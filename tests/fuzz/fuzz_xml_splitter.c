/* SPDX-License-Identifier: Apache-2.0 */
/* xml_splitter_feed() on any file: containers balance, and each tree can be written. */
#include <assert.h>

#include "proto/xml/xml_splitter.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/ext/vcard4.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static bool fuzz_opened(struct xml_node *n, size_t depth, void *arg)
{
    size_t *open = arg;
    const bool is_container = n->name.size == 4;
    assert(depth == *open);
    *open += is_container;
    return is_container;
}

static void fuzz_closed(size_t depth, void *arg)
{
    size_t *open = arg;
    *open -= 1;
    assert(depth == *open);
}

static void fuzz_element(struct xml_node *n, size_t depth, bool is_cut, void *arg)
{
    struct strbuf text = {0};
    struct arena arena = {0};
    (void)depth, (void)is_cut, (void)arg;
    xml_writer_node(&text, n, SPAN(""));
    xml_writer_node(&text, vcard4_to_legacy(&arena, n), SPAN(""));
    strbuf_done(&text);
    arena_done(&arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    size_t open = 0;
    struct xml_splitter *s = xml_splitter_new(
        &(struct xml_splitter_events){fuzz_opened, fuzz_closed, fuzz_element, 300, &open});
    for (struct span rest = span_of(bytes, size); rest.size > 0; rest = span_from(rest, 61))
        (void)xml_splitter_feed(s, span_first(rest, 61));
    const char *error = xml_splitter_feed(s, SPAN(""));
    assert(error || open == 0);
    xml_splitter_free(s);
    return 0;
}
