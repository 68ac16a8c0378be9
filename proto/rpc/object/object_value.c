/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/object/object_value.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <strings.h>

#include "base/util/decimal.h"
#include "base/util/utf8.h"

bool object_value_fail(struct object_error *error, enum rpc_status status, const char *hint,
                       const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(error->text, sizeof(error->text), format, arguments);
    va_end(arguments);
    (void)snprintf(error->hint, sizeof(error->hint), "%s", hint ? hint : "");
    utf8_repair(error->text);
    utf8_repair(error->hint);
    error->status = status;
    return false;
}

void *object_value_clone(const void *object, struct arena *arena)
{
    const size_t size = ((const ProtobufCMessage *)object)->descriptor->sizeof_message;
    return memcpy(arena_zeroed(arena, size), object, size);
}

const ProtobufCFieldDescriptor *object_value_field(const void *object, const char *field)
{
    return protobuf_c_message_descriptor_get_field_by_name(
        ((const ProtobufCMessage *)object)->descriptor, field);
}

/* A field of one object. */
struct value_slot {
    const ProtobufCFieldDescriptor *field;
    void *value;
    size_t *count; /* NULL unless the field is repeated */
    size_t size;   /* bytes of the value in the struct */
};

static struct value_slot value_slot_of(const void *object, const char *name)
{
    const ProtobufCFieldDescriptor *field = object_value_field(object, name);
    char *base = UNCONST(object);
    assert(field);
    struct value_slot slot = {
        .field = field, .value = base + field->offset, .size = sizeof(char *)};
    if (field->label == PROTOBUF_C_LABEL_REPEATED)
        slot.count = (void *)(base + field->quantifier_offset);
    else if (field->type == PROTOBUF_C_TYPE_BYTES)
        slot.size = sizeof(ProtobufCBinaryData);
    else if (field->type == PROTOBUF_C_TYPE_UINT64)
        slot.size = sizeof(uint64_t);
    else if (field->type == PROTOBUF_C_TYPE_BOOL || field->type == PROTOBUF_C_TYPE_UINT32 ||
             field->type == PROTOBUF_C_TYPE_ENUM)
        slot.size = sizeof(uint32_t);
    return slot;
}

void *object_value_at(const void *object, const char *field)
{
    return value_slot_of(object, field).value;
}

size_t *object_value_count_at(const void *object, const char *field)
{
    return value_slot_of(object, field).count;
}

size_t object_value_count(const void *object, const char *field)
{
    const size_t *count = object_value_count_at(object, field);
    return count ? *count : 1;
}

const char *object_value_text(const void *object, const char *field, size_t n,
                              struct arena *arena)
{
    const struct value_slot slot = value_slot_of(object, field);

    switch (slot.field->type) {
    case PROTOBUF_C_TYPE_STRING:
        return slot.count ? (*(char ***)slot.value)[n] : *(char **)slot.value;
    case PROTOBUF_C_TYPE_BOOL:
        return *(protobuf_c_boolean *)slot.value ? "true" : "false";
    case PROTOBUF_C_TYPE_UINT32:
    case PROTOBUF_C_TYPE_ENUM:
        return decimal_text(arena, *(uint32_t *)slot.value).ptr;
    case PROTOBUF_C_TYPE_UINT64:
        return decimal_text(arena, *(uint64_t *)slot.value).ptr;
    default:
        return "";
    }
}

int object_value_boolean(struct span text)
{
    static const char *const words[] = {"false", "true", "f",  "t", "no",
                                        "yes",   "off",  "on", "0", "1"};
    for (size_t i = 0; i < COUNT_OF(words); i++)
        if (text.size == strlen(words[i]) && strncasecmp(text.ptr, words[i], text.size) == 0)
            return (int)(i % 2);
    return -1;
}

