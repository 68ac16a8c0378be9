/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a user's password alone gives the user's administrative role. Every interface that
 * grants the role asks here. Threads: any. */
#pragma once

#include <stdbool.h>

#include "base/util/span.h"

struct statedb_view;

/* Whether admin.require_second_factor is on and in effect. */
bool directory_factor_is_required(const struct statedb_view *view);

/* True if the user has a second factor, if one is required, or if the user cannot be read. */
bool directory_factor_is_needed(const struct statedb_view *view, struct span user);
