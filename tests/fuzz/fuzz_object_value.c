/* SPDX-License-Identifier: Apache-2.0 */
/* Field values as presencectl, AXL and CSV files give them. The first byte chooses the kind;
 * each further line is a byte that chooses a field, and its text. */
#include <assert.h>

#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "proto/rpc/object/object_rules.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct object_kind *kind = size ? object_kind_at(data[0] % 32) : NULL;
    struct object_error error = {0};

    if (!kind || !kind->noun)
        return 0;
    void *object = object_rules_new(kind, &arena);
    for (struct span rest = span_from(span_of(data, size), 1); rest.size > 0;) {
        const size_t n = (uint8_t)rest.ptr[0] % (kind->field_count + 1);
        const struct span text = span_from(span_first(rest, span_index(rest, '\n')), 1);
        (void)object_value_parse(object, n ? kind->fields[n - 1].name : "name", text, &arena,
                                 &error);
        rest = span_from(rest, text.size + 2);
    }
    if (object_rules_check(kind, object, &arena, &error)) {
        const bool is_still_valid = object_rules_check(kind, object, &arena, &error);
        assert(is_still_valid);
    }
    assert(utf8_is_valid(span_text(error.text)));
    return 0;
}
