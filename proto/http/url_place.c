/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/http/url_place.h"

#include <ctype.h>

#include "base/util/decimal.h"

enum { URL_PLACE_HOST_MAX = 253, URL_PLACE_LABEL_MAX = 63 };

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

static bool url_place_is_name(struct span host)
{
    size_t label = 0;
    for (size_t i = 0; i < host.size; i++) {
        const int c = (unsigned char)host.ptr[i];
        if (c == '.' ? label == 0 : (!isalnum(c) && c != '-') || label == URL_PLACE_LABEL_MAX)
            return false;
        label = c == '.' ? 0 : label + 1;
    }
    return label > 0 && host.size <= URL_PLACE_HOST_MAX;
}

const char *url_place_origin(struct span text, struct strbuf *out)
{
    struct url_place place;
    if (!span_has_prefix(text, SPAN("https://")))
        return "it must begin with https://";
    if (span_index(text, '@') < text.size)
        return "it must have no user name";
    if (span_index(text, '?') < text.size || span_index(text, '#') < text.size)
        return "it must have no query or fragment";
    if (!url_place_parse(text, 0, &place))
        return "it needs a host in ASCII, and may have a port from 1 to 65535";
    if (place.rest.size > 1)
        return "it must have no path";
    if (place.authority.ptr[0] == '[' || !url_place_is_name(place.host))
        return "its host must be a DNS name or an IPv4 address";
    strbuf_add_text(out, "https://");
    for (size_t i = 0; i < place.host.size; i++)
        strbuf_add_byte(out, (char)tolower((unsigned char)place.host.ptr[i]));
    if (place.port != 443)
        strbuf_printf(out, ":%u", (unsigned)place.port);
    return NULL;
}
