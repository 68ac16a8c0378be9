/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a PROXY header, a forwarded address and a path with an edge prefix. */
#include <stdlib.h>

#include "base/net/proxy_header.h"
#include "proto/http/edge_prefix.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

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
    const struct span prefix = edge_prefix_find(bytes);
    if (proxy_header_flags(&peer) != 0 || (prefix.size > 0 && data[prefix.size] != '/'))
        abort();
    return 0;
}
