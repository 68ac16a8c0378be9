/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/import/import_room_config.h"

#include "base/util/utf8.h"
#include "node/xmpp/muc/muc_iq_owner.h"
#include "proto/rpc/object/object_value.h"
#include "proto/rpc/rpc_message.h"
#include "proto/xml/xml_document.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/xmpp_ns.h"

/* What the form says about entering the room. */
struct config_access {
    unsigned fields; /* enum muc_config_field */
    bool is_protected, is_unprotected;
    bool has_unknown_password, has_unknown_moderation;
    bool has_short_names;
};

/* Older releases' names of XEP-0045's fields, and the values that differ. Source: the rows of
 * tc_rooms in github.com/Brightscout/mattermost-etl. */
static const struct config_short_name {
    const char *name, *field;
    const char *values[3][2];
} config_short_names[] = {
    {"members-only", "muc#roomconfig_membersonly", {{0}}},
    {"password", "muc#roomconfig_passwordprotectedroom", {{0}}},
    {"secret", "muc#roomconfig_roomsecret", {{0}}},
    {"moderated-room", "muc#roomconfig_moderatedroom", {{0}}},
    {"anonymous", "muc#roomconfig_whois", {{"0", "anyone"}, {"1", "moderators"}}},
    {"subject-acl",
     "muc#roomconfig_changesubject",
     {{"moderator", "0"}, {"participant", "1"}, {"visitor", "1"}}},
    {"invite-role",
     "muc#roomconfig_allowinvites",
     {{"moderator", "0"}, {"participant", "1"}, {"visitor", "1"}}},
};

/* A copy of the field, as XEP-0045 has it. */
static struct xml_node *config_standard_field(struct arena *arena, const struct xml_node *field,
                                              struct config_access *access)
{
    for (size_t i = 0; i < COUNT_OF(config_short_names); i++) {
        const struct config_short_name *known = &config_short_names[i];
        if (!span_is(xml_node_attr(field, "var"), known->name))
            continue;
        struct span value = dataform_value(field, arena);
        for (size_t k = 0; k < COUNT_OF(known->values) && known->values[k][0]; k++)
            if (span_is(value, known->values[k][0]))
                value = span_text(known->values[k][1]);
        struct xml_node *standard = xml_node_new(arena, "field", XMPP_NS_DATA);
        xml_node_set(arena, standard, "var", span_text(known->field));
        (void)xml_node_add_leaf(arena, standard, "value", value);
        access->has_short_names = true;
        return standard;
    }
    return xml_node_copy(arena, field);
}

static const struct xml_node *config_find_form(const struct xml_node *n)
{
    while (n && !xml_node_is(n, "x", XMPP_NS_DATA))
        n = dataform_find(n) ? dataform_find(n) : xml_node_child(n, NULL, NULL);
    return n;
}

static void config_take_field(struct import_migration *m, const struct xml_node *field,
                              Store__RoomConfig *config, struct config_access *access)
{
    struct arena *arena = m->in.arena;
    const char *name = arena_text(arena, xml_node_attr(field, "var"));
    const struct span value = dataform_value(field, arena);
    struct xml_node *form = xml_node_new(arena, "x", XMPP_NS_DATA);
    struct muc_config given;
    bool is_true = true;

    if (!name || value.size == 0 || strcmp(name, "FORM_TYPE") == 0 ||
        strcmp(name, "persistent") == 0)
        return;
    xml_node_add(form, config_standard_field(arena, field, access));
    if (muc_config_parse(form, arena, &given) == 0 && given.fields) {
        muc_iq_owner_take(arena, &given, config);
        access->fields |= given.fields;
        access->is_protected |= given.is_protected;
        access->is_unprotected |=
            (given.fields & MUC_CONFIG_HAS_IS_PROTECTED) && !given.is_protected;
        return;
    }
    (void)dataform_bool(value, &is_true);
    access->has_unknown_password |=
        is_true && (strcasestr(name, "password") || strcasestr(name, "secret"));
    access->has_unknown_moderation |= is_true && strcasestr(name, "moderated");
    config->is_private_off |= strcasestr(name, "allowpm") != NULL;
    import_migration_warn(m, "the room option %.*s, or its value, is not supported",
                          SPAN_ARG(utf8_cut(span_text(name), 100)));
}

