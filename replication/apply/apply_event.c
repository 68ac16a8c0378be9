/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/apply_event.h"

#include "base/util/arena.h"
#include "base/util/macros.h"
#include "replication/raft/level_past.h"

static void apply_event_add(struct apply *a, const char *name, Store__FeedRow *row)
{
    row->reason = UNCONST(name);
    if (apply_has_level(a, LEVEL_NAMED_EVENTS))
        apply_feed(a, row);
}

void apply_event(struct apply *a, const char *name, struct span subject, struct span member)
{
    Store__FeedRow row = STORE__FEED_ROW__INIT;

    row.user = apply_text(a, subject);
    if (member.size)
        row.contact = apply_text(a, member);
    apply_event_add(a, name, &row);
}

void apply_event_session(struct apply *a, const char *name, const Store__SessionRow *session)
{
    Store__FeedRow row = STORE__FEED_ROW__INIT;

    row.user = session->user;
    if (apply_has_level(a, LEVEL_COMPLETE_EVENTS))
        row.session_id = session->session_id;
    apply_event_add(a, name, &row);
}

void apply_event_room_changed(struct apply *a, struct span room, struct span member)
{
    if (apply_has_level(a, LEVEL_COMPLETE_EVENTS))
        apply_event(a, "room.changed", room, member);
}

void apply_event_node(struct apply *a, const Store__NodeEventRow *event)
{
    Store__FeedRow row = STORE__FEED_ROW__INIT;

    row.body.data =
        arena_zeroed(a->arena, protobuf_c_message_get_packed_size(&event->base) + 1);
    row.body.len = protobuf_c_message_pack(&event->base, row.body.data);
    apply_event_add(a, "node.changed", &row);
}
