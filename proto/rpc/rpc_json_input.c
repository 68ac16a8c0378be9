/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/rpc_json_input.h"

#include <ctype.h>

#include "base/util/base64.h"
#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/err.h"
#include "base/util/strbuf.h"
#include "base/util/utf8.h"

enum { WIRE_VARINT = 0, WIRE_FIXED64 = 1, WIRE_BYTES = 2, INPUT_NAME_MAX = 100 };

struct rpc_json_input {
    struct strbuf path; /* "rows[2].user" */
    struct strbuf *why;
};

static bool rpc_json_input_is_camel(const char *snake, struct span name)
{
    size_t at = 0;
    for (; *snake && at < name.size; snake++, at++) {
        const bool is_joined = snake[0] == '_' && islower((unsigned char)snake[1]);
        snake += is_joined;
        if (name.ptr[at] != (is_joined ? toupper((unsigned char)*snake) : *snake))
            return false;
    }
    return !*snake && at == name.size;
}

const ProtobufCFieldDescriptor *rpc_json_input_field(const ProtobufCMessageDescriptor *type,
                                                     struct span name)
{
    for (unsigned i = 0; i < type->n_fields; i++)
        if (span_is(name, type->fields[i].name) ||
            rpc_json_input_is_camel(type->fields[i].name, name))
            return &type->fields[i];
    return NULL;
}

static int rpc_json_input_refuse(const struct rpc_json_input *in, const char *what)
{
    strbuf_printf(in->why, "%s %s", in->path.size ? in->path.data : "the request", what);
    return ERR_INVALID;
}

static void rpc_json_input_add_number(struct strbuf *out, uint32_t id, uint64_t number)
{
    strbuf_add_varint(out, (uint64_t)id << 3 | WIRE_VARINT);
    strbuf_add_varint(out, number);
}

static void rpc_json_input_add_fixed64(struct strbuf *out, uint32_t id, uint64_t number)
{
    strbuf_add_varint(out, (uint64_t)id << 3 | WIRE_FIXED64);
    for (unsigned shift = 0; shift < 64; shift += 8)
        strbuf_add_byte(out, (char)(number >> shift));
}

static void rpc_json_input_add_bytes(struct strbuf *out, uint32_t id, struct span bytes)
{
    strbuf_add_varint(out, (uint64_t)id << 3 | WIRE_BYTES);
    strbuf_add_varint(out, bytes.size);
    strbuf_add(out, bytes);
}

static struct span rpc_json_input_text(const json_t *value)
{
    return span_of(json_string_value(value), json_string_length(value));
}

/* ---- Scalars ---------------------------------------------------------------------------- */

static bool rpc_json_input_read_integer(const json_t *value, bool *ret_is_negative,
                                        uint64_t *ret_size)
{
    const struct span text = rpc_json_input_text(value);
    const double real = json_real_value(value), exact_max = 9007199254740992.0;
    json_int_t number = json_integer_value(value);
    if (json_is_string(value)) {
        *ret_is_negative = span_has_prefix(text, SPAN("-"));
        return decimal_u64(span_from(text, *ret_is_negative), ret_size) == 0;
    }
    if (json_is_real(value) && real >= -exact_max && real <= exact_max)
        number = (json_int_t)real;
    *ret_is_negative = number < 0;
    *ret_size = number < 0 ? 0 - (uint64_t)number : (uint64_t)number;
    return json_is_integer(value) || (json_is_real(value) && (double)number == real);
}

