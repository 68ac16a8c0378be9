/* SPDX-License-Identifier: Apache-2.0 */
/* member_cache_parse() on any text: what it finds is written and read as the same. */
#include <assert.h>
#include <string.h>

#include "cluster/ha/member_cache.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct links_peer peers[LINKS_PEERS_MAX], again[LINKS_PEERS_MAX];
    struct arena arena = {0};
    struct strbuf text = {0}, second = {0};
    const size_t count = member_cache_parse(span_of(data, size), &arena, peers);
    member_cache_format(peers, count, &text);
    assert(member_cache_parse(strbuf_span(&text), &arena, again) == count);
    member_cache_format(again, count, &second);
    assert(span_equal(strbuf_span(&text), strbuf_span(&second)));
    strbuf_done(&text);
    strbuf_done(&second);
    arena_done(&arena);
    return 0;
}
