/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/retention_size.h"

#include <inttypes.h>

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "base/util/utc_time.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/directory/archive_policy.h"
#include "cluster/services/directory/directory_index.h"
#include "cluster/transfer/file_sweep.h"
#include "replication/read/policy_change.h"
#include "replication/read/policy_precedence.h"
#include "replication/read/read.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_compliance.h"
#include "replication/read/read_expiry.h"
#include "replication/read/read_history.h"
#include "replication/read/read_hold.h"
#include "replication/read/read_room.h"
#include "replication/read/read_team.h"

enum { SIZE_ARCHIVE_ROWS_MAX = 1000000 };

struct size_count {
    const struct retention_size_query *query;
    const struct statedb_view *view;
    struct cluster_settings present;
    struct arena *arena;
    Admin__RetentionSize *size;
    struct directory_index_result exceptions; /* only for the count of what is hidden */
    uint64_t now_us, until_ms;
    uint64_t from_us, before_us; /* the dates that count in the current scope */
    int rc;
};

static bool size_goes_on(struct size_count *c, int rc)
{
    const bool is_late = monoclock_ms() >= c->until_ms;

    c->rc = c->rc < 0 ? c->rc : MIN(rc, 0);
    c->size->is_lower_bound |= is_late;
    return c->rc == 0 && !is_late;
}

/* Sets the dates of a scope that keeps data for `days`, and for new_days after the change.
 * Returns whether any date counts. */
static bool size_select(struct size_count *c, struct span scope, uint32_t days,
                        uint32_t new_days)
{
    struct read_expiry_horizon hidden = {0};

    if (c->query->settings) {
        c->from_us = read_expiry_before_us(c->now_us, days);
        c->before_us = read_expiry_before_us(c->now_us, new_days);
    } else {
        (void)size_goes_on(c, read_expiry_horizon(c->view, scope, &hidden));
        c->before_us = hidden.before_us;
    }
    return c->from_us + 1 < c->before_us;
}

/* ---- Archives --------------------------------------------------------------------------- */

static bool size_is_listed(struct span name, char *const *names, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (span_is(name, names[i]))
            return true;
    return false;
}

/* Of a user, room or team. */
static const Store__ArchivePolicy *size_stored_policy(struct size_count *c,
                                                      enum read_hold_kind kind,
                                                      struct span name, struct arena *arena)
{
    const Store__ArchivePolicy *policy = NULL;

    (void)size_goes_on(c, read_hold_policy(c->view, kind, name, arena, &policy));
    if (kind == READ_HOLD_USER && !policy)
        (void)size_goes_on(c, read_hold_policy(c->view, READ_HOLD_ROOM, name, arena, &policy));
    return policy;
}

/* The same after the change. */
static const Store__ArchivePolicy *size_new_policy(struct size_count *c,
                                                   enum read_hold_kind kind, struct span name,
                                                   struct arena *arena)
{
    const Store__ArchivePolicySet *set = c->query->policy;
    const Store__ArchivePolicy *policy = size_stored_policy(c, kind, name, arena);
    const bool is_named = kind == READ_HOLD_TEAM
                              ? size_is_listed(name, set->teams, set->n_teams)
                              : size_is_listed(name, set->users, set->n_users);
    return is_named ? policy_change_apply(policy, set->policy, arena) : policy;
}

static void size_change_rule(struct size_count *c, struct span owner,
                             struct read_expiry_rule *rule)
{
    CLEANUP(arena_done) struct arena arena = {0};

    if (c->query->policy->ends_earlier) {
        rule->earlier_count = 0;
        return;
    }
    const Store__ArchivePolicy *best = size_new_policy(c, READ_HOLD_USER, owner, &arena);
    uint64_t weight = policy_precedence_weight(best, true);
    READ_EACH (read_team_of, it, c->view, owner, NULL) {
        const Store__ArchivePolicy *policy =
            size_new_policy(c, READ_HOLD_TEAM, it.team, &arena);
        if (policy_precedence_weight(policy, false) <= weight)
            continue;
        weight = policy_precedence_weight(policy, false);
        best = policy;
    }
    rule->kind = best ? best->kind : STORE__ARCHIVE_POLICY__KIND__STANDARD;
    rule->days = best ? best->days : 0;
}

