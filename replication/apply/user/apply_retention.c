/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/user/apply_retention.h"

#include "proto/rpc/rpc_message.h"
#include "replication/apply/apply_grace.h"
#include "replication/apply/apply_time.h"
#include "replication/apply/user/apply_address.h"
#include "replication/apply/user/apply_policy.h"
#include "replication/apply/user/apply_team.h"
#include "replication/raft/level.h"
#include "replication/read/policy_change.h"
#include "replication/read/policy_precedence.h"

uint32_t apply_retention_standard_days(struct apply *a)
{
    uint32_t days = 0;

    (void)apply_checked(a, read_grace_days(a->view, "archive.days", &days));
    return days;
}

static bool retention_is_standard(const Store__ArchivePolicy *policy)
{
    return !policy_change_has_period(policy);
}

/* In days, with forever as the highest number. */
static uint32_t retention_length(struct apply *a, const Store__ArchivePolicy *policy)
{
    const uint32_t days =
        retention_is_standard(policy) ? apply_retention_standard_days(a) : policy->days;

    return days ? days : UINT32_MAX;
}

Store__ArchivePolicy *apply_retention_of(struct apply *a, struct span user)
{
    Store__ArchivePolicy *found = RPC_MESSAGE_NEW(a->arena, store__archive_policy);
    const Store__CountersRow *counters = apply_counters(a, user);

    *found = policy_change_retention(counters->policy);
    uint64_t weight = policy_precedence_weight(found, true);
    for (size_t i = 0; i < counters->n_teams; i++) {
        const Store__TeamRow *team = apply_team(a, counters->teams[i]);
        const Store__ArchivePolicy other = policy_change_retention(team ? team->archive : NULL);
        if (policy_precedence_weight(&other, false) > weight) {
            *found = other;
            weight = policy_precedence_weight(&other, false);
        }
    }
    return found;
}

/* Whether a later retention makes an earlier one needless, whatever archive.days becomes. */
static bool retention_includes(struct apply *a, const Store__ArchivePolicy *later,
                               const Store__ArchivePolicy *earlier)
{
    if (retention_is_standard(later) || retention_is_standard(earlier))
        return later->kind == STORE__ARCHIVE_POLICY__KIND__FOREVER ||
               retention_is_standard(later) == retention_is_standard(earlier);
    return retention_length(a, later) >= retention_length(a, earlier);
}

static void retention_append(struct apply *a, Store__CountersRow *counters,
                             Store__EarlierRetention *added)
{
    Store__EarlierRetention **list =
        arena_zeroed(a->arena, (counters->n_earlier + 1) * sizeof(void *));
    size_t count = 0;

    for (size_t i = 0; i < counters->n_earlier; i++) {
        const Store__ArchivePolicy *policy = counters->earlier[i]->policy;
        if (policy && !retention_includes(a, added->policy, policy))
            list[count++] = counters->earlier[i];
    }
    if (count >=
        READ_EXPIRY_EARLIER_MAX) { /* the last two become one, with the longer period */
        count = READ_EXPIRY_EARLIER_MAX - 1;
        if (retention_length(a, list[count]->policy) > retention_length(a, added->policy))
            added->policy = list[count]->policy;
    }
    list[count++] = added;
    counters->earlier = list;
    counters->n_earlier = count;
}

static bool retention_is_shortened(struct apply *a, struct span user,
                                   const Store__ArchivePolicy *former)
{
    return former && apply_has_level(a, LEVEL_KEPT_MESSAGES) &&
           retention_length(a, apply_retention_of(a, user)) < retention_length(a, former);
}

static void retention_keep(struct apply *a, struct span user,
                           const Store__ArchivePolicy *former)
{
    Store__EarlierRetention *added = RPC_MESSAGE_NEW(a->arena, store__earlier_retention);
    added->policy = RPC_MESSAGE_NEW(a->arena, store__archive_policy);
    if (!retention_is_standard(former)) {
        added->policy->kind = former->kind;
        added->policy->days = former->days;
    }
    added->until_index = a->index;
    added->until_us = a->stamp_us;
    apply_policy_mark(a, user);
    apply_policy_announce(a, user);
    Store__CountersRow *counters = apply_counters(a, user);
    retention_append(a, counters, added);
    counters->has_own_expiry = true;
    apply_counters_put(a, user, counters);
}

void apply_retention_follow(struct apply *a, struct span user,
                            const Store__ArchivePolicy *former)
{
    if (retention_is_shortened(a, user, former) && apply_address_has_messages(a, user))
        retention_keep(a, user, former);
}

void apply_retention_arrive(struct apply *a, struct span user,
                            const Store__ArchivePolicy *former)
{
    if (former && !policy_change_is_held(former) && retention_is_shortened(a, user, former))
        retention_keep(a, user, former);
}

void apply_retention_extend(struct apply *a, struct span user, uint64_t index)
{
    Store__CountersRow *counters = apply_counters(a, user);
    Store__EarlierRetention *last =
        counters->n_earlier ? counters->earlier[counters->n_earlier - 1] : NULL;

    if (!last || last->until_index <= index)
        return;
    last->until_index = a->index;
    last->until_us = a->stamp_us;
    apply_counters_put(a, user, counters);
}

bool apply_retention_shorten(struct apply *a, struct span user)
{
    Store__CountersRow *counters = apply_counters(a, user);

    if (counters->n_earlier == 0)
        return false;
    counters->n_earlier = 0;
    apply_counters_put(a, user, counters);
    apply_grace_forget(a, user); /* the marks have passed the messages that were kept */
    apply_grace_separate(a, user);
    return true;
}

Store__ArchivePolicy *apply_retention_longest(struct apply *a, struct span user)
{
    Store__ArchivePolicy *policy = apply_retention_of(a, user);
    struct read_expiry_rule rule = {.kind = policy->kind, .days = policy->days};

    read_expiry_add_earlier(&rule, apply_counters(a, user));
    const struct read_expiry_stages stages =
        read_expiry_stages(&rule, apply_retention_standard_days(a), apply_time_earliest_us(a));
    const struct read_expiry_stage *stage = stages.list;
    while (stage->until_us && stage->until_us < stage->before_us)
        stage++;
    policy->days = stage->days;
    policy->kind =
        stage->days ? STORE__ARCHIVE_POLICY__KIND__DAYS : STORE__ARCHIVE_POLICY__KIND__FOREVER;
    return policy;
}

bool apply_retention_is_set(struct apply *a, const Store__ArchivePolicy *policy,
                            const Store__CountersRow *counters)
{
    if (!apply_has_level(a, LEVEL_KEPT_MESSAGES))
        return false;
    for (size_t i = 0; counters && i < counters->n_earlier; i++)
        if (policy_change_has_period(counters->earlier[i]->policy))
            return true;
    return policy_change_has_period(policy) || apply_retention_standard_days(a) > 0;
}
