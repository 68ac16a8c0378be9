/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/import/import_members.h"

#include <stdlib.h>

#include "base/util/utf8.h"
#include "node/xmpp/import/import_items.h"
#include "node/xmpp/import/import_rooms.h"
#include "node/xmpp/pep/pep_batch.h"
#include "proto/xmpp/ext/bookmarks.h"
#include "replication/read/read.h"
#include "replication/read/read_address.h"
#include "replication/read/read_room.h"

#define MEMBERS_NONE    STORE__ROOM_AFFILIATION__AFFILIATION_NONE
#define MEMBERS_OUTCAST STORE__ROOM_AFFILIATION__AFFILIATION_OUTCAST

enum { MEMBERS_REASON_MAX = 1024 }; /* bytes */

/* Indexed by the stored enum values. */
static const char *const members_words[] = {"none", "outcast", "member", "admin", "owner"};

/* ---- Removals --------------------------------------------------------------------------- */

struct members_sweep {
    struct import_migration *m;
    const struct import_room *room;
    const Admin__MigratedMemberList *list;
    Store__RoomChange *change;
};

static int members_order(const void *one, const void *other)
{
    const uint64_t *a = one, *b = other;
    return (*a > *b) - (*a < *b);
}

/* Returns false to stop. */
static bool members_sweep_one(struct members_sweep *s, struct span address,
                              const Store__RoomMemberRow *row)
{
    struct import_migration *m = s->m;
    const uint64_t digest = read_source_digest(address);

    if (s->list->n_users > 0 &&
        bsearch(&digest, s->list->users, s->list->n_users, sizeof(digest), members_order))
        return true;
    char *user = arena_text(m->in.arena, address);
    Store__SourceRow *known =
        import_migration_source(m, KEYSPACE_SOURCE_MEMBER, s->room->former, user, 1);
    if (!known)
        return false;
    if (known->values[0] != (uint64_t)row->affiliation ||
        read_address_had_other_holder(m->in.view, address, m->in.arena) != 0) {
        import_migration_warn(m, "%.300s has no affiliation at the source, and stays as here",
                              user);
        return true;
    }
    if (!s->change || s->change->n_steps == IMPORT_ROOMS_STEPS_MAX)
        s->change = import_rooms_change(m, s->room);
    (void)import_rooms_step(m, s->change, user, MEMBERS_NONE);
    known->values[0] = MEMBERS_NONE;
    import_migration_remember(m, known, true);
    m->call->result->removed++;
    return true;
}

void import_members_take_list(struct import_migration *m, const Admin__MigratedMemberList *item)
{
    struct members_sweep sweep = {m, import_rooms_find(m, item->room, false), item, NULL};

    for (size_t i = 1; i < item->n_users; i++) {
        if (item->users[i] >= item->users[i - 1])
            continue;
        import_migration_refuse(m, "the list of members is not sorted");
        return;
    }
    Store__SourceRow *known = sweep.room ? import_migration_source(m, KEYSPACE_SOURCE_MEMBERS,
                                                                   sweep.room->former, "", 1)
                                         : NULL;
    if (!known || known->as_of_us > m->call->as_of_us)
        return;
    known->as_of_us = m->call->as_of_us;
    known->n_values = 1;
    if (!sweep.room->is_changed)
        known->values[0] = IMPORT_ROOMS_ALL_KNOWN;
    import_migration_remember(m, known, false);
    if (item->is_incomplete)
        return;
    int rc = 0;
    READ_EACH (read_room_members, it, m->in.view, span_text(sweep.room->address), &rc)
        if (!members_sweep_one(&sweep, it.address, it.row))
            break;
    if (rc < 0)
        import_migration_refuse(m, "the store cannot be read");
}

/* ---- Affiliations and bookmarks --------------------------------------------------------- */

static void members_add_bookmark(struct import_migration *m, const struct import_room *room,
                                 const char *user, const Admin__MigratedMember *item)
{
    struct arena *arena = m->in.arena;
    struct xml_node *bookmark = xml_node_new(arena, "conference", BOOKMARKS_NODE);
    READ_OWNED Store__UserRow *account = NULL;
    READ_OWNED Store__RoomRow *row = NULL;

    const bool has_account = read_user(m->in.view, span_text(user), &account) == 1;
    if (!has_account && !(item->is_user_planned && m->call->is_dry_run)) {
        import_migration_warn(m, "no bookmark, because this is not a user here; repeat the "
                                 "migration once the user exists");
        return;
    }
    if (read_room(m->in.view, span_text(room->address), &row) == 1 && row->config->name[0])
        xml_node_set_copy(arena, bookmark, "name", span_text(row->config->name));
    if (!row || !row->config->password[0]) /* a member need not know the password */
        xml_node_set(arena, bookmark, "autojoin", SPAN("true"));
    if (item->nick[0])
        (void)xml_node_add_leaf(arena, bookmark, "nick", span_text(item->nick));
    Store__SourceRow *known =
        import_migration_source(m, KEYSPACE_SOURCE_BOOKMARK, room->former, user, 0);
    const size_t count = m->in.count;
    if (!known)
        return;
    m->in.user = user;
    import_items_move_bookmark(&m->in, span_text(room->former), span_text(room->address),
                               known->as_of_us ? NULL : bookmark);
    if (known->as_of_us && m->in.count == count &&
        !pep_batch_stored(m->in.view, span_text(user), SPAN(BOOKMARKS_NODE),
                          span_text(room->address), arena))
        import_migration_warn(m, "the bookmark was deleted here, and stays so");
    if (known->as_of_us)
        return;
    known->as_of_us = m->call->as_of_us;
    import_migration_remember(m, known, m->in.count > count);
}

