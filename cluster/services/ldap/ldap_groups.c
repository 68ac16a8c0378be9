/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldap_groups.h"

#include <stdlib.h>
#include <strings.h>

#include "base/util/cleanup.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/directory/archive_policy.h"
#include "cluster/services/directory/directory_profile.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/directory/directory_user_rpc.h"
#include "cluster/services/ldap/ldap_audit.h"
#include "cluster/services/ldap/ldap_links.h"
#include "cluster/services/ldap/ldap_teams.h"
#include "replication/apply/user/apply_team.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/read/read_account.h"
#include "replication/read/read_team.h"

enum {
    GROUPS_PER_CONTACT = 64, /* groups of a roster item */
    GROUPS_STEP_USERS = 250,
    GROUPS_STEP_TEAMS = 1000,
    GROUPS_STEP_RECORD_SIZE = 100 * 1024,
    GROUPS_RECORD_USERS_SIZE = 1000, /* bytes of addresses that complete a record */
};

/* A short list of names. */
struct groups_names {
    char *names[GROUPS_PER_CONTACT];
    size_t count;
    const struct ldap_fetch_user *entry; /* the contact that has these groups */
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
        list->names[list->count++] = UNCONST(name);
}

/* ---- Teams ---------------------------------------------------------------------------- */

/* The team changes of one step, by team name. */
struct groups_step {
    struct ldap_sync *sync;
    struct hashmap leaving, joining;
    char *current[APPLY_TEAM_TEAMS_MAX]; /* teams of the current user */
    size_t current_count, teams_max;
    struct strbuf joined, left; /* for the current user's audit record */
    struct hashmap records;     /* struct groups_record, by those two */
    size_t record_size;         /* of their texts */
    uint32_t roster_max;
};

/* Before all nodes are upgraded, a hold does not remember the policy that it replaces. */
static void groups_note_replaced(struct ldap_sync *s, struct job_item item,
                                 struct strbuf *audit)
{
    Store__ArchivePolicy own;

    if (read_account_own_policy(s->run->view, span_text(item.subject), &own) != 1 ||
        own.kind == STORE__ARCHIVE_POLICY__KIND__STANDARD ||
        own.kind == STORE__ARCHIVE_POLICY__KIND__HOLD)
        return;
    const char *policy = archive_policy_format(&s->run->scratch, &own);
    strbuf_printf(audit, " (it replaces the policy %s)", policy);
    job_run_report(
        s->run, item, "warning",
        "the hold replaces the user's policy (%s); give that policy to release the user",
        policy);
}

/* Until all nodes are upgraded, leaving would end the hold, so the user is given one first. */
static void groups_keep_hold(struct ldap_sync *s, const char *team, char *address,
                             struct strbuf *audit)
{
    const struct job_item item = {0, address, NULL};
    Store__ArchivePolicy hold = STORE__ARCHIVE_POLICY__INIT;
    Store__ArchivePolicySet set = STORE__ARCHIVE_POLICY_SET__INIT;

    job_run_report(s->run, item, "warning",
                   "leaves the team %s, and stays on hold until presencectl archive keep "
                   "releases the user",
                   team);
    hold.kind = STORE__ARCHIVE_POLICY__KIND__HOLD;
    set.policy = &hold;
    set.users = &address;
    set.n_users = 1;
    if (s->has_links)
        return;
    groups_note_replaced(s, item, audit);
    job_run_send(s->run, item, STORE_COMMAND(ARCHIVE_POLICY_SET, archive_policy_set, &set));
}

static void groups_note_for_audit(struct groups_step *step, struct strbuf *list,
                                  const char *name, char *address)
{
    const struct ldap_links_team *team = ldap_links_by_name(step->sync, name);

    strbuf_printf(list, "%s%s", list->size ? ", " : "", name);
    if (team && team->role[0])
        strbuf_printf(list, " (role %s)", team->role);
    if (team && team->is_held && list == &step->left) {
        strbuf_add_text(list, " (the hold stays)");
        groups_keep_hold(step->sync, name, address, list);
    }
}

