/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/removal/removal_parts.h"

#include "replication/apply/chat/apply_occupant.h"
#include "replication/apply/chat/apply_prefs.h"
#include "replication/apply/chat/apply_room_team.h"
#include "replication/apply/compliance/apply_crossing.h"
#include "replication/apply/peer/apply_peer_accounts.h"
#include "replication/apply/removal/removal_save.h"
#include "replication/apply/removal/removal_table.h"
#include "replication/apply/user/apply_address.h"
#include "replication/apply/user/apply_block.h"
#include "replication/apply/user/apply_contact_group.h"
#include "replication/apply/user/apply_guest_access.h"
#include "replication/apply/user/apply_item.h"
#include "replication/apply/user/apply_pubsub.h"
#include "replication/apply/user/apply_roster.h"
#include "replication/apply/user/roster_side.h"
#include "replication/read/read_contact_group.h"

static char *parts_find_user(struct apply *a, const Store__RemovalSubject *user)
{
    char *address = user->name;

    if (!user->identity[0])
        return address;
    if (apply_address_follow(a, user->identity, &address) &&
        strcmp(apply_address_account(a, span_text(address)), user->identity) == 0)
        return address;
    const bool is_at_peer =
        apply_peer_accounts_find(a, user->identity, &address) &&
        strcmp(apply_peer_accounts_meant(a, span_text(address)), user->identity) == 0;
    return is_at_peer ? address : NULL;
}

static char *parts_find_room(struct apply *a, const Store__RemovalSubject *subject)
{
    const struct span name = apply_address_now(a, span_text(subject->name), subject->index);
    struct apply_room_row room;

    return apply_room_row_find(a, name, &room) &&
                   strcmp(removal_save_room_identity(a, room.row), subject->identity) == 0
               ? apply_text(a, name)
               : NULL;
}

struct read_removal_place removal_parts_find(struct apply *a,
                                             const Store__RemovalSubject *subject)
{
    struct read_removal_place place = {0};

    if (subject->kind == READ_REMOVAL_TEAM) {
        (void)apply_checked(a, read_removal_find_team(a->view, subject, a->arena, &place));
        return place;
    }
    place.name = subject->kind == READ_REMOVAL_USER ? parts_find_user(a, subject)
                                                    : parts_find_room(a, subject);
    read_removal_key(&a->key, KEYSPACE_REMOVAL_IDENTITY, subject->kind, subject->identity);
    if (!place.name)
        place.removal = apply_get_number(a, KEYSPACE_MENTIONS);
    return place;
}

/* ---- One part --------------------------------------------------------------------------- */

/* A part with the names that its subjects have now. */
struct part {
    const Store__RemovalPart *saved;
    char *first, *second;
    struct span value;
};

static void part_own_row(struct apply *a, const struct part *p)
{
    keyspace_text(&a->key, a->group, span_text(p->first));
    if (p->saved->key.len > 0)
        strbuf_add(&a->key, span_of(p->saved->key.data, p->saved->key.len));
    apply_put_bytes(a,
                    p->saved->kind == READ_REMOVAL_PART(ITEM) ? KEYSPACE_ITEMS : KEYSPACE_PREFS,
                    p->value);
    if (p->saved->kind == READ_REMOVAL_PART(PREFS))
        apply_prefs_index(a, span_text(p->first), true);
    else if (p->saved->key.len > 1 && p->saved->key.data[0] == KEYSPACE_ITEM_NODE)
        apply_item_index_node(a, span_text(p->first),
                              span_of(p->saved->key.data + 1, p->saved->key.len - 2), true);
}

static void part_inbox(struct apply *a, const struct part *p)
{
    const Store__InboxRow *row = APPLY_UNPACK(a, p->value, store__inbox_row);

    keyspace_number(&a->key, a->group, p->saved->number);
    if (!row || !apply_has(a, KEYSPACE_MESSAGES)) /* erased with its sender */
        return;
    keyspace_user_number(&a->key, a->group, span_text(p->first), p->saved->number);
    apply_put(a, KEYSPACE_INBOX, &row->base);
    Store__CountersRow *counters = apply_counters(a, span_text(p->first));
    counters->inbox_count += !row->is_uncounted;
    apply_counters_put(a, span_text(p->first), counters);
}

