/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/directory_ldap.h"

#include "base/util/cleanup.h"
#include "proto/rpc/object/kinds_ldap.h"

bool directory_ldap_allows_password(const struct statedb_view *view, const Admin__EndUser *user,
                                    struct object_error *ret_error)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    const Admin__LdapAuthentication *authentication = NULL;
    const Admin__LdapDirectory *directory = NULL;

    if (!user->ldap_directory[0] ||
        OBJECT_READ(view, kinds_ldap_authentication, SPAN(OBJECT_SINGLETON_NAME), &arena,
                    &authentication) != 1 ||
        !authentication->enabled ||
        OBJECT_READ(view, kinds_ldap_directory, span_text(user->ldap_directory), &arena,
                    &directory) != 1)
        return true;
    return object_value_fail(
        ret_error, RPC_STATUS_FAILED_PRECONDITION,
        "change it there, or make the user local: presencectl user update USER --local",
        "the password of %.200s is checked by the LDAP directory %s", user->address,
        directory->name);
}

static bool convert_to_local(struct object_edit *edit, Admin__EndUser *user)
{
    /* The help desk could otherwise take over any account of the directory. */
    if (edit->role < RPC_ROLE_OPERATOR)
        return object_value_fail(&edit->error, RPC_STATUS_PERMISSION_DENIED,
                                 "ask an administrator with that role",
                                 "making an LDAP user local needs the role operator");
    object_value_clear(user, "ldap_directory");
    object_value_clear(user, "ldap_id");
    if (user->ldap_missing)
        user->disabled = user->ldap_missing = false;
    edit->notice =
        edit->password
            ? "this is a local user now, until a sync finds an entry with the user ID"
            : "this is a local user now, until a sync finds an entry with the user ID; "
              "set a password with presencectl user passwd";
    return true;
}

bool directory_ldap_stage(struct object_edit *edit)
{
    Admin__EndUser *user = edit->object;
    const bool converts = user->convert_to_local && user->ldap_directory[0];

    user->convert_to_local = false;
    if (converts && !convert_to_local(edit, user))
        return false;
    return !edit->password || directory_ldap_allows_password(edit->view, user, &edit->error);
}
