/* SPDX-License-Identifier: Apache-2.0 */
/* The methods that issue, list and revoke API tokens and administrator certificates.
 * Threads: the admin loop. */
#pragma once

#include "admin/admin_module.h"

extern const struct admin_module access_credential_module;
