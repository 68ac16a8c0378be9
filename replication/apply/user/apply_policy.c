/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/user/apply_policy.h"

#include "proto/rpc/rpc_message.h"
#include "replication/apply/apply.h"
#include "replication/apply/apply_grace.h"
#include "replication/apply/compliance/apply_holds.h"
#include "replication/apply/user/apply_retention.h"
#include "replication/apply/user/apply_team.h"
#include "replication/raft/level.h"
#include "replication/read/policy_change.h"
#include "replication/read/policy_precedence.h"
#include "replication/read/read_move.h"

enum { POLICY_WHOSE_MAX = 1000, POLICY_DAYS_MAX = 36500 };

static bool policy_is_valid(const Store__ArchivePolicy *policy)
{
    return policy->kind <= STORE__ARCHIVE_POLICY__KIND__HOLD &&
           policy->days <= POLICY_DAYS_MAX &&
           (policy->kind == STORE__ARCHIVE_POLICY__KIND__DAYS) == (policy->days > 0);
}

static bool policy_is_good(const Store__ArchivePolicySet *c)
{
    const Store__ArchivePolicy retention = policy_change_retention(c->policy);
    const bool has_policy =
        c->policy && policy_is_valid(c->policy) && policy_is_valid(&retention);

    if (c->n_users > POLICY_WHOSE_MAX || c->n_teams > POLICY_WHOSE_MAX ||
        (c->ends_earlier ? c->policy || c->n_teams > 0 : !has_policy))
        return false;
    for (size_t i = 0; i < c->n_users; i++)
        if (!apply_is_bare(span_text(c->users[i])))
            return false;
    return true;
}

/* The first named user or team that does not exist, or NULL. */
static char *policy_missing(struct apply *a, const Store__ArchivePolicySet *c)
{
    for (size_t i = 0; i < c->n_users; i++)
        if (!apply_has_user(a, span_text(c->users[i])) ||
            read_move_is_sent(a->view, span_text(c->users[i])))
            return c->users[i];
    for (size_t i = 0; i < c->n_teams; i++)
        if (!apply_team(a, c->teams[i]))
            return c->teams[i];
    return NULL;
}

static void policy_key(struct apply *a, struct span user)
{
    keyspace_mention(&a->key, a->group, SPAN(""), KEYSPACE_MENTION_POLICY, user);
}

static bool policy_is(const Store__ArchivePolicy *policy, Store__ArchivePolicy__Kind kind)
{
    return policy && policy->kind == kind;
}

/* Below LEVEL_HOLD_CASES, the user's index row holds the policy that apply_policy_hold()
 * replaced, until the hold ends. Otherwise it is empty, which reads as the standard policy. */
static void policy_store(struct apply *a, struct span user, Store__ArchivePolicy *policy)
{
    Store__CountersRow *counters = apply_counters(a, user);
    if (apply_has_level(a, LEVEL_HOLD_CASES)) {
        policy = policy_change_apply(counters->policy, policy, a->arena);
    } else if (policy_is(counters->policy, STORE__ARCHIVE_POLICY__KIND__HOLD)) {
        if (policy_is(policy, STORE__ARCHIVE_POLICY__KIND__HOLD))
            return;
        policy_key(a, user);
        Store__ArchivePolicy *replaced = APPLY_GET(a, KEYSPACE_MENTIONS, store__archive_policy);
        if (replaced && policy_is(policy, STORE__ARCHIVE_POLICY__KIND__STANDARD))
            policy = replaced;
    }
    apply_holds_changed(a, READ_HOLD_USER, user, counters->policy, policy);
    counters->policy = policy;
    apply_counters_put(a, user, counters);
    policy_key(a, user);
    apply_put_bytes(a, KEYSPACE_MENTIONS, SPAN(""));
}

void apply_policy_set(struct apply *a, const Store__ArchivePolicySet *c)
{
    if (!policy_is_good(c)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    char *missing = policy_missing(a, c);
    if (missing) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
        a->result->reason = missing;
        return;
    }
    apply_grace_changed(a);
    if (c->ends_earlier) {
        for (size_t i = 0; i < c->n_users; i++)
            a->result->number += apply_retention_shorten(a, span_text(c->users[i]));
        return;
    }
    /* A user who returns to the standard policy is indexed too: the archive may still have
     * messages that the general trim has passed. */
    for (size_t i = 0; i < c->n_users; i++)
        policy_store(a, span_text(c->users[i]), c->policy);
    for (size_t i = 0; i < c->n_teams; i++) {
        Store__TeamRow *row = apply_team(a, c->teams[i]);
        if (!row)
            return; /* read error: the batch is abandoned */
        Store__ArchivePolicy *policy = apply_holds_merge(a, row->archive, c->policy);
        apply_holds_changed(a, READ_HOLD_TEAM, span_text(c->teams[i]), row->archive, policy);
        row->archive = policy;
        apply_team_put(a, c->teams[i], row);
    }
}

void apply_policy_hold(struct apply *a, struct span user, const Store__ArchivePolicy *holds,
                       const char *team)
{
    Store__ArchivePolicy *hold = RPC_MESSAGE_NEW(a->arena, store__archive_policy);
    const Store__ArchivePolicy *replaced = apply_counters(a, user)->policy;

    if (apply_has_level(a, LEVEL_HOLD_CASES)) {
        policy_store(a, user,
                     team ? policy_change_of_team(holds, team, a->arena) : UNCONST(holds));
        return;
    }
    hold->kind = STORE__ARCHIVE_POLICY__KIND__HOLD;
    policy_store(a, user, hold);
    if (!replaced || replaced->kind == STORE__ARCHIVE_POLICY__KIND__HOLD)
        return;
    policy_key(a, user);
    apply_put(a, KEYSPACE_MENTIONS, &replaced->base);
}

void apply_policy_mark(struct apply *a, struct span user)
{
    static const Store__ArchivePolicy standard = STORE__ARCHIVE_POLICY__INIT;
    if (!apply_counters(a, user)->policy)
        policy_store(a, user, UNCONST(&standard));
}

void apply_policy_announce(struct apply *a, struct span owner)
{
    if (!apply_has_level(a, LEVEL_KEPT_MESSAGES))
        return;
    policy_key(a, owner);
    apply_put_bytes(a, KEYSPACE_MENTIONS, SPAN(""));
}

Store__ArchivePolicy__Kind apply_policy_of(struct apply *a, struct span user)
{
    const Store__CountersRow *counters = apply_counters(a, user);
    const Store__ArchivePolicy *policy = counters->policy;
    uint64_t weight = policy_precedence_weight(policy, true);

    for (size_t i = 0; i < counters->n_teams; i++) {
        const Store__TeamRow *team = apply_team(a, counters->teams[i]);
        if (team && policy_precedence_weight(team->archive, false) > weight) {
            policy = team->archive;
            weight = policy_precedence_weight(policy, false);
        }
    }
    return policy ? policy->kind : STORE__ARCHIVE_POLICY__KIND__STANDARD;
}

bool apply_policy_holds(struct apply *a, struct span user)
{
    return apply_policy_of(a, user) == STORE__ARCHIVE_POLICY__KIND__HOLD;
}

void apply_policy_forget(struct apply *a, struct span user)
{
    if (!apply_counters(a, user)->policy)
        return;
    policy_key(a, user);
    apply_delete(a, KEYSPACE_MENTIONS);
    apply_grace_forget(a, user);
}
