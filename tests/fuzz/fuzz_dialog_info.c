/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as dialog-info. What is accepted must render to a document with the same lamp. */
#include <stdint.h>
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "proto/sip/body/dialog_info.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf text = {0};
    struct dialog_info first, second;

    if (dialog_info_parse(NULL, span_of(data, size), &arena, &first) < 0) {
        if (!first.error)
            abort();
        return 0;
    }
    dialog_info_render(&text, span_first(first.entity, 1000), 0, first.activities);
    if (dialog_info_parse(NULL, strbuf_span(&text), &arena, &second) < 0 ||
        !first.activities != !second.activities)
        abort();
    return 0;
}
