/* SPDX-License-Identifier: Apache-2.0 */
/* Component settings (XEP-0114). `component.DOMAIN` holds the shared secret of that domain's
 * component. It can be set and deleted but is never shown. Used by the handlers of
 * admin_setting.h. */
#pragma once

#include "presenced/admin/v1/admin.pb-c.h"
#include "proto/rpc/rpc_call.h"

struct check_report;

enum {
    ADMIN_COMPONENT_MAX = 256,
    ADMIN_COMPONENT_SECRET_MIN = 8,
    ADMIN_COMPONENT_BACKLOG = 100
};

/* Whether the name is that of a component setting. */
bool admin_component_is(const char *name);

/* Both complete the call. */
void admin_component_get(struct rpc_call *call, const char *name);
void admin_component_set(struct rpc_call *call, const Admin__SetSettingRequest *request);

/* Appends all component settings. The list must have room for ADMIN_COMPONENT_MAX more.
 * Returns 0, ERR_STORAGE or ERR_CORRUPT. */
int admin_component_list(struct rpc_call *call, Admin__ListSettingsResponse *list);

/* Warns of each component that has ADMIN_COMPONENT_BACKLOG unconfirmed stanzas or more. */
void admin_component_check(struct check_report *report);
