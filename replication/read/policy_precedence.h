/* SPDX-License-Identifier: Apache-2.0 */
/* Precedence of the archive policies of a user and the user's teams: a hold first, then the
 * user's own policy, then the team policy with the longest retention. Pure. */
#pragma once

#include <stdint.h>

#include "presenced/store/v1/store.pb-c.h"

/* The higher weight wins; 0: not set. policy may be NULL. */
static inline uint64_t policy_precedence_weight(const Store__ArchivePolicy *policy, bool is_own)
{
    const uint64_t own = is_own ? UINT64_C(1) << 40 : 0;
    switch (policy ? policy->kind : STORE__ARCHIVE_POLICY__KIND__STANDARD) {
    case STORE__ARCHIVE_POLICY__KIND__OFF:
        return own + 1;
    case STORE__ARCHIVE_POLICY__KIND__DAYS:
        return own + 1 + policy->days;
    case STORE__ARCHIVE_POLICY__KIND__FOREVER:
        return own + (UINT64_C(1) << 39);
    case STORE__ARCHIVE_POLICY__KIND__HOLD:
        return UINT64_MAX;
    case STORE__ARCHIVE_POLICY__KIND__STANDARD:
    case _STORE__ARCHIVE_POLICY__KIND_IS_INT_SIZE:
        break;
    }
    return 0;
}
