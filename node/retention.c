/* SPDX-License-Identifier: Apache-2.0 */
#include "node/retention.h"

#include <inttypes.h>

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"
#include "base/util/utc_time.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/object/audit_row.h"
#include "cluster/services/pgfeed/pgfeed_state.h"
#include "replication/commit_send.h"
#include "replication/raft/command.h"
#include "replication/raft/level.h"
#include "replication/read/read.h"
#include "replication/read/read_account.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_compliance.h"
#include "replication/read/read_expiry.h"
#include "replication/read/read_history.h"
#include "replication/read/read_node.h"
#include "replication/read/read_time.h"
#include "replication/replica.h"
#include "replication/step_pace.h"

enum {
    RETENTION_ROUND_MS = 3600000, /* between rounds */
    RETENTION_SOON_MS = 60000,    /* the same while the disk is in its reserve */
    RETENTION_LOOK_MS = 5000,     /* for that, and for a changed policy */
    RETENTION_STEP_MS = 50,       /* between steps that only skip users */
    RETENTION_INBOX_ROWS = 64,  /* the oldest of an inbox, which show whether it needs a step */
    RETENTION_STEP_USERS = 100, /* users without expired messages that one step skips */
};

enum retention_marks { RETENTION_UNMARKED, RETENTION_MARKING, RETENTION_MARKED };

/* A round marks what is hidden. It then trims the archives under the default policy, then those
 * of users and rooms with their own policy, then the inboxes, and then the compliance record.
 */
struct retention {
    struct retention_config config;
    struct wheel_timer timer;
    struct metric *running;
    struct strbuf user; /* the current user; empty: the default policy */
    uint64_t proposed_ms;
    uint64_t rest_ms;   /* when the last round ended; 0: none is awaited */
    uint64_t began_us;  /* of the round; messages that expire later wait for the next one */
    bool has_more;      /* the current archive needs another step */
    bool is_under_way;  /* a round is in progress */
    bool is_in_inboxes; /* `user` goes through those with undelivered messages */
    bool is_in_record;  /* it has reached the compliance record */
    /* The record's rows up to here are on hold. Holds end, so each day starts over. */
    uint64_t record_after, record_began_us;
    uint64_t record_last;       /* the last expired position */
    uint64_t imported_after_us; /* as record_after, for imported rows, which come first */
    bool is_in_imported;
    enum retention_marks marks;           /* while marking, `user` is the cursor */
    uint64_t changed_index;               /* retention_last_change() when the round began */
    uint64_t message_count, record_count; /* erased in this round */
    bool is_proposed;
    bool is_closing;
    void (*closed)(void *arg);
    void *arg;
};

static void retention_report(struct retention *r)
{
    CLEANUP(strbuf_done) struct strbuf request = {0};

    if (r->message_count + r->record_count == 0)
        return;
    log_info("retention: erased expired messages", LOG_U64("archives", r->message_count),
             LOG_U64("compliance_record", r->record_count));
    strbuf_printf(&request, "{\"messages\":\"%" PRIu64 "\",\"records\":\"%" PRIu64 "\"}",
                  r->message_count, r->record_count);
    audit_row_send(r->config.replica, r->config.loop, r->config.node, "Retention/EraseMessages",
                   request.data);
    r->message_count = r->record_count = 0;
}

static void retention_rest(struct retention *r)
{
    retention_report(r);
    r->marks = RETENTION_UNMARKED;
    r->rest_ms = loop_now_ms(r->config.loop);
    loop_timer_after(r->config.loop, &r->timer, RETENTION_LOOK_MS);
}

static void retention_finish(struct retention *r)
{
    retention_report(r);
    strbuf_done(&r->user);
    r->closed(r->arg);
    free(r);
}

static void retention_due(struct wheel_timer *timer, void *arg);

