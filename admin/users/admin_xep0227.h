/* SPDX-License-Identifier: Apache-2.0 */
/* UserService.Export and Restore handlers (services_context.h): migration of users from and to
 * other servers (XEP-0227). The node reads and writes the XML (admin_hooks.h). */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module admin_xep0227_module;
