/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as an HTTP response in two chunks, and as a URL. */
#include <assert.h>

#include "base/util/cleanup.h"
#include "proto/http/http1_reply.h"
#include "proto/http/url_place.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct span bytes = span_of(data, size);
    CLEANUP(http1_reply_done) struct http1_reply reply = {0};
    struct url_place place;

    if (http1_reply_feed(&reply, span_first(bytes, size / 2)) == 0)
        (void)http1_reply_feed(&reply, span_from(bytes, size / 2));
    assert(reply.body.size + reply.location.size <= size);
    if (url_place_parse(bytes, 1, &place))
        assert(place.port > 0 && place.host.size <= place.authority.size &&
               place.authority.size + place.rest.size <= size);
    return 0;
}
