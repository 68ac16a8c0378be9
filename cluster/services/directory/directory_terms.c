/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/directory_terms.h"

#include <openssl/sha.h>

#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/strbuf.h"
#include "cluster/services/directory/directory_user.h"
#include "proto/json/json_document.h"

#define TERMS_ANYONE "*"

enum {
    SYLLABLES_MAX = 8,        /* of a word that is found from each syllable on */
    EXTENSION_DIGITS_MIN = 3, /* in text that may also be a name */
    TERMS_REVERSED = DIRECTORY_TERMS_PHONE_REVERSED | DIRECTORY_TERMS_PAGER_REVERSED,
    TERMS_DIGITS = DIRECTORY_TERMS_PHONE | DIRECTORY_TERMS_PAGER,
};

static struct span terms_lower(struct span text, struct arena *arena)
{
    text = span_first(text, DIRECTORY_TERMS_TEXT_MAX);
    char *lower = arena_text(arena, text.size ? text : SPAN(""));
    for (char *c = lower; *c; c++)
        if (*c >= 'A' && *c <= 'Z')
            *c = (char)(*c - 'A' + 'a');
    return span_text(lower);
}

/* ---- Numbers ---------------------------------------------------------------------------- */

/* All are NUL-terminated. */
struct terms_number {
    struct span digits;
    struct span national; /* without country code and trunk prefix */
    struct span e164;     /* the country code and `national`; empty if there is no such code */
};

/* The length of the country code that the digits begin with (ITU-T E.164). */
static size_t terms_country_size(struct span digits)
{
    static const char two[] = "20273031323334363940414344454647484951525354555657586061626364"
                              "656681828486909192939495"
                              "98";
    if (digits.size > 0 && (digits.ptr[0] == '1' || digits.ptr[0] == '7'))
        return 1;
    for (const char *code = two; *code; code += 2)
        if (span_has_prefix(digits, span_of(code, 2)))
            return 2;
    return 3;
}

static struct terms_number terms_number(struct span text, struct arena *arena)
{
    text = span_first(text, DIRECTORY_TERMS_TEXT_MAX);
    char *digits = arena_zeroed(arena, text.size + 1);
    bool has_plus = false;
    size_t size = 0;

    for (size_t i = 0; i < text.size; i++) {
        has_plus |= size == 0 && text.ptr[i] == '+';
        if (text.ptr[i] >= '0' && text.ptr[i] <= '9')
            digits[size++] = text.ptr[i];
    }
    struct terms_number number = {span_of(digits, size), span_of(digits, size), SPAN("")};
    const bool has_zeros = span_has_prefix(number.digits, SPAN("00"));
    const struct span rest = span_from(number.digits, has_zeros ? 2 : 0);
    const struct span country =
        span_first(rest, has_plus || has_zeros ? terms_country_size(rest) : 0);

    number.national = span_from(rest, country.size);
    number.national = span_from(number.national, strspn(number.national.ptr, "0"));
    if (country.size > 0) {
        char *e164 = arena_zeroed(arena, size + 1);
        memcpy(e164, country.ptr, country.size);
        memcpy(e164 + country.size, number.national.ptr, number.national.size);
        number.e164 = span_text(e164);
    }
    return number;
}

static struct span terms_reversed(struct span digits, struct arena *arena)
{
    char *reversed = arena_zeroed(arena, digits.size + 1);
    for (size_t i = 0; i < digits.size; i++)
        reversed[i] = digits.ptr[digits.size - 1 - i];
    return span_of(reversed, digits.size);
}

uint64_t directory_terms_row_number(const char *owner, struct span name)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    uint8_t hash[SHA256_DIGEST_LENGTH];
    uint64_t high = 0, low = 0;

    strbuf_printf(&text, "%s/%.*s", owner, SPAN_ARG(name));
    (void)SHA256((const uint8_t *)text.data, text.size, hash);
    for (size_t i = 0; i < 4; i++) {
        high = high << 8 | hash[i];
        low = low << 8 | hash[10 + i];
    }
    return high << 21 | low >> 11;
}