/* The users of a step who have the same changes share an audit record. */
struct groups_record {
    const char *joined, *left;
    struct strbuf users;
};

static void groups_write_record(struct ldap_sync *s, struct groups_record *record)
{
    ldap_audit_add(s, "teams", record->users.data,
                   (const char *[]){"joining", record->joined, "leaving", record->left, NULL});
    strbuf_done(&record->users);
}

static void groups_audit_user(struct groups_step *step, const char *address)
{
    struct arena *arena = &step->sync->run->scratch;
    CLEANUP(strbuf_done) struct strbuf key = {0};
    if (step->joined.size + step->left.size == 0)
        return;
    strbuf_printf(&key, "%s\n%s", strbuf_span(&step->joined).ptr, strbuf_span(&step->left).ptr);
    struct groups_record *record = hashmap_find(&step->records, strbuf_span(&key));
    if (!record) {
        record = arena_zeroed(arena, sizeof(*record));
        record->joined = arena_text(arena, strbuf_span(&step->joined));
        record->left = arena_text(arena, strbuf_span(&step->left));
        (void)hashmap_set(&step->records, strbuf_span(&key), record);
        step->record_size += key.size;
    }
    strbuf_printf(&record->users, "%s%s", record->users.size ? " " : "", address);
    step->record_size += strlen(address);
    if (record->users.size >= GROUPS_RECORD_USERS_SIZE)
        groups_write_record(step->sync, hashmap_remove(&step->records, strbuf_span(&key)));
    strbuf_clear(&step->joined);
    strbuf_clear(&step->left);
}

static void groups_end_audit(struct groups_step *step)
{
    void *record = NULL;
    for (size_t at = 0; hashmap_next(&step->records, &at, NULL, &record);)
        groups_write_record(step->sync, record);
    hashmap_done(&step->records);
    strbuf_done(&step->joined);
    strbuf_done(&step->left);
}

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
    groups_note_for_audit(step, changes == &step->joining ? &step->joined : &step->left, team,
                          address);
}

static void groups_leave(struct groups_step *step, const char *name, char *address)
{
    struct ldap_sync *s = step->sync;
    const struct ldap_links_team *team = ldap_links_by_name(s, name);
    const char *role = team ? team->role : "";

    s->has_lost_admin |= rpc_table_role_parse(span_text(role)) == RPC_ROLE_ADMIN;
    if (s->run->job->dry_run)
        job_run_report(s->run, (struct job_item){0, address, NULL}, "team",
                       "leaves the team %s%s%s%s", name,
                       role[0] ? ", which gives the role " : "", role,
                       team && team->is_held ? ", and stays on hold" : "");
    else
        groups_note_member(step, &step->leaving, name, address);
}

static void groups_read_current(struct groups_step *step, const char *address)
{
    READ_EACH (read_team_of, it, step->sync->run->view, span_text(address), NULL) {
        const struct ldap_links_team *renamed =
            hashmap_find(&step->sync->links.by_former_name, it.team);
        const struct span team = renamed ? span_text(renamed->name) : it.team;
        step->current[step->current_count++] = arena_text(&step->sync->run->scratch, team);
        if (step->current_count == APPLY_TEAM_TEAMS_MAX)
            break;
    }
}

static bool groups_is_member(const struct ldap_fetch_user *entry, const char *team)
{
    for (const struct ldap_fetch_link *link = entry->groups; link; link = link->next) {
        const struct ldap_fetch_group *group = link->item;
        if (group->is_team && strcmp(group->name, team) == 0)
            return true;
    }
    return false;
}

/* Whether only the groups of this directory can keep its users in the team. */
static bool groups_decides(const struct ldap_sync *s, const char *name)
{
    const struct ldap_links_team *team = ldap_links_by_name(s, name);
    if (team && team->is_own)
        return s->source.directory->sync_groups;
    return ldap_teams_has(&s->teams, name);
}

