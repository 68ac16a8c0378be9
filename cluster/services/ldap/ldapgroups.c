/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldapgroups.h"

#include <strings.h>

#include "base/util/cleanup.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/directory/directory_user.h"
#include "replication/read/read.h"
#include "replication/read/read_team.h"

enum {
    GROUPS_NAME_MAX = 64,     /* bytes of a team name */
    GROUPS_TEAMS_MAX = 16,    /* per user */
    GROUPS_SHARED_MAX = 1000, /* members of a shared contact group */
    GROUPS_PER_CONTACT = 64,  /* groups of a roster item */
    GROUPS_STEP_USERS = 250,
};

/* A contact that was in no group is also put into this one, so that it survives the removal of
 * the shared group. */
#define GROUPS_PERSONAL "Contacts"

/* ---- Names ---------------------------------------------------------------------------- */

static void groups_list_names(const struct hashmap *names, struct arena *arena,
                              char ***ret_names, size_t *ret_count)
{
    struct span name;
    *ret_names = arena_zeroed(arena, hashmap_count(names) * sizeof(char *));
    *ret_count = 0;
    for (size_t at = 0; hashmap_next(names, &at, &name, NULL);)
        (*ret_names)[(*ret_count)++] = arena_text(arena, name);
}

static void groups_classify(struct ldapsync *s, struct ldapfetch_group *group)
{
    const struct job_item item = {0, group->dn, NULL};
    const struct span name = span_text(group->name);
    if (group->user_count == 0)
        return;
    if (name.size == 0 || name.size > GROUPS_NAME_MAX || hashmap_find(&s->teams, name)) {
        job_run_report(s->run, item, "warning",
                       "skipped: a team needs a unique name (cn) of 1 to %d bytes",
                       GROUPS_NAME_MAX);
        return;
    }
    group->is_team = true;
    (void)hashmap_set(&s->teams, name, group);
    if (s->run->job->dry_run)
        job_run_report(s->run, (struct job_item){0, group->name, NULL}, "team", "%zu members",
                       group->user_count);
    if (!s->source.directory->shared_contact_groups)
        return;
    group->is_shared =
        group->user_count <= GROUPS_SHARED_MAX && !span_is(name, GROUPS_PERSONAL);
    if (group->is_shared)
        (void)hashmap_set(&s->contact_groups, name, group);
    else
        job_run_report(s->run, item, "warning",
                       "not shared: a contact group has at most %d members and is not named %s",
                       GROUPS_SHARED_MAX, GROUPS_PERSONAL);
}

/* Stores the old and new names first, so that an interrupted sync loses none. */
bool ldapgroups_prepare(struct ldapsync *s)
{
    struct job_run *run = s->run;
    for (size_t i = 0; i < s->fetch.group_count; i++)
        groups_classify(s, s->fetch.groups[i]);
    if (!s->source.directory->sync_groups || run->job->dry_run)
        return true;
    Presenced__Admin__V1__LdapSyncState *state =
        ldapsync_state(run->view, s->source.directory, &run->scratch);
    for (size_t i = 0; i < state->n_teams && i < LDAPFETCH_GROUPS_MAX; i++)
        (void)hashmap_set(&s->teams, span_text(state->teams[i]), s);
    for (size_t i = 0; i < state->n_contact_groups && i < LDAPFETCH_GROUPS_MAX; i++)
        (void)hashmap_set(&s->contact_groups, span_text(state->contact_groups[i]), s);
    groups_list_names(&s->teams, &run->scratch, &state->teams, &state->n_teams);
    groups_list_names(&s->contact_groups, &run->scratch, &state->contact_groups,
                      &state->n_contact_groups);
    (void)object_batch_put(&run->batch, &kinds_ldap_sync_state, state, OBJECT_BATCH_PUT);
    return true;
}

