/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a PROXY header, a forwarded address, a value of Forwarded, an origin and a path
 * with an edge prefix. */
#include <stdlib.h>

#include "base/net/proxy_header.h"
#include "proto/http/edge_prefix.h"
#include "proto/http/url_place.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Nothing that a client sends changes what a proxy appends, and every element is consumed. */
static void fuzz_forwarded(struct span bytes)
{
    struct strbuf text = {0};
    strbuf_add(&text, bytes);
    strbuf_add_text(&text, ", for=\"[::1]\";proto=https");
    struct span list = strbuf_span(&text);
    if (!span_is(proxy_header_take_forwarded(&list), "[::1]") || list.size != bytes.size)
        abort();
    while (bytes.size > 0)
        (void)proxy_header_take_forwarded(&bytes);
    strbuf_done(&text);
}

static void fuzz_origin(struct span bytes)
{
    struct strbuf once = {0}, twice = {0};
    if (!url_place_origin(bytes, &once) &&
        (url_place_origin(strbuf_span(&once), &twice) ||
         !span_equal(strbuf_span(&once), strbuf_span(&twice))))
        abort();
    strbuf_done(&once);
    strbuf_done(&twice);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct span bytes = span_of(data, size);
    struct sockaddr_storage peer = {0};
    const int rc = proxy_header_parse(bytes, &peer);
    /* The reader takes an incomplete header's bytes, so no shorter part may be complete. */
    if ((rc == 0 && size >= PROXY_HEADER_SIZE_MAX) ||
        (rc > 0 &&
         ((size_t)rc > size || proxy_header_parse(span_of(data, (size_t)rc - 1), &peer) != 0)))
        abort();
    (void)proxy_header_parse_address(bytes, &peer);
    fuzz_forwarded(bytes);
    fuzz_origin(bytes);
    const struct span prefix = edge_prefix_find(bytes);
    if (proxy_header_flags(&peer) != 0 || (prefix.size > 0 && data[prefix.size] != '/'))
        abort();
    return 0;
}
