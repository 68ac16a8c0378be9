/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/apply_device_row.h"

#include "replication/apply/apply.h"
#include "replication/read/read_device_password.h"

void apply_device_row_pack(struct apply *a, const Store__DevicePasswords *list,
                           Store__UserRow *account)
{
    uint8_t *packed =
        arena_zeroed(a->arena, store__device_passwords__get_packed_size(list) + 1);
    account->device_passwords =
        (ProtobufCBinaryData){store__device_passwords__pack(list, packed), packed};
}

void apply_device_row_put(struct apply *a, const char *user, Store__UserRow *account,
                          const Store__DevicePasswords *list)
{
    apply_device_row_pack(a, list, account);
    apply_user_put(a, span_text(user), account);
}

bool apply_device_row_use(struct apply *a, const char *user, uint64_t id)
{
    if (id == 0)
        return true;
    Store__UserRow *account = apply_user(a, span_text(user));
    const Store__DevicePasswords *list = read_device_password_list(account, a->arena);
    Store__DevicePassword *device = read_device_password_find(list, id);

    if (!read_device_password_is_active(device, a->stamp_us))
        return false;
    if (read_device_password_is_use_due(device, a->stamp_us)) {
        device->used_us = a->stamp_us;
        apply_device_row_put(a, user, account, list);
    }
    return true;
}
