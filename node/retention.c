/* SPDX-License-Identifier: Apache-2.0 */
#include "node/retention.h"

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/pgfeed/pgfeed_state.h"
#include "replication/commit_send.h"
#include "replication/raft/command.h"
#include "replication/read/read_account.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_compliance.h"
#include "replication/read/read_history.h"
#include "replication/read/read_room.h"
#include "replication/replica.h"

enum {
    RETENTION_ROUND_MS = 3600000, /* between rounds */
    RETENTION_SOON_MS = 60000,    /* the same while the disk is in its reserve */
    RETENTION_LOOK_MS = 5000,     /* for that, and for the end of a pause */
    RETENTION_STEP_MS = 50,       /* between steps that only skip users */
    RETENTION_STEP_ROWS = 4,      /* messages per step; users' commands wait behind it */
    RETENTION_STEP_USERS = 100,   /* users without expired messages that one step skips */
};
#define RETENTION_DAY_US (UINT64_C(86400) * 1000000)

/* A round trims the archives under the default policy first, then those of users and rooms with
 * their own policy, and then the compliance record. */
struct retention {
    struct retention_config config;
    struct wheel_timer timer;
    struct metric *running;
    struct strbuf user; /* the current user; empty: the default policy */
    uint64_t proposed_ms;
    uint64_t rest_ms;  /* when the last round ended; 0: none is awaited */
    uint64_t began_us; /* of the round; messages that expire later wait for the next one */
    bool has_more;     /* the current archive needs another step */
    bool is_under_way; /* a round is in progress */
    bool is_in_record; /* it has reached the compliance record */
    /* The record's rows up to here are on hold. Holds end, so each day starts over. */
    uint64_t record_after, record_began_us;
    uint64_t record_last;       /* the last expired position */
    uint64_t imported_after_us; /* as record_after, for imported rows, which come first */
    bool is_in_imported;
    bool is_paused;
    bool is_proposed;
    bool is_closing;
    void (*closed)(void *arg);
    void *arg;
};

static void retention_finish(struct retention *r)
{
    strbuf_done(&r->user);
    r->closed(r->arg);
    free(r);
}

static void retention_answered(int rc, const Store__Result *result, void *arg)
{
    struct retention *r = arg;

    r->is_proposed = false;
    if (r->is_closing) {
        retention_finish(r);
        return;
    }
    r->has_more = rc == 0 && result->has_more;
    if (r->is_in_record && rc == 0)
        *(r->is_in_imported ? &r->imported_after_us : &r->record_after) = result->number;
    /* A slow disk or a busy cluster lengthens the step, and so the pause. */
    loop_timer_after(r->config.loop, &r->timer,
                     1 + loop_now_ms(r->config.loop) - r->proposed_ms);
}

static void retention_rest(struct retention *r)
{
    r->rest_ms = loop_now_ms(r->config.loop);
    loop_timer_after(r->config.loop, &r->timer, RETENTION_LOOK_MS);
}

static bool retention_is_resting(struct retention *r, const struct replica_status *status)
{
    const uint64_t rest_ms =
        status->disk_free < status->free_space_min ? RETENTION_SOON_MS : RETENTION_ROUND_MS;
    if (r->is_paused || loop_now_ms(r->config.loop) - r->rest_ms >= rest_ms)
        r->rest_ms = 0;
    if (r->rest_ms)
        loop_timer_after(r->config.loop, &r->timer, RETENTION_LOOK_MS);
    return r->rest_ms != 0;
}

/* ---- Rounds ----------------------------------------------------------------------------- */

/* Advances to the next user with a policy. Returns false when the round is over. */
static bool retention_next(struct retention *r)
{
    CLEANUP(strbuf_done) struct strbuf former = r->user;
    r->user = (struct strbuf){0};
    READ_EACH (read_account_policies, it, replica_view(r->config.replica),
               former.size ? strbuf_span(&former) : SPAN_NONE, NULL) {
        strbuf_add(&r->user, it.address);
        break;
    }
    return r->user.size > 0;
}

/* The retention period of the current archive in days; 0: forever. */
static uint64_t retention_days(const struct retention *r,
                               const struct cluster_settings *settings)
{
    Store__ArchivePolicy policy;
    if (r->user.size == 0)
        return settings->archive_days;
    const struct statedb_view *view = replica_view(r->config.replica);
    READ_OWNED Store__RoomRow *room = NULL;
    if (read_account_policy(view, strbuf_span(&r->user), &policy) < 0 ||
        read_room(view, strbuf_span(&r->user), &room) < 0)
        return 0;
    if (room && room->archive)
        policy =
            (Store__ArchivePolicy){.kind = room->archive->kind, .days = room->archive->days};
    switch (policy.kind) {
    case STORE__ARCHIVE_POLICY__KIND__DAYS:
        return policy.days;
    case STORE__ARCHIVE_POLICY__KIND__FOREVER:
    case STORE__ARCHIVE_POLICY__KIND__HOLD:
        return 0;
    default:
        return settings->archive_days;
    }
}

/* Whether the current archive may have expired messages. A single user's archive is checked
 * first, because a local read is cheaper than a log entry on all nodes. */
static bool retention_has_work(const struct retention *r, uint64_t days, uint64_t now_us)
{
    if (days == 0 || now_us <= days * RETENTION_DAY_US)
        return false;
    const struct read_archive_query old = {.end_us = now_us - days * RETENTION_DAY_US};
    uint64_t count = 0;
    return r->user.size == 0 ||
           read_archive_count(replica_view(r->config.replica), strbuf_span(&r->user), &old, 1,
                              &count) < 0 ||
           count > 0;
}

static void retention_propose(struct retention *r, const Store__Command *command)
{
    r->proposed_ms = loop_now_ms(r->config.loop);
    r->is_proposed = true;
    commit_send(r->config.replica, r->config.loop, command, retention_answered, r);
}

static void retention_trim(struct retention *r, uint64_t before_us)
{
    Store__ArchiveTrim trim = STORE__ARCHIVE_TRIM__INIT;
    trim.user = r->user.size ? r->user.data : (char *)"";
    trim.before_us = before_us;
    trim.rows_max = RETENTION_STEP_ROWS;
    retention_propose(r, STORE_COMMAND(ARCHIVE_TRIM, archive_trim, &trim));
}

/* Proposes a step for the compliance record. Returns false if nothing has expired. */
static bool retention_trim_record(struct retention *r, uint64_t days)
{
    const struct statedb_view *view = replica_view(r->config.replica);
    Store__ComplianceTrim trim = STORE__COMPLIANCE_TRIM__INIT;
    if (days == 0 || r->began_us <= days * RETENTION_DAY_US)
        return false;
    if (!r->is_in_record && r->began_us - r->record_began_us >= RETENTION_DAY_US) {
        r->record_began_us = r->began_us;
        r->record_after = r->imported_after_us = 0;
    }
    trim.before_us = r->began_us - days * RETENTION_DAY_US;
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
    bool has_next = rc == 0 && status.is_leader && monoclock_may_expire();
    if (status.is_leader && !monoclock_may_expire() && !r->is_paused)
        log_warn("retention: paused until the time is confirmed; see presencectl cluster time");
    r->is_paused = status.is_leader && !monoclock_may_expire();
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
    const uint64_t now_us = r->began_us;
    uint64_t days = 0;
    unsigned passed = 0;
    while (has_next && passed < RETENTION_STEP_USERS &&
           !retention_has_work(r, days = retention_days(r, &settings), now_us)) {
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
        retention_trim(r, now_us - days * RETENTION_DAY_US);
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