static bool groups_decides_any(const struct ldap_sync *s)
{
    void *team = NULL;
    for (size_t at = 0; hashmap_next(&s->links.by_name, &at, NULL, &team);)
        if (groups_decides(s, ((const struct ldap_links_team *)team)->name))
            return true;
    return hashmap_count(&s->teams) > 0 || s->moved;
}

static int groups_compare(const void *left, const void *right)
{
    const struct ldap_fetch_group *a = *(void *const *)left, *b = *(void *const *)right;
    if (a->user_count != b->user_count)
        return a->user_count < b->user_count ? -1 : 1;
    return strcmp(a->name, b->name);
}

/* Adds the user to at most `capacity` teams. Groups with fewer members come first, because they
 * say more about a user. */
static void groups_join_teams(struct groups_step *step, const struct ldap_fetch_user *entry,
                              char *address, size_t capacity)
{
    struct job_run *run = step->sync->run;
    CLEANUP(strbuf_done) struct strbuf left_out = {0};
    size_t count = 0;
    for (const struct ldap_fetch_link *link = entry->groups; link; link = link->next)
        count++;
    const struct ldap_fetch_group **groups =
        arena_zeroed(&run->scratch, count * sizeof(void *));
    count = 0;
    for (const struct ldap_fetch_link *link = entry->groups; link; link = link->next) {
        const struct ldap_fetch_group *group = link->item;
        if (group->is_team &&
            !groups_names_have(step->current, step->current_count, group->name))
            groups[count++] = group;
    }
    qsort(groups, count, sizeof(void *), groups_compare);
    size_t unique = 0; /* several groups may be linked to one team */
    for (size_t i = 0; i < count; i++) {
        size_t k = 0;
        while (k < MIN(unique, capacity) && groups[k]->name != groups[i]->name)
            k++;
        if (k == MIN(unique, capacity))
            groups[unique++] = groups[i];
    }
    count = unique;
    for (size_t i = 0; i < count; i++)
        if (i < capacity)
            groups_note_member(step, &step->joining, groups[i]->name, address);
        else
            strbuf_printf(&left_out, "%s%s", i > capacity ? ", " : "", groups[i]->name);
    if (count > capacity)
        job_run_report(
            run, (struct job_item){0, address, NULL}, "warning",
            "a user is in at most %zu teams; narrow the group filter. Not added to %zu: %s",
            step->teams_max, count - capacity, left_out.data);
}

static void groups_sync_teams(struct groups_step *step, const struct ldap_fetch_user *entry,
                              char *address)
{
    struct ldap_sync *s = step->sync;
    step->current_count = 0;
    groups_read_current(step, address);
    size_t count = step->current_count;
    for (size_t i = 0; i < step->current_count && !s->fetch.is_incomplete; i++) {
        if (groups_is_member(entry, step->current[i]) || !groups_decides(s, step->current[i]))
            continue;
        groups_leave(step, step->current[i], address);
        count--;
    }
    if (s->run->job->dry_run)
        return;
    groups_join_teams(step, entry, address,
                      count < step->teams_max ? step->teams_max - count : 0);
    groups_audit_user(step, address);
}

struct groups_move {
    char *address;
    const char *from, *to; /* directories */
};

void ldap_groups_note_move(struct ldap_sync *s, const Admin__EndUser *user, const char *to)
{
    struct groups_move *move = arena_zeroed(&s->arena, sizeof(*move));
    struct ldap_fetch_link *link = arena_zeroed(&s->arena, sizeof(*link));

    move->address = arena_text(&s->arena, span_text(user->address));
    move->from = arena_text(&s->arena, span_text(user->ldap_directory));
    move->to = arena_text(&s->arena, span_text(to));
    *link = (struct ldap_fetch_link){s->moved, move};
    s->moved = link;
}

