/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/scim/scim_member.h"

#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "cluster/services/directory/directory_saved.h"
#include "cluster/services/scim/scim_entry.h"
#include "cluster/services/scim/scim_note.h"
#include "replication/read/read_removal.h"
#include "replication/read/read_team.h"

json_t *scim_member_ids(const json_t *resource)
{
    const json_t *members = json_object_get(resource, "members");
    json_t *ids = json_object();

    for (size_t i = 0; i < json_array_size(members); i++)
        (void)json_object_set_new(ids, scim_value_text(json_array_get(members, i), "value"),
                                  json_true());
    return ids;
}

/* ---- Removals that wait ----------------------------------------------------------------- */

char *scim_member_note_id(struct scim_request *r, const Admin__ScimGroup *group, const char *id)
{
    return arena_printf(&r->arena, "%s/%s", group->name, id);
}

json_t *scim_member_waiting(struct scim_request *r, const Admin__ScimGroup *group,
                            json_t *names)
{
    const char *prefix =
        scim_note_name(r, SCIM_NOTE_WAITING_MEMBER, scim_member_note_id(r, group, ""));
    json_t *ids = json_object();
    int rc = 0;

    for (void *at = json_object_iter(names); at; at = json_object_iter_next(names, at)) {
        const char *id = json_object_iter_key(at);
        if (scim_note_find(r, SCIM_NOTE_WAITING_MEMBER, scim_member_note_id(r, group, id)))
            (void)json_object_set_new(ids, id, json_true());
    }
    if (!names)
        OBJECT_EACH_FROM (kinds_scim_note, note, r->view, span_text(prefix), SPAN(""), &rc)
            (void)json_object_set_new(ids, note->user, json_true());
    if (rc < 0)
        (void)scim_request_fail_store(r, rc);
    return ids;
}

/* ---- Removed users and teams ------------------------------------------------------------ */

static void member_read_removal(struct scim_request *r, uint64_t id,
                                struct directory_saved_membership **list)
{
    const int rc = directory_saved_memberships(r->view, id, &r->arena, list);

    if (rc < 0)
        (void)scim_request_fail_store(r, rc);
}

/* wanted: as from directory_saved_removals_of(), or NULL for all of the kind. */
static void member_read_removals(struct scim_request *r, Store__RemovalSubject__Kind kind,
                                 const struct hashmap *wanted,
                                 struct directory_saved_membership **list)
{
    CLEANUP(strbuf_done) struct strbuf id = {0};
    int rc = 0;

    if (wanted && hashmap_count(wanted) == 0)
        return;
    READ_EACH (read_removal_named, it, r->view, kind, NULL, &rc) {
        strbuf_clear(&id);
        strbuf_add_u64be(&id, it.id);
        if (!wanted || hashmap_find(wanted, strbuf_span(&id)))
            member_read_removal(r, it.id, list);
    }
    if (rc < 0)
        (void)scim_request_fail_store(r, rc);
}

static bool member_is_link_to(const Store__TeamLink *link, const void *arg)
{
    const Admin__ScimGroup *group = arg;
    return strcmp(link->ldap_id, group->name) == 0;
}

static void member_find_removals(struct scim_request *r, const Admin__ScimGroup *group,
                                 struct hashmap *removals)
{
    CLEANUP(hashmap_done) struct hashmap teams = {0};
    int rc = scim_team_linked(r, group, &teams);

    if (rc == 0)
        rc = directory_saved_removals_of(
            r->view, &(struct directory_saved_group){&teams, member_is_link_to, group},
            removals);
    if (rc < 0)
        (void)scim_request_fail_store(r, rc);
}

/* At least the group's saved memberships, or those of the named users in it. A request that
 * comes to a second group reads those of all groups, once. */
static struct directory_saved_membership *
member_read_saved(struct scim_request *r, const Admin__ScimGroup *group, json_t *names)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(hashmap_done) struct hashmap removals = {0};
    struct hashmap *wanted = r->has_saved ? NULL : &removals;
    struct directory_saved_membership *list = NULL;

    if (r->has_saved && (!r->saved_group || strcmp(r->saved_group, group->name) == 0))
        return r->saved;
    if (wanted)
        member_find_removals(r, group, wanted);
    member_read_removals(r, READ_REMOVAL_TEAM, wanted, &list);
    for (void *at = json_object_iter(names); at; at = json_object_iter_next(names, at)) {
        Store__RemovalRow *removal = NULL;
        if (scim_entry_find(r, json_object_iter_key(at), &arena, &removal) && removal)
            member_read_removal(r, removal->id, &list);
        arena_reset(&arena);
    }
    if (!names) {
        member_read_removals(r, READ_REMOVAL_USER, wanted, &list);
        r->saved = list;
        r->saved_group = wanted ? arena_text(&r->arena, span_text(group->name)) : NULL;
        r->has_saved = true;
    }
    return list;
}

