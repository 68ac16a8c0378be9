/* SPDX-License-Identifier: Apache-2.0 */
/* The body of a webhook's request; its text or refusal is UTF-8 without NUL, and within the
 * limit. */
#include <stdlib.h>

#include "base/util/utf8.h"
#include "proto/webhook/webhook_payload.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct strbuf text = {0};

    /* Declared UTF-8 is not checked first, so that broken characters reach the repairs. */
    (void)webhook_payload_text(span_of(data, size),
                               size % 2 ? SPAN("a/b;charset=utf-8") : SPAN_NONE, &text);
    if (text.size == 0 || text.size > WEBHOOK_PAYLOAD_TEXT_MAX ||
        strlen(text.data) != text.size || !utf8_is_valid(strbuf_span(&text)))
        abort();
    strbuf_done(&text);
    return 0;
}
