/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/directory_appuser.h"

#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/core/password_hash.h"
#include "cluster/services/directory/directory_password.h"
#include "proto/auth/verifier_record.h"

bool directory_appuser_has_role(const Admin__AppUser *user, const char *role)
{
    for (size_t i = 0; i < user->n_roles; i++)
        if (strcmp(user->roles[i], role) == 0)
            return true;
    return false;
}

static bool appuser_has_good_password(struct object_edit *edit, const Admin__AppUser *user)
{
    struct cluster_settings settings;

    directory_password_settings(edit->view, NULL, &settings);
    return directory_password_check(&settings, span_text(user->password), user->name, "",
                                    &edit->error);
}

bool directory_appuser_stage(struct object_edit *edit)
{
    Admin__AppUser *user = edit->object;

    /* RFC 7617, section 2: an HTTP Basic user name cannot contain a colon. */
    if (user && strchr(user->name, ':'))
        return object_value_fail(&edit->error, RPC_STATUS_INVALID_ARGUMENT, NULL,
                                 "the name of an application user cannot contain a colon");
    if (user && user->password[0] && !appuser_has_good_password(edit, user))
        return false;
    for (size_t i = 0; user && edit->password && i < SCRAM_VERIFIER_KINDS; i++) {
        Store__Verifier record;
        verifier_record_fill(&edit->password->verifiers[i], &record);
        if (record.kind != STORE__VERIFIER__KIND__SCRAM_SHA_256)
            continue;
        user->verifier.len = store__verifier__get_packed_size(&record);
        user->verifier.data = arena_zeroed(edit->arena, user->verifier.len);
        (void)store__verifier__pack(&record, user->verifier.data);
    }
    return object_edit_put(edit);
}