/* ---- A user's terms --------------------------------------------------------------------- */

static void terms_add(struct directory_terms *terms, uint32_t fields, struct span text)
{
    size_t i = 0;
    text = span_first(text, DIRECTORY_TERMS_TEXT_MAX);
    while (i < terms->count && !span_equal(terms->at[i].text, text))
        i++;
    if (text.size == 0 || i == DIRECTORY_TERMS_MAX)
        return;
    terms->at[i].text = text;
    terms->at[i].fields = fields | (i < terms->count ? terms->at[i].fields : 0);
    terms->count += i == terms->count;
}

static void terms_add_value(struct directory_terms *terms, uint32_t fields, const char *text)
{
    terms_add(terms, fields, terms_lower(span_text(text), terms->arena));
}

static void terms_add_number(struct directory_terms *terms, bool is_pager, const char *text)
{
    const struct terms_number number = terms_number(span_text(text), terms->arena);
    terms_add(terms, is_pager ? DIRECTORY_TERMS_PAGER : DIRECTORY_TERMS_PHONE, number.digits);
    terms_add(terms, is_pager ? DIRECTORY_TERMS_PAGER_REVERSED : DIRECTORY_TERMS_PHONE_REVERSED,
              terms_reversed(number.digits, terms->arena));
    terms_add(terms, DIRECTORY_TERMS_E164, number.e164);
    terms_add(terms,
              number.e164.size ? DIRECTORY_TERMS_E164_NATIONAL : DIRECTORY_TERMS_NATIONAL,
              number.national);
}

static struct span terms_join(const struct span *words, size_t count, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf joined = {0};

    for (size_t i = 0; i < count; i++)
        strbuf_add(&joined, words[i]);
    return arena_copy(arena, strbuf_span(&joined));
}

/* Adds a word of syllables from its second character on, from its third, and so on. */
static void terms_add_suffixes(struct directory_terms *terms, uint32_t fields, struct span word)
{
    for (size_t at = 1, count = 1; at < word.size && count < SYLLABLES_MAX; at++) {
        if (((uint8_t)word.ptr[at] & 0xc0U) == 0x80U)
            continue;
        terms_add(terms, fields, span_from(word, at));
        count++;
    }
}

/* Adds the words, and returns those of syllables as one. Without part_fields, the text is no
 * name but an ID. */
static struct span terms_add_words(struct directory_terms *terms, uint32_t fields,
                                   uint32_t part_fields, struct span text)
{
    struct search_words words = {0}, syllabic = {0};

    search_words_add(&words, text, terms->arena);
    for (size_t i = 0; i < words.count; i++) {
        terms_add(terms, fields, words.words[i]);
        if (!part_fields || !search_words_is_syllabic(words.words[i]))
            continue;
        syllabic.words[syllabic.count++] = words.words[i];
        terms_add_suffixes(terms, part_fields, words.words[i]);
    }
    const struct span whole = terms_join(syllabic.words, syllabic.count, terms->arena);
    terms_add(terms, part_fields, whole);
    if (!part_fields || words.count < 2)
        return whole;
    /* "van Dijk" is one name. In a display name, only punctuation joins words. */
    if (fields & (DIRECTORY_TERMS_FIRST_WORD | DIRECTORY_TERMS_LAST_WORD))
        terms_add(terms, fields, terms_join(words.words, words.count, terms->arena));
    words.count = 0;
    search_words_add_compounds(&words, text, terms->arena);
    for (size_t i = 0; i < words.count; i++)
        terms_add(terms, fields, words.words[i]);
    return whole;
}

static void terms_add_joined(struct directory_terms *terms, struct span one, struct span other)
{
    if (one.size > 0 && other.size > 0)
        terms_add(terms, DIRECTORY_TERMS_NAME_PART,
                  terms_join((struct span[]){one, other}, 2, terms->arena));
}

