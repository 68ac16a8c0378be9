/* SPDX-License-Identifier: Apache-2.0 */
/* Administration of XMPP federation: FederationService and the `federation` checks. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module federation_module;
