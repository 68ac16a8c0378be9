/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/auth/search_words.h"

#include <unicode/uchar.h>
#include <unicode/unorm2.h>
#include <unicode/ustring.h>

#include "base/util/cleanup.h"
#include "base/util/macros.h"
#include "base/util/strbuf.h"
#include "base/util/utf8.h"

enum {
    WORDS_UNITS_MAX =
        2 * SEARCH_WORDS_TEXT_MAX, /* UTF-16; a text that needs more has no words */
    WORDS_KATAKANA_FIRST = 0x30a1,
    WORDS_KATAKANA_LAST = 0x30f6,
    WORDS_KATAKANA_OFFSET = 0x60, /* from hiragana */
};

struct words_range {
    UChar32 first, last;
};

static bool words_is_in(UChar32 c, const struct words_range *ranges, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (c >= ranges[i].first && c <= ranges[i].last)
            return true;
    return false;
}

/* ---- Folding ---------------------------------------------------------------------------- */

/* The marks of other scripts, such as the vowel signs of Devanagari, belong to the spelling. */
static bool words_is_accent(UChar c)
{
    static const struct words_range blocks[] = {
        {0x0300, 0x036f}, {0x0591, 0x06ff}, {0x1ab0, 0x1aff}, {0x1dc0, 0x1dff}};
    enum { ARABIC_TATWEEL = 0x0640 };

    return c == ARABIC_TATWEEL ||
           (words_is_in(c, blocks, COUNT_OF(blocks)) && u_charType(c) == U_NON_SPACING_MARK);
}

/* How a letter without a decomposition is typed on a keyboard that lacks it; or NULL. */
static const char *words_plain_spelling(UChar c)
{
    static const struct {
        UChar letter;
        char plain[3];
    } spellings[] = {{u'æ', "ae"}, {u'ð', "d"},   {u'ø', "o"},  {u'þ', "th"},
                     {u'đ', "d"},  {u'ħ', "h"},   {u'ı', "i"},  {u'ł', "l"},
                     {u'œ', "oe"}, {0x02bb, "'"}, {0x02bc, "'"}};

    for (size_t i = 0; i < COUNT_OF(spellings); i++)
        if (spellings[i].letter == c)
            return spellings[i].plain;
    return NULL;
}

/* Takes decomposed text. Returns the size of the result. */
static int32_t words_simplify(const UChar *from, int32_t size, UChar to[WORDS_UNITS_MAX])
{
    int32_t count = 0;

    for (int32_t i = 0; i < size && count + 2 <= WORDS_UNITS_MAX; i++) {
        const char *plain = words_plain_spelling(from[i]);
        if (plain)
            for (; *plain; plain++)
                to[count++] = (UChar)*plain;
        else if (from[i] >= WORDS_KATAKANA_FIRST && from[i] <= WORDS_KATAKANA_LAST)
            to[count++] = (UChar)(from[i] - WORDS_KATAKANA_OFFSET);
        else if (!words_is_accent(from[i]))
            to[count++] = from[i];
    }
    return count;
}

/* Returns the size of the folded text. After an error, each further ICU call does nothing. */
static int32_t words_fold(struct span text, UChar folded[WORDS_UNITS_MAX])
{
    UErrorCode error = U_ZERO_ERROR;
    UChar other[WORDS_UNITS_MAX];
    int32_t size = 0;

    while ((size_t)size < text.size && (unsigned char)text.ptr[size] < 0x80) {
        folded[size] = (UChar)u_tolower(text.ptr[size]);
        size++;
    }
    if ((size_t)size == text.size)
        return size;
    const UNormalizer2 *casefold = unorm2_getNFKCCasefoldInstance(&error);
    const UNormalizer2 *nfd = unorm2_getNFDInstance(&error);
    const UNormalizer2 *nfc = unorm2_getNFCInstance(&error);
    (void)u_strFromUTF8WithSub(folded, WORDS_UNITS_MAX, &size, text.ptr, (int32_t)text.size,
                               ' ', NULL, &error);
    size = unorm2_normalize(casefold, folded, size, other, WORDS_UNITS_MAX, &error);
    size = unorm2_normalize(nfd, other, size, folded, WORDS_UNITS_MAX, &error);
    if (U_FAILURE(error))
        return 0;
    size = words_simplify(folded, size, other);
    size = unorm2_normalize(nfc, other, size, folded, WORDS_UNITS_MAX, &error);
    return U_SUCCESS(error) ? size : 0;
}

