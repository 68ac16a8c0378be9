/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/directory_saved.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/hashmap.h"
#include "cluster/services/directory/directory_user_rpc.h"
#include "cluster/services/object/object_batch.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read_removal.h"
#include "replication/read/read_team.h"
#include "replication/state/statedb_summary.h"

static void *saved_copy(const ProtobufCMessage *message, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    ProtobufCMessage *copy = NULL;

    rpc_message_pack(message, &bytes);
    (void)rpc_message_unpack(message->descriptor, strbuf_span(&bytes), arena, &copy);
    return copy;
}

/* ---- Reading ---------------------------------------------------------------------------- */

Admin__EndUser *directory_saved_user(const Store__RemovalRow *row, struct arena *arena)
{
    if (!row->user || !row->entry || row->peer || row->is_from_backup)
        return NULL;
    Admin__EndUser *user = OBJECT_DECODE(kinds_directory_user, row->entry, arena);
    if (user)
        directory_user_follow_account(user, row->user);
    return user;
}

int directory_saved_find(const struct statedb_view *view, const char *uuid, struct arena *arena,
                         Admin__EndUser **ret_user, Store__RemovalRow **ret_removal)
{
    CLEANUP(strbuf_done) struct strbuf address = {0};
    int rc =
        read_object_unique(view, READ_OBJECT_USER, READ_OBJECT_UUID, span_text(uuid), &address);

    *ret_removal = NULL;
    if (rc != 0)
        return rc < 0 ? rc
                      : directory_user_by_address(view, strbuf_span(&address), arena, ret_user);
    rc = read_removal_of_account(view, uuid, arena, ret_removal);
    if (rc != 1)
        return rc;
    *ret_user = directory_saved_user(*ret_removal, arena);
    return *ret_user != NULL;
}

/* The row of a team as it is now, or as it was removed. *ret_row is NULL if it is gone. */
static int saved_find_team(const struct statedb_view *view, const Store__RemovalSubject *team,
                           struct arena *arena, const Store__TeamRow **ret_row)
{
    READ_OWNED Store__TeamRow *row = NULL;
    Store__RemovalRow *removal = NULL;
    struct read_removal_place place;

    int rc = read_removal_find_team(view, team, arena, &place);
    if (place.name)
        rc = read_team(view, place.name, &row);
    else if (place.removal)
        rc = read_removal(view, place.removal, arena, &removal);
    if (row)
        *ret_row = saved_copy(&row->base, arena);
    else
        *ret_row = removal ? removal->team : NULL;
    return MIN(rc, 0);
}

int directory_saved_memberships(const struct statedb_view *view, uint64_t removal,
                                struct arena *arena, struct directory_saved_membership **list)
{
    const Store__TeamRow *team = NULL;
    const char *team_name = "";
    uint64_t team_index = 0;
    int rc = 0;

    READ_EACH (read_removal_parts, it, view, removal, READ_REMOVAL_PART(TEAM_MEMBER), &rc) {
        const Store__RemovalSubject *subject = it.part->first;
        if (!subject || !it.part->second)
            continue;
        /* The parts of a removed team all name that team. */
        if (subject->index != team_index || strcmp(subject->name, team_name) != 0) {
            const int found = saved_find_team(view, subject, arena, &team);
            if (found < 0)
                return found;
            team_name = arena_text(arena, span_text(subject->name));
            team_index = subject->index;
        }
        if (!team || team->n_links == 0)
            continue;
        struct directory_saved_membership *item = arena_zeroed(arena, sizeof(*item));
        *item = (struct directory_saved_membership){
            .next = *list,
            .removal = removal,
            .number = it.number,
            .account = arena_text(arena, span_text(it.part->second->identity)),
            .team = team};
        *list = item;
    }
    return rc;
}

/* ---- The removals that concern a group --------------------------------------------------- */

static void saved_lost_prefix(struct strbuf *key)
{
    read_removal_key(key, KEYSPACE_REMOVAL_TEAM, READ_REMOVAL_TEAM, NULL);
}

static void saved_part_prefix(struct strbuf *key)
{
    read_removal_prefix(key, KEYSPACE_REMOVAL_PART);
}

static bool saved_is_other_part(struct span key)
{
    return key.size <= sizeof(uint64_t) ||
           key.ptr[sizeof(uint64_t)] != READ_REMOVAL_PART(TEAM_MEMBER);
}

/* The index and the name of the membership's team. */
static int saved_summarize_part(struct span key, struct span value, struct strbuf *out)
{
    READ_OWNED Store__RemovalPart *part =
        read_cursor_unpack_in(NULL, value, &store__removal_part__descriptor);
    (void)key;

    if (!part || !part->first)
        return part ? 0 : ERR_CORRUPT;
    strbuf_add(out, span_of(&part->first->index, sizeof(uint64_t)));
    statedb_summary_add_text(out, part->first->name);
    return 1;
}