/* Returns the affiliation that the user then has. */
static Store__RoomAffiliation members_follow(struct import_migration *m,
                                             const struct import_room *room,
                                             const Store__SourceRow *list,
                                             Store__RoomStep wanted,
                                             Store__RoomAffiliation here)
{
    Store__SourceRow *known =
        import_migration_source(m, KEYSPACE_SOURCE_MEMBER, room->former, wanted.address, 1);

    if (!known)
        return here;
    uint64_t former = known->values[0];
    if (known->n_values == 0 && !room->is_changed)
        former = here;
    else if (known->n_values == 0 && list->values[0] != IMPORT_ROOMS_ALL_KNOWN)
        former = UINT64_MAX; /* an owner may have removed what an earlier release migrated */
    if (wanted.affiliation == MEMBERS_OUTCAST && here == MEMBERS_NONE &&
        former != MEMBERS_OUTCAST)
        former = here; /* a new ban takes away nothing that was given here */
    const enum read_source_verdict verdict =
        read_source_compare(former, wanted.affiliation, here);
    const bool is_taken = verdict == READ_SOURCE_TAKE;
    if (is_taken)
        import_rooms_step(m, import_rooms_change(m, room), wanted.address, wanted.affiliation)
            ->reason = wanted.reason;
    else if (verdict == READ_SOURCE_KEEP && wanted.affiliation == MEMBERS_OUTCAST)
        import_migration_skip(
            m, "the user is banned at the source, but the affiliation was changed here");
    else if (verdict == READ_SOURCE_KEEP)
        import_migration_skip(
            m, former == UINT64_MAX ? "the affiliation may have been changed here, and stays so"
                                    : "the affiliation was changed here, and stays so");
    if (is_taken || known->values[0] != (uint64_t)wanted.affiliation) {
        known->values[0] = wanted.affiliation;
        known->n_values = 1;
        import_migration_remember(m, known, is_taken);
    }
    return is_taken ? wanted.affiliation : here;
}

static void members_import(struct import_migration *m, const struct import_room *room,
                           const Admin__MigratedMember *item, Store__RoomStep wanted)
{
    const Store__SourceRow *list =
        import_migration_source(m, KEYSPACE_SOURCE_MEMBERS, room->former, "", 1);
    READ_OWNED Store__RoomMemberRow *row = NULL;
    const int rc =
        read_room_member(m->in.view, span_text(room->address), span_text(wanted.address), &row);
    Store__RoomAffiliation here = row ? row->affiliation : MEMBERS_NONE;

    if (rc < 0 || !list) {
        import_migration_refuse(m, "the store cannot be read");
        return;
    }
    if (list->as_of_us > m->call->as_of_us) {
        import_migration_skip(m, READ_SOURCE_OLDER);
        return;
    }
    /* Only the room's list removes an affiliation: a user may have further rows without one. */
    if (wanted.affiliation != MEMBERS_NONE)
        here = members_follow(m, room, list, wanted, here);
    if (here == wanted.affiliation && here != MEMBERS_OUTCAST && strchr(wanted.address, '@'))
        members_add_bookmark(m, room, wanted.address, item);
}

void import_members_add(struct import_migration *m, const Admin__MigratedMember *item)
{
    enum { COUNT = COUNT_OF(members_words) };
    char *user = import_migration_bare(m, item->user);
    size_t word = 0;

    while (word < COUNT && strcmp(members_words[word], item->affiliation) != 0)
        word++;
    if (!user || word == COUNT) {
        import_migration_refuse(m, user
                                       ? "the affiliation is not owner, admin, member, outcast "
                                         "or none"
                                       : "the user's address is invalid");
        return;
    }
    const struct import_room *room = import_rooms_find(m, item->room, item->is_room_planned);
    if (!room)
        return;
    if (read_address_had_other_holder(m->in.view, span_text(user), m->in.arena) != 0) {
        import_migration_skip(m,
                              word == MEMBERS_OUTCAST
                                  ? "the ban is not applied, because " READ_ADDRESS_OTHER_HOLDER
                                  : READ_ADDRESS_OTHER_HOLDER);
        return;
    }
    if (item->has_left) {
        m->in.user = user;
        import_items_move_bookmark(&m->in, span_text(room->former), span_text(room->address),
                                   NULL);
        if (m->in.count == 0)
            import_migration_skip(m, "the user has no affiliation and is not in the room");
        return;
    }
    members_import(
        m, room, item,
        (Store__RoomStep){.address = user,
                          .affiliation = (Store__RoomAffiliation)word,
                          .reason = import_output_text(
                              &m->in, utf8_cut(span_text(item->reason), MEMBERS_REASON_MAX))});
}
