/* SPDX-License-Identifier: Apache-2.0 */
#include "node/calendar/calendar_user.h"

#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "node/im/hub/hub_publish.h"
#include "node/im/hub/im_hub.h"

enum {
    CALENDAR_RECORD_MS = 86400000,
    CALENDAR_SLEEP_MAX_S = 60,      /* the wall clock may jump */
    CALENDAR_PUBLISHING_MAX = 2000, /* many meetings start at the same time */
    CALENDAR_PUBLISH_RETRY_MS = 200,
};

const char *const calendar_user_state_names[CALENDAR_STATES] = {"pending", "free", "meeting",
                                                                "away", "stale"};

int64_t calendar_user_now_s(void)
{
    return (int64_t)(wallclock_us() / 1000000);
}

static void calendar_user_wait(struct calendar_user *user, uint64_t ms)
{
    wheel_set(loop_wheel(user->context->loop), &user->timer, monoclock_ms() + ms);
}

static void calendar_user_count_in(struct calendar_user *user, struct metric *gauge)
{
    if (user->gauge)
        metric_add(user->gauge, -1);
    if (gauge)
        metric_add(gauge, 1);
    user->gauge = gauge;
}

void calendar_user_free(struct calendar_user *user)
{
    calendar_user_count_in(user, NULL);
    wheel_cancel(loop_wheel(user->context->loop), &user->timer);
    free(user->mailbox);
    free(user->user_id);
    free(user->upn);
    free(user->other_error);
    free(user);
}

static void calendar_user_timer_expired(struct wheel_timer *timer, void *arg)
{
    struct calendar_user *user = arg;
    struct calendar_context *context = user->context;

    (void)timer;
    calendar_user_update(user);
    if (user->source || user->is_publishing ||
        (user->is_own && user->published_until_s > calendar_user_now_s()))
        return;
    struct record *r = record_table_find(context->records, span_text(user->address));
    if (r && user->is_own)
        record_table_remove(context->records, r);
    (void)hashmap_remove(&context->users, span_text(user->address));
    calendar_user_free(user);
}

struct calendar_user *calendar_user_get(struct calendar_context *context, const char *address)
{
    struct calendar_user *user = hashmap_find(&context->users, span_text(address));

    if (user)
        return user;
    user = mem_zeroed(1, sizeof(*user) + strlen(address) + 1);
    user->context = context;
    user->timer = (struct wheel_timer){.expired = calendar_user_timer_expired, .arg = user};
    memcpy(user->address, address, strlen(address) + 1);
    (void)hashmap_set(&context->users, span_text(address), user);
    return user;
}

/* ---- The record ------------------------------------------------------------------------- */

void calendar_user_status_done(struct calendar_user_status *status)
{
    live__calendar_record__free_unpacked(STEAL(status->record), NULL);
}

static bool calendar_user_is_at_other(const struct calendar_user *user,
                                      const Live__CalendarRecord *m)
{
    return m && user->other && strcmp(m->server_uuid, user->other->server->uuid) == 0;
}

static void calendar_user_swap_sources(struct calendar_user *user)
{
    struct calendar_source *former = user->source;
    user->source = user->other;
    user->other = former;
}

/* Sets the state if one of the periods is running; otherwise the next one limits until_s. */
static void calendar_user_apply_periods(struct calendar_user_status *status,
                                        enum calendar_state state, const int64_t *times,
                                        size_t count, int64_t now_s)
{
    size_t i = 0;
    while (i + 1 < count && times[i + 1] <= now_s)
        i += 2;
    if (i + 1 >= count || status->state == CALENDAR_STALE)
        return;
    if (times[i] <= now_s) {
        status->state = state;
        status->until_s = times[i + 1];
    } else if (!status->until_s || times[i] < status->until_s) {
        status->until_s = times[i];
    }
}

struct calendar_user_status calendar_user_status(const struct calendar_user *user)
{
    const struct record *r =
        record_table_find(user->context->records, span_text(user->address));
    const int64_t now_s = calendar_user_now_s();
    struct calendar_user_status status = {.state = CALENDAR_PENDING};

