/* SPDX-License-Identifier: Apache-2.0 */
/* Applies the field rules of a kind (object_kind.h) to an object. Pure; threads: any. */
#pragma once

#include "proto/rpc/object/object_kind.h"
#include "proto/rpc/object/object_value.h"

/* A new object with the default of every field. */
void *object_rules_new(const struct object_kind *kind, struct arena *arena);
#define OBJECT_NEW(kind, arena) ((kind##_type *)object_rules_new(&(kind), arena))

/* Gives empty texts, empty lists and zero numbers their defaults. */
void object_rules_fill(const struct object_kind *kind, void *object, struct arena *arena);

/* Copies the named fields. False for a field that does not exist or may not be set. */
bool object_rules_merge(const struct object_kind *kind, void *to, const void *from,
                        char *const *fields, size_t count, bool is_new,
                        struct object_error *ret_error);

/* Checks presence, size, range, choice and format of every field, and normalizes choices and
 * domains. References are not looked up. A required password is not checked for, because the
 * stored object never has it. */
bool object_rules_check(const struct object_kind *kind, void *object, struct arena *arena,
                        struct object_error *ret_error);

/* The same checks for one value, not empty, of a text field. */
bool object_rules_check_text(const struct object_field *field, const char *text,
                             struct arena *arena, struct object_error *ret_error);

/* The first OBJECT_DESTINATION field that has a value which it did not have, or NULL. Removing
 * or reordering values, and switching a flag off, send a secret nowhere new. */
const struct object_field *object_rules_new_destination(const struct object_kind *kind,
                                                        const void *former, const void *object,
                                                        struct arena *arena);

struct object_rules_reuse {
    const struct object_field *destination, *secret; /* the first of each */
    const char *secret_names;                        /* all of them: "a and b" */
};

/* Whether an update uses a stored secret for a new destination. `fields` are those that the
 * update sets. */
bool object_rules_reuses_secret(const struct object_kind *kind, const void *former,
                                const void *object, char *const *fields, size_t count,
                                struct arena *arena, struct object_rules_reuse *ret_reuse);

/* Clears the fields that have one of these flags. */
void object_rules_clear(const struct object_kind *kind, void *object, unsigned flags);

/* A name or an indexed value as the store compares it: ASCII letters in lower case. */
char *object_rules_fold(struct span text, struct arena *arena);
