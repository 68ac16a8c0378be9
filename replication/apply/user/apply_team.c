/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/user/apply_team.h"

#include "replication/apply/apply.h"
#include "replication/apply/compliance/apply_holds.h"
#include "replication/apply/user/apply_policy.h"

enum { TEAM_USERS_MAX = 1000 }; /* users per change, which takes a few milliseconds */

Store__TeamRow *apply_team(struct apply *a, const char *name)
{
    keyspace_team(&a->key, a->group, span_text(name));
    return apply_get(a, KEYSPACE_CLUSTER, &store__team_row__descriptor);
}

void apply_team_put(struct apply *a, const char *name, const Store__TeamRow *row)
{
    keyspace_team(&a->key, a->group, span_text(name));
    apply_put(a, KEYSPACE_CLUSTER, &row->base);
}

/* ---- One user --------------------------------------------------------------------------- */

/* The position of the team in the user's list, or the list's length if it is absent. */
static size_t team_place(const Store__CountersRow *counters, const char *team)
{
    size_t i = 0;
    while (i < counters->n_teams && strcmp(counters->teams[i], team) != 0)
        i++;
    return i;
}

static void team_join(struct apply *a, const char *team, struct span user, Store__TeamRow *row)
{
    Store__CountersRow *counters = apply_counters(a, user);
    const size_t count = counters->n_teams;

    if (team_place(counters, team) < count)
        return;
    char **teams = arena_zeroed(a->arena, (count + 1) * sizeof(char *));
    if (count)
        memcpy(teams, counters->teams, count * sizeof(char *));
    teams[count] = apply_text(a, span_text(team));
    counters->teams = teams;
    counters->n_teams = count + 1;
    apply_counters_put(a, user, counters);
    apply_policy_mark(a, user);
    keyspace_mention(&a->key, a->group, span_text(team), KEYSPACE_MENTION_TEAM, user);
    apply_put_bytes(a, KEYSPACE_MENTIONS, SPAN(""));
    row->user_count++;
}

static void team_leave(struct apply *a, const char *team, struct span user, Store__TeamRow *row)
{
    Store__CountersRow *counters = apply_counters(a, user);
    const size_t place = team_place(counters, team);

    if (place == counters->n_teams)
        return;
    counters->teams[place] = counters->teams[--counters->n_teams];
    apply_counters_put(a, user, counters);
    keyspace_mention(&a->key, a->group, span_text(team), KEYSPACE_MENTION_TEAM, user);
    apply_delete(a, KEYSPACE_MENTIONS);
    row->user_count--;
}

void apply_team_forget(struct apply *a, struct span user)
{
    while (apply_counters(a, user)->n_teams > 0) {
        const char *team = apply_counters(a, user)->teams[0];
        Store__TeamRow *row = apply_team(a, team);
        if (!row)
            return; /* read error: the batch is abandoned */
        team_leave(a, team, user, row);
        apply_team_put(a, team, row);
    }
}

/* ---- Changes ---------------------------------------------------------------------------- */

static bool team_is_name(struct apply *a, struct span name)
{
    for (size_t i = 0; i < name.size; i++)
        if ((unsigned char)name.ptr[i] < ' ')
            return false;
    return name.size > 0 && name.size <= (apply_has_level(a, 2) ? APPLY_TEAM_NAME_MAX
                                                                : APPLY_TEAM_LEVEL_1_NAME_MAX);
}

/* Whether all named users exist, and the joining ones are below the team limit. */
static bool team_can_change(struct apply *a, const Store__TeamChange *c)
{
    const size_t teams_max =
        apply_has_level(a, 2) ? APPLY_TEAM_TEAMS_MAX : APPLY_TEAM_LEVEL_1_TEAMS_MAX;

    for (size_t i = 0; i < c->n_joining + c->n_leaving; i++) {
        const bool is_joining = i < c->n_joining;
        char *user = is_joining ? c->joining[i] : c->leaving[i - c->n_joining];
        if (!apply_has_user(a, span_text(user))) {
            apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
            a->result->reason = user;
            return false;
        }
        const Store__CountersRow *counters = apply_counters(a, span_text(user));
        if (is_joining && counters->n_teams >= teams_max &&
            team_place(counters, c->team) == counters->n_teams) {
            apply_refuse(a, "too-many-teams");
            return false;
        }
    }
    return true;
}

/* Removes one batch of members. The requester repeats the command while has_more is set. */
static void team_remove(struct apply *a, const char *team)
{
    Store__TeamRow *row = apply_team(a, team);

    if (!row) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
        return;
    }
    keyspace_text(&a->key, a->group, span_text(team));
    strbuf_add_byte(&a->key, KEYSPACE_MENTION_TEAM);
    const struct apply_list users = apply_list_prefix(a, KEYSPACE_MENTIONS, TEAM_USERS_MAX);
    for (size_t i = 0; i < users.count; i++)
        team_leave(a, team, span_from(keyspace_text_at(users.rows[i].key, 1), 1), row);
    a->result->has_more = users.count == TEAM_USERS_MAX;
    if (a->result->has_more) {
        apply_team_put(a, team, row);
        return;
    }
    apply_holds_changed(a, row->archive, NULL, false);
    keyspace_team(&a->key, a->group, span_text(team));
    apply_delete(a, KEYSPACE_CLUSTER);
}

void apply_team_change(struct apply *a, const Store__TeamChange *c)
{
    Store__TeamRow fresh = STORE__TEAM_ROW__INIT;

    if (!team_is_name(a, span_text(c->team)) || c->n_joining > TEAM_USERS_MAX ||
        c->n_leaving > TEAM_USERS_MAX) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    if (c->is_removed) {
        team_remove(a, c->team);
        return;
    }
    if (!team_can_change(a, c))
        return;
    Store__TeamRow *row = apply_team(a, c->team);
    if (!row)
        row = &fresh;
    for (size_t i = 0; i < c->n_joining; i++)
        team_join(a, c->team, span_text(c->joining[i]), row);
    for (size_t i = 0; i < c->n_leaving; i++)
        team_leave(a, c->team, span_text(c->leaving[i]), row);
    apply_team_put(a, c->team, row);
}