struct scim_member_saved *scim_member_list_saved(struct scim_request *r,
                                                 const Admin__ScimGroup *group, json_t *names)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct scim_member_saved *list = NULL;

    for (const struct directory_saved_membership *at = member_read_saved(r, group, names); at;
         at = at->next) {
        Store__RemovalRow *removal = NULL;
        Admin__EndUser *user = NULL;
        if (!directory_sync_names_team(at->team, member_is_link_to, group))
            continue;
        arena_reset(&arena);
        const int rc = directory_saved_find(r->view, at->account, &arena, &user, &removal);
        if (rc < 0)
            (void)scim_request_fail_store(r, rc);
        if (rc != 1 || !scim_entry_is_owned(r, user) ||
            (names && !json_object_get(names, scim_entry_id(user))))
            continue;
        struct scim_member_saved *item = arena_zeroed(&r->arena, sizeof(*item));
        *item = (struct scim_member_saved){
            .next = list,
            .membership = at,
            .id = arena_text(&r->arena, span_text(scim_entry_id(user))),
            .is_user_removed = removal != NULL};
        list = item;
    }
    return list;
}

/* ---- All members ------------------------------------------------------------------------ */

static void member_add_team(struct scim_request *r, const char *team, json_t *ids)
{
    CLEANUP(arena_done) struct arena arena = {0};
    int rc = 0;

    if (!team)
        return;
    READ_EACH (read_team_users, it, r->view, team, SPAN_NONE, &rc) {
        Admin__EndUser *user = NULL;
        const int found = directory_user_by_address(r->view, it.user, &arena, &user);
        if (found < 0)
            (void)scim_request_fail_store(r, found);
        if (found == 1 && scim_entry_is_owned(r, user))
            (void)json_object_set_new(ids, scim_entry_id(user), json_true());
        r->member_count++;
        arena_reset(&arena);
    }
    if (rc < 0)
        (void)scim_request_fail_store(r, rc);
}

static void member_add_named(struct scim_request *r, const struct scim_team *team,
                             json_t *names, json_t *ids)
{
    CLEANUP(arena_done) struct arena arena = {0};

    for (void *at = json_object_iter(names); at; at = json_object_iter_next(names, at)) {
        Store__RemovalRow *removal = NULL;
        const Admin__EndUser *user =
            scim_entry_find(r, json_object_iter_key(at), &arena, &removal);
        if (user && !removal && scim_team_has(r, team, user->address))
            (void)json_object_set_new(ids, scim_entry_id(user), json_true());
        arena_reset(&arena);
    }
}

void scim_member_add_to(struct scim_request *r, const Admin__ScimGroup *group,
                        const struct scim_team *team, json_t *names, json_t *resource)
{
    json_auto_t *waiting = r->is_confirmed ? NULL : scim_member_waiting(r, group, names);
    json_auto_t *members = json_array();
    json_auto_t *ids = json_object();

    if (names) {
        member_add_named(r, team, names, ids);
    } else {
        member_add_team(r, team->name, ids);
        member_add_team(r, team->renamed, ids);
    }
    for (const struct scim_member_saved *at = scim_member_list_saved(r, group, names); at;
         at = at->next)
        if (at->is_user_removed)
            (void)json_object_set_new(ids, at->id, json_true());
    for (void *at = json_object_iter(ids); at; at = json_object_iter_next(ids, at)) {
        const char *id = json_object_iter_key(at);
        if (!json_object_get(waiting, id))
            (void)json_array_append_new(members,
                                        json_pack("{s:s,s:s++,s:s}", "value", id, "$ref",
                                                  r->base_url, "/Users/", id, "type", "User"));
    }
    if (json_array_size(members) > 0)
        (void)json_object_set(resource, "members", members);
}
