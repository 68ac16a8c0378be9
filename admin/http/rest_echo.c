/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/http/rest_echo.h"

#include <strings.h>

#include "admin/http/rest_warning.h"
#include "base/util/cleanup.h"
#include "proto/rpc/rpc_json_input.h"

/* A reply has no password, so its empty one must not remove the room's. */
static void echo_convert_room(json_t *room)
{
    json_t *options = json_object_get(room, "options");

    if (json_is_true(json_object_get(room, "hasPassword")) &&
        json_string_length(json_object_get(options, "password")) == 0)
        (void)json_object_del(options, "password");
}

static void echo_convert_group(json_t *group)
{
    json_t *nodes = json_object_get(group, "nodes");
    const json_t *is_ha = json_object_get(group, "isHa");

    for (size_t i = 0; i < json_array_size(nodes); i++) {
        json_t *name = json_object_get(json_array_get(nodes, i), "name");
        if (name)
            (void)json_array_set(nodes, i, name);
    }
    if (json_is_boolean(is_ha) && !json_object_get(group, "ha")) {
        (void)json_object_set_new(group, "ha", json_string(json_is_true(is_ha) ? "ON" : "OFF"));
        (void)json_object_del(group, "isHa");
    }
}

/* A setting that has its default keeps following the default. */
static void echo_convert_setting(json_t *setting)
{
    if (json_is_false(json_object_get(setting, "isSet")) &&
        json_equal(json_object_get(setting, "value"), json_object_get(setting, "standard")))
        (void)json_object_set_new(setting, "value", json_string(""));
}

void rest_echo_convert(const struct rpc_method *method, json_t *body, struct strbuf *warning)
{
    static const struct {
        const char *type;
        void (*convert)(json_t *reply);
    } types[] = {{"Room", echo_convert_room},
                 {"Group", echo_convert_group},
                 {"Setting", echo_convert_setting}};
    CLEANUP(strbuf_done) struct strbuf ignored = {0};

    if (!json_object_get(body, method->in->fields[0].name) || !json_object_get(body, "version"))
        return;
    for (size_t i = 0; i < COUNT_OF(types); i++)
        if (strcmp(method->out->short_name, types[i].type) == 0)
            types[i].convert(body);
    for (void *at = json_object_iter(body); at;) {
        const char *key = json_object_iter_key(at);
        at = json_object_iter_next(body, at);
        if (rpc_json_input_field(method->in, span_text(key)) ||
            !rpc_json_input_field(method->out, span_text(key)))
            continue;
        strbuf_printf(&ignored, "%s%s", ignored.size ? ", " : "", key);
        (void)json_object_del(body, key);
    }
    if (ignored.size > 0)
        rest_warning_add(warning, "these fields are read-only and ignored:", ignored.data);
}

bool rest_echo_is_address_of(const ProtobufCFieldDescriptor *field, const json_t *value,
                             struct span name)
{
    const char *address = json_string_value(value);

    return address && strcmp(field->name, "room") == 0 &&
           strncasecmp(address, name.ptr, name.size) == 0 &&
           (address[name.size] == '@' || address[name.size] == '\0');
}