    if (!r || !user->source)
        return status;
    const Live__CalendarRecord *m = status.record =
        live__calendar_record__unpack(NULL, r->value.size, (const uint8_t *)r->value.ptr);
    const Admin__CalendarServer *server =
        (calendar_user_is_at_other(user, m) ? user->other : user->source)->server;
    if (!m || strcmp(m->server_uuid, server->uuid) != 0 ||
        strcmp(m->mailbox, user->mailbox) != 0) {
        calendar_user_status_done(&status);
        return status;
    }
    /* A failed mailbox is due again once its domain's other server is added or changed. */
    const bool has_new_other =
        m->error[0] && user->other &&
        m->hybrid_version < MAX(user->other->server->version, user->source->server->version);
    if (!user->other_error && !has_new_other && m->server_version >= server->version &&
        m->polled_s <= now_s + CALENDAR_SLEEP_MAX_S)
        status.due_s = m->due_s;
    status.stale_s = m->read_s + server->stale_seconds;
    status.state = status.stale_s <= now_s ? CALENDAR_STALE : CALENDAR_FREE;
    calendar_user_apply_periods(&status, CALENDAR_MEETING, m->busy, m->n_busy, now_s);
    /* An absent user attends no meeting. */
    calendar_user_apply_periods(&status, CALENDAR_AWAY, m->away, m->n_away, now_s);
    return status;
}

bool calendar_user_try_other(struct calendar_user *user, const char *error)
{
    if (!user->other || user->other_error || monoclock_ms() < user->other->paused_until_ms)
        return false;
    user->other_error = mem_text(error, strlen(error));
    calendar_user_swap_sources(user);
    return true;
}

bool calendar_user_divert(struct calendar_user *user, const char *error)
{
    if (!user->other || monoclock_ms() < user->source->throttled_until_ms)
        return false;
    CLEANUP(calendar_user_status_done)
    struct calendar_user_status status = calendar_user_status(user);
    return !(status.record && status.record->read_s) && calendar_user_try_other(user, error);
}

static size_t calendar_user_write_periods(const struct busy_time *busy, int64_t *ret_times)
{
    for (size_t i = 0; i < busy->count; i++) {
        ret_times[2 * i] = busy->periods[i].start_s;
        ret_times[2 * i + 1] = busy->periods[i].end_s;
    }
    return 2 * busy->count;
}

void calendar_user_store(struct calendar_user *user, const struct freebusy_mailbox *result,
                         const char *error, int64_t due_s)
{
    CLEANUP(calendar_user_status_done)
    struct calendar_user_status former = calendar_user_status(user);
    Live__CalendarRecord m = LIVE__CALENDAR_RECORD__INIT;
    CLEANUP(strbuf_done) struct strbuf errors = {0};
    int64_t busy[2 * BUSY_TIME_PERIODS_MAX], away[2 * BUSY_TIME_PERIODS_MAX];

    if (!result && user->other_error) { /* neither server can read it */
        strbuf_printf(&errors, "%s; %s: %s", user->other_error, user->source->server->name,
                      error);
        error = errors.data;
        calendar_user_swap_sources(user);
    }
    free(STEAL(user->other_error));
    m.server_uuid = user->source->server->uuid;
    m.server_version = user->source->server->version;
    m.hybrid_version = user->other ? MAX(user->other->server->version, m.server_version) : 0;
    m.mailbox = user->mailbox;
    m.polled_s = calendar_user_now_s();
    m.due_s = due_s;
    if (result) {
        m.read_s = m.polled_s;
        m.busy = busy;
        m.n_busy = calendar_user_write_periods(&result->busy, busy);
        m.away = away;
        m.n_away = calendar_user_write_periods(&result->away, away);
        m.skipped = UNCONST(result->skipped);
    } else {
        m.error = UNCONST(error);
    }
    if (!result && former.record) {
        m.read_s = former.record->read_s;
        m.busy = former.record->busy;
        m.n_busy = former.record->n_busy;
        m.away = former.record->away;
        m.n_away = former.record->n_away;
    }
    uint8_t *value = mem_resized(NULL, live__calendar_record__get_packed_size(&m), 1);
    (void)record_table_put(user->context->records, span_text(user->address),
                           span_of(value, live__calendar_record__pack(&m, value)),
                           CALENDAR_RECORD_MS);
    free(value);
}

