/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/http/rest_warning.h"

#include <string.h>

#include "base/util/macros.h"
#include "proto/rpc/rpc_json_input.h"

void rest_warning_add(struct strbuf *warning, const char *subject, const char *text)
{
    strbuf_printf(warning, "%s%s %s", warning->size ? "; " : "", subject, text);
}

static void rest_warning_find_nulls(struct strbuf *warning,
                                    const ProtobufCMessageDescriptor *type, json_t *request,
                                    const char *name)
{
    const ProtobufCFieldDescriptor *outer = rpc_json_input_field(type, span_text(name));
    json_t *object = json_object_get(request, name);
    for (void *at = json_object_iter(object); at; at = json_object_iter_next(object, at)) {
        const char *key = json_object_iter_key(at);
        if (json_is_null(json_object_iter_value(at)) &&
            rpc_json_input_field(outer->descriptor, span_text(key))->type ==
                PROTOBUF_C_TYPE_BOOL)
            rest_warning_add(warning, key, "is null, which counts as false");
    }
}

void rest_warning_find(struct strbuf *warning, const struct rpc_method *method, json_t *request)
{
    static const struct {
        const char *method, *field, *proto_name;
        bool is_filter; /* warns of false, and not of absence */
        const char *text;
    } rules[] = {
        {".UserService/SetDisabled", "isDisabled", "is_disabled", false,
         "is missing, so the user is enabled"},
        {".UserService/List", "isDisabled", "is_disabled", true,
         "is false, which lists all users; try state=active"},
        {".SettingService/Set", "value", "value", false,
         "is missing, so the default is restored"},
    };
    for (size_t i = 0; i < COUNT_OF(rules); i++) {
        if (strcmp(strrchr(method->path, '.'), rules[i].method) != 0)
            continue;
        const json_t *value = json_object_get(request, rules[i].field);
        value = value ? value : json_object_get(request, rules[i].proto_name);
        const char *text = json_string_value(value);
        if (rules[i].is_filter ? text && strcmp(text, "false") == 0
                               : !value || json_is_null(value))
            rest_warning_add(warning, rules[i].field, rules[i].text);
    }
    rest_warning_find_nulls(warning, method->in, request, "object");
    rest_warning_find_nulls(warning, method->in, request, "options");
}

bool rest_warning_put(const struct strbuf *warning, json_t *reply)
{
    const bool is_notice = !json_object_get(reply, "warning");
    const char *key = is_notice ? "notice" : "warning", *prefix = is_notice ? "warning: " : "";
    const char *former = json_string_value(json_object_get(reply, key));
    if (!former)
        return false;
    const char *separator = former[0] ? "\n" : "";
    if (former[0] && span_has_prefix(span_text(former), span_text(prefix))) {
        former += strlen(prefix);
        separator = "; ";
    }
    (void)json_object_set_new(
        reply, key, json_sprintf("%s%s%s%s", prefix, warning->data, separator, former));
    return true;
}