/* Not from person->words, which an earlier release may have folded and split in another way. */
static void terms_add_profile(struct directory_terms *terms, const Store__Person *person)
{
    const char *const fields[] = {person->name, person->given, person->family, person->nick,
                                  person->email};
    struct search_words words = {0};

    for (size_t i = 0; i < COUNT_OF(fields); i++)
        search_words_add(&words, span_text(fields[i]), terms->arena);
    for (size_t i = 0; i < words.count; i++)
        terms_add(terms, DIRECTORY_TERMS_PROFILE_WORD, words.words[i]);
}

static void terms_add_names(struct directory_terms *terms, const Admin__EndUser *user,
                            const Store__Person *person)
{
    const uint32_t part = DIRECTORY_TERMS_NAME_PART;
    const struct span address = span_text(user->address);
    const struct span first =
        terms_add_words(terms, DIRECTORY_TERMS_FIRST_WORD, part, span_text(user->first_name));
    const struct span last =
        terms_add_words(terms, DIRECTORY_TERMS_LAST_WORD, part, span_text(user->last_name));

    terms_add_joined(terms, last, first);
    terms_add_joined(terms, first, last);
    (void)terms_add_words(terms, DIRECTORY_TERMS_MIDDLE_WORD, 0, span_text(user->middle_name));
    (void)terms_add_words(terms, DIRECTORY_TERMS_DISPLAY_WORD, DIRECTORY_TERMS_DISPLAY_PART,
                          span_text(user->display_name));
    (void)terms_add_words(terms, DIRECTORY_TERMS_ID_WORD, 0, span_text(user->name));
    (void)terms_add_words(terms, DIRECTORY_TERMS_NICK_WORD, 0,
                          span_first(address, span_index(address, '@')));
    if (!person)
        return;
    (void)terms_add_words(terms, DIRECTORY_TERMS_NICK_WORD, part, span_text(person->nick));
    (void)terms_add_words(terms, DIRECTORY_TERMS_NICK_WORD, part, span_text(person->name));
}

static void terms_add_stem(struct directory_terms *terms, const char *name)
{
    const struct span plain = directory_user_unescape(span_text(name), terms->arena);
    const struct span stem = span_first(plain, span_index(plain, '@'));
    const char *folded = stem.size ? directory_user_fold_id(stem, terms->arena) : NULL;

    terms_add(terms, DIRECTORY_TERMS_NAME_STEM,
              folded ? span_text(folded) : terms_lower(plain, terms->arena));
}

/* NOLINTNEXTLINE(misc-no-recursion): a stored resource has its schema's depth */
static void terms_add_scim(struct directory_terms *terms, json_t *object)
{
    for (void *at = json_object_iter(object); at; at = json_object_iter_next(object, at)) {
        json_t *value = json_object_iter_value(at);
        if (json_is_string(value))
            terms_add_value(terms, DIRECTORY_TERMS_SCIM_VALUE, json_string_value(value));
        else if (strcmp(json_object_iter_key(at), "meta") != 0)
            terms_add_scim(terms, value);
    }
}

static void terms_begin(struct directory_terms *terms, struct arena *arena)
{
    terms->count = 0;
    terms->arena = arena;
    terms_add(terms, DIRECTORY_TERMS_ANYONE, SPAN(TERMS_ANYONE));
}

