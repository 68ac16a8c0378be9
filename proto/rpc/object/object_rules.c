/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/object/object_rules.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <strings.h>

#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "base/util/utf8_char.h"
#include "proto/http/data_image.h"
#include "proto/rpc/rpc_message.h"

enum { RULES_NAME_MAX = 128, RULES_HOST_MAX = 253, RULES_LABEL_MAX = 63 };

#define INVALID(error, ...)                                                                    \
    object_value_fail(error, RPC_STATUS_INVALID_ARGUMENT, NULL, __VA_ARGS__)

static void rules_set_default(const struct object_field *field, void *object,
                              struct arena *arena)
{
    struct object_error unused;
    if (field->fallback)
        (void)object_value_parse(object, field->name, span_text(field->fallback), arena,
                                 &unused);
}

void *object_rules_new(const struct object_kind *kind, struct arena *arena)
{
    void *object = rpc_message_new(arena, kind->type);

    for (size_t i = 0; i < kind->field_count; i++)
        rules_set_default(&kind->fields[i], object, arena);
    if (object_kind_is_singleton(kind))
        *object_value_name(object) = arena_text(arena, SPAN(OBJECT_SINGLETON_NAME));
    return object;
}

void object_rules_fill(const struct object_kind *kind, void *object, struct arena *arena)
{
    for (size_t i = 0; i < kind->field_count; i++) {
        const struct object_field *field = &kind->fields[i];
        if (object_value_field(object, field->name)->type != PROTOBUF_C_TYPE_BOOL &&
            object_value_is_empty(object, field->name))
            rules_set_default(field, object, arena);
    }
}

bool object_rules_merge(const struct object_kind *kind, void *to, const void *from,
                        char *const *fields, size_t count, bool is_new,
                        struct object_error *ret_error)
{
    for (size_t i = 0; i < count; i++) {
        const struct object_field *field = object_kind_field(kind, span_text(fields[i]));
        const bool is_name = strcmp(fields[i], "name") == 0 && !object_kind_is_singleton(kind);
        if (!field && !is_name)
            return INVALID(ret_error, "the %s has no field \"%.64s\"", kind->title, fields[i]);
        if (field && (field->flags & OBJECT_READ_ONLY))
            return INVALID(ret_error, "%s is read-only", field->name);
        if (field && (field->flags & OBJECT_CREATE_ONLY) && !is_new &&
            !object_value_equal(to, from, field->name))
            return INVALID(ret_error, "%s can be set only when the %s is created", field->name,
                           kind->title);
        object_value_copy(to, from, fields[i]);
    }
    return true;
}

char *object_rules_fold(struct span text, struct arena *arena)
{
    char *folded = arena_text(arena, text.size ? text : SPAN(""));
    for (char *c = folded; *c; c++)
        if (*c >= 'A' && *c <= 'Z')
            *c = (char)(*c - 'A' + 'a');
    return folded;
}

void object_rules_clear(const struct object_kind *kind, void *object, unsigned flags)
{
    for (size_t i = 0; i < kind->field_count; i++)
        if (kind->fields[i].flags & flags)
            object_value_clear(object, kind->fields[i].name);
}

/* ---- Secrets ---------------------------------------------------------------------------- */

static bool rules_has_value(const void *object, const char *field, const char *value,
                            struct arena *arena)
{
    for (size_t i = 0; i < object_value_count(object, field); i++)
        if (strcmp(object_value_text(object, field, i, arena), value) == 0)
            return true;
    return false;
}

/* An object whose optional host is empty connects to nothing, whatever its port. */
static bool rules_is_unused(const struct object_kind *kind, const void *object)
{
    for (size_t i = 0; i < kind->field_count; i++)
        if (strcmp(kind->fields[i].name, "host") == 0)
            return object_value_is_empty(object, "host");
    return false;
}

const struct object_field *object_rules_new_destination(const struct object_kind *kind,
                                                        const void *former, const void *object,
                                                        struct arena *arena)
{
    if (rules_is_unused(kind, object))
        return NULL;
    for (size_t i = 0; i < kind->field_count; i++) {
        const char *name = kind->fields[i].name;
        if (!(kind->fields[i].flags & OBJECT_DESTINATION) ||
            object_value_is_empty(object, name))
            continue;
        for (size_t k = 0; k < object_value_count(object, name); k++)
            if (!rules_has_value(former, name, object_value_text(object, name, k, arena),
                                 arena))
                return &kind->fields[i];
    }
    return NULL;
}

bool object_rules_reuses_secret(const struct object_kind *kind, const void *former,
                                const void *object, char *const *fields, size_t count,
                                struct arena *arena, struct object_rules_reuse *ret_reuse)
{
    CLEANUP(strbuf_done) struct strbuf names = {0};
    struct object_rules_reuse reuse = {
        .destination = object_rules_new_destination(kind, former, object, arena)};