static void part_room_vcard(struct apply *a, const struct part *p)
{
    keyspace_room(&a->key, a->group, KEYSPACE_ROOM_VCARD, span_text(p->first));
    apply_put_bytes(a, KEYSPACE_ROOMS, p->value);
}

static char *part_named_jid(struct apply *a, const struct part *p)
{
    CLEANUP(strbuf_done) struct strbuf jid = {0};

    strbuf_printf(&jid, "%s%s", p->second, p->saved->name);
    return apply_text(a, strbuf_span(&jid));
}

static void part_prefs(struct apply *a, const struct part *p)
{
    if (!p->saved->second) {
        part_own_row(a, p);
        return;
    }
    const Store__ArchivePrefs *one = APPLY_UNPACK(a, p->value, store__archive_prefs);
    if (one && apply_has_user(a, span_text(p->first)))
        apply_prefs_add(a, span_text(p->first), part_named_jid(a, p), one->n_never > 0);
}

static void part_block(struct apply *a, const struct part *p)
{
    Store__BlockSet set = STORE__BLOCK_SET__INIT;
    char *jid = part_named_jid(a, p);

    set.user = p->first;
    set.add = &jid;
    set.n_add = 1;
    set.items_max = UINT32_MAX;
    apply_block_set(a, &set);
}

static void part_privacy(struct apply *a, const struct part *p)
{
    const Store__PrivacyList *list = p->saved->list;

    if (!list || list->n_items == 0 || !apply_has_user(a, span_text(p->first)))
        return;
    if (p->saved->second)
        list->items[0]->value = part_named_jid(a, p);
    apply_block_restore(a, span_text(p->first), list, p->saved->is_default);
}

static void part_group_member(struct apply *a, const struct part *p)
{
    Store__ContactGroupChange change = STORE__CONTACT_GROUP_CHANGE__INIT;
    Store__ContactGroupMember member = STORE__CONTACT_GROUP_MEMBER__INIT;

    member.user = p->first;
    member.name = p->saved->name;
    change.id = p->saved->number;
    change.joining = (Store__ContactGroupMember *[]){&member};
    change.n_joining = 1;
    READ_OWNED Store__ContactGroupRow *group = NULL;
    if (apply_checked(a, read_contact_group(a->view, change.id, &group)) == 1 &&
        group->options->directory[0]) /* a team's group follows the team */
        apply_contact_group_change(a, &change);
}

static void part_group_watcher(struct apply *a, const struct part *p)
{
    apply_contact_group_add(a, span_text(p->first), p->saved->number, 0);
}

/* The removal has cancelled the subscriptions of a contact elsewhere. The user then asks again,
 * and pre-approves the contact's request. */
static void part_contact(struct apply *a, const struct part *p)
{
    const Store__RosterRow *row = APPLY_UNPACK(a, p->value, store__roster_row);
    struct roster_side side = roster_side_load(a, span_text(p->first), span_text(p->second));
    const bool is_remote = p->saved->is_remote || !apply_is_local(a, side.contact);
    Store__Subscribe request = STORE__SUBSCRIBE__INIT;

    if (!row || !apply_has_user(a, side.user))
        return;
    side.row = *row;
    side.is_touched = true;
    if (is_remote) {
        side.row.is_approved = row->is_approved || row->is_from;
        side.row.is_to = side.row.is_from = false;
        side.row.is_pending_in = side.row.is_pending_out = false;
    }
    roster_side_save(a, &side);
    request.from = p->first;
    request.to = p->second;
    request.kind = STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK;
    if (is_remote && (row->is_to || row->is_pending_out))
        apply_roster_subscribe(a, &request);
}

static void part_team_member(struct apply *a, const struct part *p)
{
    Store__TeamChange change = STORE__TEAM_CHANGE__INIT;

    change.team = p->first;
    change.joining = (char *[]){p->second};
    change.n_joining = 1;
    apply_room_team_change_team(a, &change);
}

