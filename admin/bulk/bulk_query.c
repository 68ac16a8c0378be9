/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/bulk/bulk_query.h"

#include <ctype.h>

#include "proto/rpc/object/kinds_directory.h"

static bool query_is_flag(const char *field)
{
    return protobuf_c_message_descriptor_get_field_by_name(kinds_directory_user.type, field)
               ->type == PROTOBUF_C_TYPE_BOOL;
}

bool bulk_query_check(Admin__UserCondition *const *where, size_t count,
                      struct object_error *ret_error)
{
    if (count > BULK_QUERY_CONDITIONS_MAX)
        return object_value_fail(ret_error, RPC_STATUS_INVALID_ARGUMENT, NULL,
                                 "a query has at most %d conditions",
                                 BULK_QUERY_CONDITIONS_MAX);
    for (size_t i = 0; i < count; i++) {
        const struct object_field *field =
            object_kind_field(&kinds_directory_user, span_text(where[i]->field));
        if (!field || (field->flags & (OBJECT_SECRET | OBJECT_PASSWORD)))
            return object_value_fail(ret_error, RPC_STATUS_INVALID_ARGUMENT,
                                     "presencectl user show USER --entry lists the fields",
                                     "users cannot be selected by \"%.64s\"", where[i]->field);
        if (strlen(where[i]->pattern) > BULK_QUERY_PATTERN_MAX)
            return object_value_fail(ret_error, RPC_STATUS_INVALID_ARGUMENT, NULL,
                                     "a pattern has at most %d bytes", BULK_QUERY_PATTERN_MAX);
        if (query_is_flag(field->name) &&
            object_value_boolean(span_text(where[i]->pattern)) < 0)
            return object_value_fail(ret_error, RPC_STATUS_INVALID_ARGUMENT, NULL,
                                     "%s is true or false", field->name);
    }
    return true;
}

/* Only '*' is special; fnmatch() would also interpret the '[' and '\' of names. */
static bool query_matches_text(const char *pattern, const char *text)
{
    const char *after_star = NULL, *retry = NULL;
    while (*text) {
        if (*pattern == '*') {
            after_star = ++pattern;
            retry = text;
        } else if (tolower((uint8_t)*pattern) == tolower((uint8_t)*text)) {
            pattern++;
            text++;
        } else if (after_star) {
            pattern = after_star;
            text = ++retry;
        } else {
            return false;
        }
    }
    return pattern[strspn(pattern, "*")] == '\0';
}

bool bulk_query_matches(Admin__UserCondition *const *where, size_t count,
                        const Admin__EndUser *user, struct arena *arena)
{
    for (size_t i = 0; i < count; i++) {
        const char *value = object_value_text(user, where[i]->field, 0, arena);
        const bool holds = query_is_flag(where[i]->field)
                               ? object_value_boolean(span_text(value)) ==
                                     object_value_boolean(span_text(where[i]->pattern))
                               : query_matches_text(where[i]->pattern, value);
        if (holds == (bool)where[i]->negate)
            return false;
    }
    return true;
}
