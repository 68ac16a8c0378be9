/* SPDX-License-Identifier: Apache-2.0 */
/* saslprep_apply() on any bytes: what it accepts is text within the limit, and prepares to
 * itself; what it refuses leaves nothing behind. */
#include <assert.h>

#include "base/util/utf8.h"
#include "proto/auth/saslprep.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static void check_text(const struct saslprep_text *text)
{
    const struct span made = span_of(text->bytes, text->size);
    assert(text->size >= 1 && text->size <= SASLPREP_MAX && text->bytes[text->size] == 0);
    assert(strlen(text->bytes) == text->size && utf8_is_valid(made));
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct saslprep_text text = {.size = 0};
    struct saslprep_text again;

    if (saslprep_apply(span_of(bytes, size), &text) < 0) {
        assert(text.size == 0 && text.bytes[0] == 0);
        return 0;
    }
    const struct span made = span_of(text.bytes, text.size);
    check_text(&text);
    assert(saslprep_apply(made, &again) == 0);
    assert(span_equal(made, span_of(again.bytes, again.size)));
    return 0;
}
