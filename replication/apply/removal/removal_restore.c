/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/removal/removal_restore.h"

#include <strings.h>

#include "proto/rpc/rpc_message.h"
#include "replication/apply/apply_grace.h"
#include "replication/apply/apply_object.h"
#include "replication/apply/chat/apply_occupant.h"
#include "replication/apply/chat/apply_prefs.h"
#include "replication/apply/chat/apply_room_team.h"
#include "replication/apply/compliance/apply_crossing.h"
#include "replication/apply/compliance/apply_wall.h"
#include "replication/apply/compliance/apply_wall_leaver.h"
#include "replication/apply/peer/apply_homes.h"
#include "replication/apply/peer/apply_move.h"
#include "replication/apply/removal/removal_parts.h"
#include "replication/apply/removal/removal_table.h"
#include "replication/apply/user/apply_address.h"
#include "replication/apply/user/apply_manager.h"
#include "replication/apply/user/apply_policy.h"
#include "replication/apply/user/apply_purge.h"
#include "replication/apply/user/apply_retention.h"
#include "replication/apply/user/apply_team.h"
#include "replication/apply/user/apply_users.h"
#include "replication/raft/level.h"
#include "replication/read/policy_change.h"
#include "replication/read/read_team.h"

enum { RESTORE_TEAM_PARTS = 1000 };

static bool restore_refuse(struct apply *a, Store__Result__Outcome outcome)
{
    apply_outcome(a, outcome);
    return false;
}

/* The checks that users and rooms share. */
static bool restore_may_take(struct apply *a, const Store__RemovalRow *row, struct span address)
{
    const struct read_removal_place place = removal_parts_find(a, row->subject);
    struct apply_room_row room;

    if (apply_peer_of(a, address) || apply_move_is_under_way(a, address)) {
        apply_refuse(a, REFUSAL_HOMED_AT_PEER);
    } else if (apply_has_user(a, address) || apply_room_row_find(a, address, &room)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__EXISTS);
    } else if (place.name || (place.removal && place.removal != row->id)) {
        apply_refuse(a, REFUSAL_DUPLICATE);
    } else if (row->is_from_backup &&
               apply_purge_is_pending(a, removal_table_periods(a, row))) {
        apply_refuse(a, REFUSAL_REMOVING);
    }
    return a->result->outcome == STORE__RESULT__OUTCOME__DONE;
}

/* The saved policy, unless a hold has begun or ended meanwhile. Never NULL. */
static Store__ArchivePolicy *restore_policy(struct apply *a, const Store__ArchivePolicy *saved,
                                            const Store__ArchivePolicy *holds)
{
    Store__ArchivePolicy *policy = RPC_MESSAGE_NEW(a->arena, store__archive_policy);

    if (apply_has_level(a, LEVEL_HOLD_CASES)) {
        *policy = policy_change_retention(saved);
        policy = holds ? policy_change_apply(policy, holds, a->arena) : policy;
        policy->keeps_holds = true; /* those that a team of this name has got meanwhile */
    } else if (holds) {
        policy->kind = STORE__ARCHIVE_POLICY__KIND__HOLD;
    } else if (saved && saved->kind != STORE__ARCHIVE_POLICY__KIND__HOLD) {
        *policy = *saved;
    }
    return policy;
}

