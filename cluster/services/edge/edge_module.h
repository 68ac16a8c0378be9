/* SPDX-License-Identifier: Apache-2.0 */
/* Administration of remote access: the rules of its configuration, and the check family "edge".
 */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module edge_module;
