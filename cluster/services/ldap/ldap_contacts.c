/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldap_contacts.h"

#include "base/util/cleanup.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/directory/directory_profile.h"
#include "cluster/services/ldap/ldap_teams.h"
#include "proto/rpc/rpc_message.h"
#include "replication/raft/command.h"
#include "replication/read/read_contact_group.h"
#include "replication/read/read_cursor.h"

enum {
    CONTACTS_PRESENCE_MAX = 1000,  /* default of group_presence_max */
    CONTACTS_STEP_COMPARED = 5000, /* members */
};

static uint64_t contacts_id(const Admin__LdapDirectory *directory, const char *name)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    strbuf_printf(&text, "%s\n%s", directory->name, name);
    return ldap_teams_digest(text.data) | 1; /* never 0 */
}

Store__ContactGroupChange *ldap_contacts_change(const Admin__LdapDirectory *directory,
                                                const char *name, size_t user_max,
                                                struct arena *arena)
{
    Store__ContactGroupChange *change = RPC_MESSAGE_NEW(arena, store__contact_group_change);
    change->id = contacts_id(directory, name);
    change->options = RPC_MESSAGE_NEW(arena, store__contact_group_options);
    change->options->name = arena_text(arena, span_text(name));
    change->options->directory = directory->name;
    change->options->is_shared = change->options->has_presence = true;
    change->options->is_open = directory->enterprise_groups;
    change->joining = arena_zeroed(arena, user_max * sizeof(void *));
    change->leaving = arena_zeroed(arena, user_max * sizeof(char *));
    return change;
}

void ldap_contacts_join(Store__ContactGroupChange *change, char *user, char *name,
                        struct arena *arena)
{
    Store__ContactGroupMember *member = RPC_MESSAGE_NEW(arena, store__contact_group_member);
    member->user = user;
    member->name = name;
    change->joining[change->n_joining++] = member;
}

void ldap_contacts_send(struct job_run *run, const char *subject,
                        Store__ContactGroupChange *change)
{
    const Store__Command *command =
        STORE_COMMAND(CONTACT_GROUP_CHANGE, contact_group_change, change);
    job_run_send(run, (struct job_item){0, subject, NULL}, command);
}

/* ---- Groups that the directory has ------------------------------------------------------ */

static bool contacts_note_id(uint64_t id, const Store__ContactGroupRow *row, void *arg)
{
    const struct ldap_sync *s = arg;
    struct ldap_fetch_group *group =
        hashmap_find(&s->fetch.groups_by_id, span_text(row->options->ldap_id));
    if (group && strcmp(row->options->directory, s->source.directory->name) == 0)
        group->contact_id = id;
    return true;
}

/* A stored group without an LDAP ID has its ID from the name of its team. */
bool ldap_contacts_identify(struct ldap_sync *s)
{
    const Admin__LdapDirectory *directory = s->source.directory;
    if (read_contact_group_search(s->run->view, SPAN(""), contacts_note_id, s) < 0) {
        job_run_pause(s->run); /* and try again */
        return false;
    }
    for (size_t i = 0; i < s->fetch.group_count; i++) {
        struct ldap_fetch_group *group = s->fetch.groups[i];
        READ_OWNED Store__ContactGroupRow *row = NULL;
        if (!group->is_team || group->contact_id)
            continue;
        group->contact_id = contacts_id(directory, group->name);
        if (read_contact_group(s->run->view, group->contact_id, &row) != 1 ||
            row->options->ldap_id[0])
            group->contact_id = contacts_id(directory, group->id);
    }
    return true;
}

static Store__ContactGroupChange *
contacts_change_of(struct ldap_sync *s, const struct ldap_fetch_group *group, size_t user_max)
{
    Store__ContactGroupChange *change = ldap_contacts_change(
        s->source.directory, group->contact_name, user_max, &s->run->scratch);
    change->id = group->contact_id;
    change->options->ldap_id = UNCONST(group->id);
    return change;
}

struct contacts_step {
    struct ldap_sync *sync;
    bool has_names; /* the directory supplies roster names, so none is stored */
    size_t compared, changed;
    struct hashmap
        successors; /* IDs of open groups with members; see contacts_note_successor() */
};