static void retention_answered(int rc, const Store__Result *result, void *arg)
{
    struct retention *r = arg;

    r->is_proposed = false;
    if (rc == 0)
        *(r->is_in_record ? &r->record_count : &r->message_count) += result->count;
    if (r->is_closing) {
        retention_finish(r);
        return;
    }
    r->has_more = rc == 0 && result->has_more;
    if (r->marks == RETENTION_MARKING) {
        strbuf_clear(&r->user);
        if (rc < 0) {
            r->changed_index = UINT64_MAX; /* try again soon */
            retention_rest(r);
            return;
        }
        if (r->has_more)
            strbuf_add_text(&r->user, result->reason);
        else
            r->marks = RETENTION_MARKED;
    }
    if (r->is_in_record && rc == 0)
        *(r->is_in_imported ? &r->imported_after_us : &r->record_after) = result->number;
    const uint64_t pause_ms = step_pace_pause_ms(loop_now_ms(r->config.loop) - r->proposed_ms);
    if (r->has_more && pause_ms == 0)
        retention_due(&r->timer, r);
    else
        loop_timer_after(r->config.loop, &r->timer, pause_ms);
}

/* The last entry that has changed a policy or set the time back; 0: no marks are needed. */
static uint64_t retention_last_change(const struct retention *r)
{
    const struct statedb_view *view = replica_view(r->config.replica);
    READ_OWNED Store__GraceRow *row = NULL;
    READ_OWNED Store__TimeRow *time = NULL;

    if (read_grace_row(view, &row) != 1)
        return read_grace(view).period_us > 0;
    const uint64_t set_back = read_time(view, &time) == 1 ? time->set_back_index : 0;
    return MAX(MAX(row->changed_index, set_back), 1);
}

static bool retention_is_resting(struct retention *r, const struct replica_status *status)
{
    const uint64_t rest_ms =
        status->disk_free < status->free_space_min ? RETENTION_SOON_MS : RETENTION_ROUND_MS;
    if (loop_now_ms(r->config.loop) - r->rest_ms >= rest_ms ||
        (r->rest_ms && status->is_leader && retention_last_change(r) != r->changed_index))
        r->rest_ms = 0;
    if (r->rest_ms)
        loop_timer_after(r->config.loop, &r->timer, RETENTION_LOOK_MS);
    return r->rest_ms != 0;
}

/* ---- Rounds ----------------------------------------------------------------------------- */

/* Advances to the next user with a policy, and then with an inbox. Returns false when the round
 * is over. */
static bool retention_next(struct retention *r)
{
    const struct statedb_view *view = replica_view(r->config.replica);
    CLEANUP(strbuf_done) struct strbuf former = r->user;

    r->user = (struct strbuf){0};
    if (!r->is_in_inboxes) {
        READ_EACH (read_account_policies, it, view,
                   former.size ? strbuf_span(&former) : SPAN_NONE, NULL) {
            strbuf_add(&r->user, it.address);
            return true;
        }
        strbuf_clear(&former);
    }
    r->is_in_inboxes = read_node_has_level(view, LEVEL_INBOX_EXPIRY) &&
                       read_inbox_next_user(view, strbuf_span(&former), &r->user) == 1;
    return r->is_in_inboxes;
}

static bool retention_has_undelivered(const struct statedb_view *view, struct span user,
                                      const struct read_expiry_stages *stages)
{
    unsigned count = 0;

    READ_EACH (read_inbox, it, view, user, 0, NULL) {
        READ_OWNED Store__MessageRow *m = NULL;
        if (it.row->kind == STORE__INBOX_ROW__KIND__MESSAGE &&
            read_message(view, it.index, &m) == 1 &&
            read_expiry_is_void(view, stages, it.index, m) == 1)
            return true;
        if (++count == RETENTION_INBOX_ROWS)
            break;
    }
    return false;
}

/* Imported messages are found only by their time, so any that is old enough for the last stage
 * counts. */
