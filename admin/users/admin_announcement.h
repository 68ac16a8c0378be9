/* SPDX-License-Identifier: Apache-2.0 */
/* AnnouncementService handlers (services_context.h): announcements to all users. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module admin_announcement_module;
