/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/state/idle_release.h"

enum idle_release_action idle_release_step(struct idle_release *q, uint64_t applied)
{
    const bool is_quiet = applied - q->seen <= IDLE_RELEASE_ENTRIES_MAX;
    q->seen = applied;
    if (!is_quiet || applied - q->cooled < IDLE_RELEASE_WORTH_MIN) {
        q->is_flushed = false;
        return IDLE_RELEASE_NOTHING;
    }
    if (!q->is_flushed) {
        q->is_flushed = true;
        return IDLE_RELEASE_FLUSH;
    }
    q->is_flushed = false;
    q->cooled = applied;
    return IDLE_RELEASE_COOL;
}
