/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/auth/guest_name.h"

#include <unicode/uchar.h>
#include <unicode/unorm2.h>
#include <unicode/ustring.h>
#include <unicode/utf16.h>

#include "base/util/err.h"

enum {
    NAME_MARKS_MAX = 4, /* on one letter; more would cover the lines around it */
    NAME_UNITS_MAX = 2 * GUEST_NAME_TYPED_MAX,
    NAME_SIZE = (4 * GUEST_NAME_CHARACTERS_MAX) + 1,
};

struct name_text {
    UChar units[2 * GUEST_NAME_CHARACTERS_MAX];
    int32_t size;
    unsigned characters, marks;
    bool has_letter, is_after_space;
};

static bool name_is_in(UChar32 c, uint32_t categories)
{
    return (U_GET_GC_MASK(c) & categories) != 0 &&
           !u_hasBinaryProperty(c, UCHAR_DEFAULT_IGNORABLE_CODE_POINT);
}

static int name_add(struct name_text *text, UChar32 c)
{
    const bool is_letter = name_is_in(c, U_GC_L_MASK | U_GC_ND_MASK);
    const bool is_mark = name_is_in(c, U_GC_MN_MASK | U_GC_MC_MASK);

    text->marks = is_mark ? text->marks + 1 : 0;
    if (is_mark ? text->size == 0 || text->is_after_space || text->marks > NAME_MARKS_MAX
                : !is_letter && (c == 0 || !u_strchr32(u"-.,'&_/\u2019\u00b7\u30fb", c)))
        return ERR_INVALID;
    text->characters += 1U + text->is_after_space;
    if (text->characters > GUEST_NAME_CHARACTERS_MAX)
        return ERR_TOO_BIG;
    if (text->is_after_space)
        text->units[text->size++] = ' ';
    U16_APPEND_UNSAFE(text->units, text->size, c);
    text->has_letter |= is_letter;
    text->is_after_space = false;
    return 0;
}

/* The text is valid UTF-16. */
static UChar32 name_next(const UChar *units, int32_t *at)
{
    const UChar32 first = units[(*at)++];

    return U16_IS_LEAD((UChar)first) ? U16_GET_SUPPLEMENTARY(first, units[(*at)++]) : first;
}

/* Persian and Indic keyboards type them within names, but a nickname cannot have them
 * (RFC 3454, B.1). Returns the new size. */
static int32_t name_drop_joiners(UChar *units, int32_t size)
{
    int32_t kept = 0;

    for (int32_t i = 0; i < size; i++)
        if (!u_hasBinaryProperty(units[i], UCHAR_JOIN_CONTROL))
            units[kept++] = units[i];
    return kept;
}

int guest_name_prepare(struct span typed, struct arena *arena, char **ret_name)
{
    UChar raw[GUEST_NAME_TYPED_MAX], normal[NAME_UNITS_MAX];
    UErrorCode error = U_ZERO_ERROR;
    struct name_text text = {0};
    int32_t size = 0;

    if (typed.size > GUEST_NAME_TYPED_MAX)
        return ERR_TOO_BIG;
    (void)u_strFromUTF8(raw, GUEST_NAME_TYPED_MAX, &size, typed.ptr, (int32_t)typed.size,
                        &error);
    size = U_SUCCESS(error) ? name_drop_joiners(raw, size) : 0;
    const UNormalizer2 *form = unorm2_getNFKCInstance(&error);
    size = unorm2_normalize(form, raw, size, normal, NAME_UNITS_MAX, &error);
    if (U_FAILURE(error))
        return error == U_BUFFER_OVERFLOW_ERROR ? ERR_TOO_BIG : ERR_INVALID;
    for (int32_t at = 0; at < size;) {
        const UChar32 c = name_next(normal, &at);
        const int rc = c == ' ' ? 0 : name_add(&text, c);
        if (rc < 0)
            return rc;
        text.is_after_space = c == ' ' && text.size > 0;
    }
    if (!text.has_letter)
        return ERR_INVALID;
    *ret_name = arena_zeroed(arena, NAME_SIZE);
    (void)u_strToUTF8(*ret_name, NAME_SIZE, NULL, text.units, text.size, &error);
    return U_FAILURE(error) ? ERR_INVALID : 0;
}
