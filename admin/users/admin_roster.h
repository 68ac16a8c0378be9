/* SPDX-License-Identifier: Apache-2.0 */
/* RosterService handlers (services_context.h): inspect and manage contact lists. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module admin_roster_module;