void ldapgroups_record(struct ldapsync *s, Presenced__Admin__V1__LdapSyncState *state)
{
    if (!s->source.directory->sync_groups)
        return;
    state->teams = arena_zeroed(&s->run->scratch, s->fetch.group_count * sizeof(char *));
    state->contact_groups =
        arena_zeroed(&s->run->scratch, s->fetch.group_count * sizeof(char *));
    state->n_teams = state->n_contact_groups = 0;
    for (size_t i = 0; i < s->fetch.group_count; i++) {
        char *name = (char *)(uintptr_t)s->fetch.groups[i]->name;
        if (s->fetch.groups[i]->is_team)
            state->teams[state->n_teams++] = name;
        if (s->fetch.groups[i]->is_shared)
            state->contact_groups[state->n_contact_groups++] = name;
    }
}

/* The IM address of an entry's user; NULL if this directory did not sync it. */
static char *groups_address(struct ldapsync *s, struct ldapfetch_user *entry)
{
    Presenced__Admin__V1__EndUser *user = NULL;
    if (!entry->address) {
        const bool is_synced =
            entry->id &&
            directory_user_by_field(s->run->view, "ldap_id", span_text(entry->id),
                                    &s->run->scratch, &user) == 1 &&
            strcasecmp(user->ldap_directory, s->source.directory->name) == 0;
        entry->address = is_synced ? arena_text(&s->arena, span_text(user->address)) : "";
    }
    return entry->address[0] ? (char *)(uintptr_t)entry->address : NULL;
}

/* A short list of names. */
struct groups_names {
    char *names[GROUPS_PER_CONTACT];
    size_t count;
    const struct ldapfetch_user *entry; /* the contact that has these groups */
};

static bool groups_names_have(char *const *names, size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++)
        if (strcmp(names[i], name) == 0)
            return true;
    return false;
}

static void groups_names_add(struct groups_names *list, const char *name)
{
    if (list->count < GROUPS_PER_CONTACT && !groups_names_have(list->names, list->count, name))
        list->names[list->count++] = (char *)(uintptr_t)name;
}

/* ---- Teams ---------------------------------------------------------------------------- */

/* The team changes of one step, by team name. */
struct groups_step {
    struct ldapsync *sync;
    struct hashmap leaving, joining;
    struct groups_names current; /* teams of the current user */
    uint32_t roster_max;
};

static void groups_note_member(struct groups_step *step, struct hashmap *changes,
                               const char *team, char *address)
{
    struct arena *arena = &step->sync->run->scratch;
    Store__TeamChange *change = hashmap_find(changes, span_text(team));
    if (!change) {
        change = object_value_new(&store__team_change__descriptor, arena);
        change->team = arena_text(arena, span_text(team));
        change->joining = change->leaving =
            arena_zeroed(arena, GROUPS_STEP_USERS * sizeof(char *));
        (void)hashmap_set(changes, span_text(team), change);
    }
    change->joining[changes == &step->joining ? change->n_joining++ : change->n_leaving++] =
        address;
}

static bool groups_note_current(struct span team, void *arg)
{
    struct groups_step *step = arg;
    groups_names_add(&step->current, arena_text(&step->sync->run->scratch, team));
    return true;
}

static bool groups_is_member(const struct ldapfetch_user *entry, const char *team)
{
    for (const struct ldapfetch_link *link = entry->groups; link; link = link->next) {
        const struct ldapfetch_group *group = link->item;
        if (group->is_team && strcmp(group->name, team) == 0)
            return true;
    }
    return false;
}

