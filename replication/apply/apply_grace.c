/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/apply_grace.h"

#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/utc_time.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/apply_time.h"
#include "replication/apply/peer/apply_room_withdrawal.h"
#include "replication/apply/user/apply_policy.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_account.h"
#include "replication/read/read_time.h"

enum { GRACE_HINTS_MAX = 16 };

static Store__GraceRow *grace_row_get(struct apply *a)
{
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_GRACE);
    return APPLY_GET(a, KEYSPACE_CLUSTER, store__grace_row);
}

/* Creates the row if the cluster has a grace period. */
static Store__GraceRow *grace_row_for(struct apply *a, uint64_t period_us)
{
    Store__GraceRow *row = grace_row_get(a);

    if (!row && period_us > 0) {
        row = RPC_MESSAGE_NEW(a->arena, store__grace_row);
    }
    return row;
}

static void grace_row_put(struct apply *a, const Store__GraceRow *row)
{
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_GRACE);
    apply_put(a, KEYSPACE_CLUSTER, &row->base);
}

void apply_grace_changed(struct apply *a)
{
    Store__GraceRow *row = grace_row_get(a);

    if (!row)
        return;
    row->changed_index = a->index;
    grace_row_put(a, row);
}

/* ---- Marks ------------------------------------------------------------------------------ */

/* Lowers a scope's marks to its horizon, and adds one if that has advanced. Unless is_exact, it
 * must have advanced by a share of the period. */
static void grace_mark(struct apply *a, struct read_grace grace, struct span scope,
                       bool is_exact)
{
    const uint64_t step_us = is_exact ? 0 : grace.period_us / APPLY_GRACE_MARKS;
    uint64_t before[APPLY_GRACE_MARKS_MAX], since[APPLY_GRACE_MARKS_MAX], last_us = 0;
    Store__ExpiryRow row = STORE__EXPIRY_ROW__INIT;
    struct read_expiry_horizon horizon;
    size_t n = 0;

    (void)apply_checked(a, read_expiry_horizon(a->view, scope, &horizon));
    read_expiry_key(&a->key, a->group, scope);
    const Store__ExpiryRow *old = APPLY_GET(a, KEYSPACE_CLUSTER, store__expiry_row);
    const size_t count = old ? MIN(old->n_before_us, COUNT_OF(before)) : 0;
    for (size_t i = 0; i < count && last_us < horizon.before_us; i++) {
        if (read_grace_is_over(grace, old->since_us[i]))
            n = 0; /* it includes the earlier marks */
        before[n] = last_us = MIN(old->before_us[i], horizon.before_us);
        since[n++] = old->since_us[i];
    }
    if (horizon.before_us > last_us + step_us) {
        n = MIN(n, COUNT_OF(before) - 1);
        before[n] = last_us = horizon.before_us;
        since[n++] = grace.now_us;
    }
    if (last_us == (count ? old->before_us[count - 1] : 0))
        return;
    row = old ? *old : row;
    row.before_us = before;
    row.since_us = since;
    row.n_before_us = row.n_since_us = n;
    apply_put(a, KEYSPACE_CLUSTER, &row.base);
}

void apply_grace_rename(struct apply *a, struct span from, struct span to)
{
    read_expiry_key(&a->key, a->group, from);
    const Store__ExpiryRow *row = APPLY_GET(a, KEYSPACE_CLUSTER, store__expiry_row);
    if (!row)
        return;
    apply_delete(a, KEYSPACE_CLUSTER);
    read_expiry_key(&a->key, a->group, to);
    apply_put(a, KEYSPACE_CLUSTER, &row->base);
}

void apply_grace_forget(struct apply *a, struct span owner)
{
    read_expiry_key(&a->key, a->group, owner);
    if (apply_has(a, KEYSPACE_CLUSTER))
        apply_delete(a, KEYSPACE_CLUSTER);
}