/* Counts the messages of both stages that only the second one's horizon has passed. */
static uint64_t size_count_stage(struct size_count *c, struct span owner,
                                 const struct read_expiry_stage *former,
                                 const struct read_expiry_stage *next)
{
    const uint64_t after = MAX(former->after, next->after),
                   until = MIN(former->until, next->until);
    const struct read_archive_query query = {.after = after,
                                             .before = until < UINT64_MAX - 1 ? until + 1 : 0,
                                             .start_us = former->before_us,
                                             .end_us = next->before_us - 1,
                                             .shows_hidden = !c->query->settings};
    uint64_t count = 0;

    if (after < until && former->before_us + 1 < next->before_us)
        (void)size_goes_on(
            c, read_archive_count(c->view, owner, &query, SIZE_ARCHIVE_ROWS_MAX, &count));
    c->size->is_lower_bound |= count == SIZE_ARCHIVE_ROWS_MAX;
    return count;
}

static bool size_add_archive(struct size_count *c, struct span owner)
{
    struct read_expiry_stages former = {.list = {{.until = UINT64_MAX - 1}}, .count = 1};
    struct read_expiry_horizon next = {0};
    struct read_expiry_rule rule;
    uint64_t count = 0;

    const int rc = c->query->settings ? read_expiry_rule(c->view, owner, &rule)
                                      : read_expiry_horizon(c->view, owner, &next);
    if (rc == 0 && c->query->settings) {
        former = read_expiry_stages(&rule, c->present.archive_days, c->now_us);
        if (c->query->policy)
            size_change_rule(c, owner, &rule);
        next.stages = read_expiry_stages(&rule, c->query->settings->archive_days, c->now_us);
    }
    for (size_t i = 0; i < former.count * next.stages.count; i++)
        count += size_count_stage(c, owner, &former.list[i % former.count],
                                  &next.stages.list[i / former.count]);
    c->size->messages += count;
    c->size->archives += count > 0;
    return size_goes_on(c, rc);
}

static void size_add_all_archives(struct size_count *c)
{
    int rc = 0;

    READ_EACH (read_room_page, it, c->view, SPAN_NONE, SIZE_MAX, &rc)
        if (!size_add_archive(c, it.room))
            return;
    READ_EACH (read_users, it, c->view, SPAN_NONE, SIZE_MAX, &rc)
        if (!size_add_archive(c, it.user))
            return;
    (void)size_goes_on(c, rc);
}

/* Adds an archive if it is not in `seen`, and its own rule can hide messages. */
static bool size_add_policy_archive(struct size_count *c, struct span owner,
                                    struct hashmap *seen)
{
    READ_OWNED Store__UserRow *user = NULL;
    READ_OWNED Store__RoomRow *room = NULL;
    struct read_expiry_rule rule;

    if (hashmap_set(seen, owner, c))
        return true;
    if (!size_goes_on(c, read_expiry_rule(c->view, owner, &rule)))
        return false;
    if (read_expiry_days(&rule, 0) == 0 && rule.purged_us == 0)
        return true;
    int found = read_user(c->view, owner, &user);
    if (found == 0)
        found = read_room(c->view, owner, &room);
    return size_goes_on(c, found) && (found == 0 || size_add_archive(c, owner));
}

/* While archive.days hides nothing, only an archive with a policy can have hidden messages. */
static void size_add_policy_archives(struct size_count *c)
{
    CLEANUP(hashmap_done) struct hashmap seen = {0};
    int rc = 0, users_rc = 0;

    for (size_t i = 0; i < c->exceptions.count; i++)
        if (!size_add_policy_archive(c, c->exceptions.addresses[i], &seen))
            return;
    READ_EACH (read_team_list, team, c->view, SPAN_NONE, &rc) {
        if (!team.row->archive || team.row->archive->kind != STORE__ARCHIVE_POLICY__KIND__DAYS)
            continue;
        READ_EACH (read_team_users, it, c->view, arena_text(c->arena, team.name), SPAN_NONE,
                   &users_rc)
            if (!size_add_policy_archive(c, it.user, &seen))
                return;
        if (!size_goes_on(c, users_rc))
            return;
    }
    (void)size_goes_on(c, rc);
}

