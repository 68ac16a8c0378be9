/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a user's password alone gives the user's administrative role. Every interface that
 * grants the role asks here. Threads: any. */
#pragma once

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct statedb_view;

/* NULL if the user has none. A removed factor stays in the row without its secret, so that its
 * index keeps earlier sessions from becoming valid again. */
static inline const Store__SecondFactor *directory_factor_of(const Store__UserRow *row)
{
    return row->second_factor && row->second_factor->secret.len ? row->second_factor : NULL;
}

/* Whether admin.require_second_factor is on and in effect. */
bool directory_factor_is_required(const struct statedb_view *view);

/* True if the user has a second factor, if one is required, or if the user cannot be read. */
bool directory_factor_is_needed(const struct statedb_view *view, struct span user);
