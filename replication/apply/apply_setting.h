/* SPDX-License-Identifier: Apache-2.0 */
/* Replicated settings as name and value. They are validated before they are proposed
 * (base/sys/settings.h), so a log with a name from a newer version still applies. */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct apply;

void apply_setting_set(struct apply *a, const Store__SettingSet *c);
