/* SPDX-License-Identifier: Apache-2.0 */
/* GuestService. On the leader, it also proposes the end and the removal of the guests that are
 * due. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module admin_guest_module;