static void value_add_text(const struct value_slot *slot, struct span text, struct arena *arena)
{
    char *copy = arena_text(arena, text.size ? text : SPAN(""));

    if (!slot->count) {
        *(char **)slot->value = copy;
    } else if (text.size > 0) {
        char **items = arena_zeroed(arena, (*slot->count + 1) * sizeof(char *));
        for (size_t i = 0; i < *slot->count; i++)
            items[i] = (*(char ***)slot->value)[i];
        items[(*slot->count)++] = copy;
        *(char ***)slot->value = items;
    }
}

bool object_value_parse(void *object, const char *field, struct span text, struct arena *arena,
                        struct object_error *ret_error)
{
    enum { ITEMS_MAX = 1000 }; /* appending is quadratic; no field allows this many */
    const struct value_slot slot = value_slot_of(object, field);
    const char *expected = "a whole number";

    if (slot.field->type == PROTOBUF_C_TYPE_STRING) {
        if (slot.count && *slot.count >= ITEMS_MAX)
            return object_value_fail(ret_error, RPC_STATUS_INVALID_ARGUMENT, NULL,
                                     "%s has too many values", field);
        expected = "UTF-8 text";
        if (utf8_is_valid(text) && span_index(text, '\0') == text.size) {
            value_add_text(&slot, text, arena);
            return true;
        }
    } else if (slot.field->type == PROTOBUF_C_TYPE_BOOL) {
        expected = "true or false";
        if (object_value_boolean(text) >= 0) {
            *(protobuf_c_boolean *)slot.value = object_value_boolean(text);
            return true;
        }
    } else if ((slot.field->type == PROTOBUF_C_TYPE_UINT32 &&
                decimal_u32(text, slot.value) == 0) ||
               (slot.field->type == PROTOBUF_C_TYPE_UINT64 &&
                decimal_u64(text, slot.value) == 0)) {
        return true;
    }
    return object_value_fail(ret_error, RPC_STATUS_INVALID_ARGUMENT, NULL, "%s must be %s",
                             field, expected);
}

void object_value_clear(void *object, const char *field)
{
    const struct value_slot slot = value_slot_of(object, field);

    memset(slot.value, 0, slot.size);
    if (slot.count)
        *slot.count = 0;
    else if (slot.field->type == PROTOBUF_C_TYPE_STRING)
        *(const char **)slot.value = protobuf_c_empty_string;
}

bool object_value_is_empty(const void *object, const char *field)
{
    static const char zeroes[sizeof(uint64_t)];
    const struct value_slot slot = value_slot_of(object, field);

    if (slot.count)
        return *slot.count == 0;
    if (slot.field->type == PROTOBUF_C_TYPE_STRING)
        return (*(char **)slot.value)[0] == '\0';
    if (slot.field->type == PROTOBUF_C_TYPE_BYTES)
        return ((ProtobufCBinaryData *)slot.value)->len == 0;
    return memcmp(slot.value, zeroes, slot.size) == 0;
}

void object_value_copy(void *to, const void *from, const char *field)
{
    const struct value_slot target = value_slot_of(to, field),
                            source = value_slot_of(from, field);

    memmove(target.value, source.value, target.size);
    if (target.count && source.count)
        *target.count = *source.count;
}

bool object_value_equal(const void *a, const void *b, const char *field)
{
    const struct value_slot one = value_slot_of(a, field), other = value_slot_of(b, field);

    if (one.field->type == PROTOBUF_C_TYPE_BYTES) {
        const ProtobufCBinaryData *x = one.value, *y = other.value;
        return span_equal(span_of(x->data, x->len), span_of(y->data, y->len));
    }
    if (one.field->type != PROTOBUF_C_TYPE_STRING)
        return memcmp(one.value, other.value, one.size) == 0;
    const size_t count = object_value_count(a, field);
    if (count != object_value_count(b, field))
        return false;
    for (size_t i = 0; i < count; i++)
        if (strcmp(object_value_text(a, field, i, NULL),
                   object_value_text(b, field, i, NULL)) != 0)
            return false;
    return true;
}
