/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/scim/scim_team.h"

#include "base/util/err.h"
#include "base/util/hashmap.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/directory/directory_sync.h"
#include "proto/rpc/rpc_message.h"
#include "replication/raft/command.h"
#include "replication/raft/level.h"
#include "replication/read/read_node.h"
#include "replication/read/read_team.h"
#include "replication/read/read_wall.h"
#include "replication/state/statedb_summary.h"

enum { TEAM_STEP_USERS = 1000, TEAM_SETBACKS_MAX = 3 };

/* ---- Reading ---------------------------------------------------------------------------- */

static char *team_directory(struct scim_request *r)
{
    return arena_printf(&r->arena, KINDS_SCIM_LINK "%s", r->source->name);
}

/* Fills in the team and returns true if its row has a link to the group. */
static bool team_describe(struct scim_request *r, const char *id, struct span name,
                          const Store__TeamRow *row, struct scim_team *ret_team)
{
    for (size_t i = 0; i < row->n_links; i++) {
        if (strcmp(row->links[i]->ldap_id, id) != 0)
            continue;
        ret_team->name = arena_text(&r->arena, name);
        ret_team->group_name = arena_text(&r->arena, span_text(row->links[i]->cn));
        ret_team->user_count = row->user_count;
        ret_team->has_role = row->role[0];
        ret_team->is_plain =
            row->n_links == 1 && !row->role[0] && !row->archive && !row->contact_group;
        READ_EACH (read_team_rooms, it, r->view, ret_team->name, NULL)
            ret_team->is_plain = false;
        return true;
    }
    return false;
}

static void team_prefix(struct strbuf *key)
{
    keyspace_cluster(key, KEYSPACE_GROUP, KEYSPACE_CLUSTER_TEAM);
}

/* The number of users, and then the directory and the ID of each link. */
static int team_summarize(struct span key, struct span value, struct strbuf *out)
{
    READ_OWNED Store__TeamRow *row =
        read_cursor_unpack_in(NULL, value, &store__team_row__descriptor);
    (void)key;

    if (!row)
        return ERR_CORRUPT;
    const uint32_t user_count = row->user_count;
    strbuf_add(out, span_of(&user_count, sizeof(user_count)));
    for (size_t i = 0; i < row->n_links; i++) {
        statedb_summary_add_text(out, row->links[i]->directory);
        statedb_summary_add_text(out, row->links[i]->ldap_id);
    }
    return row->n_links > 0;
}

static const struct statedb_summary_kind team_links = {
    .cf = KEYSPACE_CLUSTER, .prefix = team_prefix, .summarize = team_summarize};

static bool team_has_link(struct span summary, const char *id)
{
    for (struct span links = span_from(summary, sizeof(uint32_t)); links.size > 0;) {
        (void)statedb_summary_take_text(&links);
        if (span_is(statedb_summary_take_text(&links), id))
            return true;
    }
    return false;
}

int scim_team_linked(const struct scim_request *r, const Admin__ScimGroup *group,
                     struct hashmap *teams)
{
    int rc = 0;

    STATEDB_SUMMARY_EACH (it, r->view, &team_links, SPAN(""), &rc)
        if (team_has_link(it.value, group->name))
            (void)hashmap_set(teams, span_text(it.key.ptr), teams);
    return rc;
}

/* For a group whose team has been renamed, merged or removed. */
static int team_find_by_link(struct scim_request *r, const char *id, struct scim_team *ret_team)
{
    int rc = 0;

    STATEDB_SUMMARY_EACH (it, r->view, &team_links, SPAN(""), &rc) {
        READ_OWNED Store__TeamRow *row = NULL;
        const int found =
            team_has_link(it.value, id) ? read_team(r->view, it.key.ptr, &row) : 0;
        if (found < 0 ||
            (found == 1 && team_describe(r, id, span_text(it.key.ptr), row, ret_team)))
            return found;
    }
    return rc;
}

struct scim_team scim_team_find(struct scim_request *r, const Admin__ScimGroup *group)
{
    READ_OWNED Store__TeamRow *row = NULL;
    struct scim_team team = {0};
    int rc = read_team(r->view, group->team, &row);

    if (rc == 1 && team_describe(r, group->name, span_text(group->team), row, &team))
        return team;
    if (group->version != 0) /* a new group has no team yet */
        rc = team_find_by_link(r, group->name, &team);
    if (rc < 0)
        (void)scim_request_fail_store(r, rc);
    if (row && team.name && strcmp(row->merged_into, team.name) == 0)
        team.renamed = group->team;
    return team;
}

bool scim_team_has(struct scim_request *r, const struct scim_team *team, const char *address)
{
    int rc = 0;

    READ_EACH (read_team_of, it, r->view, span_text(address), &rc)
        if (span_is(it.team, team->name) || span_is(it.team, team->renamed))
            return true;
    return rc < 0 && scim_request_fail_store(r, rc);
}

static bool team_exists(struct scim_request *r, const char *name)
{
    READ_OWNED Store__TeamRow *row = NULL;
    return read_team(r->view, read_team_spelling(r->view, name, &r->arena), &row) != 0;
}

char *scim_team_free_name(struct scim_request *r, const char *group_name, const char *id)
{
    char *name = read_team_spelling(r->view, group_name, &r->arena);
    READ_OWNED Store__TeamRow *row = NULL;
    const int rc = read_team(r->view, name, &row);

    return rc == 0 || (rc == 1 && directory_sync_is_prepared(r->view, name, row))
               ? name
               : UNCONST(directory_sync_spare_team(group_name, id, &r->arena));
}

bool scim_team_may_join(const struct scim_request *r, const struct scim_team *team,
                        struct scim_error *ret_why)
{
    bool is_allowed = !team->has_role;

