/* SPDX-License-Identifier: Apache-2.0 */
#include "base/util/word_list.h"

struct span word_list_next(struct span *rest)
{
    while (rest->size > 0 && rest->ptr[0] == ' ')
        *rest = span_from(*rest, 1);
    if (rest->size == 0)
        return SPAN("");
    const struct span word = span_first(*rest, span_index(*rest, ' '));
    *rest = span_from(*rest, word.size);
    return word;
}

bool word_list_has(const char *list, struct span word)
{
    struct span rest = span_text(list);
    for (struct span next; (next = word_list_next(&rest)).size > 0;)
        if (span_equal(next, word))
            return true;
    return false;
}

bool word_list_has_all(const char *list, const char *words)
{
    struct span rest = span_text(words);
    for (struct span next; (next = word_list_next(&rest)).size > 0;)
        if (!word_list_has(list, next))
            return false;
    return true;
}