static int rpc_json_input_integer(const struct rpc_json_input *in,
                                  const ProtobufCFieldDescriptor *field, const json_t *value,
                                  struct strbuf *out)
{
    static const struct {
        uint64_t max;
        ProtobufCType type;
        bool is_signed, is_zigzag;
    } types[] = {{UINT32_MAX, PROTOBUF_C_TYPE_UINT32, false, false},
                 {UINT64_MAX, PROTOBUF_C_TYPE_UINT64, false, false},
                 {UINT64_MAX, PROTOBUF_C_TYPE_FIXED64, false, false},
                 {INT32_MAX, PROTOBUF_C_TYPE_INT32, true, false},
                 {INT64_MAX, PROTOBUF_C_TYPE_INT64, true, false},
                 {INT32_MAX, PROTOBUF_C_TYPE_SINT32, true, true},
                 {INT64_MAX, PROTOBUF_C_TYPE_SINT64, true, true}};
    bool is_negative = false;
    uint64_t size = 0;
    size_t i = 0;
    while (i < COUNT_OF(types) && types[i].type != field->type)
        i++;
    if (i == COUNT_OF(types))
        return rpc_json_input_refuse(in, "has a type that JSON input does not support");
    if (!rpc_json_input_read_integer(value, &is_negative, &size))
        return rpc_json_input_refuse(in, "must be an integer");
    is_negative = is_negative && size > 0;
    if (is_negative ? !types[i].is_signed || size - 1 > types[i].max : size > types[i].max)
        return rpc_json_input_refuse(in, "is out of range");
    if (field->type == PROTOBUF_C_TYPE_FIXED64)
        rpc_json_input_add_fixed64(out, field->id, size);
    else if (types[i].is_zigzag)
        rpc_json_input_add_number(out, field->id, 2 * size - is_negative);
    else
        rpc_json_input_add_number(out, field->id, is_negative ? 0 - size : size);
    return 0;
}

static int rpc_json_input_enum(const struct rpc_json_input *in,
                               const ProtobufCFieldDescriptor *field, const json_t *value,
                               struct strbuf *out)
{
    const ProtobufCEnumDescriptor *type = field->descriptor;
    for (unsigned i = 0; i < type->n_values; i++) {
        const ProtobufCEnumValue *known = &type->values[i];
        if (json_is_integer(value) ? json_integer_value(value) == known->value
                                   : span_is(rpc_json_input_text(value), known->name)) {
            rpc_json_input_add_number(out, field->id, (uint64_t)(int64_t)known->value);
            return 0;
        }
    }
    rpc_json_input_refuse(in, "must be one of");
    for (unsigned i = 0; i < type->n_values; i++)
        strbuf_printf(in->why, "%s %s", i ? "," : "", type->values[i].name);
    return ERR_INVALID;
}

/* Standard or URL-safe, with or without padding. */
static int rpc_json_input_bytes(const struct rpc_json_input *in, uint32_t id,
                                const json_t *value, struct strbuf *out)
{
    CLEANUP(strbuf_wipe) struct strbuf text = {0}, bytes = {0};
    strbuf_add(&text, rpc_json_input_text(value));
    for (size_t i = 0; i < text.size; i++)
        if (text.data[i] == '-' || text.data[i] == '_')
            text.data[i] = text.data[i] == '-' ? '+' : '/';
    while (text.size % 4)
        strbuf_add_byte(&text, '=');
    if (!json_is_string(value) || base64_decode(&bytes, strbuf_span(&text)) < 0)
        return rpc_json_input_refuse(in, "must be a base64 string");
    rpc_json_input_add_bytes(out, id, strbuf_span(&bytes));
    return 0;
}

static int rpc_json_input_scalar(const struct rpc_json_input *in,
                                 const ProtobufCFieldDescriptor *field, const json_t *value,
                                 struct strbuf *out)
{
    const struct span text = rpc_json_input_text(value);
    if (field->type == PROTOBUF_C_TYPE_STRING) {
        if (!json_is_string(value))
            return rpc_json_input_refuse(in, "must be a string");
        rpc_json_input_add_bytes(out, field->id, text);
        return 0;
    }
    if (field->type == PROTOBUF_C_TYPE_BOOL) {
        if (!json_is_boolean(value) && !span_is(text, "true") && !span_is(text, "false"))
            return rpc_json_input_refuse(in, "must be true or false");
        rpc_json_input_add_number(out, field->id, json_is_true(value) || span_is(text, "true"));
        return 0;
    }
    if (field->type == PROTOBUF_C_TYPE_BYTES)
        return rpc_json_input_bytes(in, field->id, value, out);
    if (field->type == PROTOBUF_C_TYPE_ENUM)
        return rpc_json_input_enum(in, field, value, out);
    return rpc_json_input_integer(in, field, value, out);
}

