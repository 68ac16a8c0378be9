/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/archive_policy.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/sys/monoclock.h"
#include "base/util/macros.h"
#include "cluster/services/directory/address_subset.h"
#include "cluster/services/directory/directory_index.h"
#include "proto/rpc/rpc_message.h"
#include "replication/raft/level.h"
#include "replication/read/policy_change.h"
#include "replication/read/read_account.h"
#include "replication/read/read_expiry.h"
#include "replication/read/read_hold.h"
#include "replication/read/read_node.h"

static const char *const policies[] = {
    [STORE__ARCHIVE_POLICY__KIND__STANDARD] = "standard",
    [STORE__ARCHIVE_POLICY__KIND__OFF] = "off",
    [STORE__ARCHIVE_POLICY__KIND__FOREVER] = "forever",
    [STORE__ARCHIVE_POLICY__KIND__HOLD] = "hold",
};

char *archive_policy_format(struct arena *arena, const Store__ArchivePolicy *policy)
{
    char days[16];
    if (policy->kind != STORE__ARCHIVE_POLICY__KIND__DAYS)
        return arena_text(arena, span_text(policies[policy->kind]));
    (void)snprintf(days, sizeof(days), "%u", policy->days);
    return arena_text(arena, span_text(days));
}

bool archive_policy_parse(const char *text, Store__ArchivePolicy *ret_policy)
{
    char *end = NULL;
    for (size_t i = 0; i < COUNT_OF(policies); i++)
        if (policies[i] && strcmp(text, policies[i]) == 0) {
            ret_policy->kind = (Store__ArchivePolicy__Kind)i;
            return true;
        }
    const unsigned long days = text[0] >= '1' && text[0] <= '9' ? strtoul(text, &end, 10) : 0;
    ret_policy->kind = STORE__ARCHIVE_POLICY__KIND__DAYS;
    ret_policy->days = (uint32_t)days;
    return days > 0 && days <= ARCHIVE_POLICY_DAYS_MAX && *end == '\0';
}

int archive_policy_earlier(const struct statedb_view *view, struct span user,
                           struct arena *arena, Admin__EarlierPeriod ***ret_list,
                           size_t *ret_count)
{
    struct read_expiry_rule rule;
    Store__ArchivePolicy retention;
    uint32_t standard_days = 0;

    *ret_count = 0;
    int rc = read_expiry_rule(view, user, &rule);
    if (rc < 0 || rule.earlier_count == 0)
        return rc;
    rc = read_account_retention(view, user, &retention);
    if (rc >= 0)
        rc = read_grace_days(view, "archive.days", &standard_days);
    rule.kind = retention.kind;
    rule.days = retention.days;
    const struct read_expiry_stages stages =
        read_expiry_stages(&rule, standard_days, monoclock_wall_us());
    *ret_list = arena_zeroed(arena, stages.count * sizeof(void *));
    for (size_t i = 0; i + 1 < stages.count; i++) {
        if (stages.list[i].until_us < stages.list[i].before_us)
            continue;
        Admin__EarlierPeriod *period = RPC_MESSAGE_NEW(arena, admin__earlier_period);
        period->days = stages.list[i].days;
        period->until_us = stages.list[i].until_us;
        (*ret_list)[(*ret_count)++] = period;
    }
    return MIN(rc, 0);
}

static void archive_policy_add_cases(const struct statedb_view *view, enum read_hold_kind kind,
                                     const char *name, Admin__User *user, struct arena *arena)
{
    const Store__ArchivePolicy *policy = NULL;

    (void)read_hold_policy(view, kind, span_text(name), arena, &policy);
    const struct policy_change_holds holds = policy_change_holds(policy);
    char **cases = arena_zeroed(arena, (user->n_hold_cases + holds.count + 1) * sizeof(char *));
    for (size_t i = 0; i < user->n_hold_cases; i++)
        cases[i] = user->hold_cases[i];
    user->hold_cases = cases;
    for (size_t i = 0; i < holds.count; i++) {
        size_t at = 0;
        while (at < user->n_hold_cases && strcmp(cases[at], holds.list[i]->case_name) != 0)
            at++;
        if (at == user->n_hold_cases)
            cases[user->n_hold_cases++] = holds.list[i]->case_name;
    }
}

void archive_policy_fill(const struct statedb_view *view, Admin__User *user,
                         struct arena *arena)
{
    Store__ArchivePolicy policy;

    (void)read_account_policy(view, span_text(user->user), &policy);
    user->archive = archive_policy_format(arena, &policy);
    if (policy_change_is_held(&policy)) {
        archive_policy_add_cases(view, READ_HOLD_USER, user->user, user, arena);
        for (size_t i = 0; i < user->n_teams; i++)
            archive_policy_add_cases(view, READ_HOLD_TEAM, user->teams[i], user, arena);
        (void)read_account_retention(view, span_text(user->user), &policy);
    }
    user->retention = archive_policy_format(arena, &policy);
    (void)archive_policy_earlier(view, span_text(user->user), arena, &user->earlier_periods,
                                 &user->n_earlier_periods);
}

/* ---- The exceptions --------------------------------------------------------------------- */

static size_t exception_watch(struct address_subset_watch *watches)
{
    watches[0].cf = KEYSPACE_MENTIONS;
    keyspace_text(&watches[0].prefix, KEYSPACE_GROUP, SPAN(""));
    strbuf_add_byte(&watches[0].prefix, KEYSPACE_MENTION_POLICY);
    return 1;
}

/* See apply_policy_announce(). */
static bool exception_is_announced(const struct statedb_view *view)
{
    return read_node_has_level(view, LEVEL_KEPT_MESSAGES);
}

static int exception_follow(const struct statedb_view *view, struct span owner,
                            struct address_subset *subset)
{
    const int rc = read_account_is_exception(view, owner);

    address_subset_set(subset, owner, rc == 1);
    return MIN(rc, 0);
}

static int exception_list(const struct statedb_view *view, struct address_subset *subset)
{
    int rc = 0;

    READ_EACH (read_account_policies, it, view, SPAN_NONE, &rc)
        (void)read_cursor_check(&it.cursor, exception_follow(view, it.address, subset));
    return rc;
}

int archive_policy_exceptions(const struct statedb_view *view, struct span after,
                              struct arena *arena, struct directory_index_result *ret_result)
{
    static const struct address_subset_rule rule = {exception_watch, exception_is_announced,
                                                    exception_list, exception_follow};
    return directory_index_subset(view, &rule, after, arena, ret_result);
}