static bool retention_has_archived(const struct statedb_view *view, struct span owner,
                                   const struct read_expiry_stages *stages)
{
    for (size_t i = 0; i < stages->count; i++) {
        const struct read_expiry_stage *stage = &stages->list[i];
        const struct read_archive_query live = {.after = stage->after,
                                                .before =
                                                    stage->until_us ? stage->until + 1 : 0,
                                                .end_us = stage->before_us,
                                                .is_live_only = true,
                                                .shows_hidden = true};
        uint64_t count = 0;
        if (stage->before_us > 0 &&
            (read_archive_count(view, owner, &live, 1, &count) < 0 || count > 0))
            return true;
    }
    const struct read_archive_query placed = {.end_us =
                                                  stages->list[stages->count - 1].before_us,
                                              .is_placed_only = true,
                                              .shows_hidden = true};
    uint64_t count = 0;
    return read_archive_count(view, owner, &placed, 1, &count) < 0 || count > 0;
}

/* The time before which the current archive has messages to erase; 0: it has none. A single
 * archive is checked first, because a local read is cheaper than a log entry on all nodes. */
static uint64_t retention_before_us(const struct retention *r, uint32_t standard_days)
{
    const struct statedb_view *view = replica_view(r->config.replica);
    const struct span scope = r->user.size ? strbuf_span(&r->user) : READ_EXPIRY_ARCHIVES;
    struct read_expiry_rule rule = {0};

    if (r->user.size > 0 && read_expiry_rule(view, scope, &rule) < 0)
        return 0;
    const uint64_t expired_us =
        read_expiry_before_us(r->began_us, read_expiry_days(&rule, standard_days));
    const uint64_t before_us =
        read_expiry_erasable_us(view, scope, MAX(expired_us, rule.purged_us));
    const struct read_expiry_stages stages =
        read_expiry_erasable_stages(view, &rule, standard_days, r->began_us, before_us);
    if (r->is_in_inboxes) /* a message of an erased sender needs a step at any age */
        return rule.kind != STORE__ARCHIVE_POLICY__KIND__HOLD &&
                       retention_has_undelivered(view, scope, &stages)
                   ? MAX(before_us, 1)
                   : 0;
    if (before_us == 0 || r->user.size == 0 || (rule.purged_us && rule.purged_us <= before_us))
        return before_us;
    return retention_has_archived(view, scope, &stages) ? before_us : 0;
}

static void retention_propose(struct retention *r, const Store__Command *command)
{
    r->proposed_ms = loop_now_ms(r->config.loop);
    r->is_proposed = true;
    commit_send(r->config.replica, r->config.loop, command, retention_answered, r);
}

/* Proposes a step of marking. Returns false if the round needs none. */
static bool retention_mark(struct retention *r, const struct cluster_settings *settings)
{
    Store__GraceMark mark = STORE__GRACE_MARK__INIT;

    if (r->marks == RETENTION_UNMARKED) {
        const uint64_t index = retention_last_change(r);
        r->record_began_us = index == r->changed_index ? r->record_began_us : 0;
        r->changed_index = index;
        r->marks = index ? RETENTION_MARKING : RETENTION_MARKED;
    }
    if (r->marks == RETENTION_MARKED)
        return false;
    mark.after = r->user.size ? r->user.data : (char *)"";
    mark.audit_retention_us = settings->audit_retention_ms * 1000;
    retention_propose(r, STORE_COMMAND(GRACE_MARK, grace_mark, &mark));
    return true;
}

static void retention_trim(struct retention *r, uint64_t before_us)
{
    Store__ArchiveTrim trim = STORE__ARCHIVE_TRIM__INIT;
    trim.user = r->user.size ? r->user.data : (char *)"";
    trim.before_us = before_us;
    trim.rows_max = STEP_PACE_ROWS;
    trim.is_expiry = r->user.size &&
                     read_node_has_level(replica_view(r->config.replica), LEVEL_KEPT_MESSAGES);
    retention_propose(r, STORE_COMMAND(ARCHIVE_TRIM, archive_trim, &trim));
}

