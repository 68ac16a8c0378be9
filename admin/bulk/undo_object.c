/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/bulk/undo_object.h"

#include "admin/bulk/bulk_delete.h"
#include "admin/users/admin_deletion.h"
#include "admin/users/deletion_restore.h"
#include "base/util/cleanup.h"
#include "cluster/services/directory/directory_grant.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/directory/phone_credential.h"
#include "proto/rpc/object/kinds_directory.h"
#include "proto/rpc/object/kinds_phone.h"
#include "proto/rpc/rpc_message.h"
#include "replication/raft/command.h"
#include "replication/read/read_removal.h"

#define OBJECT_DAMAGED       "the job's journal is damaged"
#define OBJECT_REMOVED_LATER "the user was removed after the job"

static struct span object_bytes(ProtobufCBinaryData data)
{
    return span_of(data.data, data.len);
}

/* Counts what needs no change. After a takeover, the step's first attempt may have made it. */
static void object_count_done(struct job_run *run, uint32_t *counter, uint64_t version)
{
    ++*(run->is_repeat && job_run_wrote(run, version) ? counter : &run->job->unchanged);
}

/* A copy with the former values, or NULL after reporting an error. */
static void *object_reverted(struct job_run *run, struct job_item item,
                             const Admin__JobChange *change, const void *current)
{
    CLEANUP(strbuf_done) struct strbuf kept = {0};
    void *object = object_value_clone(current, &run->scratch);

    if (!job_journal_revert(change, object, &run->scratch, &kept)) {
        job_run_report(run, item, "error", OBJECT_DAMAGED);
        return NULL;
    }
    if (kept.size > 0)
        job_run_report(run, item, "warning", "changed after the job, and left so: %s",
                       kept.data);
    return object;
}

/* ---- Users ---------------------------------------------------------------------------- */

static Store__Verifier *object_verifier(struct job_run *run, ProtobufCBinaryData packed)
{
    ProtobufCMessage *verifier = NULL;

    return rpc_message_unpack(&store__verifier__descriptor, object_bytes(packed), &run->scratch,
                              &verifier) < 0
               ? NULL
               : (Store__Verifier *)verifier;
}

/* The former verifiers, if the user still has the password that the job has set; or NULL. */
static Store__Verifier **object_former_password(struct job_run *run, struct job_item item,
                                                const Admin__JobChange *change,
                                                const char *address)
{
    READ_OWNED Store__UserRow *account = NULL;

    if (change->salt.len == 0 || read_user(run->view, span_text(address), &account) != 1 ||
        account->n_verifiers == 0)
        return NULL;
    Store__Verifier **former =
        arena_zeroed(&run->scratch, (change->n_verifiers + 1) * sizeof(void *));
    for (size_t i = 0; i < change->n_verifiers; i++) {
        former[i] = object_verifier(run, change->verifiers[i]);
        if (!former[i]) {
            job_run_report(run, item, "error", OBJECT_DAMAGED);
            return NULL;
        }
    }
    const struct span salt = object_bytes(account->verifiers[0]->salt);
    if (span_equal(salt, object_bytes(change->salt)))
        return former;
    if (former[0] && !span_equal(salt, object_bytes(former[0]->salt)))
        job_run_report(run, item, "warning", "changed after the job, and left so: password");
    return NULL;
}

static void object_revert_user(struct job_run *run, const Admin__JobChange *change,
                               const Admin__EndUser *current)
{
    const struct job_item item = {0, current->name, &run->job->updated};
    Admin__EndUser *user = object_reverted(run, item, change, current);

    if (!user)
        return;
    user->has_sip_password = user->sip_digests[0] != '\0';
    /* Digests that did not return with the address were made for the present one. */
    if (strcmp(user->address, current->address) != 0 &&
        strcmp(user->sip_digests, current->sip_digests) == 0 &&
        !phone_credential_rename(user, current->address, &run->scratch))
        job_run_report(run, item, "warning", "set the SIP password again");
    Store__Verifier **verifiers = object_former_password(run, item, change, current->address);
    /* A user who had no password gets one that nobody knows. */
    const struct object_edit edit = {
        .kind = &kinds_directory_user,
        .former = current,
        .object = user,
        .password = verifiers ? directory_grant_void_password(run->view, current->address,
                                                              &run->scratch)
                              : NULL};
    if (object_edit_is_unchanged(&edit)) {
        object_count_done(run, item.counter, current->version);
        return;
    }
    Store__ObjectOp *op = job_run_edit_account(run, item, current, user, edit.password);
    if (!op || !verifiers || !verifiers[0])
        return;
    op->account->verifiers = verifiers;
    op->account->n_verifiers = change->n_verifiers;
    if (run->journal.count > 0)
        run->journal.changes[run->journal.count - 1]->salt = verifiers[0]->salt;
}

/* NULL if the account is not in its grace period. */
static const Store__RemovalRow *object_removal(struct job_run *run,
                                               const Admin__JobChange *change)
{
    READ_EACH (read_removal_named, it, run->view, READ_REMOVAL_USER, change->name, NULL) {
        Store__RemovalRow *row = NULL;
        if (read_removal(run->view, it.id, &run->scratch, &row) == 1 &&
            strcmp(row->subject->identity, change->uuid) == 0)
            return row;
    }
    return NULL;
}

