/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/scim/scim_group.h"

#include "base/sys/entropy.h"
#include "base/util/cleanup.h"
#include "cluster/services/scim/scim_brake.h"
#include "cluster/services/scim/scim_entry.h"
#include "cluster/services/scim/scim_team.h"
#include "proto/rpc/object/object_rules.h"
#include "replication/apply/user/apply_team.h"
#include "replication/read/read_identity.h"
#include "replication/read/read_team.h"

struct group_change {
    Admin__ScimGroup *group;
    struct scim_team team;
    struct scim_team_plan plan;
    size_t lost; /* enabled users who leave */
};

/* ---- Reading ---------------------------------------------------------------------------- */

static Admin__ScimGroup *group_read_stored(struct scim_request *r, struct span id,
                                           struct arena *arena)
{
    Admin__ScimGroup *group = NULL;
    const int rc = OBJECT_READ(r->view, kinds_scim_group, id, arena, &group);

    if (rc < 0)
        (void)scim_request_fail_store(r, rc);
    return rc == 1 && group->n_keys > 0 && strcmp(group->keys[0], r->source->uuid) == 0 ? group
                                                                                        : NULL;
}

static const char *group_find_key(struct scim_request *r, const char *id)
{
    return group_read_stored(r, span_text(id), &r->arena) ? id : NULL;
}

static void group_add_member(struct scim_request *r, json_t *members, const char *id)
{
    (void)json_array_append_new(members, json_pack("{s:s,s:s++,s:s}", "value", id, "$ref",
                                                   r->base_url, "/Users/", id, "type", "User"));
}

static void group_add_all(struct scim_request *r, const char *team, json_t *members)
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
            group_add_member(r, members, user->uuid);
        r->member_count++;
        arena_reset(&arena);
    }
    if (rc < 0)
        (void)scim_request_fail_store(r, rc);
}

static bool group_team_has(struct scim_request *r, const struct scim_team *team,
                           const char *address)
{
    READ_EACH (read_team_of, it, r->view, span_text(address), NULL)
        if (span_is(it.team, team->name) || span_is(it.team, team->renamed))
            return true;
    return false;
}

/* Adds the members whose ids are keys of `names`; all if that is NULL. */
static void group_add_members(struct scim_request *r, const struct scim_team *team,
                              json_t *names, json_t *resource)
{
    CLEANUP(arena_done) struct arena arena = {0};
    json_auto_t *members = json_array();

    if (!names) {
        group_add_all(r, team->name, members);
        group_add_all(r, team->renamed, members);
    }
    for (void *at = json_object_iter(names); at; at = json_object_iter_next(names, at)) {
        const Admin__EndUser *user = scim_entry_find(r, json_object_iter_key(at), &arena);
        if (user && group_team_has(r, team, user->address))
            group_add_member(r, members, user->uuid);
        arena_reset(&arena);
    }
    if (json_array_size(members) > 0)
        (void)json_object_set(resource, "members", members);
}

static json_t *group_read(struct scim_request *r, struct span key, bool with_members)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const Admin__ScimGroup *group = group_read_stored(r, key, &arena);
    json_t *resource = group ? scim_request_unpack(r, group->resource, group->name) : NULL;

    if (resource && with_members) {
        const struct scim_team team = scim_team_find(r, group);
        group_add_members(r, &team, NULL, resource);
    }
    return resource;
}

static size_t group_count_all(struct scim_request *r)
{
    size_t count = 0;

    OBJECT_EACH_WITH (kinds_scim_group, group, r->view, "keys", span_text(r->source->uuid),
                      NULL)
        count++;
    return count;
}

/* ---- Deciding --------------------------------------------------------------------------- */

/* The ids of a resource's members, as the keys of a new object. */
static json_t *group_member_ids(const json_t *resource)
{
    const json_t *members = json_object_get(resource, "members");
    json_t *ids = json_object();

    for (size_t i = 0; i < json_array_size(members); i++)
        (void)json_object_set_new(ids, scim_value_text(json_array_get(members, i), "value"),
                                  json_true());
    return ids;
}

