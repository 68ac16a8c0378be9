/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_device_password.h"

#include <inttypes.h>
#include <stdio.h>

#include "proto/rpc/rpc_message.h"
#include "replication/read/read.h"

static void *device_list_alloc(void *arena, size_t size)
{
    return arena_zeroed(arena, size ? size : 1);
}

static void device_list_free(void *arena, void *memory)
{
    (void)arena;
    (void)memory;
}

Store__DevicePasswords *read_device_password_list(const Store__UserRow *account,
                                                  struct arena *arena)
{
    ProtobufCAllocator allocator = {device_list_alloc, device_list_free, arena};
    Store__DevicePasswords *list =
        account && account->device_passwords.len
            ? store__device_passwords__unpack(&allocator, account->device_passwords.len,
                                              account->device_passwords.data)
            : NULL;
    if (!list)
        list = RPC_MESSAGE_NEW(arena, store__device_passwords);
    return list;
}

int read_device_password_load(const struct statedb_view *view, struct span user,
                              struct arena *arena, Store__DevicePasswords **ret_list)
{
    READ_OWNED Store__UserRow *account = NULL;
    const int rc = read_user(view, user, &account);
    *ret_list = read_device_password_list(account, arena);
    return rc < 0 ? rc : 0;
}

Store__DevicePassword *read_device_password_find(const Store__DevicePasswords *list,
                                                 uint64_t id)
{
    for (size_t i = 0; i < list->n_items; i++)
        if (list->items[i]->id == id)
            return list->items[i];
    return NULL;
}

static bool device_is_renamed(const Store__DevicePassword *device)
{
    return device->is_sip && !device->sip_digests[0];
}

bool read_device_password_is_active(const Store__DevicePassword *device, uint64_t now_us)
{
    return device && !device_is_renamed(device) &&
           (!device->expires_us || now_us < device->expires_us);
}

const char *read_device_password_state(const Store__DevicePassword *device, uint64_t now_us)
{
    if (read_device_password_is_active(device, now_us))
        return "active";
    return device_is_renamed(device) ? "renamed" : "expired";
}

char *read_device_password_id(uint64_t id, char ret_text[READ_DEVICE_PASSWORD_ID_SIZE])
{
    (void)snprintf(ret_text, READ_DEVICE_PASSWORD_ID_SIZE, "%016" PRIx64, id);
    return ret_text;
}

Store__DevicePassword *read_device_password_named(const Store__DevicePasswords *list,
                                                  struct span id)
{
    char text[READ_DEVICE_PASSWORD_ID_SIZE];
    for (size_t i = 0; i < list->n_items; i++)
        if (span_is(id, read_device_password_id(list->items[i]->id, text)))
            return list->items[i];
    return NULL;
}
