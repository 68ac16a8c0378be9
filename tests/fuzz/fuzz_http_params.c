/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a form, and as an Authorization or Cookie header: what comes out is text. */
#include <stdint.h>
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "proto/http/http_params.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void require_text(struct span value)
{
    if (!span_is_none(value) && (strlen(value.ptr) != value.size || !utf8_is_valid(value)))
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct span bytes = span_of(data, size);
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf encoded = {0};
    struct span value;

    const struct http_params_authorization login =
        http_params_authorization_parse(bytes, &arena);
    require_text(login.user);
    require_text(login.secret);
    value = http_params_cookie(bytes, "name");
    if (span_index(value, ';') < value.size)
        abort();
    if (http_params_find(bytes, "name", &arena, &value) != 1)
        return 0;
    require_text(value);
    http_params_encode(&encoded, value);
    if (!span_equal(http_params_decode(strbuf_span(&encoded), &arena), value))
        abort();
    return 0;
}
