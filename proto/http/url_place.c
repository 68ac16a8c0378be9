/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/http/url_place.h"

#include "base/util/decimal.h"

bool url_place_parse(struct span text, uint16_t port, struct url_place *ret_place)
{
    uint32_t number = port;
    for (size_t i = 0; i < text.size; i++)
        if ((uint8_t)text.ptr[i] <= ' ' || (uint8_t)text.ptr[i] > '~')
            return false;
    if (span_has_prefix(text, SPAN("https://")) || span_has_prefix(text, SPAN("http://"))) {
        number = text.ptr[4] == 's' ? 443 : 80;
        text = span_from(text, span_index(text, ':') + 3);
    }
    const struct span authority =
        span_first(text, MIN(span_index(text, '/'), span_index(text, '?')));
    struct span host = span_first(authority, span_index(authority, ':'));
    struct span after = span_from(authority, host.size);
    if (span_has_prefix(authority, SPAN("["))) {
        const size_t end = span_index(authority, ']');
        host = end < authority.size ? span_from(span_first(authority, end), 1) : SPAN("");
        after = span_from(authority, end + 1);
    } else if (after.size > 0 && span_index(span_from(after, 1), ':') < after.size - 1) {
        host = authority;
        after = SPAN("");
    }
    if (after.size > 0 &&
        (after.ptr[0] != ':' || decimal_u32(span_from(after, 1), &number) < 0))
        return false;
    *ret_place =
        (struct url_place){authority, host, span_from(text, authority.size), (uint16_t)number};
    return host.size > 0 && span_index(authority, '@') == authority.size && number > 0 &&
           number <= UINT16_MAX;
}
