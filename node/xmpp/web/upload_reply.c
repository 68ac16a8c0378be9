/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/web/upload_reply.h"

#include <strings.h>

size_t upload_reply_begin(struct http_msg_field *fields)
{
    const struct http_msg_field all[UPLOAD_REPLY_FIELDS] = {
        {SPAN("access-control-allow-origin"), SPAN("*")},
        {SPAN("access-control-expose-headers"), SPAN("content-length, content-range, etag")},
        {SPAN("x-content-type-options"), SPAN("nosniff")},
        {SPAN("content-security-policy"), SPAN("default-src 'none'; sandbox")},
        {SPAN("cross-origin-resource-policy"), SPAN("cross-origin")},
    };
    memcpy(fields, all, sizeof(all));
    return UPLOAD_REPLY_FIELDS;
}

void upload_reply(struct http_exchange *x, int status, struct span text)
{
    struct http_msg_field fields[UPLOAD_REPLY_FIELDS + 3];
    size_t count = upload_reply_begin(fields);
    fields[count++] = (struct http_msg_field){SPAN("content-type"), SPAN("text/plain")};
    fields[count++] = (struct http_msg_field){SPAN("cache-control"), SPAN("no-store")};
    if (status == 401)
        fields[count++] = (struct http_msg_field){SPAN("www-authenticate"), SPAN("Ticket")};
    if (status == 503)
        fields[count++] = (struct http_msg_field){SPAN("retry-after"), SPAN("10")};
    http_msg_head(x, status, fields, count);
    http_msg_body(x, text);
    http_msg_end(x, NULL, 0);
}

void upload_reply_options(struct http_exchange *x)
{
    const struct http_msg_field fields[] = {
        {SPAN("access-control-allow-origin"), SPAN("*")},
        {SPAN("access-control-allow-methods"), SPAN("GET, HEAD, PUT, OPTIONS")},
        {SPAN("access-control-allow-headers"), SPAN("content-type, range")},
        {SPAN("access-control-max-age"), SPAN("86400")},
        {SPAN("allow"), SPAN("GET, HEAD, PUT, OPTIONS")},
    };
    http_msg_head(x, 204, fields, COUNT_OF(fields));
    http_msg_end(x, NULL, 0);
}

struct span upload_reply_disposition(struct span type)
{
    /* Not every image type: SVG can contain scripts. */
    static const struct span shown[] = {
        {"image/jpeg", 10}, {"image/png", 9}, {"image/gif", 9}, {"image/webp", 10},
        {"image/avif", 10}, {"audio/", 6},    {"video/", 6}};
    for (size_t i = 0; i < COUNT_OF(shown); i++) {
        const struct span rest = span_from(type, shown[i].size);
        const bool is_whole = shown[i].ptr[shown[i].size - 1] == '/';
        if (span_has_prefix(type, shown[i]) &&
            (is_whole || rest.size == 0 || rest.ptr[0] == ';' || rest.ptr[0] == ' '))
            return SPAN("inline");
    }
    return SPAN("attachment");
}

struct span upload_reply_type(struct span type)
{
    static const char *const parts[] = {"javascript", "ecmascript", "jscript", "livescript",
                                        "/css"};
    for (size_t at = 0; at < type.size; at++)
        for (size_t i = 0; i < COUNT_OF(parts); i++)
            if (type.size - at >= strlen(parts[i]) &&
                strncasecmp(type.ptr + at, parts[i], strlen(parts[i])) == 0)
                return SPAN("application/octet-stream");
    return type;
}
