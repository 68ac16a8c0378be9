/* SPDX-License-Identifier: Apache-2.0 */
/* AuthorityService: shows and replaces the cluster's CA and its peering CA. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module authority_module;
