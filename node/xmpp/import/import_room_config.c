/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/import/import_room_config.h"

#include "base/util/utf8.h"
#include "node/xmpp/muc/muc_iq_owner.h"
#include "proto/xml/xml_document.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/xmpp_ns.h"

/* What the form says about entering the room. */
struct config_access {
    unsigned fields; /* enum muc_config_field */
    bool is_protected, is_unprotected;
    bool has_unknown_password;
};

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
    xml_node_add(form, xml_node_copy(arena, field));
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
    import_migration_warn(m, "the room option %.*s, or its value, is not supported",
                          SPAN_ARG(utf8_cut(span_text(name), 100)));
}

Store__RoomConfig *import_room_config_read(struct import_migration *m, const char *xml)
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
    if (!(access.fields & MUC_CONFIG_HAS_IS_MEMBERS_ONLY)) {
        config->is_members_only = true;
        import_migration_warn(m,
                              "the configuration does not say who may enter, so only members "
                              "may");
    } else if ((access.is_protected || access.has_unknown_password) && !access.is_unprotected &&
               !config->password[0] && !config->is_members_only) {
        config->is_members_only = true;
        import_migration_warn(m, "the password cannot be read, so only members may enter");
    }
    config->is_persistent = true;
    config->is_passing = false; /* the former server showed history without logging too */
    return config;
}