/* The user leaves the teams of the former directory that have no group in the new one. */
static void groups_release_moved(struct groups_step *step, const struct groups_move *move)
{
    struct ldap_sync *s = step->sync;
    const bool has_left = strcasecmp(move->from, s->source.directory->name) == 0;
    char *address = move->address;
    Admin__EndUser *user = NULL;
    step->current_count = 0;
    if (directory_user_by_address(s->run->view, span_text(address), &s->run->scratch, &user) ==
        1)
        groups_read_current(step, address);
    for (size_t i = 0; i < step->current_count; i++) {
        const struct ldap_links_team *team = ldap_links_by_name(s, step->current[i]);
        const char *to = s->run->job->dry_run ? move->to : user->ldap_directory;
        if (team && !ldap_links_has_directory(team, to) &&
            (has_left ? groups_decides(s, team->name)
                      : ldap_links_has_directory(team, move->from)))
            groups_leave(step, team->name, address);
    }
    groups_audit_user(step, address);
}

static void groups_send_teams(struct job_run *run, struct hashmap *changes)
{
    void *change = NULL;
    for (size_t at = 0; hashmap_next(changes, &at, NULL, &change);) {
        Store__Command command = STORE__COMMAND__INIT;
        command = *STORE_COMMAND(TEAM_CHANGE, team_change, change);
        job_run_send(run, (struct job_item){0, command.team_change->team, NULL}, &command);
    }
    hashmap_done(changes);
}

/* ---- Contact lists -------------------------------------------------------------------- */

struct groups_roster {
    struct groups_step *step;
    char *user;
    bool has_names;        /* the directory supplies roster names, so none is stored */
    struct hashmap wanted; /* contact's address -> struct groups_names */
    struct arena arena;
};

static void groups_put_contact(struct groups_roster *r, struct span contact,
                               Store__RosterRow row, struct groups_names *groups)
{
    struct job_run *run = r->step->sync->run;
    Store__RosterPut put = STORE__ROSTER_PUT__INIT;
    row.groups = groups->names;
    row.n_groups = groups->count;
    put.user = r->user;
    put.contact = arena_text(&run->scratch, contact);
    put.row = &row;
    put.items_max = r->step->roster_max;
    const Store__Command *command = STORE_COMMAND(ROSTER_PUT, roster_put, &put);
    job_run_send(run, (struct job_item){0, r->user, NULL}, command);
}

/* Removes a contact, unless the contact has this user in a personal group: removal cancels both
 * subscriptions. */
static bool groups_remove_contact(struct groups_roster *r, struct span contact)
{
    struct ldap_sync *s = r->step->sync;
    READ_OWNED Store__RosterRow *other = NULL;
    if (read_roster_item(s->run->view, contact, span_text(r->user), &other) == 1) {
        bool is_kept = false;
        for (size_t i = 0; i < other->n_groups; i++)
            is_kept = is_kept || !ldap_teams_has(&s->contact_groups, other->groups[i]);
        if (is_kept)
            return false;
    }
    Store__RosterRemove remove = STORE__ROSTER_REMOVE__INIT;
    remove.user = r->user;
    remove.contact = arena_text(&s->run->scratch, contact);
    const Store__Command *command = STORE_COMMAND(ROSTER_REMOVE, roster_remove, &remove);
    job_run_send(s->run, (struct job_item){0, r->user, NULL}, command);
    return true;
}

/* Whether the contact is a user of this directory. The user may have added other contacts to a
 * group with the same name. */
static bool groups_is_synced(const struct ldap_sync *s, struct span contact)
{
    Admin__EndUser *user = NULL;
    return directory_user_by_address(s->run->view, contact, &s->run->scratch, &user) == 1 &&
           strcasecmp(user->ldap_directory, s->source.directory->name) == 0;
}

