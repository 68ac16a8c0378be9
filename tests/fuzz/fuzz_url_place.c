/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a URL. */
#include <assert.h>

#include "proto/http/url_place.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct url_place place;

    if (url_place_parse(span_of(data, size), 1, &place))
        assert(place.port > 0 && place.host.size <= place.authority.size &&
               place.authority.size + place.rest.size <= size);
    return 0;
}
