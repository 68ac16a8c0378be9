/* SPDX-License-Identifier: Apache-2.0 */
/* The checks `passwords` and `security`: a note for each value that is weaker than that of
 * `presencectl setup --secure` (secure_values.h). */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module check_security_module;
