/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/directory_address.h"

#include <stdio.h>

#include "base/util/cleanup.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/core/services_module.h"
#include "cluster/services/directory/directory_domain.h"
#include "cluster/services/directory/directory_name.h"
#include "cluster/services/directory/phone_credential.h"
#include "proto/auth/address.h"
#include "proto/rpc/object/kinds_ldap.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/user/apply_address.h"
#include "replication/read/read.h"
#include "replication/read/read_device_password.h"

/* ---- Deriving --------------------------------------------------------------------------- */

bool directory_address_uses_uri(const struct statedb_view *view)
{
    struct cluster_settings settings;
    cluster_settings_get(&settings, view);
    return settings.im_address_scheme == CLUSTER_SETTINGS_SCHEME_DIRECTORY_URI;
}

const char *directory_address_derive(const struct statedb_view *view,
                                     const Admin__EndUser *user, bool is_uri,
                                     const char *domain, struct arena *arena)
{
    if (is_uri && user->directory_uri[0])
        return directory_user_fold_address(span_text(user->directory_uri), arena);
    const char *id = directory_user_fold_id(span_text(user->name), arena);
    if (!domain)
        domain = directory_domain_default(view, arena);
    if (!id || !domain)
        return NULL;
    return arena_printf(arena, "%s@%s", id, domain);
}

/* Whether a name is the address, however it is spelled. */
static bool rename_spells(const char *name, const char *address, struct arena *arena)
{
    const char *folded = directory_user_fold_address(span_text(name), arena);
    return folded && strcmp(folded, address) == 0;
}

static bool rename_is_local_part(const char *id, const char *address, struct arena *arena)
{
    const char *folded = directory_user_fold_id(span_text(id), arena);
    return folded && span_is(directory_user_local_part(span_text(address)), folded);
}

bool directory_address_is_derived(const Admin__EndUser *user, const char *address,
                                  struct arena *arena)
{
    return rename_is_local_part(user->name, address, arena) ||
           rename_spells(user->directory_uri, address, arena);
}

/* Prepares an address that an administrator gave or a scheme derived. */
static bool rename_set_address(struct object_edit *edit, const char *text)
{
    Admin__EndUser *user = edit->object;
    char hint[sizeof(edit->error.hint)];
    struct address address;

    if (address_parse_in(span_text(text), edit->arena, &address) < 0 ||
        span_is_none(address.local) || !address_is_bare(&address) ||
        !address_is_assigned(address.local))
        return object_value_fail(&edit->error, RPC_STATUS_INVALID_ARGUMENT, NULL,
                                 "\"%.200s\" is not a valid IM address", text);
    user->address = arena_text(edit->arena, address_bare(&address));
    if (directory_domain_is_served(edit->view, address.domain))
        return true;
    (void)snprintf(hint, sizeof(hint), "presencectl domain add %.*s",
                   SPAN_ARG(span_first(address.domain, 150)));
    return object_value_fail(&edit->error, RPC_STATUS_FAILED_PRECONDITION, hint,
                             "the cluster does not serve the domain of %.200s", user->address);
}

/* ---- Renaming --------------------------------------------------------------------------- */

static bool rename_is_allowed(struct object_edit *edit)
{
    const Admin__EndUser *user = edit->object, *former = edit->former;
    const Admin__LdapDirectory *directory = NULL;
    struct read_address_periods periods;

    (void)read_address_own(edit->view, span_text(former->address), edit->arena, &periods);
    if (periods.count > APPLY_ADDRESS_RENAMES_MAX)
        return object_value_fail(&edit->error, RPC_STATUS_RESOURCE_EXHAUSTED, NULL,
                                 "%.200s has been renamed %d times, which is the limit",
                                 former->address, APPLY_ADDRESS_RENAMES_MAX);
    if (user->ldap_directory[0] && !user->ldap_missing &&
        !directory_address_is_derived(user, user->address, edit->arena) &&
        OBJECT_READ(edit->view, kinds_ldap_directory, span_text(user->ldap_directory),
                    edit->arena, &directory) == 1 &&
        directory->follow_renames)
        return object_value_fail(&edit->error, RPC_STATUS_FAILED_PRECONDITION,
                                 "rename the user in the directory, then sync",
                                 "the address of %.150s follows the LDAP directory %.128s",
                                 former->address, directory->name);
    return true;
}

/* The ID that the user would get by default with the new address. */
static char *rename_new_id(struct object_edit *edit)
{
    const Admin__EndUser *user = edit->object;
    const struct span local = directory_user_local_part(span_text(user->address));
    const bool is_free = directory_name_is_free_for(edit, local);

    return is_free && span_index(local, '\\') == local.size ? arena_text(edit->arena, local)
                                                            : user->address;
}

/* Changes the other names that spell the former address, unless the edit sets them. A user who
 * gets the directory URI as address keeps them: that is a change of scheme, not of name. */