/* A binary search for the first message that is not older. Imported ones can mislead it. */
static uint64_t grace_find_index(struct apply *a, uint64_t time_us)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};

    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_ARCHIVE_TRIM);
    uint64_t low = apply_get_number(a, KEYSPACE_CLUSTER) + 1, high = a->index;
    while (low < high) {
        const uint64_t middle = low + (high - low) / 2;
        keyspace_number(&upper, a->group, high);
        keyspace_number(&a->key, a->group, middle);
        const struct apply_list found =
            apply_list_range(a, KEYSPACE_MESSAGES, strbuf_span(&upper), 1);
        const Store__MessageRow *m =
            found.count ? APPLY_UNPACK(a, found.rows[0].value, store__message_row) : NULL;
        if (m && m->stamp_us < time_us)
            low = keyspace_head_u64(found.rows[0].key) + 1;
        else
            high = middle;
    }
    return low;
}

static void grace_add_hint(struct apply *a, uint32_t days)
{
    uint32_t all_days[GRACE_HINTS_MAX];
    uint64_t indexes[GRACE_HINTS_MAX];
    const Store__GraceRow *old = days ? grace_row_get(a) : NULL;

    if (!old || old->n_hint_days >= GRACE_HINTS_MAX)
        return;
    for (size_t i = 0; i < old->n_hint_days; i++) {
        if (old->hint_days[i] == days)
            return;
        all_days[i] = old->hint_days[i];
        indexes[i] = old->hint_index[i];
    }
    Store__GraceRow row = *old;
    all_days[row.n_hint_days++] = days;
    indexes[row.n_hint_index++] = grace_find_index(a, read_expiry_before_us(row.time_us, days));
    row.hint_days = all_days;
    row.hint_index = indexes;
    grace_row_put(a, &row);
}

/* Moves the horizons to the present time and settings, and stores the row. */
static void grace_advance(struct apply *a, Store__GraceRow *row, bool is_exact)
{
    const struct span scopes[] = {READ_EXPIRY_ARCHIVES, READ_EXPIRY_RECORD, READ_EXPIRY_FILES};

    row->time_us = apply_time_earliest_us(a);
    (void)apply_checked(a, read_grace_days(a->view, "archive.days", &row->archive_days));
    (void)apply_checked(a, read_grace_days(a->view, "compliance.days", &row->record_days));
    (void)apply_checked(a, read_grace_days(a->view, "upload.keep_days", &row->file_days));
    row->n_hint_days = row->n_hint_index = 0;
    grace_row_put(a, row);
    grace_add_hint(a, row->archive_days);
    const struct read_grace grace = apply_grace(a);
    for (size_t i = 0; i < COUNT_OF(scopes); i++)
        grace_mark(a, grace, scopes[i], is_exact);
}

/* ---- Archives with marks of their own ------------------------------------------------------
 */

/* purged_us: NULL keeps it. Returns false if there is no such user or room. */
static bool grace_set_own(struct apply *a, struct span owner, const uint64_t *purged_us)
{
    static const Store__ArchivePolicy standard = STORE__ARCHIVE_POLICY__INIT;

    keyspace_room(&a->key, a->group, KEYSPACE_ROOM, owner);
    Store__RoomRow *room = APPLY_GET(a, KEYSPACE_ROOMS, store__room_row);
    if (room && !room->tombstone) {
        room->archive = room->archive ? room->archive : UNCONST(&standard);
        room->purged_us = purged_us ? *purged_us : room->purged_us;
        room->has_own_expiry = true;
        apply_put(a, KEYSPACE_ROOMS, &room->base);
    } else if (apply_has_user(a, owner)) {
        Store__CountersRow *counters = apply_counters(a, owner);
        counters->policy = counters->policy ? counters->policy : UNCONST(&standard);
        counters->purged_us = purged_us ? *purged_us : counters->purged_us;
        counters->has_own_expiry = true;
        apply_counters_put(a, owner, counters);
        apply_counters_write(a);
    } else {
        return false;
    }
    keyspace_mention(&a->key, a->group, SPAN(""), KEYSPACE_MENTION_POLICY, owner);
    if (!apply_has(a, KEYSPACE_MENTIONS))
        apply_put_bytes(a, KEYSPACE_MENTIONS, SPAN(""));
    return true;
}

