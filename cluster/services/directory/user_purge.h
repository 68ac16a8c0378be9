/* SPDX-License-Identifier: Apache-2.0 */
/* On the leader, ends the removals whose grace period is over (read_removal.h), and proposes
 * the steps that erase removed users' messages (apply_purge.h). It
 * pauses after each step for as long as the step took, so other commands keep at least half of
 * the replication thread. */
#pragma once

#include "cluster/services/core/services_module.h"

enum { USER_PURGE_STEP_ROWS = 32 }; /* users' commands wait behind a step */

extern const struct services_module user_purge_module;