static void part_team_room(struct apply *a, const struct part *p)
{
    Store__RoomChange change = STORE__ROOM_CHANGE__INIT;
    struct apply_room_row room;

    change.added_teams = (char *[]){p->first};
    change.n_added_teams = 1;
    if (!apply_room_row_find(a, span_text(p->second), &room) ||
        apply_room_team_refusal(a, room.row, &change))
        return;
    apply_room_team_set(a, &room, &change);
    apply_room_row_put(a, &room);
}

/* What the room has decided meanwhile about the address or the nickname stays. */
static void part_affiliation(struct apply *a, const struct part *p)
{
    Store__RoomMemberRow *member = APPLY_UNPACK(a, p->value, store__room_member_row);
    const struct span user = span_text(p->second);
    struct apply_room_row room;

    if (!member || !apply_room_row_find(a, span_text(p->first), &room) ||
        apply_room_row_standing(a, room.name, user) ||
        apply_crossing_has_lapsed(a, &room, user, member) ||
        (member->guest_since_us && !apply_guest_access_restore(a, &room, user)))
        return;
    if (member->nick[0] && apply_room_row_is_reserved(a, room.name, member->nick, user))
        member->nick = UNCONST("");
    apply_room_row_put_standing(a, &room, user, member);
    apply_occupant_notify_absent(a, &room, user);
    if (p->saved->is_maker && apply_has_user(a, user))
        apply_room_row_set_maker(a, &room, user);
    apply_room_row_put(a, &room);
}

static void part_pubsub(struct apply *a, const struct part *p)
{
    (void)apply_pubsub_restore(a, p->first, p->saved);
}

static void (*const part_handlers[])(struct apply *, const struct part *) = {
    [READ_REMOVAL_PART(ITEM)] = part_own_row,
    [READ_REMOVAL_PART(PREFS)] = part_prefs,
    [READ_REMOVAL_PART(INBOX)] = part_inbox,
    [READ_REMOVAL_PART(ROOM_VCARD)] = part_room_vcard,
    [READ_REMOVAL_PART(BLOCK)] = part_block,
    [READ_REMOVAL_PART(PRIVACY)] = part_privacy,
    [READ_REMOVAL_PART(GROUP_MEMBER)] = part_group_member,
    [READ_REMOVAL_PART(GROUP_WATCHER)] = part_group_watcher,
    [READ_REMOVAL_PART(CONTACT)] = part_contact,
    [READ_REMOVAL_PART(TEAM_MEMBER)] = part_team_member,
    [READ_REMOVAL_PART(TEAM_ROOM)] = part_team_room,
    [READ_REMOVAL_PART(AFFILIATION)] = part_affiliation,
    [READ_REMOVAL_PART(PUBSUB_NODE)] = part_pubsub,
    [READ_REMOVAL_PART(PUBSUB_ITEM)] = part_pubsub,
    [READ_REMOVAL_PART(PUBSUB_MEMBER)] = part_pubsub,
};

static void part_restore(struct apply *a, uint64_t id, Store__RemovalPart *saved)
{
    if (!saved->first || (size_t)saved->kind >= COUNT_OF(part_handlers))
        return;
    const struct read_removal_place first = removal_parts_find(a, saved->first);
    const struct read_removal_place second =
        saved->second ? removal_parts_find(a, saved->second) : first;
    const struct part p = {saved, first.name, second.name,
                           saved->value.len ? span_of(saved->value.data, saved->value.len)
                                            : SPAN("")};

    if (p.first && p.second) {
        part_handlers[saved->kind](a, &p);
        return;
    }
    /* The node may have had a further owner. */
    if (p.first && saved->kind == READ_REMOVAL_PART(PUBSUB_MEMBER) &&
        apply_pubsub_restore(a, p.first, saved))
        return;
    Store__RemovalRow *other = removal_table_get(a, p.first ? second.removal : first.removal);
    if (other && other->id != id)
        removal_table_add(a, other, &saved, 1);
}

bool removal_parts_restore(struct apply *a, uint64_t id, size_t max)
{
    Store__RemovalPart **parts = removal_table_take(a, id, max);
    const Store__Result result = *a->result;
    size_t count = 0;

    for (; parts[count]; count++) {
        part_restore(a, id, parts[count]);
        *a->result = result; /* the handlers of other commands set it */
    }
    return count < max;
}
