/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_event.h"

#include "replication/read/read_core.h"

struct read_event_rows read_event_rows_open(const struct statedb_view *view,
                                            struct read_event_position from, uint64_t last,
                                            int *ret_rc)
{
    CLEANUP(strbuf_done) struct strbuf lower = {0}, upper = {0};

    if (from.index > last)
        return (struct read_event_rows){.cursor = read_cursor_empty(view, ret_rc)};
    keyspace_feed(&lower, KEYSPACE_GROUP, from.index, (uint32_t)from.part);
    keyspace_feed(&upper, KEYSPACE_GROUP, last + 1, 0);
    return (struct read_event_rows){
        .cursor = read_cursor_range(view, KEYSPACE_FEED, strbuf_span(&lower),
                                    strbuf_span(&upper), false, ret_rc)};
}

static const char *read_event_of_occupant(Store__RoomEvent__Cause cause)
{
    if (cause == STORE__ROOM_EVENT__CAUSE__ENTERED)
        return "room.entered";
    if (cause == STORE__ROOM_EVENT__CAUSE__RIGHTS || cause == STORE__ROOM_EVENT__CAUSE__RENAMED)
        return "room.changed";
    return cause >= STORE__ROOM_EVENT__CAUSE__LEFT ? "room.left" : NULL;
}

static const char *read_event_reason(Store__RoomEvent__Cause cause)
{
    static const char *const reasons[] = {
        [STORE__ROOM_EVENT__CAUSE__LEFT] = "left",
        [STORE__ROOM_EVENT__CAUSE__ENDED] = "ended",
        [STORE__ROOM_EVENT__CAUSE__KICKED] = "kicked",
        [STORE__ROOM_EVENT__CAUSE__BANNED] = "banned",
        [STORE__ROOM_EVENT__CAUSE__UNAFFILIATED] = "unaffiliated",
        [STORE__ROOM_EVENT__CAUSE__MEMBERS_ONLY] = "members-only",
    };
    return (size_t)cause < COUNT_OF(reasons) && reasons[cause] ? reasons[cause] : "";
}

static const char *read_event_name(const Store__FeedRow *row)
{
    switch ((int)row->kind) {
    case STORE__FEED_ROW__KIND__KIND_UNSPECIFIED:
        return row->reason;
    case STORE__FEED_ROW__KIND__SESSION_ENDED:
    case STORE__FEED_ROW__KIND__SESSION_REPLACED:
        return "session.ended";
    case STORE__FEED_ROW__KIND__USER_CHANGED:
        return "user.changed";
    case STORE__FEED_ROW__KIND__USER_REMOVED:
        return row->contact[0] ? "user.renamed" : "user.removed";
    case STORE__FEED_ROW__KIND__ROOM_OCCUPANT:
        return row->room ? read_event_of_occupant(row->room->cause) : NULL;
    case STORE__FEED_ROW__KIND__ROOM_CONFIGURED:
    case STORE__FEED_ROW__KIND__ROOM_AFFILIATED:
        return "room.changed";
    default:
        return NULL;
    }
}

bool read_event_rows_next(struct read_event_rows *it)
{
    const Store__FeedRow *row = READ_NEXT(&it->cursor, store__feed_row);

    if (!row)
        return false;
    it->next.index = keyspace_head_u64(it->cursor.key);
    it->next.part = (keyspace_tail_u64(it->cursor.key, sizeof(uint64_t)) & UINT32_MAX) + 1;
    it->name = read_event_name(row);
    const struct span name = span_text(it->name ? it->name : "");
    it->team = span_has_prefix(name, SPAN("team.")) ? row->user : "";
    it->room = span_has_prefix(name, SPAN("room.")) ? row->user : "";
    it->former_user = span_is(name, "user.renamed") ? row->user : "";
    it->user = it->team[0] || it->room[0] || it->former_user[0] ? row->contact : row->user;
    const bool has_occupant =
        row->kind == STORE__FEED_ROW__KIND__ROOM_OCCUPANT && row->room && row->room->occupant;
    it->occupant = has_occupant ? row->room->occupant->address : "";
    it->reason = has_occupant ? read_event_reason(row->room->cause) : "";
    it->session_id = has_occupant || span_has_prefix(name, SPAN("session."))
                         ? row->session_id
                         : (ProtobufCBinaryData){0};
    it->node_event =
        span_is(name, "node.changed") ? span_of(row->body.data, row->body.len) : SPAN_NONE;
    return true;
}