/* ---- Messages --------------------------------------------------------------------------- */

static int rpc_json_input_message(struct rpc_json_input *in,
                                  const ProtobufCMessageDescriptor *type, json_t *object,
                                  struct strbuf *out);

static void rpc_json_input_leave(struct rpc_json_input *in, size_t path_size)
{
    in->path.size = path_size;
    in->path.data[path_size] = '\0';
}

/* NOLINTBEGIN(misc-no-recursion): the API has no recursive types, so its depth is fixed */
static int rpc_json_input_value(struct rpc_json_input *in,
                                const ProtobufCFieldDescriptor *field, json_t *value,
                                struct strbuf *out)
{
    CLEANUP(strbuf_wipe) struct strbuf inner = {0};
    if (field->type != PROTOBUF_C_TYPE_MESSAGE)
        return rpc_json_input_scalar(in, field, value, out);
    const int rc = rpc_json_input_message(in, field->descriptor, value, &inner);
    rpc_json_input_add_bytes(out, field->id, strbuf_span(&inner));
    return rc;
}

static int rpc_json_input_list(struct rpc_json_input *in, const ProtobufCFieldDescriptor *field,
                               const json_t *list, struct strbuf *out)
{
    const size_t path_size = in->path.size;
    int rc = json_is_array(list) ? 0 : rpc_json_input_refuse(in, "must be an array");
    for (size_t i = 0; rc == 0 && i < json_array_size(list); i++) {
        strbuf_add_byte(&in->path, '[');
        strbuf_add_number(&in->path, i);
        strbuf_add_byte(&in->path, ']');
        rc = rpc_json_input_value(in, field, json_array_get(list, i), out);
        rpc_json_input_leave(in, path_size);
    }
    return rc;
}

static int rpc_json_input_message(struct rpc_json_input *in,
                                  const ProtobufCMessageDescriptor *type, json_t *object,
                                  struct strbuf *out)
{
    const size_t path_size = in->path.size;
    int rc = json_is_object(object) ? 0 : rpc_json_input_refuse(in, "must be an object");
    for (void *at = json_object_iter(object); at && rc == 0;
         at = json_object_iter_next(object, at)) {
        const struct span name = span_text(json_object_iter_key(at));
        const ProtobufCFieldDescriptor *field = rpc_json_input_field(type, name);
        json_t *value = json_object_iter_value(at);
        strbuf_printf(&in->path, "%s%.*s", path_size ? "." : "",
                      SPAN_ARG(name.size ? utf8_cut(name, INPUT_NAME_MAX) : SPAN("\"\"")));
        if (!field) {
            rc = rpc_json_input_refuse(in, "is not a field of ");
            strbuf_add_text(in->why, type->short_name);
        } else if (!span_is(name, field->name) && json_object_get(object, field->name)) {
            rc = rpc_json_input_refuse(in, "is given twice, in both spellings");
        } else if (!json_is_null(value)) {
            rc = field->label == PROTOBUF_C_LABEL_REPEATED
                     ? rpc_json_input_list(in, field, value, out)
                     : rpc_json_input_value(in, field, value, out);
        }
        rpc_json_input_leave(in, path_size);
    }
    return rc;
}
/* NOLINTEND(misc-no-recursion) */

int rpc_json_input_pack(const ProtobufCMessageDescriptor *type, json_t *object,
                        struct strbuf *out, struct strbuf *why)
{
    struct rpc_json_input in = {.why = why};
    const int rc = rpc_json_input_message(&in, type, object, out);
    strbuf_done(&in.path);
    return rc;
}