    for (size_t i = 0; reuse.destination && i < kind->field_count; i++) {
        const struct object_field *secret = &kind->fields[i];
        bool is_kept = (secret->flags & (OBJECT_SECRET | OBJECT_READ_ONLY)) == OBJECT_SECRET &&
                       !object_value_is_empty(object, secret->name);
        for (size_t k = 0; is_kept && k < count; k++)
            is_kept = strcmp(fields[k], secret->name) != 0;
        if (!is_kept)
            continue;
        strbuf_printf(&names, "%s%s", reuse.secret ? " and " : "", secret->name);
        if (!reuse.secret)
            reuse.secret = secret;
    }
    if (!reuse.secret)
        return false;
    reuse.secret_names = arena_text(arena, strbuf_span(&names));
    *ret_reuse = reuse;
    return true;
}

/* ---- Formats ---------------------------------------------------------------------------- */

/* Whether the text is safe in XML, on a terminal and in a log line. */
static bool rules_is_printable(struct span text, bool has_lines)
{
    while (text.size > 0) {
        uint32_t c = 0;
        const size_t size = utf8_char_size(text, &c);
        const bool is_layout = has_lines && (c == '\n' || c == '\r' || c == '\t');
        if (size == 0 || (c < 0x20 && !is_layout) || (c >= 0x7f && c < 0xa0) || c == 0xfffe ||
            c == 0xffff)
            return false;
        text = span_from(text, size);
    }
    return true;
}

/* RFC 1123, 2.1. Characters outside ASCII are left to the caller's IDNA check. */
static bool rules_is_dns_name(const char *text, bool is_international)
{
    size_t label = 0;
    bool is_numeric = true;

    if (strlen(text) > RULES_HOST_MAX)
        return false;
    for (const char *c = text; *c; c++) {
        const unsigned char byte = (unsigned char)*c;
        const bool is_letter = byte < 0x80 ? isalnum(byte) != 0 : is_international;
        if (byte == '.' && label > 0 && c[-1] != '-') {
            label = 0;
            is_numeric = true;
        } else if ((!is_letter && (byte != '-' || label == 0)) || ++label > RULES_LABEL_MAX) {
            return false;
        } else if (!isdigit(byte)) {
            is_numeric = false;
        }
    }
    return label > 0 && !is_numeric && text[strlen(text) - 1] != '-';
}

static bool rules_is_host(const char *text)
{
    struct in6_addr address;
    return inet_pton(AF_INET, text, &address) == 1 ||
           inet_pton(AF_INET6, text, &address) == 1 || rules_is_dns_name(text, false);
}

static bool rules_is_host_list(const char *text)
{
    for (size_t count = 0; count < OBJECT_HOSTS_MAX; count++) {
        char host[OBJECT_TEXT_MAX + 1] = "";
        const size_t size = strcspn(text, ",");
        if (size >= sizeof(host) || !rules_is_host(memcpy(host, text, size)))
            return false;
        if (!text[size])
            return true;
        text += size + 1 + strspn(text + size + 1, " ");
    }
    return false;
}

/* Returns NULL if the text has the format, otherwise a description of the format. */
static const char *rules_format_fault(enum object_format format, const char *text)
{
    const char *at = strrchr(text, '@');
    const size_t scheme = strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789+-.");

    switch (format) {
    case OBJECT_FORMAT_HOST:
        return rules_is_host(text) ? NULL : "a host name, or an IPv4 or IPv6 address";
    case OBJECT_FORMAT_HOSTS:
        return rules_is_host_list(text)
                   ? NULL
                   : "up to 4 host names or IP addresses, with commas between them";
    case OBJECT_FORMAT_DOMAIN:
        return rules_is_dns_name(text, true) ? NULL : "a domain name";
    case OBJECT_FORMAT_MAIL:
        return at && at > text && rules_is_dns_name(at + 1, true) ? NULL
                                                                  : "of the form user@domain";
    case OBJECT_FORMAT_IMAGE: {
        CLEANUP(strbuf_done) struct strbuf bytes = {0};
        return data_image_read(span_text(text), &bytes)
                   ? NULL
                   : "a PNG, JPEG or SVG image as a data URL in Base64";
    }
    case OBJECT_FORMAT_URI:
        return scheme > 0 && text[scheme] == ':' && text[scheme + 1] && !strchr(text, ' ')
                   ? NULL
                   : "a URI";
    default:
        return NULL;
    }
}