static bool group_may_join(struct scim_request *r, const Admin__EndUser *user, const char *id)
{
    size_t count = 0;

    if (!user)
        return !r->error.status &&
               scim_error_set(&r->error, 400, "invalidValue",
                              "the member %.100s is no user of this source", id);
    READ_EACH (read_team_of, it, r->view, span_text(user->address), NULL)
        count++;
    return count < APPLY_TEAM_TEAMS_MAX ||
           scim_error_set(&r->error, 400, "invalidValue",
                          "the member %s is already in %d teams, which is the limit", id,
                          APPLY_TEAM_TEAMS_MAX);
}

/* Lists the addresses of the users who are in `ids`, but not in `others`. */
static bool group_list_difference(struct scim_request *r, json_t *ids, const json_t *others,
                                  bool is_joining)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct group_change *c = r->change;
    char **addresses = arena_zeroed(&r->arena, json_object_size(ids) * sizeof(char *));
    size_t *count = is_joining ? &c->plan.joining_count : &c->plan.leaving_count;

    *(is_joining ? &c->plan.joining : &c->plan.leaving) = addresses;
    for (void *at = json_object_iter(ids); at; at = json_object_iter_next(ids, at)) {
        const char *id = json_object_iter_key(at);
        if (json_object_get(others, id))
            continue;
        arena_reset(&arena);
        const Admin__EndUser *user = scim_entry_find(r, id, &arena);
        if (is_joining && !group_may_join(r, user, id))
            return false;
        if (!user)
            continue;
        addresses[(*count)++] = arena_text(&r->arena, span_text(user->address));
        c->lost += !is_joining && !user->disabled;
        scim_request_note_user(r, user->address);
    }
    if (*count > 0)
        scim_request_remark(r, "%s: %zu", is_joining ? "joining" : "leaving", *count);
    return !r->error.status;
}

/* Either resource may be NULL. */
static bool group_compare_members(struct scim_request *r, const json_t *former,
                                  const json_t *resource)
{
    json_auto_t *before = group_member_ids(former);
    json_auto_t *after = group_member_ids(resource);

    return group_list_difference(r, before, after, false) &&
           group_list_difference(r, after, before, true);
}

/* The stored resource, with the members that the request may change. */
static json_t *group_former(struct scim_request *r)
{
    struct group_change *c = r->change;
    json_auto_t *names = json_object();
    json_t *resource = scim_request_unpack(r, c->group->resource, c->group->name);
    const bool is_partial =
        r->method == SCIM_REQUEST_PATCH && scim_patch_names_values(&r->patch, "members", names);

    c->team = scim_team_find(r, c->group);
    group_add_members(r, &c->team, is_partial ? names : NULL, resource);
    return resource;
}

static Admin__ScimGroup *group_new(struct scim_request *r)
{
    Admin__ScimGroup *group = OBJECT_NEW(kinds_scim_group, &r->arena);
    uint8_t seed[16];

    entropy_fill(seed, sizeof(seed));
    group->name = read_identity_make(span_of(seed, sizeof(seed)), &r->arena);
    group->team = scim_team_free_name(r, r->subject, group->name);
    return group;
}

/* Adds the group's operation to the batch, if more than its members change. */
static bool group_stage(struct scim_request *r, json_t *resource)
{
    struct group_change *c = r->change;
    Admin__ScimGroup *group = c->group, *other = NULL;

    (void)json_object_del(resource, "members");
    char *text = scim_request_pack(r, resource, group->resource);
    if (!text || text == group->resource)
        return text != NULL;
    group->resource = text;
    group->n_keys = scim_request_keys(r, resource, &group->keys);
    group->display_key = scim_request_key(r, "displayName", r->subject);
    if (OBJECT_FIND(r->view, kinds_scim_group, "display_key", span_text(group->display_key),
                    &r->arena, &other) == 1 &&
        strcmp(other->name, group->name) != 0)
        return scim_error_set(&r->error, 409, "uniqueness", "another group has the name %s",
                              r->subject);
    (void)object_batch_put(&r->batch, &kinds_scim_group, group,
                           r->id[0] ? OBJECT_BATCH_REPLACE : OBJECT_BATCH_CREATE);
    return true;
}