/* ---- The publication -------------------------------------------------------------------- */

static void calendar_user_published(void *arg, int rc, struct span etag)
{
    struct calendar_user *user = arg;

    (void)etag;
    user->is_publishing = false;
    user->context->publishing_count--;
    if (rc < 0 && rc != ERR_NOT_FOUND) { /* the earlier publication may still exist */
        user->is_published_here = false;
        user->published_until_s = calendar_user_now_s() + CALENDAR_SLEEP_MAX_S;
    }
    calendar_user_wait(user, rc < 0 ? CALENDAR_PUBLISH_RETRY_MS : 0);
}

/* until_s: 0 outside a meeting or absence. Returns false if the call must be retried. */
static bool calendar_user_publish(struct calendar_user *user, enum calendar_state state,
                                  int64_t until_s, int64_t now_s)
{
    struct calendar_context *context = user->context;
    struct presence_state *shown = state == CALENDAR_AWAY ? context->away : context->meeting;

    if (!user->is_own) {
        user->is_published_here = false;
        if (until_s > user->published_until_s)
            user->published_until_s = until_s;
        return true;
    }
    if (until_s ? user->is_published_here && until_s == user->published_until_s &&
                      state == user->published_state
                : user->published_until_s <= now_s)
        return true;
    if (user->is_publishing || context->publishing_count == CALENDAR_PUBLISHING_MAX)
        return false;
    const struct publication_request request = {.user = span_text(user->address),
                                                .origin = COMPOSITION_CALENDAR,
                                                .source = SPAN("calendar"),
                                                .is_untagged = true,
                                                .state = until_s ? shown : NULL,
                                                .lifetime_s =
                                                    until_s ? (uint32_t)(until_s - now_s) : 0};
    user->published_until_s = until_s;
    user->published_state = state;
    user->is_published_here = user->is_publishing = true;
    context->publishing_count++;
    hub_publish(context->hub, &request, calendar_user_published, user);
    return true;
}

/* The earlier of the two times; a candidate that is not in the future is ignored. */
static int64_t calendar_user_sooner(int64_t time_s, int64_t candidate_s, int64_t now_s)
{
    return candidate_s > now_s && candidate_s < time_s ? candidate_s : time_s;
}

void calendar_user_update(struct calendar_user *user)
{
    const uint64_t now_ms = wallclock_us() / 1000;
    const int64_t now_s = (int64_t)(now_ms / 1000);
    CLEANUP(calendar_user_status_done)
    struct calendar_user_status status = calendar_user_status(user);

    if (!user->other_error && calendar_user_is_at_other(user, status.record))
        calendar_user_swap_sources(user);
    struct calendar_source *source = user->source;
    calendar_user_count_in(user,
                           source && user->is_own ? user->context->gauges[status.state] : NULL);
    if (source && user->is_own && status.due_s <= now_s && !user->is_queued &&
        !user->is_polling) {
        if (monoclock_ms() < source->paused_until_ms)
            (void)calendar_user_divert(user, source->error);
        struct calendar_queue *queue =
            &user->source->queues[user->batch_max ? CALENDAR_SUSPECT : CALENDAR_HEALTHY];
        user->is_queued = true;
        user->next = NULL;
        *(queue->first ? &queue->last->next : &queue->first) = user;
        queue->last = user;
    }
    const int64_t until_s = status.state == CALENDAR_MEETING || status.state == CALENDAR_AWAY
                                ? calendar_user_sooner(status.stale_s, status.until_s, now_s)
                                : 0;
    if (!calendar_user_publish(user, status.state, until_s, now_s) || !source) {
        calendar_user_wait(user, CALENDAR_PUBLISH_RETRY_MS);
        return;
    }
    int64_t wake_s = calendar_user_sooner(now_s + CALENDAR_SLEEP_MAX_S, status.due_s, now_s);
    wake_s = calendar_user_sooner(wake_s, status.until_s, now_s);
    wake_s = calendar_user_sooner(wake_s, status.stale_s, now_s);
    calendar_user_wait(user, (uint64_t)wake_s * 1000 - now_ms);
}