Store__RoomConfig *import_room_config_read(struct import_migration *m, const char *xml,
                                           bool *ret_is_guess)
{
    Store__RoomConfig *config = arena_zeroed(m->in.arena, sizeof(*config));
    struct config_access access = {0};
    struct xml_node *root = NULL;
    const char *error = NULL;

    if (xml[0] && xml_document_parse(span_text(xml), m->in.arena, &root, &error) < 0) {
        import_migration_refuse(m, "the configuration is not well-formed XML");
        return NULL;
    }
    const struct xml_node *form = config_find_form(root);
    store__room_config__init(config);
    config->is_hidden = true;
    for (const struct xml_node *field = form ? xml_node_child(form, "field", NULL) : NULL;
         field; field = xml_node_next(field, "field", NULL))
        config_take_field(m, field, config, &access);
    if (access.is_unprotected)
        config->password = import_output_text(&m->in, SPAN_NONE);
    const bool lacks_password = (access.is_protected || access.has_unknown_password) &&
                                !access.is_unprotected && !config->password[0];
    *ret_is_guess = lacks_password || !(access.fields & MUC_CONFIG_HAS_IS_MEMBERS_ONLY);
    if (!(access.fields & MUC_CONFIG_HAS_IS_MEMBERS_ONLY)) {
        config->is_members_only = true;
        import_migration_warn(m,
                              "the configuration does not say who may enter, so only members "
                              "may");
    } else if (lacks_password && !config->is_members_only) {
        config->is_members_only = true;
        import_migration_warn(m, "the password cannot be read, so only members may enter");
    }
    config->is_moderated |= access.has_unknown_moderation;
    if (access.has_short_names && !(access.fields & MUC_CONFIG_HAS_IS_PUBLIC))
        config->is_hidden = config->is_members_only; /* that form has no field for it */
    config->is_persistent = true;
    config->is_passing = false; /* the former server showed history without logging too */
    return config;
}

/* ---- Later runs ------------------------------------------------------------------------- */

/* Fields of RoomConfig with XEP-0045's names. The positions are stored, so only append. */
static const char *const config_options[IMPORT_ROOM_CONFIG_OPTIONS][2] = {
    {"name", "roomname"},
    {"description", "roomdesc"},
    {"lang", "lang"},
    {"password", "roomsecret"},
    {"is_hidden", "publicroom"},
    {"is_members_only", "membersonly"},
    {"is_moderated", "moderatedroom"},
    {"is_open", "whois"},
    {"is_subject_free", "changesubject"},
    {"is_invite_free", "allowinvites"},
    {"private_role", "allowpm"},
    {"is_private_off", "allowpm"},
    {"occupants_max", "maxusers"},
    {"hidden_roles", "presencebroadcast"},
    {"large_above", "presencebroadcast"},
};

static uint64_t config_digest(const Store__RoomConfig *config, size_t option,
                              struct arena *arena)
{
    return read_source_digest(
        span_text(object_value_text(config, config_options[option][0], 0, arena)));
}

void import_room_config_note(const Store__RoomConfig *config, Store__SourceRow *row,
                             struct arena *arena)
{
    for (row->n_values = 0; row->n_values < IMPORT_ROOM_CONFIG_OPTIONS; row->n_values++)
        row->values[row->n_values] = config_digest(config, row->n_values, arena);
}

Store__RoomConfig *import_room_config_merge(struct import_migration *m, Store__SourceRow *known,
                                            const Store__RoomConfig *source,
                                            const Store__RoomConfig *here, bool is_guess)
{
    struct arena *arena = m->in.arena;
    Store__RoomConfig *merged = RPC_MESSAGE_NEW(arena, store__room_config);
    bool is_changed = false;

    merged->is_persistent = here->is_persistent;
    merged->is_passing = here->is_passing;
    known->n_values = IMPORT_ROOM_CONFIG_OPTIONS;
    for (size_t i = 0; i < IMPORT_ROOM_CONFIG_OPTIONS; i++) {
        const char *field = config_options[i][0];
        const enum read_source_verdict verdict = read_source_compare(
            known->values[i], config_digest(source, i, arena), config_digest(here, i, arena));
        const bool is_given = !is_guess || strcmp(field, "is_members_only") == 0;
        const bool is_taken = verdict == READ_SOURCE_TAKE && is_given;
        if (is_given)
            known->values[i] = config_digest(source, i, arena);
        if (verdict != READ_SOURCE_SAME && !is_taken)
            import_migration_warn(m, "the option %s differs; it stays as it is here",
                                  config_options[i][1]);
        object_value_copy(merged, is_taken ? source : here, field);
        if (object_value_field(merged, field)->type == PROTOBUF_C_TYPE_STRING) {
            char **text = object_value_at(merged, field);
            *text = arena_text(arena, span_text(*text)); /* it must outlast `here` */
        }
        is_changed |= is_taken;
    }
    return is_changed ? merged : NULL;
}
