/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/compliance/wall_preview.h"

#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "proto/auth/address.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read_room.h"
#include "replication/read/read_roster.h"
#include "replication/read/read_team.h"
#include "replication/read/read_wall_room.h"

/* Where somebody stands at the new wall. */
enum preview_place {
    PREVIEW_NEITHER = 0,
    PREVIEW_FIRST = 1,
    PREVIEW_SECOND = 2,
    PREVIEW_BOTH = PREVIEW_FIRST | PREVIEW_SECOND,
    PREVIEW_PLACES
};

struct preview {
    const struct statedb_view *view;
    const Store__Wall *wall;
    struct arena *arena;
    Admin__WallEffect *effect;
    struct hashmap places; /* bare address to enum preview_place */
    struct hashmap pairs;  /* hashes of the contacts that were counted */
    struct span user;      /* whose roster is being read */
    int rc;
};

char *wall_preview_side_text(const Store__Wall *wall, enum read_wall_side side,
                             struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};

    if (side == READ_WALL_FIRST)
        strbuf_printf(&text, "the team %s", wall->team);
    else if (wall->n_domains == 0)
        strbuf_printf(&text, "the team %s", wall->other_team);
    else
        for (size_t i = 0; i < wall->n_domains; i++) {
            const bool is_all = strcmp(wall->domains[i], READ_WALL_ALL_DOMAINS) == 0;
            strbuf_printf(&text, "%s%s", i ? ", " : "",
                          is_all ? "all outside domains" : wall->domains[i]);
        }
    return arena_text(arena, strbuf_span(&text));
}

static enum preview_place preview_place_of_sides(const struct read_wall_sides *sides)
{
    const bool is_first = read_wall_is_on(sides, READ_WALL_NEW, READ_WALL_FIRST);

    if (read_wall_is_on(sides, READ_WALL_NEW, READ_WALL_SECOND))
        return is_first ? PREVIEW_BOTH : PREVIEW_SECOND;
    return is_first ? PREVIEW_FIRST : PREVIEW_NEITHER;
}

static enum preview_place preview_place_of(struct preview *p, struct span bare)
{
    static enum preview_place values[PREVIEW_PLACES] = {
        PREVIEW_NEITHER, PREVIEW_FIRST, PREVIEW_SECOND,
        PREVIEW_BOTH}; /* a hash map holds pointers */
    const enum preview_place *known = hashmap_find(&p->places, bare);

    if (known)
        return *known;
    const struct read_wall_sides sides = read_wall_sides_of_new(p->view, p->wall, bare);
    const enum preview_place place = preview_place_of_sides(&sides);
    (void)hashmap_set(&p->places, bare, &values[place]);
    return place;
}

static bool preview_is_separated(enum preview_place one, enum preview_place other)
{
    return one != PREVIEW_NEITHER && other != PREVIEW_NEITHER && (one | other) == PREVIEW_BOTH;
}

/* ---- Contacts --------------------------------------------------------------------------- */

/* The same from either user's roster. */
static uint64_t preview_pair_hash(struct span one, struct span other)
{
    CLEANUP(strbuf_done) struct strbuf pair = {0};
    const bool is_ordered = span_compare(one, other) < 0;

    strbuf_printf(&pair, "%.*s %.*s", SPAN_ARG(is_ordered ? one : other),
                  SPAN_ARG(is_ordered ? other : one));
    return hashmap_hash(strbuf_span(&pair));
}

static void preview_add_contact(struct preview *p, struct span contact)
{
    Admin__WallEffect *effect = p->effect;
    const uint64_t hash = preview_pair_hash(p->user, contact);
    const struct span key = span_of(&hash, sizeof(hash));

    if (hashmap_find(&p->pairs, key))
        return;
    (void)hashmap_set(&p->pairs, key, p);
    effect->contact_count++;
    if (effect->n_contacts == WALL_PREVIEW_LISTED_MAX)
        return;
    Admin__WalledContact *found = RPC_MESSAGE_NEW(p->arena, admin__walled_contact);
    found->user = arena_text(p->arena, p->user);
    found->contact = arena_text(p->arena, contact);
    effect->contacts[effect->n_contacts++] = found;
}

static bool preview_contact(struct span contact, const Store__RosterRow *row, void *arg)
{
    struct preview *p = arg;

    if (!row->is_listed || span_equal(contact, p->user))
        return true;
    const enum preview_place own = preview_place_of(p, p->user);
    const enum preview_place theirs = preview_place_of(p, address_bare_of(contact));
    if (preview_is_separated(own, theirs))
        preview_add_contact(p, contact);
    return true;
}

static void preview_add_on_both(struct preview *p, struct span user)
{
    Admin__WallEffect *effect = p->effect;

    effect->both_count++;
    if (effect->n_both < WALL_PREVIEW_LISTED_MAX)
        effect->both[effect->n_both++] = arena_text(p->arena, user);
}

