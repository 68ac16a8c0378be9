/* SPDX-License-Identifier: Apache-2.0 */
/* The terms under which the directory index holds a user, and the conditions that find them.
 * Pure; all texts live in the given arena. */
#pragma once

#include "presenced/store/v1/store.pb-c.h"
#include "proto/auth/search_words.h"
#include "proto/rpc/object/kinds_directory.h"

enum {
    DIRECTORY_TERMS_TEXT_MAX = 256, /* bytes of a term or a probe; longer ones are cut */
    DIRECTORY_TERMS_MAX = 256,      /* of one user */
    DIRECTORY_TERMS_PROBES_MAX = 4,
};

/* Where a term comes from. */
enum directory_terms_field {
    /* Words (search_words.h). */
    DIRECTORY_TERMS_FIRST_WORD = 1 << 0,
    DIRECTORY_TERMS_MIDDLE_WORD = 1 << 1,
    DIRECTORY_TERMS_LAST_WORD = 1 << 2,
    DIRECTORY_TERMS_DISPLAY_WORD = 1 << 3,
    DIRECTORY_TERMS_ID_WORD = 1 << 4,
    DIRECTORY_TERMS_NICK_WORD = 1 << 5,    /* also of the local part of the IM address */
    DIRECTORY_TERMS_PROFILE_WORD = 1 << 6, /* of Person: the entry or the user's vCard */
    /* Korean, Chinese and Japanese names: joined, and from each syllable on. */
    DIRECTORY_TERMS_NAME_PART = 1 << 7,
    DIRECTORY_TERMS_DISPLAY_PART = 1 << 8,
    /* Whole values, with ASCII in lower case. */
    DIRECTORY_TERMS_FIRST = 1 << 9,
    DIRECTORY_TERMS_LAST = 1 << 10,
    DIRECTORY_TERMS_DISPLAY = 1 << 11,
    DIRECTORY_TERMS_ID = 1 << 12,
    DIRECTORY_TERMS_ADDRESS = 1 << 13,
    DIRECTORY_TERMS_MAIL = 1 << 14,
    DIRECTORY_TERMS_URI = 1 << 15,
    DIRECTORY_TERMS_UUID = 1 << 16,
    DIRECTORY_TERMS_ROW_NUMBER = 1 << 17, /* directory_terms_row_number(), in decimal */
    /* The digits of the telephone, mobile and home numbers, and of the pager number. */
    DIRECTORY_TERMS_PHONE = 1 << 18,
    DIRECTORY_TERMS_PAGER = 1 << 19,
    DIRECTORY_TERMS_PHONE_REVERSED = 1 << 20,
    DIRECTORY_TERMS_PAGER_REVERSED = 1 << 21,
    /* Any of the four without its trunk prefix. One that has a country code: with and without
     * that code. */
    DIRECTORY_TERMS_NATIONAL = 1 << 22,
    DIRECTORY_TERMS_E164 = 1 << 23,
    DIRECTORY_TERMS_E164_NATIONAL = 1 << 24,
    DIRECTORY_TERMS_ANYONE = 1 << 25, /* a term that all users have */
    /* Only of local users. Two who share a name have the same stem: its text up to the first
     * '@', folded. */
    DIRECTORY_TERMS_NAME_STEM = 1 << 26,
    DIRECTORY_TERMS_SCIM_SOURCE = 1 << 27, /* the uuid of the source that has the user */
    DIRECTORY_TERMS_SCIM_VALUE = 1 << 28,  /* the resource's texts outside arrays and `meta` */

    DIRECTORY_TERMS_ENTRY_NAME = DIRECTORY_TERMS_FIRST_WORD | DIRECTORY_TERMS_MIDDLE_WORD |
                                 DIRECTORY_TERMS_LAST_WORD | DIRECTORY_TERMS_DISPLAY_WORD |
                                 DIRECTORY_TERMS_ID_WORD,
    DIRECTORY_TERMS_ANY_NAME = DIRECTORY_TERMS_ENTRY_NAME | DIRECTORY_TERMS_NICK_WORD |
                               DIRECTORY_TERMS_NAME_PART | DIRECTORY_TERMS_DISPLAY_PART,
};

/* Each text once. */
struct directory_terms {
    struct {
        struct span text;
        uint32_t fields;
    } at[DIRECTORY_TERMS_MAX];
    size_t count;
    struct arena *arena;
};

/* person may be NULL. */
void directory_terms_of(const Admin__EndUser *user, const Store__Person *person,
                        struct arena *arena, struct directory_terms *ret_terms);

void directory_terms_of_local(const Admin__EndUser *user, const Store__Person *person,
                              struct arena *arena, struct directory_terms *ret_terms);

/* A stable key of 53 bits for an SQL row that is stored without one. Users have the owner
 * "user" and their address as the name. */
uint64_t directory_terms_row_number(const char *owner, struct span name);

/* A user meets a condition if one of its probes finds a term. Conditions form a list, all of
 * which must be met. */
struct directory_terms_condition {
    struct directory_terms_probe {
        uint32_t fields;
        const char *text; /* the beginning of the term */
        bool is_exact;
        bool is_within; /* the text may be anywhere in the term; only for local users */
    } probes[DIRECTORY_TERMS_PROBES_MAX];
    size_t count;
    struct directory_terms_condition *next;
};

struct directory_terms_clause {
    struct directory_terms_condition *first;
};

/* These append conditions. Text without a word or digit makes one that nobody meets. */
void directory_terms_want_words(struct directory_terms_clause *clause, uint32_t fields,
                                const struct search_words *words, struct arena *arena);
void directory_terms_want_value(struct directory_terms_clause *clause, uint32_t fields,
                                struct span text, bool is_exact, struct arena *arena);
void directory_terms_want_all(struct directory_terms_clause *clause, struct arena *arena);
/* The first digits; the last ones if the fields are reversed. */
void directory_terms_want_digits(struct directory_terms_clause *clause, uint32_t fields,
                                 struct span text, struct arena *arena);

/* Any of the four numbers, with or without country code and trunk prefix. */
enum directory_terms_end { DIRECTORY_TERMS_BEGINNING = 1, DIRECTORY_TERMS_END = 2 };
void directory_terms_want_number(struct directory_terms_clause *clause, unsigned ends,
                                 struct span text, struct arena *arena);

/* Text from a single search field: appends to three clauses, one for words of any name, one for
 * the beginning of an address or user ID, and one for a number. */
enum { DIRECTORY_TERMS_TEXT_CLAUSES = 3 };
void directory_terms_want_text(struct directory_terms_clause *clauses, struct span text,
                               struct arena *arena);

/* Appends a condition that every value which matches an SQL LIKE pattern meets, unless the
 * pattern begins with a wildcard. fields: whole values, or the digits of numbers. */
bool directory_terms_want_like(struct directory_terms_clause *clause, uint32_t fields,
                               struct span pattern, struct arena *arena);
/* The same for a pattern with any literal text, and only for local users. After a leading
 * wildcard, the search looks at the terms of each. */
void directory_terms_want_local_like(struct directory_terms_clause *clause, uint32_t fields,
                                     struct span pattern, struct arena *arena);
