/* SPDX-License-Identifier: Apache-2.0 */
/* Kinds of configuration objects: push notifications. */
#pragma once

#include "presenced/admin/v1/push.pb-c.h"
#include "proto/rpc/object/object_kind.h"

enum {
    KINDS_PUSH_SETTINGS = 200,
    KINDS_PUSH_APP = 201,
    KINDS_PUSH_DEVICE = 202, /* READ_OBJECT_PUSH_DEVICE */
    KINDS_PUSH_STATUS = 203,
    KINDS_PUSH_ROOM = 204,
};

OBJECT_KIND_DECLARE(kinds_push_settings, Admin__PushSettings);
OBJECT_KIND_DECLARE(kinds_push_app, Admin__PushApp);
OBJECT_KIND_DECLARE(kinds_push_device, Admin__PushDevice);
OBJECT_KIND_DECLARE(kinds_push_status, Admin__PushAppStatus);
OBJECT_KIND_DECLARE(kinds_push_room, Admin__PushRoom);

extern const struct object_kind_table kinds_push_table;