static bool restore_user(struct apply *a, const Store__RemovalRow *row, char *name,
                         const Store__ObjectRow *new_entry)
{
    Store__ArchivePolicySet set = STORE__ARCHIVE_POLICY_SET__INIT;
    const Store__ObjectRow *saved = new_entry ? new_entry : row->entry;
    Store__ObjectRow entry = STORE__OBJECT_ROW__INIT;
    const struct span user = span_text(name);

    /* Only an entry lets the ID find an account under another name. */
    if (!apply_is_bare(user) || (!new_entry && strcmp(name, row->subject->name) != 0) ||
        (new_entry && row->user->guest))
        return restore_refuse(a, STORE__RESULT__OUTCOME__MALFORMED);
    if (saved)
        entry = *saved;
    entry.uuid = row->user->uuid = row->subject->identity;
    /* The order of the two indexes says whether a sync or an administrator disabled the user.
     */
    entry.version =
        a->index - (row->entry && row->entry->version < row->user->credentials_index);
    if (!restore_may_take(a, row, user) ||
        !apply_object_restore_user(a, name, saved ? &entry : NULL))
        return false;
    const struct span former = span_text(row->subject->name);
    const bool was_last_holder = removal_table_last_holder(a, former) == row->id;
    const struct read_address_periods periods =
        apply_address_reclaim(a, removal_table_periods(a, row), entry.uuid);
    apply_users_take_address(a, user);
    if (was_last_holder && !span_equal(former, user))
        apply_prefs_rename_all(a, former, user);
    apply_address_attach(a, periods, user);
    /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): a user's row has counters */
    set.policy = restore_policy(a, STEAL(row->counters->policy), NULL);
    set.users = &name;
    set.n_users = 1;
    apply_counters_put(a, user, row->counters);
    apply_wall_leaver_index(a, user, row->counters, true);
    if (!span_equal(former, user))
        apply_address_keep_occupant_ids(a, former, row->user);
    apply_users_restore(a, user, row->user);
    apply_manager_restored(a, user, row->entry);
    apply_policy_set(a, &set);
    apply_grace_separate(a, user);
    if (row->is_held)
        apply_policy_hold(a, user, read_removal_hold(row), NULL);
    return true;
}

static bool restore_room(struct apply *a, const Store__RemovalRow *row, struct span name)
{
    struct apply_room_row room;

    if (!apply_occupant_is_room(a, name))
        return restore_refuse(a, STORE__RESULT__OUTCOME__MALFORMED);
    if (!restore_may_take(a, row, name) ||
        !apply_room_row_create(a, name, row->room->secret, 0, &room))
        return false;
    apply_address_attach(a, removal_table_periods(a, row), name);
    *room.row = *row->room;
    room.row->config_index = a->index;
    room.row->is_restored = true;
    room.row->guest_index = room.row->guest_count = 0; /* the parts count themselves */
    apply_crossing_restore(a, &room);
    room.row->archive = NULL;
    room.row->config->is_passing = room.row->config->is_passing && !row->is_held;
    apply_room_row_set_archive(a, &room,
                               restore_policy(a, row->room->archive, read_removal_hold(row)));
    apply_room_row_put(a, &room);
    apply_grace_separate(a, name);
    apply_homes_room_changed(a, name, room.row);
    return true;
}

/* Takes the LDAP groups that `other` has out of a team's row. Returns whether there were any.
 */
static bool restore_drop_links(Store__TeamRow *saved, const Store__TeamRow *other)
{
    const size_t count = saved->n_links;

    for (size_t k = 0; k < other->n_links; k++)
        for (size_t i = saved->n_links; i-- > 0;)
            if (strcasecmp(saved->links[i]->directory, other->links[k]->directory) == 0 &&
                strcmp(saved->links[i]->ldap_id, other->links[k]->ldap_id) == 0)
                saved->links[i] = saved->links[--saved->n_links];
    return saved->n_links < count;
}

/* The team may exist: its removal was interrupted, or a sync has created it again from the same
 * LDAP group. A role or policy that it has then stays. */
