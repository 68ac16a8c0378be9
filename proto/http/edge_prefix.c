/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/http/edge_prefix.h"

#include "base/util/base64.h"
#include "base/util/cleanup.h"

#define PREFIX_HOST_CHARACTERS                                                                 \
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._"

static bool edge_prefix_is_target(const char *text)
{
    const size_t domain = strspn(text, PREFIX_HOST_CHARACTERS);
    if (!memchr(text, '.', domain))
        return false;
    text += domain;
    if (!text[0])
        return true;
    if (strncmp(text, "/https/", 7) != 0 && strncmp(text, "/http/", 6) != 0)
        return false;
    text = strchr(text + 1, '/') + 1;
    const size_t host = strspn(text, PREFIX_HOST_CHARACTERS ":[]");
    if (host == 0 || text[host] != '/')
        return false;
    text += host + 1;
    const size_t port = strspn(text, "0123456789");
    return port >= 1 && port <= 5 && !text[port];
}

static bool edge_prefix_decode(struct span segment, struct strbuf *target)
{
    CLEANUP(strbuf_done) struct strbuf padded = {0};
    strbuf_add(&padded, segment);
    while (padded.size % 4 != 0)
        strbuf_add_byte(&padded, '=');
    return base64_decode(target, strbuf_span(&padded)) == 0 &&
           strlen(strbuf_span(target).ptr) == target->size &&
           edge_prefix_is_target(strbuf_span(target).ptr);
}

struct span edge_prefix_find(struct span path)
{
    CLEANUP(strbuf_done) struct strbuf target = {0};
    const struct span rest = span_from(path, 1);
    const struct span segment = span_first(rest, span_index(rest, '/'));
    if (segment.size == 0 || segment.size == rest.size || segment.size >= EDGE_PREFIX_SIZE_MAX)
        return SPAN("");
    return edge_prefix_decode(segment, &target) ? span_first(path, segment.size + 1) : SPAN("");
}

bool edge_prefix_is_domain(struct span prefix, struct strbuf *ret_domain)
{
    return prefix.size > 0 && edge_prefix_decode(span_from(prefix, 1), ret_domain) &&
           !strchr(ret_domain->data, '/');
}

void edge_prefix_write(struct strbuf *out, const char *domain, const char *host, unsigned port)
{
    CLEANUP(strbuf_done) struct strbuf target = {0}, text = {0};
    strbuf_printf(&target, "%s/https/%s/%u", domain, host, port);
    base64_encode(&text, strbuf_span(&target));
    strbuf_printf(out, "/%.*s", (int)strcspn(text.data, "="), text.data);
}
