/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/room_options.h"

#include "base/util/cleanup.h"
#include "proto/rpc/object/object_rules.h"
#include "proto/rpc/rpc_message.h"
#include "proto/xml/xml_builder.h"
#include "proto/xml/xml_document.h"
#include "replication/read/read_room.h"

enum { OPTIONS_TEXT_MAX = 1023 }; /* as in a client's form */

/* The options that are one field of RoomConfig. */
static const struct options_field {
    const char *name, *stored;
    bool is_inverted;
} options_fields[] = {
    {.name = "name", .stored = "name"},
    {.name = "description", .stored = "description"},
    {.name = "language", .stored = "lang"},
    {.name = "password", .stored = "password"},
    {.name = "persistent", .stored = "is_persistent"},
    {.name = "listed", .stored = "is_hidden", .is_inverted = true},
    {.name = "members_only", .stored = "is_members_only"},
    {.name = "moderated", .stored = "is_moderated"},
    {.name = "non_anonymous", .stored = "is_open"},
    {.name = "archived", .stored = "is_passing", .is_inverted = true},
    {.name = "change_subject", .stored = "is_subject_free"},
    {.name = "allow_invites", .stored = "is_invite_free"},
    {.name = "max_occupants", .stored = "occupants_max"},
    {.name = "large_above", .stored = "large_above"},
    {.name = "limit_mentions", .stored = "limits_mentions"},
};
enum { OPTIONS_FIELDS = COUNT_OF(options_fields) };

static void options_copy(void *to, const char *to_field, const void *from, const char *field,
                         bool is_inverted, struct arena *arena)
{
    struct object_error error;
    const char *text = object_value_text(from, field, 0, arena);

    if (is_inverted)
        text = object_value_is_empty(from, field) ? "true" : "false";
    (void)object_value_parse(to, to_field, span_text(text), arena, &error);
}

ProtobufCBinaryData room_options_element(const char *name, const char *text,
                                         struct arena *arena)
{
    CLEANUP(xml_builder_done) struct xml_builder xml = {0};

    xml_builder_leaf(&xml, name, text);
    const struct span bytes = xml_builder_finish(&xml);
    return (ProtobufCBinaryData){bytes.size, (uint8_t *)arena_text(arena, bytes)};
}

static char *options_subject(const Store__RoomSubject *stored, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf xml = {0};
    struct xml_node *message = NULL;
    const char *why = NULL;

    strbuf_add_text(&xml, "<message>");
    if (stored && stored->body.len)
        strbuf_add(&xml, span_of(stored->body.data, stored->body.len));
    strbuf_add_text(&xml, "</message>");
    const struct xml_node *subject =
        xml_document_parse(strbuf_span(&xml), arena, &message, &why) == 0
            ? xml_node_child(message, "subject", NULL)
            : NULL;
    const struct span text = subject ? xml_node_text(subject, arena) : SPAN_NONE;
    return arena_text(arena, text.size ? text : SPAN(""));
}

static const char *const options_roles[] = {"none", "visitor", "participant", "moderator"};
enum { OPTIONS_ROLES = COUNT_OF(options_roles), OPTIONS_ALL_HIDDEN = (1 << OPTIONS_ROLES) - 2 };

static char *options_broadcast(uint32_t hidden, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};

    for (unsigned role = OPTIONS_ROLES - 1; role > 0; role--)
        if (!(hidden >> role & 1))
            strbuf_printf(&text, "%s%s", text.size ? "," : "", options_roles[role]);
    return arena_text(arena, text.size ? strbuf_span(&text) : span_text(options_roles[0]));
}

static bool options_take_broadcast(const char *text, uint32_t *ret_hidden)
{
    *ret_hidden = OPTIONS_ALL_HIDDEN;
    do {
        const size_t size = strcspn(text, ", ");
        unsigned role = 0;
        while (role < OPTIONS_ROLES && !span_is(span_of(text, size), options_roles[role]))
            role++;
        if (role == OPTIONS_ROLES)
            return false;
        *ret_hidden &= ~(1U << role);
        text += size + strspn(text + size, ", ");
    } while (*text);
    return true;
}

