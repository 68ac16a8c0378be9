/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/auth/search_words.h"

#include "base/util/utf8.h"
#include "proto/auth/address.h"

/* Bytes outside ASCII count as letters. */
static bool search_words_is_letter(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           (unsigned char)c >= 0x80;
}

static void search_words_add_one(struct search_words *w, struct span word, struct arena *arena)
{
    struct address_part storage;
    struct span folded; /* like a user name */
    if (address_local(word, &storage, &folded) < 0 || folded.size == 0)
        return;
    folded = utf8_cut(folded, SEARCH_WORDS_SIZE_MAX);
    for (size_t i = 0; i < w->count; i++)
        if (span_equal(w->words[i], folded))
            return;
    if (w->count < SEARCH_WORDS_MAX)
        w->words[w->count++] = arena_copy(arena, folded);
}

void search_words_add(struct search_words *w, struct span text, struct arena *arena)
{
    for (size_t i = 0; i < text.size; i++) {
        const size_t start = i;
        while (i < text.size && search_words_is_letter(text.ptr[i]))
            i++;
        if (i > start)
            search_words_add_one(w, span_first(span_from(text, start), i - start), arena);
    }
}
