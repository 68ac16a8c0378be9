/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as dialog-info, alone or in PIDF. What is accepted must render to the same lamp. */
#include <stdint.h>
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "proto/presence/call_state.h"
#include "proto/sip/body/dialog_info.h"
#include "proto/sip/body/pidf_calls.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf text = {0};
    struct dialog_info first, second;

    struct pidf_document pidf;
    if (pidf_calls_parse(NULL, span_of(data, size), &arena, &pidf) == 0)
        presence_state_unref(presence_state_new(&pidf.fields));
    if (dialog_info_parse(NULL, span_of(data, size), SPAN_NONE, &arena, &first) < 0) {
        if (!first.error)
            abort();
        return 0;
    }
    dialog_info_render(&text, span_first(first.entity, 1000), 0,
                       &(struct dialog_info_view){.dialogs = first.dialogs,
                                                  .count = MIN(first.count, 4),
                                                  .has_details = size < 8000});
    if (dialog_info_parse(NULL, strbuf_span(&text), SPAN_NONE, &arena, &second) < 0 ||
        call_state_activities(first.dialogs, second.count) !=
            call_state_activities(second.dialogs, second.count))
        abort();
    return 0;
}