/* Proposes a step for the compliance record. Returns false if nothing has expired. */
static bool retention_trim_record(struct retention *r, uint64_t days)
{
    const struct statedb_view *view = replica_view(r->config.replica);
    Store__ComplianceTrim trim = STORE__COMPLIANCE_TRIM__INIT;
    trim.before_us = read_expiry_erasable_us(view, READ_EXPIRY_RECORD,
                                             read_expiry_before_us(r->began_us, days));
    if (trim.before_us == 0)
        return false;
    if (!r->is_in_record && r->began_us - r->record_began_us >= UTC_TIME_DAY_US) {
        r->record_began_us = r->began_us;
        r->record_after = r->imported_after_us = 0;
    }
    if (!r->is_in_record && read_compliance_find(view, trim.before_us, &r->record_last) < 0)
        return false;
    r->is_in_imported = r->is_in_record ? r->is_in_imported && r->has_more
                                        : read_history_has_recorded(view, trim.before_us) == 1;
    trim.is_imported = r->is_in_imported;
    trim.after = trim.is_imported ? r->imported_after_us : r->record_after;
    const uint64_t sent = pgfeed_state_lowest_position(view);
    trim.last = MIN(r->record_last, sent);
    if (!trim.is_imported && trim.after >= trim.last)
        return false;
    retention_propose(r, STORE_COMMAND(COMPLIANCE_TRIM, compliance_trim, &trim));
    return true;
}

/* Continues with the record, or waits for the next round. */
static void retention_after_archives(struct retention *r, uint64_t record_days)
{
    strbuf_clear(&r->user);
    r->is_in_inboxes = false;
    r->is_in_record = retention_trim_record(r, record_days);
    metric_set(r->running, r->is_in_record);
    if (!r->is_in_record)
        retention_rest(r);
}

static void retention_due(struct wheel_timer *timer, void *arg)
{
    struct retention *r = arg;
    struct cluster_settings settings;
    struct replica_status status;
    (void)timer;

    replica_status(r->config.replica, &status);
    if (retention_is_resting(r, &status))
        return;
    const int rc = cluster_settings_load(&settings, replica_view(r->config.replica));
    bool has_next = rc == 0 && status.is_leader;
    if (has_next && retention_mark(r, &settings))
        return;
    const uint64_t record_days = has_next ? settings.compliance_days : 0;
    if (r->is_in_record) {
        retention_after_archives(r, r->has_more || r->is_in_imported ? record_days : 0);
        return;
    }
    if (has_next && r->is_under_way && !r->has_more)
        has_next = retention_next(r);
    const uint64_t clock_us = r->config.now_us();
    if (!r->is_under_way || clock_us < r->began_us) /* a wrong clock may have been corrected */
        r->began_us = clock_us;
    uint64_t before_us = 0;
    unsigned passed = 0;
    while (has_next && passed < RETENTION_STEP_USERS &&
           (before_us = retention_before_us(r, settings.archive_days)) == 0) {
        has_next = retention_next(r);
        passed++;
    }
    r->is_under_way = has_next;
    metric_set(r->running, has_next);
    r->has_more = has_next && passed == RETENTION_STEP_USERS;
    if (r->has_more) {
        loop_timer_after(r->config.loop, &r->timer, RETENTION_STEP_MS);
        return;
    }
    if (has_next) {
        retention_trim(r, before_us);
        return;
    }
    retention_after_archives(r, record_days);
}

struct retention *retention_open(const struct retention_config *config)
{
    struct retention *r = mem_zeroed(1, sizeof(*r));
    r->config = *config;
    r->running = metric_gauge("archive_retention_running",
                              "1 on the leader while it deletes expired messages.");
    r->timer = (struct wheel_timer){.expired = retention_due, .arg = r};
    loop_timer_after(r->config.loop, &r->timer, config->first_ms);
    return r;
}

void retention_close(struct retention *r, void (*closed)(void *arg), void *arg)
{
    if (!r) {
        closed(arg);
        return;
    }
    wheel_cancel(loop_wheel(r->config.loop), &r->timer);
    r->is_closing = true;
    r->closed = closed;
    r->arg = arg;
    if (!r->is_proposed)
        retention_finish(r);
}
