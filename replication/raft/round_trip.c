/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/raft/round_trip.h"

#include "base/util/macros.h"

void round_trip_add(struct round_trip *t, const struct membership *all, uint64_t id,
                    bool is_witness, uint64_t sample_ms)
{
    struct round_trip_member *m = NULL;
    for (struct round_trip_member *at = t->members; at < t->members + MEMBERSHIP_MAX; at++)
        if (at->id == id || (!m && !membership_find(all, at->id)))
            m = at;
    if (!m || !membership_find(all, id))
        return;
    if (m->id != id)
        *m = (struct round_trip_member){.id = id, .is_witness = is_witness};
    m->samples_ms[m->sample_count++ % ROUND_TRIP_SAMPLES] =
        (uint32_t)MIN(sample_ms, ROUND_TRIP_MAX_MS);
}

uint32_t round_trip_longest_ms(const struct round_trip *t, const struct membership *all,
                               bool has_witnesses)
{
    uint32_t longest_ms = 0;
    for (const struct round_trip_member *m = t->members; m < t->members + MEMBERSHIP_MAX; m++) {
        if (m->sample_count < 2 || (m->is_witness && !has_witnesses) ||
            !membership_find(all, m->id))
            continue;
        uint32_t shortest_ms = m->samples_ms[0];
        for (size_t i = 1; i < MIN(m->sample_count, ROUND_TRIP_SAMPLES); i++)
            shortest_ms = MIN(shortest_ms, m->samples_ms[i]);
        longest_ms = MAX(longest_ms, shortest_ms);
    }
    return longest_ms < ROUND_TRIP_LOCAL_MS ? 0 : longest_ms;
}
