/* SPDX-License-Identifier: Apache-2.0 */
/* The family "deployment": the set-up steps that no other family covers. A cluster may omit a
 * step on purpose, so each problem is a note. Threads: the check thread. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module check_deployment_module;