struct contacts_leavers {
    struct hashmap staying;
    Store__ContactGroupChange *change;
    size_t max;
    struct arena *arena;
};

static bool contacts_note_leaver(struct span user, struct span name, void *arg)
{
    struct contacts_leavers *leavers = arg;
    Store__ContactGroupChange *change = leavers->change;
    (void)name;
    if (change->n_leaving == leavers->max)
        return false;
    if (!hashmap_find(&leavers->staying, user))
        change->leaving[change->n_leaving++] = arena_text(leavers->arena, user);
    return true;
}

/* Returns false if more members may have to leave. */
static bool contacts_send_leavers(struct contacts_step *step,
                                  const struct ldap_fetch_group *group, uint32_t member_count)
{
    struct ldap_sync *s = step->sync;
    const size_t max = MIN(member_count, READ_CONTACT_GROUP_STEP_MAX);
    struct contacts_leavers leavers = {
        .change = contacts_change_of(s, group, max), .max = max, .arena = &s->run->scratch};
    for (size_t i = 0; i < group->user_count; i++) {
        char *address = ldap_teams_address(s, group->users[i]);
        if (address)
            (void)hashmap_set(&leavers.staying, span_text(address), address);
    }
    (void)read_contact_group_users(s->run->view, KEYSPACE_CONTACT_GROUP_MEMBERS,
                                   leavers.change->id, contacts_note_leaver, &leavers);
    hashmap_done(&leavers.staying);
    leavers.change->options = NULL;
    if (leavers.change->n_leaving > 0)
        ldap_contacts_send(s->run, group->name, leavers.change);
    step->changed += leavers.change->n_leaving;
    return leavers.change->n_leaving < READ_CONTACT_GROUP_STEP_MAX;
}

static void contacts_compare_member(const struct contacts_step *step,
                                    Store__ContactGroupChange *change,
                                    struct ldap_fetch_user *entry)
{
    struct job_run *run = step->sync->run;
    char *address = ldap_teams_address(step->sync, entry), *stored = NULL;
    const char *name = step->has_names ? NULL : entry->values[LDAP_SCHEMA_DISPLAY_NAME];
    READ_OWNED Store__UserContactGroupsRow *groups = NULL;
    if (!address)
        return;
    name = name ? name : "";
    const bool is_member = read_contact_group_member(run->view, change->id, span_text(address),
                                                     &run->scratch, &stored) == 1;
    if (is_member && strcmp(stored, name) == 0)
        return;
    if (!is_member && read_contact_group_of(run->view, span_text(address), &groups) == 1 &&
        groups->n_member_of >= READ_CONTACT_GROUP_MEMBER_OF_MAX)
        job_run_report(run, (struct job_item){0, address, NULL}, "warning",
                       "a user is in at most %d contact groups. Not added to %s",
                       READ_CONTACT_GROUP_MEMBER_OF_MAX, change->options->name);
    else
        ldap_contacts_join(change, address, UNCONST(name), &run->scratch);
}

/* Sends the options and the next members, if they differ from the stored group, which may be
 * NULL. */
static void contacts_send_members(struct contacts_step *step,
                                  const struct ldap_fetch_group *group,
                                  const Store__ContactGroupRow *stored)
{
    struct ldap_sync *s = step->sync;
    const Admin__LdapDirectory *directory = s->source.directory;
    const size_t left = group->user_count - s->member_position;
    const size_t count = MIN(left, READ_CONTACT_GROUP_STEP_MAX);
    Store__ContactGroupChange *change = contacts_change_of(s, group, count);
    Store__ContactGroupOptions *options = change->options;
    /* An incomplete result says nothing about the size. */
    options->has_presence =
        group->user_count <= (directory->group_presence_max ? directory->group_presence_max
                                                            : CONTACTS_PRESENCE_MAX) &&
        (!s->fetch.is_incomplete || (stored && stored->options->has_presence));
    options->is_shared = options->has_presence && directory->shared_contact_groups;
    if (stored && stored->options->is_shared && !options->has_presence)
        job_run_report(s->run, (struct job_item){0, group->dn, NULL}, "warning",
                       "no longer shared: its %zu members exceed group_presence_max",
                       group->user_count);
    for (size_t i = 0; i < count; i++)
        contacts_compare_member(step, change, group->users[s->member_position++]);
    step->compared += count;
    step->changed += change->n_joining;
    if (change->n_joining > 0 || !stored || stored->options->is_open != options->is_open ||
        stored->options->is_shared != options->is_shared ||
        stored->options->has_presence != options->has_presence ||
        strcmp(stored->options->name, options->name) != 0 ||
        strcmp(stored->options->ldap_id, options->ldap_id) != 0)
        ldap_contacts_send(s->run, group->name, change);
}

