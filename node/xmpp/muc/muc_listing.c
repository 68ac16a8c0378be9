/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/muc/muc_listing.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/hashmap.h"
#include "replication/read/read_room.h"
#include "replication/read/read_team.h"
#include "replication/read/read_wall_room.h"
#include "replication/state/statedb_summary.h"

/* The name, the description and the language follow, and then the words of the address, the
 * name and the description. */
struct listing_summary {
    uint32_t users;
    bool is_hidden, is_persistent, is_open, is_anonymous;
};

static void listing_prefix(struct strbuf *key)
{
    keyspace_room(key, KEYSPACE_GROUP, KEYSPACE_ROOM, SPAN_NONE);
}

static int listing_summarize(struct span key, struct span value, struct strbuf *out)
{
    READ_OWNED Store__RoomRow *row =
        read_cursor_unpack_in(NULL, value, &store__room_row__descriptor);

    if (!row)
        return ERR_CORRUPT;
    const Store__RoomConfig *c = row->config;
    if (!c || row->tombstone || row->is_locked || row->host_peer ||
        (c->is_hidden && row->n_teams == 0))
        return 0;
    const struct listing_summary summary = {.users = row->occupant_count,
                                            .is_hidden = c->is_hidden,
                                            .is_persistent = c->is_persistent,
                                            .is_open = !c->is_members_only && !c->password[0],
                                            .is_anonymous = !c->is_open};
    const struct span searched[] = {statedb_summary_take_text(&key), span_text(c->name),
                                    span_text(c->description)};
    strbuf_add(out, span_of(&summary, sizeof(summary)));
    statedb_summary_add_text(out, c->name);
    statedb_summary_add_text(out, c->description);
    statedb_summary_add_text(out, c->lang);
    for (size_t i = 0; i < COUNT_OF(searched); i++) {
        channel_search_words(searched[i], out);
        strbuf_add_byte(out, '\0');
    }
    return 1;
}

static const struct statedb_summary_kind listing_kind = {
    .cf = KEYSPACE_ROOMS, .prefix = listing_prefix, .summarize = listing_summarize};

static struct muc_listing_room listing_room(struct span address, struct span value)
{
    const struct listing_summary *summary = (const void *)value.ptr;
    struct span texts = span_from(value, sizeof(*summary));
    struct muc_listing_room room = {.item = {.address = address,
                                             .has_details = true,
                                             .users = summary->users,
                                             .is_open = summary->is_open,
                                             .is_anonymous = summary->is_anonymous},
                                    .is_persistent = summary->is_persistent};

    room.item.name = statedb_summary_take_text(&texts);
    room.item.description = statedb_summary_take_text(&texts);
    room.item.language = statedb_summary_take_text(&texts);
    room.item.address_words = statedb_summary_take_text(&texts);
    room.item.name_words = statedb_summary_take_text(&texts);
    room.item.description_words = statedb_summary_take_text(&texts);
    return room;
}

static int listing_note_team_rooms(const struct statedb_view *view, struct span user,
                                   struct hashmap *rooms)
{
    int rc = 0, rooms_rc = 0;

    READ_EACH (read_team_of, team, view, user, &rc) {
        READ_EACH (read_team_rooms, it, view, team.team.ptr, &rooms_rc)
            (void)hashmap_set(rooms, it.room, rooms);
        if (rooms_rc < 0)
            return rooms_rc;
    }
    return rc;
}

/* Returns 1, 0 or an error. */
static int listing_shows_hidden(const struct statedb_view *view, struct span room,
                                struct span user)
{
    READ_OWNED Store__RoomRow *row = NULL;
    const int rc = read_room(view, room, &row);

    return rc == 1 ? read_room_is_listed_for(view, room, row, user) &&
                         !read_wall_room_hides(view, room, row, user)
                   : rc;
}

int muc_listing_each(const struct statedb_view *view, struct span user, struct span after,
                     bool (*each)(const struct muc_listing_room *room, void *arg), void *arg)
{
    CLEANUP(hashmap_done) struct hashmap team_rooms = {0};
    int rc = listing_note_team_rooms(view, user, &team_rooms);

    if (rc < 0)
        return rc;
    STATEDB_SUMMARY_EACH (it, view, &listing_kind, after, &rc) {
        const struct listing_summary *summary = (const void *)it.value.ptr;
        const struct span address = statedb_summary_take_text(&it.key);
        int is_shown = !span_equal(address, after);
        if (is_shown && summary->is_hidden)
            is_shown = hashmap_find(&team_rooms, address)
                           ? listing_shows_hidden(view, address, user)
                           : 0;
        if (is_shown < 0)
            return is_shown;
        if (!is_shown)
            continue;
        const struct muc_listing_room room = listing_room(address, it.value);
        if (!each(&room, arg))
            break;
    }
    return rc;
}
