/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/partial_subject.h"

#include "admin/users/admin_deletion.h"
#include "base/util/cleanup.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/directory/directory_account.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/object/object_rpc.h"
#include "replication/raft/command.h"
#include "replication/read/read_history.h"
#include "replication/snapshot/backup_rows.h"
#include "replication/state/statedb.h"

enum {
    SUBJECT_COMMAND_SIZE = 128 * 1024
}; /* bytes after which a command takes no more parts */

/* The inbox is left out, because its messages may have been delivered since. */
static int subject_save(struct partial_subject *s, struct statedb *backup, struct span address)
{
    struct statedb_batch *batch = statedb_batch_begin(backup);
    struct apply a = {.batch = batch,
                      .view = statedb_batch_view(batch),
                      .arena = &s->arena,
                      .group = KEYSPACE_GROUP,
                      .index = statedb_index(backup) + 1};
    size_t count = 0;

    s->saved = s->is_room ? removal_save_room(&a, address) : removal_save_user(&a, address);
    for (size_t i = 0; i < s->saved.count; i++)
        if (s->saved.parts[i]->kind != READ_REMOVAL_PART(INBOX))
            s->saved.parts[count++] = s->saved.parts[i];
    s->saved.count = count;
    statedb_batch_abandon(batch);
    strbuf_done(&a.key);
    strbuf_done(&a.value);
    return a.rc;
}

/* Whether the address remembers the user as removed. It does not after an erasure or a move. */
static bool subject_was_removed(const struct statedb_view *view, const Store__RemovalRow *saved,
                                struct arena *arena)
{
    const Store__RemovalSubject *user = saved->subject;
    struct span address = span_text(user->name);
    Store__AddressRow *row = NULL;

    if (read_history_is_deleted(view, KEYSPACE_DELETION_ERASED, address, saved->removed_us) !=
            0 ||
        read_address_now(view, user->index, arena, &address) < 0 ||
        read_address(view, address, arena, &row) < 0)
        return false;
    for (size_t i = 0; i < row->n_former; i++) {
        const Store__AddressPeriod *p = row->former[i];
        if (p->is_removed && p->after < user->index && user->index <= p->until &&
            (!p->account[0] || strcmp(p->account, user->identity) == 0))
            return true;
    }
    return false;
}

static bool subject_may_return(const struct partial_subject *s, const struct statedb_view *view,
                               struct arena *arena, struct object_error *ret_error)
{
    const Store__RemovalSubject *subject = s->saved.row->subject;
    uint64_t removal = 0;

    (void)read_removal_at(view, span_text(subject->name), subject->index, &removal);
    if (removal)
        return object_value_fail(ret_error, RPC_STATUS_FAILED_PRECONDITION,
                                 "presencectl deleted restore brings back its latest state",
                                 "%.200s is in its grace period", subject->name);
    if (read_history_is_deleted(view, KEYSPACE_DELETION_REMOVED, span_text(subject->name),
                                subject->index) != 0)
        return object_value_fail(ret_error, RPC_STATUS_FAILED_PRECONDITION, NULL,
                                 "%.200s was erased", subject->name);
    if (!s->is_room && !subject_was_removed(view, s->saved.row, arena))
        return object_value_fail(ret_error, RPC_STATUS_FAILED_PRECONDITION, NULL,
                                 "%.200s was erased, or has moved to a peer", subject->name);
    if (admin_deletion_is_taken(view, subject->kind, s->address))
        return object_value_fail(ret_error, RPC_STATUS_ALREADY_EXISTS,
                                 "restore under another name with --as NEW",
                                 "another %s has the name %.200s now; nothing was changed",
                                 read_removal_kind_name(subject->kind), s->address);
    return true;
}

/* The address in the backup of a user who was renamed since, and has this name now or had it
 * when removed. Otherwise it returns the name. */
static struct span subject_former_address(struct partial_subject *s,
                                          const struct backup_extract *x, uint64_t index)
{
    Admin__EndUser *holder = NULL;
    struct object_error error;
    const bool exists =
        directory_user_find(x->live, span_text(s->name), &s->arena, &holder) == 1;
    const char *wanted = exists
                             ? holder->address
                             : directory_account_spelled(x->live, &s->arena, s->name, &error);

    DIRECTORY_USER_EACH (user, x->backup, SPAN(""), NULL) {
        CLEANUP(arena_done) struct arena arena = {0};
        struct span now = span_text(user->address);
        const int rc = exists ? backup_rows_follow(x, index, &arena, &now)
                              : read_address_now(x->live, index, &arena, &now);
        if (wanted && rc == 1 && span_is(now, wanted))
            return arena_copy(&s->arena, span_text(user->address));
    }
    return span_text(s->name);
}