static bool group_check_loss(struct scim_request *r)
{
    const struct group_change *c = r->change;
    const struct scim_team_plan *plan = &c->plan;
    const bool changes_team =
        plan->joining_count + plan->leaving_count > 0 ||
        (c->team.name && !span_is(span_text(c->team.group_name), plan->group_name));

    return (!changes_team || scim_team_may_change(r, &c->team)) &&
           scim_brake_allows(r, DIRECTORY_SYNC_GROUPS, !plan->group_name && c->lost > 0,
                             group_count_all) &&
           scim_brake_allows(r, DIRECTORY_SYNC_MEMBERSHIPS, c->lost,
                             scim_team_count_memberships);
}

static bool group_prepare(struct scim_request *r)
{
    struct group_change *c = r->change;
    const bool is_deleted = r->method == SCIM_REQUEST_DELETE;

    c->group = r->id[0] ? group_read_stored(r, span_text(r->id), &r->arena) : NULL;
    if (r->id[0] && !c->group)
        return scim_request_fail_missing(r);
    json_auto_t *former = c->group ? group_former(r) : NULL;
    json_auto_t *resource = is_deleted ? NULL : scim_request_wanted(r, former);
    if (r->error.status)
        return false;
    r->subject = arena_text(
        &r->arena, span_text(scim_value_text(is_deleted ? former : resource, "displayName")));
    c->plan.group = c->group = c->group ? c->group : group_new(r);
    c->plan.group_name = is_deleted ? NULL : r->subject;
    return group_compare_members(r, former, resource) &&
           (is_deleted || group_stage(r, resource)) && group_check_loss(r);
}

/* ---- Changing --------------------------------------------------------------------------- */

/* A large group is not sent back unasked (RFC 7644, 3.5.2). */
static void group_changed(struct scim_request *r)
{
    const struct group_change *c = r->change;

    if (r->method == SCIM_REQUEST_DELETE ||
        (r->method == SCIM_REQUEST_PATCH && r->selection.included.size == 0))
        scim_request_end(r, 204);
    else
        scim_request_end_with(r, c->group->name);
}

/* A group is deleted last, so that an interrupted request can be repeated. */
static void group_team_changed(struct scim_request *r, const char *team)
{
    const struct group_change *c = r->change;
    Admin__ScimGroup *group = group_read_stored(r, span_text(c->group->name), &r->arena);

    if (team && strcmp(team, r->subject) != 0)
        scim_request_remark(r, "its team is %s", team);
    if (r->method == SCIM_REQUEST_DELETE) {
        object_batch_delete(&r->batch, &kinds_scim_group, span_text(r->id))->is_required =
            false;
    } else if (group && team && strcmp(group->team, team) != 0) {
        group->team = UNCONST(team);
        object_batch_put(&r->batch, &kinds_scim_group, group, OBJECT_BATCH_REPLACE)
            ->is_required = false;
    }
    scim_request_commit(r, group_changed);
}

static void group_change_team(struct scim_request *r)
{
    struct group_change *c = r->change;

    c->plan.done = group_team_changed;
    scim_team_run(r, &c->plan);
}

static void group_change(struct scim_request *r)
{
    r->change = arena_zeroed(&r->arena, sizeof(struct group_change));
    if (group_prepare(r))
        scim_request_commit(r, group_change_team);
    else
        scim_request_end(r, 0);
}

static const char *const group_indexed[] = {"displayName", "externalId", NULL};

const struct scim_request_type scim_group_type = {.schema = &scim_schema_group,
                                                  .kind = &kinds_scim_group,
                                                  .keys_field = "keys",
                                                  .indexed = group_indexed,
                                                  .find = group_find_key,
                                                  .read = group_read,
                                                  .change = group_change};
