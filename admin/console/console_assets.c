/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/console/console_assets.h"

#include <stdio.h>

static void console_assets_send(struct http_exchange *x, const struct console_assets_file *file)
{
    const bool is_cached = span_is(httpmsg_find(&x->request, "if-none-match"), file->etag);
    char length[24];
    (void)snprintf(length, sizeof(length), "%zu", file->body.size);
    const struct httpmsg_field fields[] = {
        {SPAN("content-type"), span_text(file->type)},
        {SPAN("content-length"), span_text(length)},
        {SPAN("etag"), span_text(file->etag)},
        {SPAN("cache-control"), SPAN("no-cache")},
        {SPAN("content-security-policy"),
         SPAN("default-src 'none'; script-src 'self'; connect-src 'self'; style-src 'self'; "
              "img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
              "require-trusted-types-for 'script'")},
        {SPAN("x-content-type-options"), SPAN("nosniff")},
        {SPAN("referrer-policy"), SPAN("same-origin")}};
    httpmsg_head(x, is_cached ? 304 : 200, fields, sizeof(fields) / sizeof(fields[0]));
    if (!is_cached && !span_is(x->request.method, "HEAD"))
        httpmsg_body(x, file->body);
    httpmsg_end(x, NULL, 0);
}

void console_assets_answer(struct http_exchange *x)
{
    const struct console_assets_file *file = console_assets_files;
    while (file->path && !span_is(x->request.path, file->path))
        file++;
    if (file->path)
        console_assets_send(x, file);
    else if (span_is(x->request.path, "/"))
        httpmsg_answer(x, 404, "text/plain", SPAN("this build has no web console\n"));
    else
        httpmsg_answer(x, 404, "text/plain", SPAN("not found\n"));
}