static void preview_team(struct preview *p, const char *team, enum read_wall_side side)
{
    READ_EACH (read_team_users, it, p->view, team, SPAN_NONE, &p->rc) {
        const enum preview_place place = preview_place_of(p, it.user);
        if (place == PREVIEW_BOTH && side == READ_WALL_FIRST) /* once */
            preview_add_on_both(p, it.user);
        p->user = it.user;
        const int rc = read_roster_subscriptions(p->view, it.user, preview_contact, p);
        if (rc < 0)
            p->rc = rc;
    }
}

/* ---- Rooms ------------------------------------------------------------------------------ */

/* Counts the room's users and teams by their place. */
static void preview_count_room(struct preview *p, struct span name, const Store__RoomRow *row,
                               uint32_t counts[PREVIEW_PLACES])
{
    CLEANUP(hashmap_done) struct hashmap users = {0};
    struct span user;

    READ_EACH (read_room_members, it, p->view, name, &p->rc)
        if (it.row->affiliation >= STORE__ROOM_AFFILIATION__AFFILIATION_MEMBER)
            (void)hashmap_set(&users, address_bare_of(it.address), p);
    READ_EACH (read_room_occupants, it, p->view, name, &p->rc)
        (void)hashmap_set(&users, address_bare_of(span_text(it.row->address)), p);
    for (size_t at = 0; hashmap_next(&users, &at, &user, NULL);)
        counts[preview_place_of(p, user)]++;
    for (size_t i = 0; i < row->n_teams; i++) {
        counts[PREVIEW_FIRST] += strcmp(row->teams[i], p->wall->team) == 0;
        counts[PREVIEW_SECOND] += strcmp(row->teams[i], p->wall->other_team) == 0;
    }
}

/* The side that the room would take: never PREVIEW_BOTH. */
static enum preview_place preview_place_of_room(const struct preview *p, struct span name,
                                                const Store__RoomRow *row)
{
    struct read_wall_sides wanted = {0}, sides = {0};

    read_wall_put_on(&wanted, READ_WALL_NEW, READ_WALL_FIRST);
    read_wall_room_decide(&(struct read_wall_room){p->view, name, row, p->wall}, &wanted,
                          &sides);
    return preview_place_of_sides(&sides);
}

static void preview_room(struct preview *p, struct span name, const Store__RoomRow *row)
{
    Admin__WallEffect *effect = p->effect;
    uint32_t counts[PREVIEW_PLACES] = {0};

    preview_count_room(p, name, row, counts);
    const bool is_split = counts[PREVIEW_FIRST] > 0 && counts[PREVIEW_SECOND] > 0;
    if (!is_split && counts[PREVIEW_BOTH] == 0)
        return;
    effect->room_count++;
    if (effect->n_rooms == WALL_PREVIEW_LISTED_MAX)
        return;
    const enum preview_place staying = preview_place_of_room(p, name, row);
    const bool is_second = staying == PREVIEW_SECOND;
    Admin__WalledRoom *found = RPC_MESSAGE_NEW(p->arena, admin__walled_room);
    found->room = arena_text(p->arena, name);
    if (staying != PREVIEW_NEITHER)
        found->staying = wall_preview_side_text(
            p->wall, is_second ? READ_WALL_SECOND : READ_WALL_FIRST, p->arena);
    found->excluded = counts[is_second ? PREVIEW_FIRST : PREVIEW_SECOND] + counts[PREVIEW_BOTH];
    effect->rooms[effect->n_rooms++] = found;
}

int wall_preview_read(const struct statedb_view *view, const Store__Wall *wall,
                      struct arena *arena, Admin__WallEffect *ret_effect)
{
    struct preview p = {.view = view, .wall = wall, .arena = arena, .effect = ret_effect};

    admin__wall_effect__init(ret_effect);
    ret_effect->contacts = arena_zeroed(arena, WALL_PREVIEW_LISTED_MAX * sizeof(void *));
    ret_effect->rooms = arena_zeroed(arena, WALL_PREVIEW_LISTED_MAX * sizeof(void *));
    ret_effect->both = arena_zeroed(arena, WALL_PREVIEW_LISTED_MAX * sizeof(void *));
    preview_team(&p, wall->team, READ_WALL_FIRST);
    if (wall->other_team[0])
        preview_team(&p, wall->other_team, READ_WALL_SECOND);
    READ_EACH (read_room_page, it, view, SPAN_NONE, SIZE_MAX, &p.rc)
        if (!it.row->host_peer)
            preview_room(&p, it.room, it.row);
    hashmap_done(&p.places);
    hashmap_done(&p.pairs);
    return p.rc;
}