static void terms_add_user(struct directory_terms *terms, const Admin__EndUser *user,
                           const Store__Person *person)
{
    struct arena *arena = terms->arena;

    terms_add_value(terms, DIRECTORY_TERMS_ADDRESS, user->address);
    terms_add_value(terms, DIRECTORY_TERMS_ID, user->name);
    terms_add_value(terms, DIRECTORY_TERMS_UUID, user->uuid);
    terms_add_value(terms, DIRECTORY_TERMS_MAIL, user->mail);
    terms_add_value(terms, DIRECTORY_TERMS_URI, user->directory_uri);
    terms_add_value(terms, DIRECTORY_TERMS_FIRST, user->first_name);
    terms_add_value(terms, DIRECTORY_TERMS_LAST, user->last_name);
    terms_add_value(terms, DIRECTORY_TERMS_DISPLAY, user->display_name);
    terms_add(
        terms, DIRECTORY_TERMS_ROW_NUMBER,
        decimal_text(arena, directory_terms_row_number("user", span_text(user->address))));
    terms_add_number(terms, false, user->telephone_number);
    terms_add_number(terms, false, user->mobile_number);
    terms_add_number(terms, false, user->home_number);
    terms_add_number(terms, true, user->pager_number);
    if (person)
        terms_add_profile(terms, person);
    terms_add_names(terms, user, person);
}

void directory_terms_of(const Admin__EndUser *user, const Store__Person *person,
                        struct arena *arena, struct directory_terms *ret_terms)
{
    terms_begin(ret_terms, arena);
    terms_add_user(ret_terms, user, person);
}

/* Its own terms come first, so that a profile with very many words displaces none. */
void directory_terms_of_local(const Admin__EndUser *user, const Store__Person *person,
                              struct arena *arena, struct directory_terms *ret_terms)
{
    const char *const names[] = {user->name, user->address, user->directory_uri,
                                 user->user_principal_name, user->mail};

    terms_begin(ret_terms, arena);
    for (size_t i = 0; i < COUNT_OF(names); i++)
        if (names[i][0])
            terms_add_stem(ret_terms, names[i]);
    if (user->n_scim_keys > 0 && user->scim_resource[0]) {
        json_auto_t *resource = json_document_parse(span_text(user->scim_resource), 0, NULL);
        terms_add_value(ret_terms, DIRECTORY_TERMS_SCIM_SOURCE, user->scim_keys[0]);
        terms_add_scim(ret_terms, resource);
    }
    terms_add_user(ret_terms, user, person);
}

/* ---- Conditions ------------------------------------------------------------------------- */

static struct directory_terms_condition *terms_append(struct directory_terms_clause *clause,
                                                      struct arena *arena)
{
    struct directory_terms_condition **end = &clause->first;
    while (*end)
        end = &(*end)->next;
    return *end = arena_zeroed(arena, sizeof(**end));
}

/* text is NUL-terminated. */
static void terms_probe(struct directory_terms_condition *condition, uint32_t fields,
                        struct span text, bool is_exact)
{
    if (text.size > 0)
        condition->probes[condition->count++] = (struct directory_terms_probe){
            .fields = fields, .text = text.ptr, .is_exact = is_exact};
}

void directory_terms_want_words(struct directory_terms_clause *clause, uint32_t fields,
                                const struct search_words *words, struct arena *arena)
{
    if (words->count == 0)
        (void)terms_append(clause, arena);
    /* A name that is stored as one word may be typed as two or more: De Luca, O'Dowling. */
    for (size_t i = 0; i < words->count; i++) {
        struct directory_terms_condition *condition = terms_append(clause, arena);
        terms_probe(condition, fields, terms_lower(words->words[i], arena), false);
        if (i > 0)
            terms_probe(condition, fields, terms_join(words->words + i - 1, 2, arena), true);
        if (i + 1 < words->count)
            terms_probe(condition, fields, terms_join(words->words + i, 2, arena), true);
        if (words->count > 2)
            terms_probe(condition, fields, terms_join(words->words, words->count, arena), true);
    }
}

void directory_terms_want_value(struct directory_terms_clause *clause, uint32_t fields,
                                struct span text, bool is_exact, struct arena *arena)
{
    terms_probe(terms_append(clause, arena), fields, terms_lower(text, arena), is_exact);
}

void directory_terms_want_all(struct directory_terms_clause *clause, struct arena *arena)
{
    terms_probe(terms_append(clause, arena), DIRECTORY_TERMS_ANYONE, SPAN(TERMS_ANYONE), true);
}