/* Returns 1 if the team of a summarized part is linked to the group, 0 or an error. */
static int saved_is_of_group(const struct statedb_view *view, struct span summary,
                             const struct directory_saved_group *group)
{
    CLEANUP(arena_done) struct arena arena = {0};
    Store__RemovalSubject subject = STORE__REMOVAL_SUBJECT__INIT;
    const uint64_t *index = (const void *)summary.ptr;
    const Store__TeamRow *team = NULL;

    subject.index = *index;
    subject.name = UNCONST(summary.ptr + sizeof(*index));
    const int rc = saved_find_team(view, &subject, &arena, &team);
    return rc < 0 ? rc : team && directory_sync_names_team(team, group->names, group->arg);
}

/* A saved name still means the team that has it, unless a team has lost that name. */
int directory_saved_removals_of(const struct statedb_view *view,
                                const struct directory_saved_group *group,
                                struct hashmap *removals)
{
    static const struct statedb_summary_kind lost_names = {.cf = KEYSPACE_MENTIONS,
                                                           .prefix = saved_lost_prefix};
    static const struct statedb_summary_kind parts = {.cf = KEYSPACE_MENTIONS,
                                                      .prefix = saved_part_prefix,
                                                      .summarize = saved_summarize_part,
                                                      .is_left_out = saved_is_other_part};
    CLEANUP(hashmap_done) struct hashmap lost = {0};
    struct span last = SPAN_NONE; /* the parts of a removed team all name that team */
    int rc = 0, is_of_group = 0;

    STATEDB_SUMMARY_EACH (it, view, &lost_names, SPAN(""), &rc)
        (void)hashmap_set(&lost, statedb_summary_take_text(&it.key), &lost);
    if (rc < 0)
        return rc;
    STATEDB_SUMMARY_EACH (it, view, &parts, SPAN(""), &rc) {
        const struct span name = span_text(it.value.ptr + sizeof(uint64_t));
        if (!span_equal(it.value, last))
            is_of_group = hashmap_find(&lost, name) ? saved_is_of_group(view, it.value, group)
                                                    : hashmap_find(group->teams, name) != NULL;
        last = it.value;
        if (is_of_group < 0)
            return is_of_group;
        if (is_of_group)
            (void)hashmap_set(removals, span_first(it.key, sizeof(uint64_t)), removals);
    }
    return rc;
}

/* ---- Changing --------------------------------------------------------------------------- */

static Store__RemovalChange *saved_new_change(uint64_t removal, struct arena *arena)
{
    Store__RemovalChange *change = RPC_MESSAGE_NEW(arena, store__removal_change);

    change->action = STORE__REMOVAL_CHANGE__ACTION__PUT;
    change->id = removal;
    change->amendment = RPC_MESSAGE_NEW(arena, store__removal_amendment);
    return change;
}

Store__RemovalChange *directory_saved_leave(const struct directory_saved_membership *membership,
                                            struct arena *arena)
{
    Store__RemovalChange *change = saved_new_change(membership->removal, arena);

    change->amendment->ended = UNCONST(&membership->number);
    change->amendment->n_ended = 1;
    return change;
}

Store__RemovalChange *directory_saved_join(uint64_t removal, const char *team,
                                           struct arena *arena)
{
    Store__RemovalChange *change = saved_new_change(removal, arena);

    change->amendment->joined = UNCONST(team);
    return change;
}

/* The saved row with the user's data and SCIM keys. The other keys stand for its names. */
static Store__ObjectRow *saved_new_entry(const Store__ObjectRow *saved,
                                         const Admin__EndUser *user, struct arena *arena)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    const uint32_t index = object_value_field(user, "scim_keys")->id;
    const Store__ObjectRow *fresh =
        object_batch_put(&batch, &kinds_directory_user, user, OBJECT_BATCH_PUT)->row;
    Store__ObjectRow entry = *saved;

    entry.data = fresh->data;
    entry.keys = arena_zeroed(&batch.arena, (saved->n_keys + fresh->n_keys) * sizeof(void *));
    entry.n_keys = 0;
    for (size_t i = 0; i < saved->n_keys; i++)
        if (saved->keys[i]->index != index)
            entry.keys[entry.n_keys++] = saved->keys[i];
    for (size_t i = 0; i < fresh->n_keys; i++)
        if (fresh->keys[i]->index == index)
            entry.keys[entry.n_keys++] = fresh->keys[i];
    return saved_copy(&entry.base, arena);
}

Store__RemovalChange *directory_saved_change(const Store__RemovalRow *row,
                                             const Admin__EndUser *user,
                                             const struct password_hash *password,
                                             struct arena *arena)
{
    Store__RemovalChange *change = saved_new_change(row->id, arena);
    Store__ObjectAccount *account = RPC_MESSAGE_NEW(arena, store__object_account);

    account->is_disabled = user->disabled;
    if (password) {
        const Store__UserPut *put = directory_user_rpc_row(arena, STORE__USER_PUT__MODE__CREATE,
                                                           user->address, password);
        account->verifiers = put->verifiers;
        account->n_verifiers = put->n_verifiers;
    }
    change->amendment->account = account;
    change->amendment->entry = saved_new_entry(row->entry, user, arena);
    return change;
}
