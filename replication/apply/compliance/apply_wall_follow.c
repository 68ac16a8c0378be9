/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/compliance/apply_wall_follow.h"

#include "base/util/cleanup.h"
#include "replication/apply/chat/apply_occupant_wall.h"
#include "replication/apply/compliance/apply_wall.h"
#include "replication/apply/peer/apply_homes.h"
#include "replication/apply/peer/apply_outbox.h"
#include "replication/read/read_peer.h"
#include "replication/read/read_wall.h"

/* Of one step. Each takes some tens of milliseconds. */
enum {
    WALL_FOLLOW_ROOMS_MAX = 10000,
    WALL_FOLLOW_USERS_MAX = 10000, /* occupants, or members of empty rooms */
    WALL_FOLLOW_ROOM_COST = 5,     /* an empty room counts as this many more members */
};

/* Continues the pass over the rooms with occupants, or over the empty ones. Returns whether the
 * pass is complete. */
static bool wall_follow_pass(struct apply *a, Store__WallHeadRow *head)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};
    size_t user_count = 0, at = 0;

    keyspace_room(&upper, a->group, KEYSPACE_ROOM, SPAN_NONE);
    const size_t offset = upper.size;
    keyspace_after_prefix(&upper);
    keyspace_room(&a->key, a->group, KEYSPACE_ROOM, span_text(head->checked_room));
    strbuf_add_byte(&a->key, '\0');
    const struct apply_list rows =
        apply_list_range(a, KEYSPACE_ROOMS, strbuf_span(&upper), WALL_FOLLOW_ROOMS_MAX);
    for (; at < rows.count && user_count < WALL_FOLLOW_USERS_MAX; at++) {
        const Store__RoomRow *row = APPLY_UNPACK(a, rows.rows[at].value, store__room_row);
        head->checked_room = UNCONST(rows.rows[at].key.ptr + offset);
        if (!row || row->walls_index == head->table_index ||
            (row->occupant_count == 0 && !head->is_checking_empty_rooms))
            continue;
        user_count += row->occupant_count ? row->occupant_count
                                          : WALL_FOLLOW_ROOM_COST + row->member_count;
        apply_occupant_wall_check(a, span_text(head->checked_room), SPAN_NONE);
    }
    return at == rows.count && rows.count < WALL_FOLLOW_ROOMS_MAX;
}

/* Rooms with occupants come first, so that empty rooms delay no removal. */
void apply_wall_follow_rooms(struct apply *a)
{
    Store__WallHeadRow *head = read_wall_head(a->view, a->arena);

    if (!head || !head->has_unchecked_rooms)
        return;
    if (!head->is_checking_empty_rooms && wall_follow_pass(a, head)) {
        head->is_checking_empty_rooms = true;
        head->checked_room = UNCONST("");
    }
    head->has_unchecked_rooms = !head->is_checking_empty_rooms || !wall_follow_pass(a, head);
    apply_wall_put_head(a, head);
}

/* The rooms in which the user has an affiliation take the user's new sides. */
static void wall_follow_affiliations(struct apply *a, struct span user)
{
    keyspace_text(&a->key, a->group, user);
    strbuf_add_byte(&a->key, KEYSPACE_MENTION_ROOM);
    const struct apply_list rows = apply_list_prefix(a, KEYSPACE_MENTIONS, SIZE_MAX);

    for (size_t i = 0; i < rows.count; i++)
        apply_occupant_wall_check(a, span_from(keyspace_text_at(rows.rows[i].key, 1), 1), user);
}

/* A peer's user has no sessions here, but its rooms have a mirror at that peer. */
static void wall_follow_remote_user(struct apply *a, struct span user, uint64_t peer)
{
    read_peer_key(&a->key, KEYSPACE_PEER_ROOM_SEQUENCE, peer, SPAN_NONE);
    const size_t offset = a->key.size;
    const struct apply_list rooms = apply_list_prefix(a, KEYSPACE_MENTIONS, SIZE_MAX);

    for (size_t i = 0; i < rooms.count; i++) {
        const struct span room = span_text(rooms.rows[i].key.ptr + offset);
        if (apply_room_row_has_person(a, room, user))
            apply_occupant_wall_check(a, room, user);
    }
}

static void wall_follow_user(struct apply *a, struct span user)
{
    const struct read_wall_sides sides = read_wall_sides(a->view, user);

    if (!read_wall_has_side(&sides))
        return;
    wall_follow_affiliations(a, user);
    if (apply_peer_of(a, user)) {
        wall_follow_remote_user(a, user, apply_peer_of(a, user));
        return;
    }
    keyspace_text(&a->key, a->group, user);
    const struct apply_list ids = apply_list_prefix(a, KEYSPACE_SESSIONS_OF, SIZE_MAX);
    for (size_t i = 0; i < ids.count; i++) {
        const struct span id = keyspace_tail(ids.rows[i].key, KEYSPACE_SESSION_SIZE);
        const Store__RoomSessionRow *entered =
            apply_room_row_entered(a, (ProtobufCBinaryData){id.size, UNCONST(id.ptr)});
        for (size_t k = 0; k < entered->n_rooms; k++)
            apply_occupant_wall_check(a, span_text(entered->rooms[k]), user);
    }
}

/* Guests are on their sponsor's sides. */
static void wall_follow_with_guests(struct apply *a, struct span user)
{
    const Store__UserRow *row = apply_user(a, user);

    wall_follow_user(a, user);
    for (size_t i = 0; row && i < row->n_guests; i++)
        wall_follow_user(a, span_text(row->guests[i]));
}

/* The users of a team that others were merged into have new labels. */
static void wall_follow_aliases(struct apply *a)
{
    const Store__PeerListRow *peers = apply_peers(a);

    for (size_t i = 0; i < peers->n_ids; i++) {
        Store__PeerRow *peer = apply_outbox_peer(a, peers->ids[i]);
        if (!peer)
            continue;
        apply_homes_begin_sync(a, peer);
        apply_outbox_peer_put(a, peer);
    }
}

void apply_wall_follow(struct apply *a)
{
    bool has_new_sides = false, has_guest = false;

    if (!a->regrouped && !a->has_new_walls)
        return;
    apply_counters_write(a); /* the sides are read from the view */
    apply_homes_teams_changed(a, a->regrouped);
    if (a->has_new_wall_aliases)
        wall_follow_aliases(a);
    for (const struct apply_regrouped *note = a->regrouped; note; note = note->next) {
        has_new_sides |= note->has_new_sides && !note->is_guest;
        has_guest |= note->is_guest;
    }
    /* A touch makes every node check all its users' presence. A guest exchanges none outside
     * its rooms, and its sides are never cached. */
    if (has_new_sides ? apply_wall_touch(a) != NULL : has_guest && read_wall_exists(a->view))
        for (const struct apply_regrouped *note = a->regrouped; note; note = note->next)
            if (note->has_new_sides)
                wall_follow_with_guests(a, note->user);
    if (a->has_new_walls)
        apply_wall_follow_rooms(a);
}