/* Notes the begin or the end of a hold. is_unknown: one may just have ended. */
static void grace_note_hold(struct apply *a, struct span owner, bool is_held, bool is_unknown)
{
    Store__ExpiryRow row = STORE__EXPIRY_ROW__INIT;

    read_expiry_key(&a->key, a->group, owner);
    const Store__ExpiryRow *old = APPLY_GET(a, KEYSPACE_CLUSTER, store__expiry_row);
    row = old ? *old : row;
    if ((bool)row.is_held == is_held && !is_unknown)
        return;
    row.is_held = is_held;
    row.released_us = apply_grace(a).now_us;
    apply_put(a, KEYSPACE_CLUSTER, &row.base);
}

void apply_grace_separate(struct apply *a, struct span owner)
{
    if (grace_set_own(a, owner, NULL))
        grace_note_hold(a, owner, false, true);
}

static struct read_expiry_rule grace_rule(struct apply *a, struct span owner)
{
    struct read_expiry_rule rule;

    (void)apply_checked(a, read_expiry_rule(a->view, owner, &rule));
    return rule;
}

void apply_grace_trimmed(struct apply *a, struct span owner, uint64_t before_us)
{
    const uint64_t purged_us = grace_rule(a, owner).purged_us;

    if (purged_us > 0 && purged_us <= before_us && grace_set_own(a, owner, &(uint64_t){0}))
        grace_mark(a, apply_grace(a), owner, true);
}

/* Returns false if there is no such user or room. */
static bool grace_set_purged(struct apply *a, struct span owner, uint64_t purged_us)
{
    if (!grace_set_own(a, owner, &purged_us))
        return false;
    apply_policy_announce(a, owner);
    if (!grace_row_get(a))
        grace_advance(a, grace_row_for(a, READ_GRACE_MAX_US), false);
    grace_mark(a, apply_grace(a), owner, true);
    return true;
}

void apply_grace_hide(struct apply *a, struct span owner, uint64_t before_us)
{
    if (before_us > grace_rule(a, owner).purged_us && grace_set_purged(a, owner, before_us))
        apply_grace_changed(a);
}

static void grace_purge(struct apply *a, const Store__ArchivePurge *c)
{
    const struct span owner = span_text(c->owner);
    const struct read_expiry_rule rule = grace_rule(a, owner);
    const uint64_t before_us = MIN(c->before_us, a->stamp_us);
    const uint64_t purged_us = before_us ? MAX(before_us, rule.purged_us) : 0;
    const bool is_held = rule.kind == STORE__ARCHIVE_POLICY__KIND__HOLD;

    if (before_us && is_held)
        apply_refuse(a, REFUSAL_HELD);
    else if ((!before_us && !rule.purged_us && !is_held) ||
             !grace_set_purged(a, owner, purged_us))
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
    else if (before_us)
        apply_room_withdrawal_purged(a, owner, before_us);
}

/* ---- Commands --------------------------------------------------------------------------- */

