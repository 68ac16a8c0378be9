/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/console/console_assets.h"

void console_assets_answer(struct http_exchange *x)
{
    const struct span policy = SPAN(
        "default-src 'none'; script-src 'self'; connect-src 'self'; style-src 'self'; "
        "img-src 'self' data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
        "require-trusted-types-for 'script'");
    const struct static_file *file = static_file_find(console_assets_files, x->request.path);
    if (file) {
        http_msg_body(x, static_file_begin(x, file, policy));
        http_msg_end(x, NULL, 0);
    } else if (span_is(x->request.path, "/")) {
        http_msg_answer(x, 404, "text/plain", SPAN("this build has no web console\n"));
    } else {
        http_msg_answer(x, 404, "text/plain", SPAN("not found\n"));
    }
}
