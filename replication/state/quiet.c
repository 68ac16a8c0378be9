/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/state/quiet.h"

enum quiet_action quiet_step(struct quiet *q, uint64_t applied)
{
    const bool is_quiet = applied - q->seen <= QUIET_ENTRIES_MAX;
    q->seen = applied;
    if (!is_quiet || applied - q->cooled < QUIET_WORTH_MIN) {
        q->is_flushed = false;
        return QUIET_NOTHING;
    }
    if (!q->is_flushed) {
        q->is_flushed = true;
        return QUIET_FLUSH;
    }
    q->is_flushed = false;
    q->cooled = applied;
    return QUIET_COOL;
}