static bool groups_sync_contact(struct span contact, const Store__RosterRow *stored, void *arg)
{
    struct groups_roster *r = arg;
    const struct ldap_sync *s = r->step->sync;
    const struct groups_names *wanted = hashmap_remove(&r->wanted, contact);
    struct groups_names groups = {0};
    for (size_t i = 0; i < stored->n_groups; i++) {
        const char *name = stored->groups[i];
        if (s->fetch.is_incomplete || !ldap_teams_has(&s->contact_groups, name) ||
            (wanted && groups_names_have(wanted->names, wanted->count, name)) ||
            (!wanted && !groups_is_synced(s, contact)))
            groups_names_add(&groups, name);
    }
    const size_t kept = groups.count;
    Store__RosterRow row = *stored;
    if (wanted && stored->is_listed && stored->n_groups == 0)
        groups_names_add(&groups, LDAP_TEAMS_PERSONAL);
    for (size_t i = 0; wanted && i < wanted->count; i++)
        groups_names_add(&groups, wanted->names[i]);
    /* An earlier sync may have stored the name, which would then never change. */
    const bool drops_name =
        wanted && r->has_names && row.name[0] &&
        strcmp(row.name, wanted->entry->values[LDAP_SCHEMA_DISPLAY_NAME]) == 0;
    if (drops_name)
        row.name = arena_text(&r->arena, SPAN(""));
    if (kept == stored->n_groups && groups.count == kept && !drops_name &&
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

static void groups_want_members(struct groups_roster *r, const struct ldap_fetch_group *group)
{
    struct ldap_sync *s = r->step->sync;
    for (size_t i = 0; group->is_shared && i < group->user_count; i++) {
        const char *contact = ldap_teams_address(s, group->users[i]);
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
static size_t groups_sync_roster(struct groups_step *step, const struct ldap_fetch_user *entry,
                                 char *address)
{
    struct groups_roster r = {.step = step,
                              .user = address,
                              .has_names =
                                  directory_profile_roster_mode(step->sync->run->view) !=
                                  CLUSTER_SETTINGS_VISIBILITY_OFF};
    for (const struct ldap_fetch_link *link = entry->groups; link; link = link->next)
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
        if (!r.has_names)
            row.name = UNCONST(names->entry->values[LDAP_SCHEMA_DISPLAY_NAME]);
        groups_put_contact(&r, contact, row, names);
    }
    hashmap_done(&r.wanted);
    arena_done(&r.arena);
    return count;
}

bool ldap_groups_apply(struct ldap_sync *s)
{
    if (!groups_decides_any(s))
        return true;
    struct cluster_settings settings;
    cluster_settings_get(&settings, s->run->view);
    struct groups_step step = {.sync = s,
                               .teams_max = s->has_level_2 ? APPLY_TEAM_TEAMS_MAX
                                                           : APPLY_TEAM_LEVEL_1_TEAMS_MAX,
                               .roster_max = settings.roster_max};
    size_t compared = 0;
    for (size_t n = 0;
         n < GROUPS_STEP_USERS && (s->moved || s->position < s->fetch.user_count) &&
         compared < 10 * (size_t)LDAP_SYNC_STEP_USERS && !job_run_is_full(s->run) &&
         step.record_size < GROUPS_STEP_RECORD_SIZE &&
         hashmap_count(&step.joining) + hashmap_count(&step.leaving) < GROUPS_STEP_TEAMS;
         n++) {
        if (s->moved) {
            groups_release_moved(&step, s->moved->item);
            s->moved = s->moved->next;
            continue;
        }
        struct ldap_fetch_user *entry = s->fetch.users[s->position++];
        char *address = ldap_teams_address(s, entry);
        if (address)
            groups_sync_teams(&step, entry, address);
        compared += address ? step.current_count : 0;
        if (address && !s->run->job->dry_run && hashmap_count(&s->contact_groups) > 0)
            compared += groups_sync_roster(&step, entry, address);
    }
    groups_send_teams(s->run, &step.leaving); /* first, to free team slots */
    groups_send_teams(s->run, &step.joining);
    groups_end_audit(&step);
    return !s->moved && s->position == s->fetch.user_count;
}

bool ldap_groups_check_admins(struct ldap_sync *s)
{
    if (s->has_lost_admin && directory_user_rpc_lacks_admin(s->run->view))
        job_run_report(s->run, (struct job_item){0, "", NULL}, "warning",
                       "no user has the role admin any more" DIRECTORY_USER_RPC_NO_ADMIN);
    return true;
}
