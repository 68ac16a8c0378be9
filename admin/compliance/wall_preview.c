/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/compliance/wall_preview.h"

#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "replication/read/read_room.h"
#include "replication/read/read_roster.h"
#include "replication/read/read_team.h"
#include "replication/read/read_wall_room.h"

struct preview {
    const struct statedb_view *view;
    const Store__Wall *wall;
    struct arena *arena;
    Admin__WallEffect *effect;
    struct hashmap known;             /* bare address to an element of `values` */
    struct read_wall_sides values[4]; /* by the bits of the two sides */
    struct hashmap pairs;             /* the contacts that were counted */
    struct span user;                 /* whose roster is being read */
    int rc;
};

char *wall_preview_side_text(const Store__Wall *wall, int side, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};

    if (side == 0 || wall->n_domains == 0)
        strbuf_printf(&text, "the team %s", side == 0 ? wall->team : wall->other_team);
    for (size_t i = 0; side == 1 && i < wall->n_domains; i++)
        strbuf_printf(&text, "%s%s", i ? ", " : "",
                      strcmp(wall->domains[i], READ_WALL_ALL_DOMAINS) == 0
                          ? "all outside domains"
                          : wall->domains[i]);
    return arena_text(arena, strbuf_span(&text));
}

static const struct read_wall_sides *preview_sides(struct preview *p, struct span address)
{
    address = span_first(address, span_index(address, '/'));
    struct read_wall_sides *known = hashmap_find(&p->known, address);

    if (known)
        return known;
    const struct read_wall_sides sides = read_wall_sides_of_new(p->view, p->wall, address);
    known = &p->values[read_wall_is_on(&sides, 0, 0) + 2 * read_wall_is_on(&sides, 0, 1)];
    *known = sides;
    (void)hashmap_set(&p->known, address, known);
    return known;
}

/* ---- Contacts --------------------------------------------------------------------------- */

static bool preview_contact(struct span contact, const Store__RosterRow *row, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf pair = {0};
    struct preview *p = arg;
    Admin__WallEffect *effect = p->effect;
    const bool is_first = span_compare(p->user, contact) < 0;

    if (!row->is_listed || span_equal(contact, p->user) ||
        !read_wall_opposes(preview_sides(p, p->user), preview_sides(p, contact)))
        return true;
    strbuf_printf(&pair, "%.*s %.*s", SPAN_ARG(is_first ? p->user : contact),
                  SPAN_ARG(is_first ? contact : p->user));
    const uint64_t hash = hashmap_hash(strbuf_span(&pair));
    if (hashmap_set(&p->pairs, span_of(&hash, sizeof(hash)), p) ||
        effect->contact_count++ >= WALL_PREVIEW_LISTED_MAX)
        return true;
    Admin__WalledContact *found = arena_zeroed(p->arena, sizeof(*found));
    admin__walled_contact__init(found);
    found->user = arena_text(p->arena, p->user);
    found->contact = arena_text(p->arena, contact);
    effect->contacts[effect->n_contacts++] = found;
    return true;
}

static void preview_team(struct preview *p, const char *team, bool is_first)
{
    Admin__WallEffect *effect = p->effect;

    READ_EACH (read_team_users, it, p->view, team, SPAN_NONE, &p->rc) {
        const struct read_wall_sides *sides = preview_sides(p, it.user);
        if (is_first && read_wall_opposes(sides, sides) &&
            effect->both_count++ < WALL_PREVIEW_LISTED_MAX)
            effect->both[effect->n_both++] = arena_text(p->arena, it.user);
        p->user = it.user;
        const int rc = read_roster_subscriptions(p->view, it.user, preview_contact, p);
        p->rc = rc < 0 ? rc : p->rc;
    }
}

/* ---- Rooms ------------------------------------------------------------------------------ */

/* Counts the room's people on each side, and on both. */
static void preview_count_room(struct preview *p, struct span name, const Store__RoomRow *row,
                               uint32_t counts[4])
{
    CLEANUP(hashmap_done) struct hashmap counted = {0};

    READ_EACH (read_room_members, it, p->view, name, &p->rc)
        if (it.row->affiliation >= STORE__ROOM_AFFILIATION__AFFILIATION_MEMBER &&
            !hashmap_set(&counted, it.address, p))
            counts[preview_sides(p, it.address) - p->values]++;
    READ_EACH (read_room_occupants, it, p->view, name, &p->rc) {
        const struct span address = span_text(it.row->address);
        if (!hashmap_set(&counted, span_first(address, span_index(address, '/')), p))
            counts[preview_sides(p, address) - p->values]++;
    }
    for (size_t i = 0; i < row->n_teams; i++) {
        counts[1] += strcmp(row->teams[i], p->wall->team) == 0;
        counts[2] += strcmp(row->teams[i], p->wall->other_team) == 0;
    }
}

static void preview_room(struct preview *p, struct span name, const Store__RoomRow *row)
{
    const struct read_wall_sides wanted = {.bits = {{1}}};
    struct read_wall_sides sides = {0};
    Admin__WallEffect *effect = p->effect;
    uint32_t counts[4] = {0};

    preview_count_room(p, name, row, counts);
    if ((!(counts[1] && counts[2]) && !counts[3]) ||
        effect->room_count++ >= WALL_PREVIEW_LISTED_MAX)
        return;
    read_wall_room_decide(&(struct read_wall_room){p->view, name, row, p->wall}, &wanted,
                          &sides);
    const int staying = read_wall_is_on(&sides, 0, 1);
    Admin__WalledRoom *found = arena_zeroed(p->arena, sizeof(*found));
    admin__walled_room__init(found);
    found->room = arena_text(p->arena, name);
    if (read_wall_has_side(&sides))
        found->staying = wall_preview_side_text(p->wall, staying, p->arena);
    found->excluded = counts[staying ? 1 : 2] + counts[3];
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
    preview_team(&p, wall->team, true);
    if (wall->other_team[0])
        preview_team(&p, wall->other_team, false);
    READ_EACH (read_room_page, it, view, SPAN_NONE, SIZE_MAX, &p.rc)
        if (!it.row->host_peer)
            preview_room(&p, it.room, it.row);
    hashmap_done(&p.known);
    hashmap_done(&p.pairs);
    return p.rc;
}