    for (size_t i = 0; !is_allowed && i < r->source->n_role_teams; i++)
        is_allowed = strcmp(r->source->role_teams[i], team->name) == 0;
    return is_allowed ||
           scim_error_set(
               ret_why, 403, NULL,
               "the team %.256s has a role; an administrator allows new members with: "
               "presencectl scim update %s --role-team",
               team->name, r->source->name);
}

bool scim_team_is_own_link(const Store__TeamLink *link, const void *arg)
{
    const struct scim_request *r = arg;
    const struct span directory = span_text(link->directory);

    return span_has_prefix(directory, SPAN(KINDS_SCIM_LINK)) &&
           span_is(span_from(directory, strlen(KINDS_SCIM_LINK)), r->source->name);
}

size_t scim_team_count_memberships(struct scim_request *r)
{
    const char *directory = team_directory(r);
    size_t count = 0;
    int rc = 0;

    STATEDB_SUMMARY_EACH (it, r->view, &team_links, SPAN(""), &rc) {
        const uint32_t *user_count = (const void *)it.value.ptr;
        for (struct span links = span_from(it.value, sizeof(*user_count)); links.size > 0;) {
            count += span_is(statedb_summary_take_text(&links), directory) ? *user_count : 0;
            (void)statedb_summary_take_text(&links);
        }
    }
    if (rc < 0)
        (void)scim_request_fail_store(r, rc);
    return count;
}

/* ---- Changing --------------------------------------------------------------------------- */

static Store__TeamLink *team_new_link(const struct scim_team_plan *plan)
{
    struct scim_request *r = plan->request;
    Store__TeamLink *link = RPC_MESSAGE_NEW(&r->arena, store__team_link);

    link->directory = team_directory(r);
    link->ldap_id = plan->group->name;
    if (plan->group_name)
        link->cn = UNCONST(plan->group_name);
    return link;
}

/* A team with a role keeps its name, by which the source is allowed to add members. */
static bool team_follows_rename(const struct scim_team_plan *plan, const struct scim_team *team)
{
    struct scim_request *r = plan->request;
    const bool is_respelled =
        strcmp(team->name, plan->group_name) != 0 &&
        strcmp(team->name, read_team_spelling(r->view, plan->group_name, &r->arena)) == 0;

    return !team->has_role && directory_sync_is_named_after(team->name, team->group_name) &&
           (is_respelled || !team_exists(r, plan->group_name)) &&
           !read_wall_separates_teams(r->view, team->name, plan->group_name);
}

/* Fills in plan->step, and returns false if nothing is left to do. */
static bool team_plan_step(struct scim_team_plan *plan, const struct scim_team *team)
{
    Store__TeamChange *step = &plan->step;

    store__team_change__init(step);
    step->team = team->name;
    if (!team->name) {
        if (!plan->group_name)
            return false;
        step->team = scim_team_free_name(plan->request, plan->group_name, plan->group->name);
        step->link = team_new_link(plan);
        step->is_new = !team_exists(plan->request, step->team);
        step->inherits =
            step->is_new && read_node_has_level(plan->request->view, LEVEL_LASTING_WALLS);
    } else if (team->renamed) {
        step->team = team->renamed;
        step->merged_into = team->name;
    } else if (!plan->group_name && team->is_plain && team->user_count == plan->leaving_count) {
        step->is_removed = true; /* with its members, so that it can be restored */
    } else if (plan->joining_count + plan->leaving_count > 0) {
        step->joining = plan->joining;
        step->leaving = plan->leaving;
        step->n_leaving = MIN(plan->leaving_count, TEAM_STEP_USERS);
        step->n_joining = MIN(plan->joining_count, TEAM_STEP_USERS - step->n_leaving);
    } else if (!plan->group_name) {
        step->unlink = team_new_link(plan);
    } else if (strcmp(team->group_name, plan->group_name) == 0) {
        return false;
    } else if (team_follows_rename(plan, team)) {
        step->merged_into = UNCONST(plan->group_name);
        step->is_new = true;
    } else {
        step->link = team_new_link(plan);
    }
    return true;
}

static void team_stepped(int rc, const Store__Result *result, void *arg)
{
    struct scim_team_plan *plan = arg;
    struct scim_request *r = plan->request;
    Store__TeamChange *step = &plan->step;

    if (rc == 0 && result->outcome == STORE__RESULT__OUTCOME__DONE) {
        if (result->has_more) {
            services_propose_for(r->services, STORE_COMMAND(TEAM_CHANGE, team_change, step),
                                 team_stepped, plan);
            return;
        }
        plan->joining += step->n_joining;
        plan->joining_count -= step->n_joining;
        plan->leaving += step->n_leaving;
        plan->leaving_count -= step->n_leaving;
    } else if (rc < 0) {
        (void)scim_request_fail_store(r, rc);
    } else if (++plan->setbacks > TEAM_SETBACKS_MAX) {
        (void)scim_error_set(&r->error, 503, NULL,
                             "the team or one of its users has changed; repeat the request");
    }
    scim_team_run(r, plan);
}

void scim_team_run(struct scim_request *r, struct scim_team_plan *plan)
{
    const struct scim_team team = scim_team_find(r, plan->group);

    plan->request = r;
    const bool has_step = team_plan_step(plan, &team);
    if (r->error.status ||
        (has_step && plan->step.n_joining > 0 && !scim_team_may_join(r, &team, &r->error)))
        scim_request_end(r, 0);
    else if (has_step)
        services_propose_for(r->services, STORE_COMMAND(TEAM_CHANGE, team_change, &plan->step),
                             team_stepped, plan);
    else
        plan->done(r, team.name);
}
