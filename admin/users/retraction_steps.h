/* SPDX-License-Identifier: Apache-2.0 */
/* On the leader, proposes the steps of retractions whose messages are far back in an archive
 * (apply_retraction.h). The searches take turns, and use the log at most half of the time. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module retraction_steps_module;
