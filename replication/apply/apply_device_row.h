/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the device passwords in a user's row (apply_device_password.h). */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct apply;

/* Puts the list into the row; apply_device_row_put() also stores the row. */
void apply_device_row_pack(struct apply *a, const Store__DevicePasswords *list,
                           Store__UserRow *account);
void apply_device_row_put(struct apply *a, const char *user, Store__UserRow *account,
                          const Store__DevicePasswords *list);

/* Records a login. Returns false if the user has no such device password that is active. id 0,
 * a login without one, is always true. */
bool apply_device_row_use(struct apply *a, const char *user, uint64_t id);