bool partial_subject_find(struct partial_subject *s, struct statedb *backup,
                          struct backup_extract *x, struct object_error *ret_error)
{
    Admin__EndUser *user = NULL;

    x->owner = span_text(s->name);
    if (!s->is_room && directory_user_find(x->backup, x->owner, &s->arena, &user) == 1)
        x->owner = span_text(user->address);
    else if (!s->is_room)
        x->owner = subject_former_address(s, x, statedb_index(backup));
    int rc = subject_save(s, backup, x->owner);
    Store__RemovalRow *row = s->saved.row;
    if (rc < 0)
        return object_value_fail(ret_error, RPC_STATUS_DATA_LOSS, NULL,
                                 "the backup cannot be read");
    if (!row || (row->room && row->room->host_peer))
        return object_value_fail(ret_error, RPC_STATUS_NOT_FOUND,
                                 "check the name, or choose a backup from when it existed",
                                 "the backup has no %s %.200s", s->is_room ? "room" : "user",
                                 s->name);
    row->removed_us = s->backup_us;
    if (row->user) /* the backup cannot know why the user has left since */
        row->user->is_disabled = true;
    struct span now = span_text(row->periods[0]->address);
    rc = backup_rows_follow(x, row->periods[0]->after + 1, &s->arena, &now);
    if (rc < 0)
        return object_value_fail(ret_error, RPC_STATUS_UNAVAILABLE, NULL,
                                 "the store cannot be read");
    s->is_missing = rc == 0;
    if (s->is_missing)
        now = s->new_name[0] ? span_text(s->new_name) : x->owner;
    s->address = arena_text(&s->arena, now);
    return !s->new_name[0] || span_is(now, s->new_name) ||
           object_value_fail(ret_error, RPC_STATUS_ALREADY_EXISTS, "leave out --as",
                             "%.100s still exists, as %.100s", s->name, s->address);
}

static void subject_discarded(int rc, const Store__Result *result, void *arg)
{
    (void)rc, (void)result, (void)arg; /* otherwise the leader discards it after an hour */
}

static bool subject_fail(const struct partial_subject *s, struct rpc_call *call,
                         const struct object_error *error)
{
    Store__RemovalChange discard = STORE__REMOVAL_CHANGE__INIT;

    discard.action = STORE__REMOVAL_CHANGE__ACTION__ERASE;
    discard.id = s->saved.row->id;
    if (discard.id)
        services_propose_silent(services_context_of(call),
                                STORE_COMMAND(REMOVAL_CHANGE, removal_change, &discard),
                                subject_discarded, NULL);
    object_rpc_fail(call, error);
    return false;
}

bool partial_subject_next(struct partial_subject *s, struct rpc_call *call,
                          struct deletion_restore *ret_step)
{
    Store__RemovalChange *c = &ret_step->change;
    struct object_error error;

    *ret_step = (struct deletion_restore){
        .row = s->saved.row, .name = s->address, .change = STORE__REMOVAL_CHANGE__INIT};
    if (!subject_may_return(s, services_context_view(call), &call->arena, &error) ||
        (s->is_stored &&
         !deletion_restore_build(services_context_view(call), ret_step, &error)))
        return subject_fail(s, call, &error);
    if (!s->warning && ret_step->warning.size > 0)
        s->warning = arena_text(&s->arena, strbuf_span(&ret_step->warning));
    if (s->is_stored)
        return true;
    c->action = STORE__REMOVAL_CHANGE__ACTION__PUT;
    c->id = s->saved.row->id;
    c->row = c->id ? NULL : s->saved.row;
    c->parts = s->saved.parts ? s->saved.parts + s->stored_count : NULL;
    for (size_t size = 0;
         c->parts && size < SUBJECT_COMMAND_SIZE && s->stored_count < s->saved.count;
         s->stored_count++)
        size += store__removal_part__get_packed_size(c->parts[c->n_parts++]);
    return true;
}

bool partial_subject_advance(struct partial_subject *s, struct rpc_call *call,
                             const Store__Result *result)
{
    struct object_error error;

    if (refusal_of(result) == REFUSAL_REMOVING) /* the next step tries again */
        return true;
    if (!deletion_restore_outcome(s->saved.row->subject->kind, s->address, result, &error))
        return subject_fail(s, call, &error);
    s->is_recreated = s->is_stored;
    if (s->is_recreated)
        s->access =
            partial_access_list(services_context_view(call), s->address, &s->saved, &s->arena);
    s->is_missing = !s->is_stored;
    s->is_stored = s->stored_count == s->saved.count;
    s->saved.row->id = result->number;
    return true;
}