/* Whether the change names the user, or one of the user's teams before its nth team. */
static bool size_is_counted(const struct size_count *c, struct span user, size_t n)
{
    const Store__ArchivePolicySet *set = c->query->policy;

    READ_EACH (read_team_of, it, c->view, user, NULL)
        if (size_is_listed(it.team, set->teams, n))
            return true;
    return size_is_listed(user, set->users, set->n_users);
}

static void size_add_named_archives(struct size_count *c)
{
    const Store__ArchivePolicySet *set = c->query->policy;
    int rc = 0;

    for (size_t i = 0; i < set->n_users; i++)
        if (!size_is_listed(span_text(set->users[i]), set->users, i) &&
            !size_add_archive(c, span_text(set->users[i])))
            return;
    for (size_t i = 0; i < set->n_teams; i++)
        READ_EACH (read_team_users, it, c->view, set->teams[i], SPAN_NONE, &rc)
            if (!size_is_counted(c, it.user, i) && !size_add_archive(c, it.user))
                return;
    (void)size_goes_on(c, rc);
}

static void size_list_purged(struct size_count *c)
{
    c->size->purged = arena_zeroed(c->arena, RETENTION_SIZE_PURGED_MAX * sizeof(char *));
    c->rc = archive_policy_exceptions(c->view, SPAN_NONE, c->arena, &c->exceptions);
    for (size_t i = 0;
         c->rc == 0 && i < c->exceptions.count && c->size->n_purged < RETENTION_SIZE_PURGED_MAX;
         i++) {
        struct read_expiry_rule rule;
        c->rc = read_expiry_rule(c->view, c->exceptions.addresses[i], &rule);
        if (rule.purged_us)
            c->size->purged[c->size->n_purged++] =
                arena_text(c->arena, c->exceptions.addresses[i]);
    }
}

/* ---- Shorter periods -------------------------------------------------------------------- */

/* 0 days are forever. */
static bool size_is_fewer(uint32_t days, uint32_t former_days)
{
    return days > 0 && (former_days == 0 || days < former_days);
}

/* The days that apply without holds, before the change or after it. */
static uint32_t size_days(struct size_count *c, enum read_hold_kind kind, struct span name,
                          bool is_changed)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const Store__ArchivePolicy *(*policy_of)(struct size_count *c, enum read_hold_kind kind,
                                             struct span name, struct arena *arena) =
        is_changed ? size_new_policy : size_stored_policy;
    Store__ArchivePolicy best = policy_change_retention(policy_of(c, kind, name, &arena));
    uint64_t weight = policy_precedence_weight(&best, true);

    if (kind == READ_HOLD_USER)
        READ_EACH (read_team_of, it, c->view, name, NULL) {
            const Store__ArchivePolicy other =
                policy_change_retention(policy_of(c, READ_HOLD_TEAM, it.team, &arena));
            if (policy_precedence_weight(&other, false) <= weight)
                continue;
            weight = policy_precedence_weight(&other, false);
            best = other;
        }
    return policy_change_has_period(&best) ? best.days : c->present.archive_days;
}

static bool size_shortens_any(struct size_count *c, enum read_hold_kind kind,
                              char *const *names, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (size_is_fewer(size_days(c, kind, span_text(names[i]), true),
                          size_days(c, kind, span_text(names[i]), false)))
            return true;
    return false;
}

static bool size_is_shorter(struct size_count *c, const struct cluster_settings *next)
{
    const Store__ArchivePolicySet *set = c->query->policy;

    if (set)
        return set->ends_earlier ||
               size_shortens_any(c, READ_HOLD_USER, set->users, set->n_users) ||
               size_shortens_any(c, READ_HOLD_TEAM, set->teams, set->n_teams);
    return size_is_fewer(next->archive_days, c->present.archive_days) ||
           size_is_fewer(next->compliance_days, c->present.compliance_days) ||
           size_is_fewer(next->upload_keep_days, c->present.upload_keep_days);
}

/* ---- The record and the files ------------------------------------------------------------ */

static bool size_add_row(uint64_t position, const Store__ComplianceRow *row, void *arg)
{
    struct size_count *c = arg;
    const int rc = read_compliance_is_expired(c->view, row, position, c->before_us);

    c->size->records += rc == 1 && read_compliance_date_us(row) >= c->from_us;
    return size_goes_on(c, rc);
}

