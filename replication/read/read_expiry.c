/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_expiry.h"

#include "base/util/cleanup.h"
#include "replication/read/read_account.h"
#include "replication/read/read_core.h"
#include "replication/read/read_room.h"

void read_expiry_key(struct strbuf *key, uint32_t group, struct span scope)
{
    keyspace_cluster(key, group, KEYSPACE_CLUSTER_EXPIRY);
    strbuf_add(key, scope);
    strbuf_add_byte(key, '\0');
}

int read_expiry_rule(const struct statedb_view *view, struct span owner,
                     struct read_expiry_rule *ret_rule)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    READ_OWNED Store__CountersRow *counters = NULL;
    READ_OWNED Store__RoomRow *room = NULL;
    Store__ArchivePolicy policy = STORE__ARCHIVE_POLICY__INIT;

    *ret_rule = (struct read_expiry_rule){0};
    keyspace_text(&key, KEYSPACE_GROUP, owner);
    int rc = READ_ROW(view, KEYSPACE_COUNTERS, &key, store__counters_row, &counters);
    if (rc == 1 && counters->policy) {
        rc = read_account_policy(view, owner, &policy);
        *ret_rule = (struct read_expiry_rule){policy.kind, policy.days, counters->purged_us,
                                              counters->has_own_expiry};
    } else if (rc >= 0 && (rc = read_room(view, owner, &room)) == 1 && room->archive) {
        *ret_rule = (struct read_expiry_rule){room->archive->kind, room->archive->days,
                                              room->purged_us, room->has_own_expiry};
    }
    if (ret_rule->kind == STORE__ARCHIVE_POLICY__KIND__HOLD)
        ret_rule->purged_us = 0;
    return MIN(rc, 0);
}

uint32_t read_expiry_days(const struct read_expiry_rule *rule, uint32_t standard_days)
{
    if (rule->kind == STORE__ARCHIVE_POLICY__KIND__FOREVER ||
        rule->kind == STORE__ARCHIVE_POLICY__KIND__HOLD)
        return 0;
    return rule->kind == STORE__ARCHIVE_POLICY__KIND__DAYS ? rule->days : standard_days;
}

int read_expiry_horizon(const struct statedb_view *view, struct span scope,
                        struct read_expiry_horizon *ret_horizon)
{
    READ_OWNED Store__GraceRow *row = NULL;
    struct read_expiry_rule rule = {0};

    *ret_horizon = (struct read_expiry_horizon){0};
    int rc = read_grace_row(view, &row);
    if (rc != 1 ||
        (!span_has_prefix(scope, SPAN("/")) && (rc = read_expiry_rule(view, scope, &rule)) < 0))
        return rc;
    const uint32_t days = span_equal(scope, READ_EXPIRY_RECORD) ? row->record_days
                          : span_equal(scope, READ_EXPIRY_FILES)
                              ? row->file_days
                              : read_expiry_days(&rule, row->archive_days);
    const uint64_t before_us = read_expiry_before_us(row->time_us, days);
    ret_horizon->before_us = MAX(before_us, rule.purged_us);
    ret_horizon->is_standard = !span_has_prefix(scope, SPAN("/")) && !rule.has_own_expiry &&
                               rule.kind == STORE__ARCHIVE_POLICY__KIND__STANDARD;
    for (size_t i = 0; i < row->n_hint_days && before_us > rule.purged_us; i++)
        if (row->hint_days[i] == days)
            ret_horizon->hint = row->hint_index[i];
    return 0;
}

/* The marks that apply to a scope, lowered to its horizon; NULL: none, or an error. */
static Store__ExpiryRow *expiry_read_marks(const struct statedb_view *view, struct span scope)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    struct read_expiry_horizon horizon;
    Store__ExpiryRow *row = NULL;

    if (read_expiry_horizon(view, scope, &horizon) < 0)
        return NULL;
    read_expiry_key(&key, KEYSPACE_GROUP, horizon.is_standard ? READ_EXPIRY_ARCHIVES : scope);
    (void)READ_ROW(view, KEYSPACE_CLUSTER, &key, store__expiry_row, &row);
    for (size_t i = 0; row && i < row->n_before_us; i++)
        row->before_us[i] = MIN(row->before_us[i], horizon.before_us);
    return row;
}

uint64_t read_expiry_erasable_us(const struct statedb_view *view, struct span scope,
                                 uint64_t expired_us)
{
    const struct read_grace grace = read_grace(view);
    uint64_t before_us = 0;

    if (grace.period_us == 0 || expired_us == 0)
        return expired_us;
    READ_OWNED Store__ExpiryRow *row = expiry_read_marks(view, scope);
    for (size_t i = 0; row && i < row->n_before_us; i++)
        if (read_grace_is_over(grace, row->since_us[i]))
            before_us = row->before_us[i];
    return MIN(before_us, expired_us);
}

int read_expiry_was_held(const struct statedb_view *view, struct span owner)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    READ_OWNED Store__ExpiryRow *row = NULL;

    read_expiry_key(&key, KEYSPACE_GROUP, owner);
    const int rc = READ_ROW(view, KEYSPACE_CLUSTER, &key, store__expiry_row, &row);
    if (rc != 1 || !row->released_us)
        return MIN(rc, 0);
    const struct read_grace grace = read_grace(view);
    return grace.rc < 0 ? grace.rc
                        : row->is_held || !read_grace_is_over(grace, row->released_us);
}
