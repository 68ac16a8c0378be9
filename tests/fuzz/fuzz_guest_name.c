/* SPDX-License-Identifier: Apache-2.0 */
/* guest_name_prepare() on any bytes: what it accepts is a trimmed line without markup or
 * parentheses, and prepares to itself. */
#include <assert.h>

#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "proto/auth/guest_name.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    CLEANUP(arena_done) struct arena arena = {0};
    char *name = NULL, *again = NULL;

    if (guest_name_prepare(span_of(bytes, size), &arena, &name) < 0)
        return 0;
    const struct span made = span_text(name);
    assert(made.size > 0 && made.size <= (size_t)4 * GUEST_NAME_CHARACTERS_MAX);
    assert(utf8_is_valid(made) && !strpbrk(name, "<>()@\"\t\r\n") && !strstr(name, "  "));
    assert(name[0] != ' ' && name[made.size - 1] != ' ');
    assert(guest_name_prepare(made, &arena, &again) == 0 && strcmp(name, again) == 0);
    return 0;
}
