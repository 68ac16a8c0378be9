/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/http/data_image.h"

#include "base/util/base64.h"
#include "base/util/cleanup.h"

static const char *data_image_type(struct span bytes)
{
    if (span_has_prefix(bytes, SPAN("\x89PNG\r\n\x1a\n")))
        return "image/png";
    if (span_has_prefix(bytes, SPAN("\xff\xd8\xff")))
        return "image/jpeg";
    return bytes.size && memmem(bytes.ptr, bytes.size, "<svg", 4) ? "image/svg+xml" : NULL;
}

bool data_image_write(struct span bytes, struct strbuf *out)
{
    const char *type = data_image_type(bytes);

    if (!type)
        return false;
    strbuf_printf(out, "data:%s;base64,", type);
    base64_encode(out, bytes);
    return true;
}

const char *data_image_read(struct span url, struct strbuf *out)
{
    CLEANUP(strbuf_done) struct strbuf again = {0};

    if (base64_decode(out, span_from(url, span_index(url, ',') + 1)) < 0 ||
        !data_image_write(strbuf_span(out), &again) || !span_equal(strbuf_span(&again), url))
        return NULL;
    return data_image_type(strbuf_span(out));
}
