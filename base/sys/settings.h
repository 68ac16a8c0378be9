/* SPDX-License-Identifier: Apache-2.0 */
/* Settings as data. A module describes its settings in one table over one plain struct;
 * parsing, range checks, the admin API and the manual all read that table, so that none of
 * them can disagree.
 *
 *     struct c2s_settings { uint64_t resume_window_ms; char banner[64]; bool is_on; };
 *     static const struct settings_key c2s_keys[] = {
 *         SETTINGS_DURATION(struct c2s_settings, resume_window_ms, "xmpp.resume_window",
 *                           "300s", "0s", "1d", "How long a lost stream can be resumed."),
 *     };
 *
 * A settings struct is plain data: copied by assignment, shared by base/event/shared_ref.h.
 * Single-threaded, pure. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"

enum settings_type {
    SETTINGS_TYPE_U32,      /* uint32_t */
    SETTINGS_TYPE_BOOL,     /* bool; text: true, false (also on, off, yes, no) */
    SETTINGS_TYPE_DURATION, /* uint64_t milliseconds; text: 500ms 10s 5m 2h 7d */
    SETTINGS_TYPE_SIZE,     /* uint64_t bytes; text: 4096 64KiB 1MiB 2GiB */
    SETTINGS_TYPE_TEXT,   /* char[capacity], NUL-terminated UTF-8 without control characters */
    SETTINGS_TYPE_CHOICE, /* uint32_t index into choices */
};

struct settings_key {
    const char *name; /* dotted */
    const char *help; /* one sentence for the manual */
    enum settings_type type;
    bool is_secret;             /* the value is never displayed */
    size_t offset;              /* of the field in the settings struct */
    size_t capacity;            /* size of the field, or of the text array */
    const char *standard;       /* the default, as text */
    const char *min, *max;      /* inclusive bounds, as text; NULL for text settings */
    const char *const *choices; /* ends with NULL */
};

struct settings_table {
    const struct settings_key *keys;
    size_t key_count;
};

/* The offset of a field. A field of another type than c_type does not compile. */
#define SETTINGS_OFFSET(type, field, c_type)                                                   \
    _Generic(((type *)NULL)->field, typeof(c_type): offsetof(type, field))
#define SETTINGS_FIELD(type_, field_, c_type_, kind_, name_, standard_, help_, ...)            \
    {.name = (name_),                                                                          \
     .help = (help_),                                                                          \
     .type = (kind_),                                                                          \
     .offset = SETTINGS_OFFSET(type_, field_, c_type_),                                        \
     .capacity = sizeof(((type_ *)NULL)->field_),                                              \
     .standard = (standard_),                                                                  \
     __VA_ARGS__}
#define SETTINGS_U32(type, field, name, standard, min_, max_, help)                            \
    SETTINGS_FIELD(type, field, uint32_t, SETTINGS_TYPE_U32, name, standard, help,             \
                   .min = (min_), .max = (max_))
#define SETTINGS_DURATION(type, field, name, standard, min_, max_, help)                       \
    SETTINGS_FIELD(type, field, uint64_t, SETTINGS_TYPE_DURATION, name, standard, help,        \
                   .min = (min_), .max = (max_))
#define SETTINGS_SIZE(type, field, name, standard, min_, max_, help)                           \
    SETTINGS_FIELD(type, field, uint64_t, SETTINGS_TYPE_SIZE, name, standard, help,            \
                   .min = (min_), .max = (max_))
#define SETTINGS_BOOL(type, field, name, standard, help)                                       \
    SETTINGS_FIELD(type, field, bool, SETTINGS_TYPE_BOOL, name, standard, help,                \
                   .is_secret = false)
#define SETTINGS_TEXT(type, field, name, standard, help)                                       \
    SETTINGS_FIELD(type, field, char *, SETTINGS_TYPE_TEXT, name, standard, help,              \
                   .is_secret = false)
#define SETTINGS_SECRET(type, field, name, help)                                               \
    SETTINGS_FIELD(type, field, char *, SETTINGS_TYPE_TEXT, name, "", help, .is_secret = true)
#define SETTINGS_CHOICE(type, field, name, standard, choices_, help)                           \
    SETTINGS_FIELD(type, field, uint32_t, SETTINGS_TYPE_CHOICE, name, standard, help,          \
                   .choices = (choices_))

/* Fills a settings struct with its defaults. Aborts if a default is invalid. */
void settings_reset(const struct settings_table *t, void *values);

/* Sets one field from text. Returns 0, ERR_NOT_FOUND for an unknown name or ERR_INVALID for a
 * bad value. On error nothing changes, and why gets a message, with a suggestion if there is
 * one. */
int settings_set(const struct settings_table *t, void *values, struct span name,
                 struct span text, struct strbuf *ret_why);

/* Validates like settings_set(), without changing anything. */
int settings_check(const struct settings_table *t, struct span name, struct span text,
                   struct strbuf *ret_why);

/* Resets one field to its default. Returns 0 or ERR_NOT_FOUND. */
int settings_unset(const struct settings_table *t, void *values, struct span name);

/* NULL if there is no such key. */
const struct settings_key *settings_find(const struct settings_table *t, struct span name);

/* Appends the value as text, in the form settings_set() takes. */
void settings_get_text(const struct settings_key *key, const void *values, struct strbuf *out);

/* Visits each key, in table order. */
void settings_walk(const struct settings_table *t,
                   void (*each)(const struct settings_key *key, void *arg), void *arg);

/* The candidate with the smallest edit distance to word, or NULL if none is close. For
 * suggestions on unknown names (commands, YAML keys). candidates ends with NULL. */
const char *settings_nearest(struct span word, const char *const *candidates);

const char *settings_type_name(enum settings_type type); /* "duration" ... */