static void grace_round_step(struct apply *a, const Store__GraceMark *c)
{
    const struct read_grace grace = apply_grace(a);
    Store__GraceRow *row = grace_row_for(a, grace.period_us);
    char *owners[APPLY_GRACE_STEP_ARCHIVES];
    size_t count = 0;
    int rc = 0;

    if (!row)
        return;
    if (!c->after[0]) {
        row->audit_retention_us = c->audit_retention_us;
        grace_advance(a, row, c->is_exact);
    }
    READ_EACH (read_account_policies, it, a->view,
               c->after[0] ? span_text(c->after) : SPAN_NONE, &rc) {
        a->result->reason = owners[count++] = apply_text(a, it.address);
        if (count == COUNT_OF(owners))
            break;
    }
    (void)apply_checked(a, rc);
    a->result->has_more = count == COUNT_OF(owners);
    for (size_t i = 0; i < count; i++) {
        const struct span owner = span_text(owners[i]);
        const struct read_expiry_rule rule = grace_rule(a, owner);
        if (!rule.has_own_expiry && (rule.kind == STORE__ARCHIVE_POLICY__KIND__STANDARD ||
                                     !grace_set_own(a, owner, NULL)))
            continue;
        READ_OWNED Store__TimeRow *time = NULL;
        /* A mirror's purge can include the present microsecond. */
        const uint64_t latest_us = a->stamp_us + apply_has_level(a, LEVEL_PEER_WITHDRAWALS);
        if (rule.purged_us > latest_us && apply_checked(a, read_time(a->view, &time)) == 1)
            (void)grace_set_own(a, owner, &time->set_back_us); /* spares the newer messages */
        grace_note_hold(a, owner, rule.kind == STORE__ARCHIVE_POLICY__KIND__HOLD, false);
        grace_add_hint(a, rule.days);
        grace_mark(a, grace, owner, c->is_exact);
    }
}

static void grace_end(struct apply *a)
{
    Store__GraceRow *row = grace_row_for(a, apply_grace(a).period_us);

    if (!row)
        return;
    row->skipped_us += READ_GRACE_MAX_US;
    row->changed_index = a->index;
    grace_row_put(a, row);
}

void apply_grace_command(struct apply *a, const Store__Command *c)
{
    if (c->body_case == STORE__COMMAND__BODY_GRACE_MARK)
        grace_round_step(a, c->grace_mark);
    else if (c->body_case == STORE__COMMAND__BODY_GRACE_END)
        grace_end(a);
    else if (apply_is_bare(span_text(c->archive_purge->owner)))
        grace_purge(a, c->archive_purge);
    else
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
}

void apply_grace_setting_changed(struct apply *a, const char *name, struct read_grace former)
{
    static const char *const names[] = {READ_GRACE_SETTING, "archive.days", "compliance.days",
                                        "upload.keep_days", "audit.retention"};
    size_t i = 0;
    uint32_t days = 0;

    while (i < COUNT_OF(names) && strcmp(name, names[i]) != 0)
        i++;
    Store__GraceRow *row = i < COUNT_OF(names)
                               ? grace_row_for(a, former.period_us + apply_grace(a).period_us)
                               : NULL;
    if (!row)
        return;
    (void)apply_checked(a, read_grace_days(a->view, READ_GRACE_SETTING, &days));
    if (days * UTC_TIME_DAY_US >= former.period_us) {
        row->former_us = row->former_until_us = 0;
    } else if (days * UTC_TIME_DAY_US < former.setting_us) {
        row->former_us = former.period_us;
        row->former_until_us = former.now_us + former.period_us;
    }
    row->changed_index = a->index;
    grace_advance(a, row, false);
}

bool apply_grace_keeps_audit(struct apply *a, Store__ObjectRow *row)
{
    const uint64_t time_us = UINT64_MAX - strtoull(row->name, NULL, 16);
    const struct read_grace grace = apply_grace(a);
    const Store__GraceRow *state = grace_row_for(a, grace.period_us);
    const uint64_t now_us = apply_time_earliest_us(a);

    if (grace.period_us == 0)
        return false;
    if (time_us + state->audit_retention_us > now_us) {
        row->hidden_us = 0;
        row->expires_us = time_us + state->audit_retention_us;
        return true;
    }
    row->hidden_us = row->hidden_us ? row->hidden_us : grace.now_us;
    const uint64_t left_us = read_grace_left_us(grace, row->hidden_us);
    /* A look halfway notices a retention that was corrected and then lowered again. */
    row->expires_us = now_us + MIN(left_us, grace.period_us / 2);
    return left_us > 0;
}