static void size_add_record(struct size_count *c)
{
    struct read_compliance_range range = {.last = UINT64_MAX, .max = SIZE_MAX};

    int rc = read_compliance_find(c->view, c->from_us, &range.after);
    if (rc == 0) /* an imported row is older than its position */
        rc = read_history_has_recorded(c->view, c->before_us);
    if (rc == 0)
        rc = read_compliance_find(c->view, c->before_us, &range.last);
    (void)size_goes_on(c, rc < 0 ? rc : read_compliance_rows(c->view, range, size_add_row, c));
}

static bool size_is_recorded_file(struct span id, void *arg)
{
    return read_compliance_file(((const struct size_count *)arg)->view, id, NULL) != 0;
}

/* Users lose a file that the record keeps, but it does not wait to be erased. */
static void size_add_files(struct size_count *c)
{
    const struct file_sweep_expiry expiry = {
        .from_us = c->from_us,
        .before_us = c->before_us,
        .is_kept = c->query->settings ? NULL : size_is_recorded_file,
        .arg = c};

    c->size->is_lower_bound |= !file_sweep_measure(c->query->data_dir, &expiry, c->until_ms,
                                                   &c->size->files, &c->size->file_bytes);
}

static char *size_summary(const Admin__RetentionSize *s, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    const char *least = s->is_lower_bound ? "at least " : "";

    if (s->messages)
        strbuf_printf(&text, "%s%" PRIu64 " message%s in %" PRIu64 " archive%s", least,
                      s->messages, s->messages == 1 ? "" : "s", s->archives,
                      s->archives == 1 ? "" : "s");
    if (s->records)
        strbuf_printf(&text, "%s%" PRIu64 " %s of the compliance record",
                      text.size ? ", " : least, s->records,
                      s->records == 1 ? "entry" : "entries");
    if (s->files)
        strbuf_printf(&text, "%s%" PRIu64 " file%s (%.1f MiB on this node)",
                      text.size ? ", " : least, s->files, s->files == 1 ? "" : "s",
                      (double)s->file_bytes / (1 << 20));
    if (text.size == 0 && s->is_lower_bound)
        strbuf_add_text(&text, "an unknown amount (the count ran out of time)");
    return arena_text(arena, strbuf_span(&text));
}

int retention_size_count(const struct retention_size_query *query, struct arena *arena,
                         Admin__RetentionSize *ret_size)
{
    struct size_count c = {.query = query,
                           .view = query->view,
                           .arena = arena,
                           .size = ret_size,
                           .now_us = monoclock_wall_us()};
    const struct cluster_settings *next = query->settings ? query->settings : &c.present;
    READ_OWNED Store__GraceRow *row = NULL;

    admin__retention_size__init(ret_size);
    ret_size->grace_days = (uint32_t)(read_grace(c.view).period_us / UTC_TIME_DAY_US);
    int rc = cluster_settings_load(&c.present, c.view);
    if (rc < 0 || (!query->settings && (rc = read_grace_row(c.view, &row)) != 1))
        return rc;
    if (!query->settings)
        size_list_purged(&c);
    c.until_ms = monoclock_ms() + RETENTION_SIZE_PART_MS;
    ret_size->is_shorter = size_is_shorter(&c, next);
    if (query->policy)
        size_add_named_archives(&c);
    else if (size_select(&c, READ_EXPIRY_ARCHIVES, c.present.archive_days, next->archive_days))
        size_add_all_archives(&c);
    else if (!query->settings)
        size_add_policy_archives(&c);
    c.until_ms = monoclock_ms() + RETENTION_SIZE_PART_MS;
    if (size_select(&c, READ_EXPIRY_RECORD, c.present.compliance_days, next->compliance_days))
        size_add_record(&c);
    c.until_ms = monoclock_ms() + RETENTION_SIZE_PART_MS;
    if (size_select(&c, READ_EXPIRY_FILES, c.present.upload_keep_days, next->upload_keep_days))
        size_add_files(&c);
    ret_size->summary = size_summary(ret_size, arena);
    return c.rc;
}
