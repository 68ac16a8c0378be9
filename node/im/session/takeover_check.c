/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/session/takeover_check.h"

#include "base/util/macros.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/live_session.h"
#include "replication/read/read.h"
#include "replication/replica.h"

uint64_t takeover_check_full_h(uint64_t known, uint32_t h)
{
    const uint32_t ahead = h - (uint32_t)known;
    return ahead < UINT32_MAX / 2 ? known + ahead : known;
}

bool takeover_check_is_in_pair(const struct im_worker *w)
{
    struct replica_status status;
    replica_status(im_replica(w->im), &status);
    return w->has_spool && status.is_in_pair;
}

bool takeover_check_has_pending(const Store__SessionRow *row, const struct live_session *copy)
{
    return copy->epoch == 0 || copy->has_provisional_messages ||
           copy->local_n > MAX(row->safe, copy->safe);
}

bool takeover_check_must_ask(const struct im_worker *w, const Store__SessionRow *row,
                             const struct live_session *copy)
{
    if (row->ended_us)
        return w->peer_count > 0;
    return !copy || !copy->is_handed_over || copy->epoch != row->epoch;
}

/* Whether the session's owner was a node of a pair, and cannot be asked any more. After a
 * takeover, the survivor is the only member, and its partner's row stays. */
static bool takeover_check_may_have_acked_alone(const struct im_worker *w,
                                                const Store__SessionRow *row)
{
    READ_OWNED Store__NodeRow *owner = NULL;
    struct replica_status status;
    replica_status(im_replica(w->im), &status);
    if (read_node(im_view(w->im), row->node_id, &owner) == 1 && owner->takeover)
        return true;
    const bool has_partner = !w->is_alone || row->node_id != w->im->config.node_id;
    return w->has_spool && (status.is_in_pair || (status.is_needed && has_partner)) &&
           !im_worker_has_peer(w, row->node_id, row->node_epoch);
}

bool takeover_check_knows_count(const struct im_worker *w, const Store__SessionRow *row,
                                const struct live_session *copy)
{
    if (copy && copy->local_n > MAX(row->safe, copy->safe))
        return false;
    /* The count of a session without a client grows only after another claim. */
    const bool is_final =
        copy && copy->epoch >= row->epoch && !copy->has_client && !copy->is_attaching;
    return is_final || !takeover_check_may_have_acked_alone(w, row);
}

bool takeover_check_is_count_lost(const struct im_worker *w, const Store__SessionRow *row,
                                  const struct live_session *copy)
{
    if (takeover_check_has_pending(row, copy))
        return true;
    /* A later claim lacks the mirror's count. The client may know either count. */
    if (copy->epoch < row->epoch && copy->safe > MAX(row->safe, row->durable_n))
        return true;
    return !takeover_check_knows_count(w, row, copy);
}

bool takeover_check_lacks_presence(const Store__SessionRow *row,
                                   const struct live_session *copy)
{
    return copy->presence_n <= row->safe && row->durable_n > MAX(row->safe, copy->safe);
}
