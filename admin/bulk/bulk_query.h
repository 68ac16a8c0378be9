/* SPDX-License-Identifier: Apache-2.0 */
/* Selects users by conditions on the fields of their directory entries. Pure. */
#pragma once

#include "presenced/admin/v1/job.pb-c.h"
#include "proto/rpc/object/object_value.h"

enum { BULK_QUERY_CONDITIONS_MAX = 16, BULK_QUERY_PATTERN_MAX = 256 };

/* Whether the conditions name readable fields and stay within the limits. */
bool bulk_query_check(Admin__UserCondition *const *where, size_t count,
                      struct object_error *ret_error);

/* Whether all conditions hold. They must have passed bulk_query_check(). */
bool bulk_query_matches(Admin__UserCondition *const *where, size_t count,
                        const Admin__EndUser *user, struct arena *arena);