/* ---- Splitting -------------------------------------------------------------------------- */

enum words_class { WORDS_SPACE, WORDS_PUNCTUATION, WORDS_LETTER, WORDS_SYLLABLE, WORDS_SYMBOL };

static enum words_class words_class_of(UChar32 c)
{
    static const struct words_range syllables[] = {
        {0x3000, 0xd7ff}, {0xf900, 0xfaff}, {0x20000, 0x3ffff}};
    const uint32_t category = 1U << (unsigned)u_charType(c);

    /* What this version of ICU does not know may be a newer letter. */
    if (category & (U_GC_L_MASK | U_GC_M_MASK | U_GC_N_MASK | U_GC_CN_MASK | U_GC_CO_MASK))
        return words_is_in(c, syllables, COUNT_OF(syllables)) ? WORDS_SYLLABLE : WORDS_LETTER;
    if (category & U_GC_SO_MASK)
        return WORDS_SYMBOL;
    return category & (U_GC_P_MASK | U_GC_S_MASK) ? WORDS_PUNCTUATION : WORDS_SPACE;
}

/* Moves the word from the buffer to the list. */
static void words_finish(struct search_words *w, struct strbuf *buffer, struct arena *arena)
{
    const struct span word = utf8_cut(strbuf_span(buffer), SEARCH_WORDS_SIZE_MAX);
    size_t at = 0;

    while (at < w->count && !span_equal(w->words[at], word))
        at++;
    if (word.size > 0 && at == w->count && at < SEARCH_WORDS_MAX)
        w->words[w->count++] = arena_copy(arena, word);
    strbuf_clear(buffer);
}

static void words_add_character(struct strbuf *word, const UChar *units, int32_t count)
{
    UErrorCode error = U_ZERO_ERROR;
    int32_t size = 0;

    (void)u_strToUTF8(strbuf_reserve(word, U8_MAX_LENGTH), U8_MAX_LENGTH + 1, &size, units,
                      count, &error);
    word->size += U_SUCCESS(error) ? (size_t)size : 0;
}

static void words_split(struct search_words *w, struct span text, bool joins,
                        struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf word = {0};
    UChar folded[WORDS_UNITS_MAX];
    const int32_t size = words_fold(utf8_cut(text, SEARCH_WORDS_TEXT_MAX), folded);
    enum words_class former = WORDS_SPACE;

    for (int32_t at = 0, count = 0; at < size; at += count) {
        count = U16_IS_LEAD(folded[at]) && at + 1 < size ? 2 : 1;
        const enum words_class kind = words_class_of(
            count == 2 ? U16_GET_SUPPLEMENTARY(folded[at], folded[at + 1]) : folded[at]);
        if (kind == WORDS_PUNCTUATION && joins)
            continue;
        if (kind != former || kind == WORDS_SYMBOL)
            words_finish(w, &word, arena);
        if (kind >= WORDS_LETTER)
            words_add_character(&word, folded + at, count);
        former = kind;
    }
    words_finish(w, &word, arena);
}

void search_words_add(struct search_words *w, struct span text, struct arena *arena)
{
    words_split(w, text, false, arena);
}

void search_words_add_compounds(struct search_words *w, struct span text, struct arena *arena)
{
    words_split(w, text, true, arena);
}

bool search_words_is_syllabic(struct span word)
{
    UErrorCode error = U_ZERO_ERROR;
    UChar units[U8_MAX_LENGTH + 1] = {0};

    word = utf8_cut(word, U8_MAX_LENGTH);
    (void)u_strFromUTF8(units, COUNT_OF(units), NULL, word.ptr, (int32_t)word.size, &error);
    return words_class_of(U16_IS_LEAD(units[0]) ? U16_GET_SUPPLEMENTARY(units[0], units[1])
                                                : units[0]) == WORDS_SYLLABLE;
}