void directory_terms_want_digits(struct directory_terms_clause *clause, uint32_t fields,
                                 struct span text, struct arena *arena)
{
    const struct span digits = terms_number(text, arena).digits;
    terms_probe(terms_append(clause, arena), fields,
                fields & TERMS_REVERSED ? terms_reversed(digits, arena) : digits, false);
}

void directory_terms_want_number(struct directory_terms_clause *clause, unsigned ends,
                                 struct span text, struct arena *arena)
{
    struct directory_terms_condition *condition = terms_append(clause, arena);
    const struct terms_number number = terms_number(text, arena);
    const bool is_whole = !(ends & DIRECTORY_TERMS_BEGINNING);

    terms_probe(condition, TERMS_DIGITS | DIRECTORY_TERMS_E164, number.digits, is_whole);
    terms_probe(condition, DIRECTORY_TERMS_E164, number.e164, is_whole);
    /* A number with another country code is another number. */
    terms_probe(condition,
                DIRECTORY_TERMS_NATIONAL |
                    (number.e164.size ? 0 : DIRECTORY_TERMS_E164_NATIONAL),
                number.national, is_whole);
    if (ends & DIRECTORY_TERMS_END)
        terms_probe(condition, TERMS_REVERSED, terms_reversed(number.digits, arena), false);
}

void directory_terms_want_text(struct directory_terms_clause *clauses, struct span text,
                               struct arena *arena)
{
    const struct span lower = terms_lower(text, arena);
    struct search_words words = {0};

    search_words_add(&words, text, arena);
    directory_terms_want_words(
        &clauses[0], DIRECTORY_TERMS_ANY_NAME | DIRECTORY_TERMS_PROFILE_WORD, &words, arena);
    directory_terms_want_value(&clauses[1],
                               DIRECTORY_TERMS_ID | DIRECTORY_TERMS_ADDRESS |
                                   DIRECTORY_TERMS_MAIL | DIRECTORY_TERMS_URI,
                               text, false, arena);
    const bool is_number = strspn(lower.ptr, "0123456789+-.()/ ") == lower.size &&
                           terms_number(text, arena).digits.size >= EXTENSION_DIGITS_MIN;
    directory_terms_want_number(&clauses[2], DIRECTORY_TERMS_BEGINNING | DIRECTORY_TERMS_END,
                                is_number ? text : SPAN(""), arena);
}

bool directory_terms_want_like(struct directory_terms_clause *clause, uint32_t fields,
                               struct span pattern, struct arena *arena)
{
    const struct span lower = terms_lower(pattern, arena);
    struct span literal = span_first(lower, strcspn(lower.ptr, "%_\\"));

    if (fields & TERMS_DIGITS)
        literal = terms_number(literal, arena).digits;
    if (literal.size > 0)
        directory_terms_want_value(clause, fields, literal, literal.size == pattern.size,
                                   arena);
    return literal.size > 0;
}

void directory_terms_want_local_like(struct directory_terms_clause *clause, uint32_t fields,
                                     struct span pattern, struct arena *arena)
{
    struct span longest = SPAN("");

    if (directory_terms_want_like(clause, fields, pattern, arena))
        return;
    for (struct span rest = terms_lower(pattern, arena); rest.size > 0;) {
        const struct span part = span_first(rest, strcspn(rest.ptr, "%_\\"));
        const struct span literal =
            fields & TERMS_DIGITS ? terms_number(part, arena).digits : part;
        longest = literal.size > longest.size ? literal : longest;
        rest = span_from(rest, part.size + 1);
    }
    if (longest.size == 0)
        return;
    struct directory_terms_condition *condition = terms_append(clause, arena);
    terms_probe(condition, fields, span_text(arena_text(arena, longest)), false);
    condition->probes[0].is_within = true;
    directory_terms_want_all(clause, arena);
}
