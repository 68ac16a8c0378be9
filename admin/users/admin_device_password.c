/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/admin_device_password.h"

#include "base/sys/monoclock.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/directory/directory_account.h"
#include "presenced/admin/v1/device_password.rpc.h"
#include "proto/rpc/object/object_value.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/refusal.h"
#include "replication/raft/command.h"
#include "replication/read/read_device_password.h"

#define DEVICES_LIST_HINT "presencectl device-password list USER"

/* Returns the user's address, or fails the call and returns NULL. */
static const char *devices_load(struct rpc_call *call, const char *name,
                                Store__DevicePasswords **ret_list)
{
    const char *user =
        services_context_has_users(call) ? directory_account_existing(call, name) : NULL;

    if (!user)
        return NULL;
    const char *elsewhere = directory_account_elsewhere(call, user);
    if (elsewhere[0])
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, NULL, "%s", elsewhere);
    else if (read_device_password_load(services_context_view(call), span_text(user),
                                       &call->arena, ret_list) < 0)
        rpc_call_fail(call, RPC_STATUS_UNAVAILABLE, NULL, "the store cannot be read");
    else
        return user;
    return NULL;
}

static Admin__DevicePasswordList *devices_describe(struct rpc_call *call, const char *user,
                                                   Store__DevicePassword *const *items,
                                                   size_t count)
{
    struct arena *arena = &call->arena;
    Admin__DevicePasswordList *list = RPC_MESSAGE_NEW(arena, admin__device_password_list);

    list->user = UNCONST(user);
    list->device_passwords = arena_zeroed(arena, (count + 1) * sizeof(void *));
    for (size_t i = 0; i < count; i++) {
        Admin__DevicePassword *row = RPC_MESSAGE_NEW(arena, admin__device_password);
        row->id = read_device_password_id(items[i]->id,
                                          arena_zeroed(arena, READ_DEVICE_PASSWORD_ID_SIZE));
        row->label = items[i]->label;
        row->protocol = UNCONST(items[i]->is_sip ? "sip" : "xmpp");
        row->state = UNCONST(read_device_password_state(items[i], monoclock_wall_us()));
        row->created_us = items[i]->created_us;
        row->expires_us = items[i]->expires_us;
        row->used_us = items[i]->used_us;
        list->device_passwords[list->n_device_passwords++] = row;
    }
    return list;
}

static void devices_list(struct rpc_call *call,
                         const Admin__ListDevicePasswordsRequest *request)
{
    Store__DevicePasswords *list = NULL;
    const char *user = devices_load(call, request->user, &list);

    if (user)
        rpc_call_finish(call, &devices_describe(call, user, list->items, list->n_items)->base);
}

static void devices_revoked(struct rpc_call *call, const Store__Result *result)
{
    const Admin__DevicePasswordList *list = call->user;

    if (result->outcome == STORE__RESULT__OUTCOME__DONE)
        rpc_call_finish(call, &list->base);
    else if (refusal_of(result) == REFUSAL_HOMED_AT_PEER)
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "revoke it there after the move",
                      "%s is moving to a peer cluster", list->user);
    else
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, DEVICES_LIST_HINT,
                      "the device password has already ended");
}

static void devices_revoke(struct rpc_call *call,
                           const Admin__RevokeDevicePasswordsRequest *request)
{
    Store__DevicePasswordChange change = STORE__DEVICE_PASSWORD_CHANGE__INIT;
    Store__DevicePasswords *list = NULL;

    if (!request->all == !request->id[0]) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, DEVICES_LIST_HINT,
                      "give either id or all");
        return;
    }
    const char *user = devices_load(call, request->user, &list);
    if (!user)
        return;
    Store__DevicePassword *one = read_device_password_named(list, span_text(request->id));
    if (!one && !request->all) {
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, DEVICES_LIST_HINT,
                      "%s has no device password with this ID", user);
        return;
    }
    Admin__DevicePasswordList *answer =
        devices_describe(call, user, one ? &one : list->items, one ? 1 : list->n_items);
    call->user = answer;
    change.user = UNCONST(user);
    change.revoked = one ? one->id : 0;
    change.revokes_all = request->all;
    services_propose(call,
                     STORE_COMMAND(DEVICE_PASSWORD_CHANGE, device_password_change, &change),
                     devices_revoked);
}

static const struct rpc_method devices_methods[] = {
    ADMIN_METHOD(DevicePasswordService_List, VIEWER, devices_list),
    ADMIN_METHOD(DevicePasswordService_Revoke, HELPDESK, devices_revoke),
};

const struct services_module admin_device_password_module = {SERVICES_METHODS(devices_methods)};