static void object_restore_user(struct job_run *run, const Admin__JobChange *change,
                                uint64_t end_index)
{
    const struct job_item item = {0, change->name, &run->job->created};
    CLEANUP(deletion_restore_done)
    struct deletion_restore r = {.row = object_removal(run, change), .name = change->name};
    struct object_error error;

    if (!r.row) {
        job_run_report(
            run, item, "error",
            "the user is erased, or in no grace period (presencectl backup restore)");
    } else if (r.row->id > end_index) {
        job_run_report(run, item, "warning", OBJECT_REMOVED_LATER);
    } else if (admin_deletion_is_taken(run->view, READ_REMOVAL_USER, change->name)) {
        job_run_report(
            run, item, "error",
            "another user has the name now (presencectl deleted restore user %s --as NEW)",
            change->name);
    } else if (!deletion_restore_build(run->view, &r, &error)) {
        job_run_report(run, item, "error", "%s", error.text);
    } else {
        Admin__JobChange *own = job_journal_add(&run->journal, JOB_JOURNAL_KIND(CREATED),
                                                change->name, &run->scratch);
        own->object_kind = change->object_kind;
        own->uuid = change->uuid;
        job_run_send(run, item, STORE_COMMAND(REMOVAL_CHANGE, removal_change, &r.change));
    }
}

/* The lookup by ID is slow for an account without a directory entry, so the address comes
 * first. */
static int object_find_user(struct job_run *run, const Admin__JobChange *change,
                            Admin__EndUser **ret_user)
{
    const int rc =
        directory_user_by_address(run->view, span_text(change->name), &run->scratch, ret_user);

    if (rc < 0 || (rc == 1 && strcmp((*ret_user)->uuid, change->uuid) == 0))
        return rc;
    return directory_user_by_field(run->view, "uuid", span_text(change->uuid), &run->scratch,
                                   ret_user);
}

static bool object_revert_account(struct job_run *run, const Admin__JobChange *change,
                                  uint64_t end_index)
{
    const struct job_item item = {0, change->name, NULL};
    Admin__EndUser *user = NULL;
    const int rc = object_find_user(run, change, &user);

    if (rc < 0) {
        job_run_report(run, item, "error", "the store cannot be read");
    } else if (change->kind == JOB_JOURNAL_KIND(DELETED) && rc == 0) {
        object_restore_user(run, change, end_index);
        return false;
    } else if (change->kind == JOB_JOURNAL_KIND(DELETED)) {
        object_count_done(run, &run->job->created, user->version);
    } else if (change->kind == JOB_JOURNAL_KIND(CREATED) && rc == 1) {
        bulk_delete_begin(run, item, user);
        return false;
    } else if (change->kind == JOB_JOURNAL_KIND(CREATED)) {
        run->job->unchanged++;
    } else if (rc == 1) {
        object_revert_user(run, change, user);
    } else {
        job_run_report(run, item, "warning", OBJECT_REMOVED_LATER);
    }
    return true;
}

/* ---- Lines ---------------------------------------------------------------------------- */

static void object_restore_line(struct job_run *run, const Admin__JobChange *change)
{
    const struct job_item item = {0, change->name, &run->job->created};
    ProtobufCMessage *line = NULL;

    if (rpc_message_unpack(kinds_phone_line.type, object_bytes(change->former), &run->scratch,
                           &line) < 0)
        job_run_report(run, item, "error", OBJECT_DAMAGED);
    else
        (void)job_run_edit_object(run, item, &kinds_phone_line, NULL, line);
}

static void object_revert_line(struct job_run *run, const Admin__JobChange *change)
{
    struct job_item item = {0, change->name, &run->job->updated};
    const Admin__Line *line = NULL;
    const int rc =
        OBJECT_READ(run->view, kinds_phone_line, span_text(change->name), &run->scratch, &line);
    const bool exists = rc == 1 && strcmp(line->uuid, change->uuid) == 0;

    if (rc < 0) {
        job_run_report(run, item, "error", "the store cannot be read");
    } else if (change->kind == JOB_JOURNAL_KIND(DELETED) && !exists) {
        object_restore_line(run, change);
    } else if (change->kind == JOB_JOURNAL_KIND(DELETED)) {
        object_count_done(run, &run->job->created, line->version);
    } else if (change->kind == JOB_JOURNAL_KIND(CREATED) && exists) {
        item.counter = &run->job->deleted;
        (void)job_run_edit_object(run, item, &kinds_phone_line, line, NULL);
    } else if (change->kind == JOB_JOURNAL_KIND(CREATED)) {
        run->job->unchanged++;
    } else if (!exists) {
        job_run_report(run, item, "warning", "the line was removed or renamed after the job");
    } else {
        const struct object_edit edit = {.kind = &kinds_phone_line,
                                         .former = line,
                                         .object = object_reverted(run, item, change, line)};
        if (object_edit_is_unchanged(&edit))
            object_count_done(run, item.counter, line->version);
        else if (edit.object)
            (void)job_run_edit_object(run, item, edit.kind, line, edit.object);
    }
}

bool undo_object_revert(struct job_run *run, const Admin__JobChange *change, uint64_t end_index)
{
    if (change->object_kind == kinds_directory_user.id)
        return object_revert_account(run, change, end_index);
    object_revert_line(run, change);
    return true;
}