static void groups_sync_teams(struct groups_step *step, const struct ldapfetch_user *entry,
                              char *address)
{
    struct ldapsync *s = step->sync;
    struct groups_names *current = &step->current;
    current->count = 0;
    (void)read_team_of(s->run->view, span_text(address), groups_note_current, step);
    size_t count = current->count;
    for (size_t i = 0; i < current->count && !s->fetch.is_incomplete; i++) {
        if (!hashmap_find(&s->teams, span_text(current->names[i])) ||
            groups_is_member(entry, current->names[i]))
            continue;
        groups_note_member(step, &step->leaving, current->names[i], address);
        count--;
    }
    for (const struct ldapfetch_link *link = entry->groups; link; link = link->next) {
        const struct ldapfetch_group *group = link->item;
        if (!group->is_team || groups_names_have(current->names, current->count, group->name))
            continue;
        if (count++ >= GROUPS_TEAMS_MAX) {
            job_run_report(
                s->run, (struct job_item){0, address, NULL}, "warning",
                "not added to %s: a user is in at most %d teams; narrow the group filter",
                group->name, GROUPS_TEAMS_MAX);
            return;
        }
        groups_note_member(step, &step->joining, group->name, address);
    }
}

static void groups_send_teams(struct job_run *run, struct hashmap *changes)
{
    void *change = NULL;
    for (size_t at = 0; hashmap_next(changes, &at, NULL, &change);) {
        Store__Command command = STORE__COMMAND__INIT;
        command.body_case = STORE__COMMAND__BODY_TEAM_CHANGE;
        command.team_change = change;
        job_run_send(run, (struct job_item){0, command.team_change->team, NULL}, &command);
    }
    hashmap_done(changes);
}

/* ---- Contact lists -------------------------------------------------------------------- */

struct groups_roster {
    struct groups_step *step;
    char *user;
    struct hashmap wanted; /* contact's address -> struct groups_names */
    struct arena arena;
};

static void groups_put_contact(struct groups_roster *r, struct span contact,
                               Store__RosterRow row, struct groups_names *groups)
{
    struct job_run *run = r->step->sync->run;
    Store__RosterPut put = STORE__ROSTER_PUT__INIT;
    Store__Command command = STORE__COMMAND__INIT;
    row.groups = groups->names;
    row.n_groups = groups->count;
    put.user = r->user;
    put.contact = arena_text(&run->scratch, contact);
    put.row = &row;
    put.items_max = r->step->roster_max;
    command.body_case = STORE__COMMAND__BODY_ROSTER_PUT;
    command.roster_put = &put;
    job_run_send(run, (struct job_item){0, r->user, NULL}, &command);
}

/* Removes a contact, unless the contact has this user in a personal group: removal cancels both
 * subscriptions. */
static bool groups_remove_contact(struct groups_roster *r, struct span contact)
{
    struct ldapsync *s = r->step->sync;
    Store__RosterRow *other = NULL;
    if (read_roster_item(s->run->view, contact, span_text(r->user), &other) == 1) {
        bool is_kept = false;
        for (size_t i = 0; i < other->n_groups; i++)
            is_kept = is_kept || !hashmap_find(&s->contact_groups, span_text(other->groups[i]));
        store__roster_row__free_unpacked(other, NULL);
        if (is_kept)
            return false;
    }
    Store__RosterRemove remove = STORE__ROSTER_REMOVE__INIT;
    Store__Command command = STORE__COMMAND__INIT;
    remove.user = r->user;
    remove.contact = arena_text(&s->run->scratch, contact);
    command.body_case = STORE__COMMAND__BODY_ROSTER_REMOVE;
    command.roster_remove = &remove;
    job_run_send(s->run, (struct job_item){0, r->user, NULL}, &command);
    return true;
}

/* Whether the contact is a user of this directory. The user may have added other contacts to a
 * group with the same name. */
static bool groups_is_synced(const struct ldapsync *s, struct span contact)
{
    Presenced__Admin__V1__EndUser *user = NULL;
    return directory_user_by_address(s->run->view, contact, &s->run->scratch, &user) == 1 &&
           strcasecmp(user->ldap_directory, s->source.directory->name) == 0;
}

