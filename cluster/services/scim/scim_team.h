/* SPDX-License-Identifier: Apache-2.0 */
/* The team of a SCIM group. As with an LDAP group, the team's row has a link to the group, so
 * an administrator can rename, merge and unlink it. A group whose team is gone has no members,
 * and gets a new team at its next change. Errors and threads as in scim_request.h. */
#pragma once

#include "cluster/services/scim/scim_request.h"

struct hashmap;

/* The texts live in the request's arena. */
struct scim_team {
    char *name;       /* NULL: the group has no team */
    char *group_name; /* in the link */
    char *renamed;    /* its former name, if an interrupted rename has left members there */
    uint32_t user_count;
    bool has_role;
    bool is_plain; /* it has no role, archive policy, room, contact group or other link */
};

/* What a group's change does to its team, in several commands. */
struct scim_team_plan {
    const Admin__ScimGroup *group;
    const char *group_name; /* NULL: the group is deleted */
    char **joining, **leaving;
    size_t joining_count, leaving_count;
    void (*done)(struct scim_request *r, const char *team); /* team: NULL if it has none */

    /* Private. */
    struct scim_request *request;
    Store__TeamChange step;
    unsigned setbacks;
};

struct scim_team scim_team_find(struct scim_request *r, const Admin__ScimGroup *group);

/* Sets the names of all teams with a link to the group in the map. Returns 0 or an error. */
int scim_team_linked(const struct scim_request *r, const Admin__ScimGroup *group,
                     struct hashmap *teams);

bool scim_team_has(struct scim_request *r, const struct scim_team *team, const char *address);

/* The group's name if no team has it, or one that was prepared for it (directory_sync.h);
 * otherwise a spare one. */
char *scim_team_free_name(struct scim_request *r, const char *group_name, const char *id);

/* False if the team has a role, and the source may not add users to it. *ret_why is the reason.
 */
bool scim_team_may_join(const struct scim_request *r, const struct scim_team *team,
                        struct scim_error *ret_why);

/* Whether a link is to a group of the source. arg is the request. */
bool scim_team_is_own_link(const Store__TeamLink *link, const void *arg);

/* The users of all teams of the source. */
size_t scim_team_count_memberships(struct scim_request *r);

/* Carries out the plan, and calls its done(). After an error it ends the request. */
void scim_team_run(struct scim_request *r, struct scim_team_plan *plan);
