/* SPDX-License-Identifier: Apache-2.0 */
/* On the leader, ends the removals whose grace period is over (read_removal.h), and proposes
 * the steps that erase removed users' messages (apply_purge.h), paced by step_pace.h. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module user_purge_module;