static void rename_follow_names(struct object_edit *edit, struct strbuf *notice)
{
    static const char *const fields[] = {"mail", "directory_uri", "user_principal_name"};
    Admin__EndUser *user = edit->object;
    const Admin__EndUser *former = edit->former;
    struct arena *arena = edit->arena;

    if (user->ldap_directory[0] || user->scim_source[0] ||
        rename_spells(user->directory_uri, user->address, arena))
        return;
    const bool is_id_kept = rename_is_local_part(user->name, user->address, arena);
    if (!is_id_kept && strcmp(user->name, former->name) == 0 &&
        (rename_is_local_part(user->name, former->address, arena) ||
         rename_spells(user->name, former->address, arena))) {
        user->name = rename_new_id(edit);
        strbuf_printf(
            notice, "; %s",
            OBJECT_EDIT_EFFECT(edit, NOTE, NULL, "the user ID is now %s", user->name));
    }
    if (is_id_kept && span_is(address_domain_of(span_text(user->address)),
                              directory_domain_default(edit->view, arena)))
        return; /* the scheme user-id */
    for (size_t i = 0; i < COUNT_OF(fields); i++) {
        char **value = object_value_at(user, fields[i]);
        if (!object_value_equal(former, user, fields[i]) ||
            !rename_spells(*value, former->address, arena))
            continue;
        *value = user->address;
        strbuf_printf(notice, "; %s has changed too", fields[i]);
        (void)OBJECT_EDIT_EFFECT(edit, NOTE, NULL,
                                 "the other addresses that were the same have changed too");
    }
}

static bool rename_ends_softphones(const struct object_edit *edit)
{
    const Admin__EndUser *former = edit->former;
    Store__DevicePasswords *list = NULL;

    (void)read_device_password_load(edit->view, span_text(former->address), edit->arena, &list);
    for (size_t i = 0; i < list->n_items; i++)
        if (list->items[i]->sip_digests[0])
            return true;
    return false;
}

static bool rename_stage(struct object_edit *edit)
{
    CLEANUP(strbuf_done) struct strbuf text = {0}, notice = {0};
    Admin__EndUser *user = edit->object;
    const Admin__EndUser *former = edit->former;

    strbuf_add_text(&text, user->address);
    if (user->address[0] && !strchr(user->address, '@'))
        strbuf_printf(&text, "@%.*s", SPAN_ARG(address_domain_of(span_text(former->address))));
    if (!rename_set_address(edit, strbuf_span(&text).ptr))
        return false;
    if (strcmp(user->address, former->address) == 0)
        return true;
    if (!rename_is_allowed(edit))
        return false;
    if (edit->is_undo)
        return true;
    strbuf_add_text(&notice, OBJECT_EDIT_EFFECT(edit, NOTE, NULL, "%s is now %s",
                                                former->address, user->address));
    rename_follow_names(edit, &notice);
    if (!phone_credential_rename(user, former->address, edit->arena))
        strbuf_printf(&notice, "; %s",
                      OBJECT_EDIT_EFFECT(edit, NOTE, NULL, "set the SIP password again"));
    if (rename_ends_softphones(edit))
        strbuf_printf(&notice, "; %s",
                      OBJECT_EDIT_EFFECT(edit, NOTE, NULL,
                                         "the device passwords of softphones have ended"));
    edit->notice = arena_text(edit->arena, strbuf_span(&notice));
    return true;
}

bool directory_address_stage(struct object_edit *edit)
{
    const Admin__EndUser *user = edit->object, *former = edit->former;

    if (former)
        return strcmp(user->address, former->address) == 0 || rename_stage(edit);
    if (user->address[0])
        return rename_set_address(edit, user->address);
    const char *address = directory_address_derive(
        edit->view, user, directory_address_uses_uri(edit->view), NULL, edit->arena);
    if (!rename_set_address(edit, address ? address : user->directory_uri))
        return false;
    /* A sync has no field `address`, and its IDs are those of the directory. */
    if (strstr(user->address, "\\40") && !edit->is_sync) {
        edit->warning = OBJECT_EDIT_EFFECT(
            edit, WARNING, "for another address, set the field address",
            "the user ID %s has an @, so its IM address is %s", user->name, user->address);
    }
    return true;
}

void directory_address_update_objects(const struct statedb_view *view,
                                      struct object_batch *batch, const char *from,
                                      const char *to)
{
    const struct services_module *module = NULL;

    for (size_t i = 0; (module = services_module_at(i)); i++)
        for (size_t k = 0; k < module->hook_count; k++)
            if (module->hooks[k].follow_user)
                module->hooks[k].follow_user(view, batch, from, to);
}

void directory_address_finish(struct object_edit *edit)
{
    const Admin__EndUser *user = edit->object, *former = edit->former;
    struct object_batch *batch = edit->batch;
    struct cluster_settings settings;

    if (!former || strcmp(user->address, former->address) == 0)
        return;
    cluster_settings_get(&settings, edit->view);
    edit->op->former_key = arena_text(&batch->arena, span_text(former->address));
    edit->op->rename = RPC_MESSAGE_NEW(&batch->arena, store__user_rename);
    edit->op->rename->forward_s = settings.rename_forward_ms / 1000;

    directory_address_update_objects(edit->view, batch, former->address, user->address);
    for (size_t i = batch->count - 1; batch->ops[i] != edit->op; i--) {
        batch->ops[i]->is_required = false;
        batch->ops[i]->is_dependent = true;
    }
}
