/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/bulk/undo_contact.h"

#include "admin/bulk/bulk_rows.h"
#include "base/util/cleanup.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/read/read_address.h"
#include "replication/read/read_backup.h"
#include "replication/read/read_roster.h"

struct contact_pair {
    char *user, *contact; /* their present addresses */
};

/* Returns false if the user is gone, or the store cannot be read. */
static bool contact_follow(struct job_run *run, const Admin__JobChange *change, uint64_t index,
                           struct contact_pair *ret_pair)
{
    struct span user = span_text(change->name), contact = span_text(change->contact);
    int rc = read_address_now(run->view, index, &run->scratch, &contact);

    if (rc >= 0)
        rc = read_backup_owner(run->view, index, &run->scratch, &user);
    if (rc < 0)
        job_run_report(run, (struct job_item){0, change->name, NULL}, "error",
                       "the store cannot be read");
    ret_pair->user = arena_text(&run->scratch, user);
    ret_pair->contact = arena_text(&run->scratch, contact);
    return rc == 1;
}

/* NULL if the contact is not in the user's own list. The caller frees the row. */
static Store__RosterRow *contact_read(struct job_run *run, struct contact_pair pair)
{
    READ_OWNED Store__RosterRow *row = NULL;
    const int rc =
        read_roster_stored_item(run->view, span_text(pair.user), span_text(pair.contact), &row);

    if (rc < 0)
        job_run_report(run, (struct job_item){0, pair.user, NULL}, "error",
                       "the store cannot be read");
    return rc == 1 && row->is_listed ? STEAL(row) : NULL;
}

void undo_contact_revert(struct job_run *run, const Admin__JobChange *change, uint64_t index)
{
    Store__RosterSet set = STORE__ROSTER_SET__INIT;
    Store__Subscribe cancel = STORE__SUBSCRIBE__INIT;
    struct contact_pair pair;
    READ_OWNED Store__RosterRow *row =
        contact_follow(run, change, index, &pair) ? contact_read(run, pair) : NULL;
    struct job_item item = {0, pair.user, &run->job->updated};

    if (!row) {
        run->job->unchanged++;
        return;
    }
    set.user = cancel.from = pair.user;
    set.contact = cancel.to = pair.contact;
    set.name = strcmp(row->name, change->text) == 0 ? change->former_text : row->name;
    set.groups = arena_zeroed(&run->scratch, (row->n_groups + 1) * sizeof(char *));
    for (size_t i = 0; i < row->n_groups; i++)
        if (bulk_rows_column(change->groups, change->n_groups, row->groups[i]) ==
            change->n_groups)
            set.groups[set.n_groups++] = row->groups[i];
    if (strcmp(change->text, change->former_text) != 0 &&
        strcmp(set.name, change->former_text) != 0)
        job_run_report(run, item, "warning",
                       "the nickname of %s was changed after the job, and stays so",
                       pair.contact);
    if (strcmp(set.name, row->name) != 0 || set.n_groups != row->n_groups) {
        job_run_send(run, item, STORE_COMMAND(ROSTER_SET, roster_set, &set));
        item.counter = NULL;
    }
    cancel.kind = STORE__SUBSCRIBE_KIND__SUBSCRIBE_CANCEL;
    if (change->subscribes && (row->is_to || (row->is_pending_out && !change->was_asked)))
        job_run_send(run, item, STORE_COMMAND(SUBSCRIBE, subscribe, &cancel));
    else if (item.counter)
        ++*(change->was_listed ? &run->job->unchanged : item.counter);
}

static void contact_remove_if_empty(struct job_run *run, struct contact_pair pair,
                                    struct hashmap *pruned)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    Store__RosterRemove remove = STORE__ROSTER_REMOVE__INIT;
    READ_OWNED Store__RosterRow *row = contact_read(run, pair);

    strbuf_printf(&key, "%s/%s", pair.user, pair.contact);
    if (!row || row->name[0] || row->n_groups > 0 || row->is_to || row->is_from ||
        row->is_pending_out || row->is_pending_in ||
        hashmap_set(pruned, strbuf_span(&key), run))
        return;
    remove.user = pair.user;
    remove.contact = pair.contact;
    job_run_send(run, (struct job_item){0, pair.user, NULL},
                 STORE_COMMAND(ROSTER_REMOVE, roster_remove, &remove));
}

void undo_contact_prune(struct job_run *run, const Admin__JobChange *change, uint64_t index,
                        struct hashmap *pruned)
{
    struct contact_pair pair;

    if (!contact_follow(run, change, index, &pair))
        return;
    if (!change->was_listed)
        contact_remove_if_empty(run, pair, pruned);
    if (change->lists_user)
        contact_remove_if_empty(run, (struct contact_pair){pair.contact, pair.user}, pruned);
}