static bool restore_team(struct apply *a, const Store__RemovalRow *row, char *name)
{
    Store__ArchivePolicySet set = STORE__ARCHIVE_POLICY_SET__INIT;
    Store__TeamChange change = STORE__TEAM_CHANGE__INIT;
    Store__UserRole role = STORE__USER_ROLE__INIT;
    Store__TeamRow *saved = row->team, *team = apply_team(a, name);
    int rc = 0;

    if (team && team->removal != row->id && !restore_drop_links(saved, team))
        return restore_refuse(a, STORE__RESULT__OUTCOME__EXISTS);
    change.team = name;
    apply_team_change(a, &change);
    team = apply_team(a, name);
    if (!team) /* the name is invalid */
        return false;
    team->removal = 0;
    team->is_restored = true;
    team->contact_group = team->contact_group ? team->contact_group : saved->contact_group;
    apply_team_put(a, name, team);
    removal_table_follow_team(a, row->subject->name, row->id, name);
    if (apply_has_level(a, LEVEL_LASTING_WALLS))
        apply_wall_note_merge(a, row->subject->name, name, false);

    set.policy = restore_policy(a, saved->archive, read_removal_hold(row));
    set.teams = &name;
    set.n_teams = 1;
    if (row->is_held || (saved->archive && !team->archive))
        apply_team_restore_policy(a, &set);
    role.role = saved->role;
    change.role = &role;
    if (saved->role[0] && !team->role[0])
        apply_team_change(a, &change);
    change.role = NULL;
    READ_EACH (read_team_list, it, a->view, SPAN_NONE, &rc)
        (void)restore_drop_links(saved, it.row);
    for (size_t i = 0; i < saved->n_links && team->n_links + i < APPLY_TEAM_LINKS_MAX; i++) {
        change.link = saved->links[i];
        apply_team_change(a, &change);
    }
    return apply_checked(a, rc) == 0;
}

static bool restore_subject(struct apply *a, const Store__RemovalRow *row, char *name,
                            const Store__ObjectRow *new_entry)
{
    if (row->peer)
        return restore_refuse(a, STORE__RESULT__OUTCOME__NOT_FOUND);
    if (row->user)
        return restore_user(a, row, name, new_entry);
    return row->room ? restore_room(a, row, span_text(name)) : restore_team(a, row, name);
}

/* The user has joined the teams one by one, which says nothing about the retention before. */
static void restore_retention(struct apply *a, const Store__RemovalRow *row, struct span user,
                              const Store__CountersRow *saved)
{
    Store__CountersRow *counters = apply_counters(a, user);

    if (counters->earlier != saved->earlier) {
        counters->earlier = saved->earlier;
        counters->n_earlier = saved->n_earlier;
        apply_counters_put(a, user, counters);
    }
    apply_retention_follow(a, user, row->retention);
}

void removal_restore(struct apply *a, Store__RemovalRow *row, const Store__RemovalChange *c)
{
    const Store__CountersRow saved =
        row->counters ? *row->counters : (Store__CountersRow)STORE__COUNTERS_ROW__INIT;
    char *name = c->name[0] ? c->name : row->subject->name;
    struct apply_room_row room;

    if (row->restored_as[0])
        name = row->restored_as;
    else if (!restore_subject(a, row, name, c->entry))
        return;
    if (!removal_parts_restore(a, row->id, row->team ? RESTORE_TEAM_PARTS : SIZE_MAX)) {
        row->restored_as = name;
        removal_table_put(a, row);
        a->result->has_more = true;
        return;
    }
    removal_table_delete(a, row);
    if (row->user)
        restore_retention(a, row, span_text(name), &saved);
    if (row->room && apply_room_row_find(a, span_text(name), &room))
        apply_room_team_notify_members(a, &room);
}

void removal_restore_remote(struct apply *a, struct span user, const char *account)
{
    read_removal_key(&a->key, KEYSPACE_REMOVAL_IDENTITY, READ_REMOVAL_USER, account);
    const Store__RemovalRow *row = removal_table_get(a, apply_get_number(a, KEYSPACE_MENTIONS));

    if (!row || row->peer != a->peer)
        return;
    if (!apply_address_has_messages(a, user)) {
        const struct read_address_periods periods =
            apply_address_reclaim(a, removal_table_periods(a, row), NULL);
        if (periods.count > 0)
            apply_address_attach(a, periods, user);
    }
    (void)removal_parts_restore(a, row->id, SIZE_MAX);
    removal_table_delete(a, row);
}
