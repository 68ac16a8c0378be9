/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/http/rest_echo.h"

#include <strings.h>

#include "base/util/macros.h"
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

void rest_echo_convert(const struct rpc_method *method, json_t *body,
                       struct rest_echo *ret_echo)
{
    static const struct {
        const char *type;
        void (*convert)(json_t *reply);
        const char *reader, *reader_key;
    } types[] = {
        {"Room", echo_convert_room, "/presenced.admin.v1.RoomService/Get", "room"},
        {"Team", NULL, "/presenced.admin.v1.TeamService/List", "search"},
        {"Group", .convert = echo_convert_group},
        {"Setting", .convert = echo_convert_setting},
    };
    json_t *key = json_object_get(body, method->in->fields[0].name);

    if (!key || !json_object_get(body, "version"))
        return;
    for (size_t i = 0; i < COUNT_OF(types); i++) {
        if (strcmp(method->out->short_name, types[i].type) != 0)
            continue;
        if (types[i].reader)
            *ret_echo = (struct rest_echo){
                types[i].reader, json_pack("{sO}", types[i].reader_key, key), json_copy(body)};
        if (types[i].convert)
            types[i].convert(body);
    }
    for (void *at = json_object_iter(body); at;) {
        const char *name = json_object_iter_key(at);
        at = json_object_iter_next(body, at);
        if (!rpc_json_input_field(method->in, span_text(name)) &&
            rpc_json_input_field(method->out, span_text(name)))
            (void)json_object_del(body, name);
    }
}

/* The room that the reply is, or the team that it lists; NULL if the team is missing. */
static const json_t *echo_stored(const struct rest_echo *echo, const json_t *reply)
{
    const json_t *team = json_object_get(echo->body, "team");
    const json_t *teams = json_object_get(reply, "teams");

    for (size_t i = 0; team && i < json_array_size(teams); i++)
        if (json_equal(json_object_get(json_array_get(teams, i), "team"), team))
            return json_array_get(teams, i);
    return team ? NULL : reply;
}

const char *rest_echo_edited_field(const struct rest_echo *echo, const json_t *reply)
{
    static const char *const names[] = {
        "name",        "description", "isPersistent", "isHidden", "isMembersOnly",
        "isModerated", "members",     "teams",        "archive",  "role"};
    const json_t *stored = echo_stored(echo, reply);
    const json_t *version = json_object_get(echo->body, "version");
    const bool is_from_list =
        json_string_length(version) == 1 && *json_string_value(version) == '0';

    if (!is_from_list && json_object_get(echo->body, "room") && json_is_string(version) &&
        !json_equal(version, json_object_get(stored, "version")))
        return NULL; /* the method refuses a stale version */
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        const json_t *sent = json_object_get(echo->body, names[i]);
        const json_t *now = json_object_get(stored, names[i]);
        const bool is_partial =
            strcmp(names[i], "members") == 0 &&
            (json_array_size(sent) == 0 ||
             json_string_length(json_object_get(echo->body, "nextPageToken")));
        if (sent && now && !is_partial && !json_equal(sent, now))
            return names[i];
    }
    return NULL;
}

void rest_echo_done(struct rest_echo *echo)
{
    json_decref(echo->request);
    json_decref(echo->body);
}

bool rest_echo_is_address_of(const ProtobufCFieldDescriptor *field, const json_t *value,
                             struct span name)
{
    const char *address = json_string_value(value);

    return address && strcmp(field->name, "room") == 0 &&
           strncasecmp(address, name.ptr, name.size) == 0 &&
           (address[name.size] == '@' || address[name.size] == '\0');
}
