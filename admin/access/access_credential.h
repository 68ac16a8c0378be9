/* SPDX-License-Identifier: Apache-2.0 */
/* The methods that issue, list and revoke API tokens and administrator certificates.
 * Threads: the admin loop. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module access_credential_module;
