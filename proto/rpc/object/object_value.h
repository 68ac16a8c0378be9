/* SPDX-License-Identifier: Apache-2.0 */
/* The fields of a configuration object by name and as text, for code that serves every kind.
 *
 * An object is a pointer to its generated struct. Texts put into it live in the given arena.
 * `field` must name a field of the message. Pure; threads: any. */
#pragma once

#include <protobuf-c/protobuf-c.h>
#include <stdint.h>

#include "base/util/arena.h"
#include "base/util/span.h"
#include "proto/rpc/rpc_status.h"

/* Why a request was refused. */
struct object_error {
    enum rpc_status status;
    char text[400]; /* one sentence */
    char hint[200]; /* the next step, or "" */
};

/* Fills an error and returns false. hint may be NULL. */
bool object_value_fail(struct object_error *error, enum rpc_status status, const char *hint,
                       const char *format, ...) __attribute__((format(printf, 4, 5)));

/* A copy that shares its texts with the original. */
void *object_value_clone(const void *object, struct arena *arena);

/* NULL when the message has no such field. */
const ProtobufCFieldDescriptor *object_value_field(const void *object, const char *field);

/* The address of a field's value, and of a repeated field's count. */
void *object_value_at(const void *object, const char *field);
size_t *object_value_count_at(const void *object, const char *field);

static inline char **object_value_name(const void *object)
{
    return object_value_at(object, "name");
}

static inline char **object_value_uuid(const void *object)
{
    return object_value_at(object, "uuid");
}

static inline uint64_t *object_value_version(const void *object)
{
    return object_value_at(object, "version");
}

/* How many values a field has: the items of a repeated one, else 1. */
size_t object_value_count(const void *object, const char *field);

/* The nth value as text: "true" or "false", decimal digits, or the string itself. */
const char *object_value_text(const void *object, const char *field, size_t n,
                              struct arena *arena);

/* Sets a field from text; appends to a repeated one, unless the text is empty. Booleans are
 * true, t, yes, on, 1 and their opposites, in any case. False when the text is not of the
 * field's type. */
bool object_value_parse(void *object, const char *field, struct span text, struct arena *arena,
                        struct object_error *ret_error);

/* 1 true, 0 false, -1 neither. */
int object_value_boolean(struct span text);

void object_value_clear(void *object, const char *field);
bool object_value_is_empty(const void *object, const char *field); /* "", 0, false, no items */
void object_value_copy(void *to, const void *from, const char *field); /* shares texts */
bool object_value_equal(const void *a, const void *b, const char *field);
