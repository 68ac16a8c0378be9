/* SPDX-License-Identifier: Apache-2.0 */
/* Administration of remote access: the rules of its configuration, and the check family "edge".
 */
#pragma once

#include "admin/admin_module.h"

extern const struct admin_module edge_module;
