/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/http/static_file.h"

#include "base/util/decimal.h"

const struct static_file *static_file_find(const struct static_file *files, struct span path)
{
    while (files->path && !span_is(path, files->path))
        files++;
    return files->path ? files : NULL;
}

/* A coding with a weight does not count, which is safe: the body is then sent as it is. */
static bool static_file_accepts_gzip(struct span codings)
{
    for (; codings.size > 0; codings = span_from(codings, span_index(codings, ',') + 1)) {
        const struct span coding = span_first(codings, span_index(codings, ','));
        if (span_is(coding, "gzip") || span_is(coding, " gzip"))
            return true;
    }
    return false;
}

struct span static_file_begin(struct http_exchange *x, const struct static_file *file,
                              struct span policy)
{
    const struct http_msg *m = &x->request;
    const bool is_cached = span_is(http_msg_find(m, "if-none-match"), file->etag);
    const bool is_gzip = static_file_accepts_gzip(http_msg_find(m, "accept-encoding"));
    const struct span body = is_gzip ? file->gzip : file->body;
    char digits[DECIMAL_SIZE];
    const struct http_msg_field fields[] = {
        {SPAN("content-type"), span_text(file->type)},
        {SPAN("content-length"), decimal_write(body.size, digits)},
        {SPAN("etag"), span_text(file->etag)},
        {SPAN("cache-control"), SPAN("no-cache")},
        {SPAN("vary"), SPAN("accept-encoding")},
        {SPAN("content-security-policy"), policy},
        {SPAN("x-content-type-options"), SPAN("nosniff")},
        {SPAN("referrer-policy"), SPAN("same-origin")},
        {SPAN("content-encoding"), SPAN("gzip")}}; /* must be last */
    http_msg_head(x, is_cached ? 304 : 200, fields, COUNT_OF(fields) - (is_gzip ? 0 : 1));
    return is_cached || span_is(m->method, "HEAD") ? SPAN("") : body;
}
