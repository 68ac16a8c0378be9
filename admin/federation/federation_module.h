/* SPDX-License-Identifier: Apache-2.0 */
/* Administration of XMPP federation: FederationService and the `federation` checks. */
#pragma once

#include "admin/admin_module.h"

extern const struct admin_module federation_module;
