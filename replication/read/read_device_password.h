/* SPDX-License-Identifier: Apache-2.0 */
/* A user's device passwords (apply_device_password.h). Threads and errors as in read.h; results
 * are in the arena. */
#pragma once

#include "base/util/arena.h"
#include "presenced/store/v1/store.pb-c.h"

struct statedb_view;

enum {
    READ_DEVICE_PASSWORD_USE_STEP_US = 600 * 1000000, /* the precision of used_us */
    READ_DEVICE_PASSWORD_ID_SIZE = 17,                /* as text, with the NUL */
};

/* Those in a user's row, also the expired ones. Never NULL. account may be NULL. */
Store__DevicePasswords *read_device_password_list(const Store__UserRow *account,
                                                  struct arena *arena);

/* The same by the user's address. An unknown user has none. Returns 0 or a store error. */
int read_device_password_load(const struct statedb_view *view, struct span user,
                              struct arena *arena, Store__DevicePasswords **ret_list);

/* The one with this ID, or NULL. */
Store__DevicePassword *read_device_password_find(const Store__DevicePasswords *list,
                                                 uint64_t id);

/* False for NULL, after its expiry, and for a softphone's after a rename. */
bool read_device_password_is_active(const Store__DevicePassword *device, uint64_t now_us);

/* "active", "expired" or "renamed". */
const char *read_device_password_state(const Store__DevicePassword *device, uint64_t now_us);

/* Whether a login at this time would change used_us. */
static inline bool read_device_password_is_use_due(const Store__DevicePassword *device,
                                                   uint64_t now_us)
{
    return now_us >= device->used_us + READ_DEVICE_PASSWORD_USE_STEP_US;
}

/* An ID as users and administrators see it. Returns ret_text. */
char *read_device_password_id(uint64_t id, char ret_text[READ_DEVICE_PASSWORD_ID_SIZE]);

/* The one whose ID has this text, or NULL. */
Store__DevicePassword *read_device_password_named(const Store__DevicePasswords *list,
                                                  struct span id);