/* Returns true when the group is complete. */
static bool contacts_sync_group(struct contacts_step *step,
                                const struct ldap_fetch_group *group)
{
    struct ldap_sync *s = step->sync;
    const Admin__LdapDirectory *directory = s->source.directory;
    const uint64_t id = group->contact_id;
    READ_OWNED Store__ContactGroupRow *stored = NULL;
    if (!group->is_team || strcmp(group->contact_name, LDAP_TEAMS_PERSONAL) == 0 ||
        !(directory->enterprise_groups ||
          (directory->shared_contact_groups && group->user_count > 1)))
        return true;
    (void)hashmap_set(&s->contact_group_ids, span_of(&id, sizeof(id)), s);
    (void)read_contact_group(s->run->view, id, &stored);
    if (!stored || s->member_position > 0 || s->fetch.is_incomplete ||
        contacts_send_leavers(step, group, stored->member_count))
        contacts_send_members(step, group, stored);
    return s->member_position == group->user_count;
}

bool ldap_contacts_apply(struct ldap_sync *s)
{
    if (!s->source.directory->sync_groups || s->run->job->dry_run)
        return true;
    struct contacts_step step = {.sync = s,
                                 .has_names = directory_profile_visibility(s->run->view) !=
                                              CLUSTER_SETTINGS_VISIBILITY_OFF};
    while (s->position < s->fetch.group_count && step.compared < CONTACTS_STEP_COMPARED &&
           step.changed < READ_CONTACT_GROUP_STEP_MAX && !job_run_is_full(s->run)) {
        if (!contacts_sync_group(&step, s->fetch.groups[s->position]))
            return false;
        s->position++;
        s->member_position = 0;
    }
    return s->position == s->fetch.group_count;
}

/* ---- Groups that are gone or closed ----------------------------------------------------- */

struct contacts_outsiders {
    struct job_run *run;
    Store__ContactGroupChange *change;
};

static bool contacts_note_outsider(struct span user, struct span name, void *arg)
{
    const struct contacts_outsiders *outsiders = arg;
    Store__ContactGroupChange *change = outsiders->change;
    struct job_run *run = outsiders->run;
    char *unused = NULL;
    (void)name;
    if (read_contact_group_member(run->view, change->id, user, &run->scratch, &unused) == 0)
        change->leaving[change->n_leaving++] = arena_text(&run->scratch, user);
    return change->n_leaving < READ_CONTACT_GROUP_STEP_MAX;
}

/* Takes a closed group from the next watchers who are not members. Returns their number. */
static size_t contacts_send_outsiders(struct job_run *run, uint64_t id, const char *name)
{
    char *leaving[READ_CONTACT_GROUP_STEP_MAX];
    Store__ContactGroupChange change = STORE__CONTACT_GROUP_CHANGE__INIT;
    change.id = id;
    change.leaving = leaving;
    (void)read_contact_group_users(run->view, KEYSPACE_CONTACT_GROUP_WATCHERS, id,
                                   contacts_note_outsider,
                                   &(struct contacts_outsiders){run, &change});
    if (change.n_leaving > 0)
        ldap_contacts_send(run, name, &change);
    return change.n_leaving;
}

/* A group continues another one of its LDAP ID. In a relink, it also continues one of its name.
 */
