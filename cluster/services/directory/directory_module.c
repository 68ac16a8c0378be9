/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/directory_module.h"

#include "cluster/services/directory/directory_appuser.h"
#include "cluster/services/directory/directory_change.h"
#include "cluster/services/directory/directory_domain.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/directory/directory_user_rpc.h"
#include "cluster/services/object/object_edit.h"

static int directory_read_user(const struct statedb_view *view, struct span name,
                               struct arena *arena, void *ret_object)
{
    Presenced__Admin__V1__EndUser *user = NULL;
    const bool is_uuid = name.size > 2 && name.ptr[0] == '{' && name.ptr[name.size - 1] == '}';
    const int rc =
        is_uuid ? directory_user_by_field(view, "uuid", span_of(name.ptr + 1, name.size - 2),
                                          arena, &user)
                : directory_user_find(view, name, arena, &user);
    memcpy(ret_object, &user, sizeof(void *));
    return rc;
}

static void directory_remove_user(struct rpc_call *call, const void *object)
{
    const Presenced__Admin__V1__EndUser *user = object;
    directory_user_rpc_remove_account(call, user->address, &user->base);
}

static bool directory_stage_template(struct object_edit *edit)
{
    if (edit->former && edit->object)
        edit->notice =
            "the change applies only to users created from now on; to change existing "
            "users, use presencectl bulk update";
    return object_edit_put(edit);
}

static const struct object_hooks directory_hooks[] = {
    {.kind = &kinds_directory_domain, .stage = directory_domain_stage},
    {.kind = &kinds_directory_user,
     .read = directory_read_user,
     .list = directory_user_list,
     .key_field = "address",
     .stage = directory_change_stage,
     .remove = directory_remove_user},
    {.kind = &kinds_directory_app_user, .stage = directory_appuser_stage},
    {.kind = &kinds_directory_template, .stage = directory_stage_template},
};

const struct services_module directory_module = {SERVICES_HOOKS(directory_hooks)};
