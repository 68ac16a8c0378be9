/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldap_migration.h"

#include <stdlib.h>
#include <strings.h>

#include "base/util/mem.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/ldap/ldap_contacts.h"
#include "cluster/services/ldap/ldap_teams.h"
#include "replication/apply/user/apply_team.h"
#include "replication/read/read_roster.h"
#include "replication/read/read_team.h"

enum {
    MIGRATION_STEP_USERS = 250,
    MIGRATION_STEP_READ = 50000,   /* roster rows */
    MIGRATION_STEP_DELETED = 1000, /* roster rows, so that other users' commands wait little */
};

struct migration {
    struct strbuf after; /* the last user of the previous step */
    bool is_deleting;    /* the second pass */
};

struct migration_step {
    struct job_run *run;
    struct migration *migration;
    const Admin__LdapDirectory *directory;
    struct hashmap shared;  /* names of the shared groups; see ldap_teams_has() */
    struct hashmap changes; /* by name */
    size_t user_count, row_count;
    bool is_full;
    int rc;
    /* The current user. */
    const Admin__EndUser *user;
    struct hashmap decided; /* names of groups */
    bool has_rows;          /* of a shared group */
};

/* Anybody can name a personal group like a shared one. A member is also in the group's team,
 * unless the limit of teams prevented that. */
static bool migration_may_be_member(const struct migration_step *step, const char *group)
{
    size_t count = 0;
    bool is_found = false;
    READ_EACH (read_team_of, it, step->run->view, span_text(step->user->address), NULL) {
        count++;
        is_found = is_found || span_is(it.team, group);
    }
    return is_found || count >= APPLY_TEAM_LEVEL_1_TEAMS_MAX;
}

/* Whether the contact has the current user in the group. */
static bool migration_is_mutual(const struct migration_step *step, struct span contact,
                                const char *group)
{
    READ_OWNED Store__RosterRow *row = NULL;
    bool is_mutual = false;
    (void)read_roster_item(step->run->view, contact, span_text(step->user->address), &row);
    for (size_t i = 0; row && i < row->n_groups; i++)
        is_mutual = is_mutual || strcmp(row->groups[i], group) == 0;
    return is_mutual;
}

/* A member keeps the display name that the rows had, until the next sync decides. */
static void migration_join(struct migration_step *step, const char *group)
{
    struct arena *arena = &step->run->scratch;
    Store__ContactGroupChange *change = hashmap_find(&step->changes, span_text(group));
    if (!change) {
        change = ldap_contacts_change(step->directory, group, MIGRATION_STEP_USERS, arena);
        (void)hashmap_set(&step->changes, span_text(group), change);
    }
    ldap_contacts_join(change, arena_text(arena, span_text(step->user->address)),
                       arena_text(arena, span_text(step->user->display_name)), arena);
}

static bool migration_take_row(struct span contact, const Store__RosterRow *row, void *arg)
{
    struct migration_step *step = arg;
    step->row_count++;
    for (size_t i = 0; i < row->n_groups; i++) {
        const char *group = row->groups[i];
        if (hashmap_find(&step->decided, span_text(group)))
            continue;
        const bool is_shared = ldap_teams_has(&step->shared, group);
        step->has_rows = step->has_rows || is_shared;
        if (is_shared && !step->migration->is_deleting &&
            migration_may_be_member(step, group)) {
            if (!migration_is_mutual(step, contact, group))
                continue;
            migration_join(step, group);
        }
        (void)hashmap_set(&step->decided, span_text(group), step);
    }
    return true;
}

static bool migration_take_user(struct migration_step *step, const Admin__EndUser *user)
{
    struct migration *m = step->migration;
    Store__ContactGroupChange change = STORE__CONTACT_GROUP_CHANGE__INIT;
    step->user = user;
    step->has_rows = false;
    if (strcasecmp(step->user->ldap_directory, step->directory->name) == 0)
        step->rc = read_roster_stored(step->run->view, span_text(step->user->address),
                                      migration_take_row, step);
    hashmap_done(&step->decided);
    step->decided = (struct hashmap){0};
    if (step->rc < 0)
        return false;
    change.migrated_user = step->user->address;
    if (m->is_deleting && step->has_rows)
        ldap_contacts_send(step->run, step->user->address, &change);
    strbuf_clear(&m->after);
    strbuf_add_text(&m->after, step->user->address);
    step->is_full =
        ++step->user_count == MIGRATION_STEP_USERS ||
        step->row_count >= (m->is_deleting ? MIGRATION_STEP_DELETED : MIGRATION_STEP_READ);
    return !step->is_full;
}

/* Returns 1 at the end of a pass, 0 before, or an error. */
static int migration_pass(struct migration_step *step)
{
    struct job_run *run = step->run;
    struct strbuf *after = &step->migration->after;
    void *change = NULL;
    int rc = 0;
    DIRECTORY_USER_EACH (user, run->view,
                         after->size ? arena_copy(&run->scratch, strbuf_span(after)) : SPAN(""),
                         &rc)
        if (!migration_take_user(step, user))
            break;
    for (size_t at = 0; hashmap_next(&step->changes, &at, NULL, &change);)
        ldap_contacts_send(run, ((Store__ContactGroupChange *)change)->options->name, change);
    if (rc < 0 || step->rc < 0)
        return rc < 0 ? rc : step->rc;
    return !step->is_full;
}

static void migration_step(struct job_run *run)
{
    Admin__LdapDirectory *directory = NULL;
    struct migration *m = run->state = run->state ? run->state : mem_zeroed(1, sizeof(*m));
    if (OBJECT_FIND(run->view, kinds_ldap_directory, "uuid",
                    span_text(run->job->checkpoint->directory_uuid), &run->scratch,
                    &directory) != 1) {
        job_run_set_message(run, "the directory has been removed");
        job_run_finish(run, JOB_SUCCEEDED);
        return;
    }
    Admin__LdapSyncState *state = ldap_sync_state(run->view, directory, &run->scratch);
    struct migration_step step = {.run = run, .migration = m, .directory = directory};
    ldap_teams_load_shared(state, &step.shared, &run->scratch);
    const int rc = migration_pass(&step);
    hashmap_done(&step.shared);
    hashmap_done(&step.changes);
    if (rc < 0) {
        job_run_pause(run); /* and try again */
    } else if (rc == 1 && !m->is_deleting) {
        m->is_deleting = true;
        strbuf_clear(&m->after);
    } else if (rc == 1 && step.user_count == 0) { /* all commands have been applied */
        state->n_contact_groups = state->n_contact_group_digests = 0;
        (void)object_batch_put(&run->batch, &kinds_ldap_sync_state, state, OBJECT_BATCH_PUT);
        job_run_set_message(run, "the shared groups of %s store their members once",
                            directory->name);
        job_run_finish(run, JOB_SUCCEEDED);
    }
}

static void migration_close(void *state)
{
    struct migration *m = state;
    strbuf_done(&m->after);
    free(m);
}

const struct job_type ldap_migration_type = {.name = "migrate-groups",
                                             .is_concurrent = true,
                                             .step = migration_step,
                                             .close = migration_close};
