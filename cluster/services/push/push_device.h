/* SPDX-License-Identifier: Apache-2.0 */
/* Reads and stages push registrations. Each is an object named "USER/HASH", so a user's
 * registrations are adjacent and are removed with the user. A registration expires unless its
 * client renews it.
 *
 * Threads: any. */
#pragma once

#include "cluster/services/object/object_batch.h"
#include "proto/rpc/object/kinds_push.h"

struct statedb_view;

enum {
    PUSH_DEVICE_COUNT_MAX = 10,
    PUSH_DEVICE_LIFETIME_DAYS = 180,
    PUSH_DEVICE_REFUSED_DAYS = 3
};

struct push_device_list {
    Admin__PushDevice *devices[PUSH_DEVICE_COUNT_MAX];
    size_t count;
};

/* Never NULL. */
const Admin__PushSettings *push_device_settings(const struct statedb_view *view,
                                                struct arena *arena);

/* Whether the settings permit an XEP-0357 service. */
bool push_device_permits(const Admin__PushSettings *settings, struct span service);

uint64_t push_device_expiry_us(const Admin__PushDevice *device);

/* Whether a registration ends because its service has answered only errors since since_us. */
bool push_device_is_refused(uint64_t since_us, uint64_t now_us);

/* The user's registrations that have not expired, and whose grant (grant.h) has not ended. */
struct push_device_list push_device_list(const struct statedb_view *view, struct span user,
                                         struct arena *arena);

/* The name for this user and the device's service, app and token. */
char *push_device_name(struct span user, const Admin__PushDevice *device, struct arena *arena);

void push_device_stage(struct object_batch *batch, const Admin__PushDevice *device,
                       Store__ObjectOp__Mode mode);
void push_device_stage_removal(struct object_batch *batch, const Admin__PushDevice *device);

static inline bool push_device_is_browser(const Admin__PushDevice *device)
{
    return device->app[0] && device->options[0];
}