/* The choice that matches the text, or SPAN_NONE. */
static struct span rules_choice(const char *choices, const char *text)
{
    for (struct span rest = span_text(choices); rest.size > 0;) {
        const struct span choice = span_first(rest, span_index(rest, '|'));
        if (strlen(text) == choice.size && strncasecmp(text, choice.ptr, choice.size) == 0)
            return choice;
        rest = span_from(rest, choice.size + 1);
    }
    return SPAN_NONE;
}

/* ---- Fields ----------------------------------------------------------------------------- */

static bool rules_check_text(const struct object_field *field, char **text, struct arena *arena,
                             struct object_error *error)
{
    const uint64_t max = field->max ? field->max : OBJECT_TEXT_MAX;
    const char *expected = rules_format_fault(field->format, *text);

    if (strlen(*text) > max)
        return INVALID(error, "%s is longer than %" PRIu64 " bytes", field->name, max);
    if (!rules_is_printable(span_text(*text), field->flags & OBJECT_FILE))
        return INVALID(error, "%s contains a control character or invalid UTF-8", field->name);
    if (expected)
        return INVALID(error, "%s must be %s, not \"%.100s\"", field->name, expected, *text);
    if (field->format == OBJECT_FORMAT_DOMAIN)
        *text = object_rules_fold(span_text(*text), arena);
    if (!field->choices)
        return true;
    const struct span choice = rules_choice(field->choices, *text);
    if (span_is_none(choice))
        return INVALID(error, "%s must be one of %s, not \"%.100s\"", field->name,
                       field->choices, *text);
    *text = arena_text(arena, choice);
    return true;
}

static bool rules_check_list(const struct object_field *field, void *object,
                             struct arena *arena, struct object_error *error)
{
    const size_t count = object_value_count(object, field->name);
    const size_t max = field->count_max ? field->count_max : OBJECT_LIST_MAX;
    char ***list = object_value_at(object, field->name);

    if (count > max)
        return INVALID(error, "%s has more than %zu values", field->name, max);
    /* A copy: the list may be shared with the stored object. */
    *list = memcpy(arena_zeroed(arena, count * sizeof(char *)), *list, count * sizeof(char *));
    for (size_t i = 0; i < count; i++) {
        if (!(*list)[i][0])
            return INVALID(error, "%s has an empty value", field->name);
        if (!rules_check_text(field, &(*list)[i], arena, error))
            return false;
    }
    return true;
}

static bool rules_check_field(const struct object_field *field, void *object,
                              struct arena *arena, struct object_error *error)
{
    const ProtobufCFieldDescriptor *type = object_value_field(object, field->name);
    void *value = object_value_at(object, field->name);

    if (type->type == PROTOBUF_C_TYPE_UINT32 || type->type == PROTOBUF_C_TYPE_UINT64) {
        const uint64_t number =
            type->type == PROTOBUF_C_TYPE_UINT32 ? *(uint32_t *)value : *(uint64_t *)value;
        const uint64_t max = field->max ? field->max : UINT64_MAX;
        if (number >= field->min && number <= max)
            return true;
        return INVALID(error, "%s must be from %" PRIu64 " to %" PRIu64, field->name,
                       field->min, max);
    }
    if (type->type != PROTOBUF_C_TYPE_STRING || (field->flags & OBJECT_PASSWORD))
        return true;
    if (object_value_is_empty(object, field->name)) {
        rules_set_default(field, object, arena);
        return !(field->flags & OBJECT_REQUIRED) || field->fallback ||
               INVALID(error, "%s is required", field->name);
    }
    return type->label == PROTOBUF_C_LABEL_REPEATED
               ? rules_check_list(field, object, arena, error)
               : rules_check_text(field, value, arena, error);
}

bool object_rules_check_text(const struct object_field *field, const char *text,
                             struct arena *arena, struct object_error *ret_error)
{
    char *unchanged = UNCONST(text);
    return rules_check_text(field, &unchanged, arena, ret_error);
}

bool object_rules_check(const struct object_kind *kind, void *object, struct arena *arena,
                        struct object_error *ret_error)
{
    static const struct object_field any_name = {.name = "name", .max = RULES_NAME_MAX};
    const char *name = *object_value_name(object);

    if (!name[0])
        return INVALID(ret_error, "the %s needs a name", kind->title);
    if (name[0] == ' ' || name[0] == '{' || name[strlen(name) - 1] == ' ')
        return INVALID(ret_error,
                       "a name cannot begin with a space or \"{\", or end with a space");
    if (!object_kind_field(kind, SPAN("name")) &&
        !rules_check_field(&any_name, object, arena, ret_error))
        return false;
    for (size_t i = 0; i < kind->field_count; i++)
        if (!rules_check_field(&kind->fields[i], object, arena, ret_error))
            return false;
    return true;
}
