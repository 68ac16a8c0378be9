/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/stream/roster_mark.h"

#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"

bool roster_mark_is_behind(const struct session *s)
{
    return s->push_seq != s->live.pushes.seq ||
           s->user->changed_index > roster_mark_received(&s->live.pushes, UINT64_MAX);
}

static bool roster_mark_has_push(const struct outbound_queue_item *item)
{
    while (item && !item->contact && !item->change)
        item = item->next;
    return item != NULL;
}

bool roster_mark_advance(struct session *s)
{
    struct roster_mark *mark = &s->live.pushes;
    if (!s->is_resumable || s->is_ending || roster_mark_has_push(s->outbound.unwritten) ||
        roster_mark_has_push(s->outbound.backlog.head))
        return false;
    mark->confirmed = roster_mark_received(mark, s->outbound.acked_seq);
    mark->written = s->worker->feed.position;
    mark->seq = s->push_seq;
    return true;
}
