/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/archive/word_match.h"

#include <stdlib.h>
#include <unicode/unorm2.h>
#include <unicode/ustring.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"
#include "base/util/utf8.h"

enum {
    WORD_MATCH_TEXT_MAX = 16 << 20, /* far above a stanza's size; ICU counts in int32_t */
    WORD_MATCH_REPLACEMENT = 0xfffd,
};

static bool word_match_is_ascii(struct span text)
{
    unsigned char all = 0;
    for (size_t i = 0; i < text.size; i++)
        all |= (unsigned char)text.ptr[i];
    return all < 0x80;
}

/* Appends the NFKC_Casefold form, or the text itself if ICU fails. */
static void word_match_normalize(struct span text, struct strbuf *out)
{
    UErrorCode error = U_ZERO_ERROR;
    const UNormalizer2 *form = unorm2_getNFKCCasefoldInstance(&error);
    UChar *wide = mem_resized(NULL, text.size + 1, sizeof(*wide)), *folded = NULL;
    int32_t wide_size = 0, size = 0, byte_count = 0;

    u_strFromUTF8WithSub(wide, (int32_t)text.size + 1, &wide_size, text.ptr, (int32_t)text.size,
                         WORD_MATCH_REPLACEMENT, NULL, &error);
    for (int32_t capacity = wide_size + 1; U_SUCCESS(error); capacity = size + 1) {
        folded = mem_resized(folded, (size_t)capacity, sizeof(*folded));
        size = unorm2_normalize(form, wide, wide_size, folded, capacity, &error);
        if (error != U_BUFFER_OVERFLOW_ERROR)
            break;
        error = U_ZERO_ERROR;
    }
    u_strToUTF8(strbuf_reserve(out, 3 * (size_t)size), 3 * size + 1, &byte_count, folded, size,
                &error);
    if (U_SUCCESS(error))
        out->size += (size_t)byte_count;
    else
        strbuf_add(out, text);
    free(folded);
    free(wide);
}

/* Fills an empty buffer. Control characters become spaces, so a phrase may span two lines. */
static void word_match_fold(struct span text, struct strbuf *out)
{
    if (word_match_is_ascii(text))
        strbuf_add(out, text);
    else
        word_match_normalize(span_first(text, WORD_MATCH_TEXT_MAX), out);
    for (size_t i = 0; i < out->size; i++) {
        const unsigned char c = (unsigned char)out->data[i];
        out->data[i] = (char)(c < ' ' ? ' ' : c >= 'A' && c <= 'Z' ? c + ('a' - 'A') : c);
    }
}

int word_match_parse(struct span query, struct arena *arena, struct word_match *ret_match)
{
    CLEANUP(strbuf_done) struct strbuf folded = {0};

    *ret_match = (struct word_match){0};
    if (query.size > WORD_MATCH_QUERY_MAX)
        return ERR_TOO_BIG;
    if (!utf8_is_valid(query))
        return ERR_INVALID;
    if (query.size > 0)
        word_match_fold(query, &folded);
    for (struct span rest = strbuf_span(&folded); rest.size > 0;) {
        const bool is_phrase = rest.ptr[0] == '"';
        rest = span_from(rest, is_phrase ? 1 : 0);
        const struct span word = span_first(rest, span_index(rest, is_phrase ? '"' : ' '));
        rest = span_from(rest, word.size + 1);
        if (word.size == 0)
            continue;
        if (ret_match->count == WORD_MATCH_WORDS_MAX)
            return ERR_TOO_BIG;
        ret_match->words[ret_match->count++] = arena_copy(arena, word);
    }
    return 0;
}

bool word_match_all(const struct word_match *match, struct span text)
{
    CLEANUP(strbuf_done) struct strbuf folded = {0};

    if (match->count == 0 || text.size == 0)
        return match->count == 0;
    word_match_fold(text, &folded);
    for (size_t i = 0; i < match->count; i++)
        if (!memmem(folded.data, folded.size, match->words[i].ptr, match->words[i].size))
            return false;
    return true;
}