static bool contacts_note_successor(uint64_t id, const Store__ContactGroupRow *row, void *arg)
{
    struct contacts_step *step = arg;
    struct ldap_sync *s = step->sync;
    if (row->member_count == 0 || !row->options->is_open || !row->options->ldap_id[0])
        return true;
    uint64_t *kept = arena_zeroed(&s->run->scratch, sizeof(*kept));
    *kept = id;
    (void)hashmap_set(&step->successors, span_text(row->options->ldap_id), kept);
    if (s->run->job->checkpoint->relink &&
        hashmap_find(&s->contact_group_ids, span_of(&id, sizeof(id))))
        (void)hashmap_set(&step->successors, span_text(row->options->name), kept);
    return true;
}

struct contacts_transfer {
    struct contacts_step *step;
    Store__RosterSet set;
    Store__RosterRemove remove;
};

static bool contacts_move_watcher(struct span user, struct span name, void *arg)
{
    struct contacts_transfer *t = arg;
    struct job_run *run = t->step->sync->run;
    (void)name;
    t->set.user = t->remove.user = arena_text(&run->scratch, user);
    const struct job_item item = {0, t->set.user, NULL};
    job_run_send(run, item, STORE_COMMAND(ROSTER_SET, roster_set, &t->set));
    job_run_send(run, item, STORE_COMMAND(ROSTER_REMOVE, roster_remove, &t->remove));
    t->step->changed++;
    return !job_run_is_full(run);
}

/* Moves the next watchers of an emptied group to the group that continues it, if there is one.
 */
static void contacts_move_watchers(struct contacts_step *step, uint64_t id,
                                   const Store__ContactGroupOptions *options, bool is_own)
{
    const struct statedb_view *view = step->sync->run->view;
    struct contacts_transfer t = {step, STORE__ROSTER_SET__INIT, STORE__ROSTER_REMOVE__INIT};
    struct cluster_settings settings;
    const uint64_t *successor = hashmap_find(&step->successors, span_text(options->ldap_id));
    if (!successor && is_own)
        successor = hashmap_find(&step->successors, span_text(options->name));
    if (!successor)
        return;
    cluster_settings_get(&settings, view);
    t.set.contact_group = *successor;
    t.set.items_max = settings.roster_max;
    t.remove.contact_group = id;
    (void)read_contact_group_users(view, KEYSPACE_CONTACT_GROUP_WATCHERS, id,
                                   contacts_move_watcher, &t);
}

/* A group that is gone loses its members, but keeps its watchers for its return. */
static bool contacts_withdraw_group(uint64_t id, const Store__ContactGroupRow *row, void *arg)
{
    struct contacts_step *step = arg;
    struct ldap_sync *s = step->sync;
    Store__ContactGroupChange change = STORE__CONTACT_GROUP_CHANGE__INIT;
    const bool is_own = strcmp(row->options->directory, s->source.directory->name) == 0;
    const bool is_gone = is_own && !s->fetch.is_incomplete &&
                         !hashmap_find(&s->contact_group_ids, span_of(&id, sizeof(id)));
    const bool is_kept = row->watcher_count > 0 && row->options->is_open &&
                         row->options->ldap_id[0] &&
                         (!is_own || s->source.directory->enterprise_groups);
    if (is_kept && row->member_count == 0) {
        contacts_move_watchers(step, id, row->options, is_own);
    } else if (is_gone && is_kept) {
        const struct ldap_fetch_group empty = {
            .name = row->options->name, .contact_name = row->options->name, .contact_id = id};
        (void)contacts_send_leavers(step, &empty, row->member_count);
    } else if (is_gone) {
        change.id = id;
        change.is_removed = true;
        ldap_contacts_send(s->run, row->options->name, &change);
        step->changed += 1 + row->member_count + row->watcher_count;
    } else if (is_own && !row->options->is_open && row->watcher_count > 0) {
        step->changed += contacts_send_outsiders(s->run, id, row->options->name);
    }
    return step->changed < READ_CONTACT_GROUP_STEP_MAX && !job_run_is_full(s->run);
}

bool ldap_contacts_remove(struct ldap_sync *s)
{
    struct contacts_step step = {.sync = s};
    if (!s->source.directory->sync_groups || s->run->job->dry_run)
        return true;
    (void)read_contact_group_search(s->run->view, SPAN(""), contacts_note_successor, &step);
    (void)read_contact_group_search(s->run->view, SPAN(""), contacts_withdraw_group, &step);
    hashmap_done(&step.successors);
    return step.changed == 0;
}