static bool groups_sync_contact(struct span contact, const Store__RosterRow *stored, void *arg)
{
    struct groups_roster *r = arg;
    const struct ldapsync *s = r->step->sync;
    const struct groups_names *wanted = hashmap_remove(&r->wanted, contact);
    struct groups_names groups = {0};
    for (size_t i = 0; i < stored->n_groups; i++) {
        const char *name = stored->groups[i];
        if (s->fetch.is_incomplete || !hashmap_find(&s->contact_groups, span_text(name)) ||
            (wanted && groups_names_have(wanted->names, wanted->count, name)) ||
            (!wanted && !groups_is_synced(s, contact)))
            groups_names_add(&groups, name);
    }
    const size_t kept = groups.count;
    Store__RosterRow row = *stored;
    if (wanted && stored->is_listed && stored->n_groups == 0)
        groups_names_add(&groups, GROUPS_PERSONAL);
    for (size_t i = 0; wanted && i < wanted->count; i++)
        groups_names_add(&groups, wanted->names[i]);
    if (kept == stored->n_groups && groups.count == kept &&
        (!wanted || (row.is_to && row.is_from)))
        return true;
    if (wanted) {
        row.is_listed = row.is_to = row.is_from = true;
        row.is_pending_in = row.is_pending_out = row.is_approved = false;
    }
    if (groups.count > 0 || !groups_remove_contact(r, contact))
        groups_put_contact(r, contact, row, &groups);
    return true;
}

static void groups_want_members(struct groups_roster *r, const struct ldapfetch_group *group)
{
    struct ldapsync *s = r->step->sync;
    for (size_t i = 0; group->is_shared && i < group->user_count; i++) {
        const char *contact = groups_address(s, group->users[i]);
        if (!contact || contact == r->user)
            continue;
        struct groups_names *names = hashmap_find(&r->wanted, span_text(contact));
        if (!names && hashmap_count(&r->wanted) < r->step->roster_max) {
            names = arena_zeroed(&r->arena, sizeof(*names));
            names->entry = group->users[i];
            (void)hashmap_set(&r->wanted, span_text(contact), names);
        }
        if (names)
            groups_names_add(names, group->name);
    }
}

/* Returns the number of contacts that it compared. */
static size_t groups_sync_roster(struct groups_step *step, const struct ldapfetch_user *entry,
                                 char *address)
{
    struct groups_roster r = {.step = step, .user = address};
    for (const struct ldapfetch_link *link = entry->groups; link; link = link->next)
        groups_want_members(&r, link->item);
    const size_t count = hashmap_count(&r.wanted);
    const int rc =
        read_roster(step->sync->run->view, span_text(address), groups_sync_contact, &r);
    struct span contact;
    void *item = NULL;
    for (size_t at = 0; rc == 0 && hashmap_next(&r.wanted, &at, &contact, &item);) {
        struct groups_names *names = item;
        Store__RosterRow row = STORE__ROSTER_ROW__INIT;
        row.is_listed = row.is_to = row.is_from = true;
        row.name = (char *)(uintptr_t)names->entry->values[LDAPSCHEMA_DISPLAY_NAME];
        groups_put_contact(&r, contact, row, names);
    }
    hashmap_done(&r.wanted);
    arena_done(&r.arena);
    return count;
}

bool ldapgroups_apply(struct ldapsync *s)
{
    if (hashmap_count(&s->teams) == 0 || s->run->job->dry_run)
        return true;
    struct cluster_settings settings;
    (void)cluster_settings_load(&settings, s->run->view);
    struct groups_step step = {.sync = s, .roster_max = settings.roster_max};
    size_t compared = 0;
    for (size_t n = 0; n < GROUPS_STEP_USERS && s->position < s->fetch.user_count &&
                       compared < 10 * (size_t)LDAPSYNC_STEP_USERS && !job_run_is_full(s->run);
         n++) {
        struct ldapfetch_user *entry = s->fetch.users[s->position++];
        char *address = groups_address(s, entry);
        if (address)
            groups_sync_teams(&step, entry, address);
        if (address && hashmap_count(&s->contact_groups) > 0)
            compared += groups_sync_roster(&step, entry, address);
    }
    groups_send_teams(s->run, &step.leaving); /* first, to free team slots */
    groups_send_teams(s->run, &step.joining);
    return s->position == s->fetch.user_count;
}