Admin__RoomOptions *room_options_of(const Store__RoomRow *row, struct arena *arena)
{
    Admin__RoomOptions *options = RPC_MESSAGE_NEW(arena, admin__room_options);

    for (const struct options_field *f = options_fields; f < options_fields + OPTIONS_FIELDS;
         f++)
        if (strcmp(f->name, "password") != 0)
            options_copy(options, f->name, row->config, f->stored, f->is_inverted, arena);
    options->private_messages =
        arena_text(arena, span_text(read_room_private_messages(row->config)));
    options->presence_broadcast = options_broadcast(row->config->hidden_roles, arena);
    options->subject = options_subject(row->subject, arena);
    return options;
}

static bool options_take_field(const Admin__RoomOptions *options, const char *name,
                               struct arena *arena, Store__RoomChange *change,
                               struct object_error *ret_error)
{
    const bool is_subject = strcmp(name, "subject") == 0;
    const bool has_lines = is_subject || strcmp(name, "description") == 0;
    const struct object_field rules = {
        .name = name, .flags = has_lines ? OBJECT_FILE : 0, .max = OPTIONS_TEXT_MAX};

    if (!object_value_field(options, name))
        return object_value_fail(ret_error, RPC_STATUS_INVALID_ARGUMENT, NULL,
                                 "a room has no option \"%.64s\"", name);
    const char *text = object_value_text(options, name, 0, arena);
    if (text[0] && !object_rules_check_text(&rules, text, arena, ret_error))
        return false;
    if (is_subject) {
        change->subject = RPC_MESSAGE_NEW(arena, store__room_new_subject);
        change->subject->body = room_options_element("subject", text, arena);
        change->subject->kind = ROOM_OPTIONS_KIND_GROUPCHAT;
    }
    for (const struct options_field *f = options_fields; f < options_fields + OPTIONS_FIELDS;
         f++)
        if (strcmp(f->name, name) == 0)
            options_copy(change->config, f->stored, options, name, f->is_inverted, arena);
    if (strcmp(name, "presence_broadcast") == 0 &&
        !options_take_broadcast(text, &change->config->hidden_roles))
        return object_value_fail(ret_error, RPC_STATUS_INVALID_ARGUMENT, NULL,
                                 "presence_broadcast must be none, or a list of moderator, "
                                 "participant and visitor");
    return strcmp(name, "private_messages") != 0 ||
           read_room_parse_private_messages(text, change->config) ||
           object_value_fail(
               ret_error, RPC_STATUS_INVALID_ARGUMENT, NULL,
               "private_messages must be anyone, participants, moderators or none");
}

bool room_options_take(const Admin__RoomOptions *options, char *const *fields, size_t count,
                       struct arena *arena, Store__RoomChange *change,
                       struct object_error *ret_error)
{
    const ProtobufCMessageDescriptor *type = &admin__room_options__descriptor;

    if (!options)
        options = rpc_message_new(arena, type);
    /* Roles without a size hold at any size. */
    bool has_roles = count == 0 && options->presence_broadcast[0];
    for (size_t i = 0; i < count; i++)
        has_roles = has_roles || strcmp(fields[i], "presence_broadcast") == 0;
    if (has_roles)
        change->config->large_above = 0;
    for (size_t i = 0; i < (count ? count : type->n_fields); i++) {
        const char *name = count ? fields[i] : type->fields[i].name;
        if ((count || !object_value_is_empty(options, name)) &&
            !options_take_field(options, name, arena, change, ret_error))
            return false;
    }
    return true;
}

const char *room_options_unclear(const Admin__RoomOptions *given, Store__RoomConfig *config,
                                 struct arena *arena)
{
    const ProtobufCMessageDescriptor *type = given->base.descriptor;
    Store__RoomRow row = STORE__ROOM_ROW__INIT;

    row.config = config;
    const Admin__RoomOptions *stored = room_options_of(&row, arena);
    for (unsigned i = 0; i < type->n_fields; i++) {
        const char *name = type->fields[i].name;
        if (type->fields[i].type == PROTOBUF_C_TYPE_BOOL && strcmp(name, "persistent") != 0 &&
            !object_value_equal(given, stored, name))
            return name;
    }
    return NULL;
}
