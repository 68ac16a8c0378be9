/* SPDX-License-Identifier: Apache-2.0 */
#include "node/calendar/calendar_poller.h"

#include <stdio.h>

#include "admin/features/calendar_admin.h"
#include "admin/features/calendar_request.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/backoff.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "base/util/utf8.h"
#include "cluster/services/http/http_client.h"
#include "cluster/services/object/object_store.h"
#include "node/calendar/calendar_report.h"
#include "node/calendar/calendar_user.h"
#include "node/im/record/record_table.h"
#include "proto/rpc/object/kinds_calendar.h"
#include "replication/replica.h"

enum {
    POLLER_WINDOW_S = 8 * 3600, /* more than the largest stale_seconds */
    POLLER_PAST_S = 60,         /* for nodes whose clocks are behind */
    POLLER_TIMEOUT_MS = 60000,  /* Exchange waits for other forests within the request */
    POLLER_SILENCE_MS = 30000,  /* longer than that wait usually lasts */
    POLLER_SLOW_MS = 5000,
    POLLER_FAILURES_MAX = 3,
    POLLER_BURST_MS = 200, /* burst size of the rate limit */
    POLLER_BACK_OFF_MIN_MS = 1000,
    POLLER_BACK_OFF_MAX_MS = 60000,
    POLLER_UNAUTHORIZED_MS = 300000, /* repeated wrong passwords lock the account */
    POLLER_RETRY_AFTER_MAX_S = 3600,
    POLLER_REFRESHES_MAX = 4, /* polls beyond `connections` */
};

struct calendar_poll {
    struct freebusy freebusy;
    struct calendar_source *source;
    struct calendar_queue *queue;
    uint64_t begun_ms;
    bool is_known_failure; /* its only mailbox has failed on its own before */
    bool has_bad_first;    /* calendar_user.has_failed_first */
    bool is_server_failure;
    const char **users; /* the IM address for each mailbox; a user may be removed meanwhile */
    struct calendar_admin_query *query; /* or NULL */
};

void calendar_poller_register_metrics(struct calendar_context *context)
{
    static const char *const results[] = {[FREEBUSY_SEND] = "answered",
                                          [FREEBUSY_DONE] = "answered",
                                          [FREEBUSY_THROTTLED] = "throttled",
                                          [FREEBUSY_UNAUTHORIZED] = "unauthorized",
                                          [FREEBUSY_FAILED] = "failed"};
    static const char polls_help[] = "Polls of one user's calendar.";

    for (size_t i = 0; i <= FREEBUSY_FAILED; i++)
        context->requests[i] = metric_counter(
            "calendar_requests_total", "Requests to calendar servers.", "result", results[i]);
    context->polls_read = metric_counter("calendar_polls_total", polls_help, "result", "read");
    context->polls_failed =
        metric_counter("calendar_polls_total", polls_help, "result", "failed");
}

struct calendar_source *calendar_poller_open(struct calendar_context *context, const char *name)
{
    struct calendar_source *source = mem_zeroed(1, sizeof(*source));

    if (OBJECT_READ(replica_view(context->replica), kinds_calendar_server, span_text(name),
                    &source->arena, &source->server) == 1)
        source->protocol = freebusy_protocol_of(source->server->type);
    if (!source->protocol) {
        calendar_poller_close(source);
        return NULL;
    }
    source->context = context;
    source->client = http_client_new(context->loop);
    return source;
}

void calendar_poller_close(struct calendar_source *source)
{
    http_client_free(STEAL(source->client));
    strbuf_wipe(&source->token.header);
    arena_wipe(&source->arena);
    free(source);
}

/* ---- Results ---------------------------------------------------------------------------- */

/* One more second for a fraction, which Graph may send. */
static uint32_t poller_retry_after_s(const struct freebusy *f)
{
    return f->retry_after_s < POLLER_RETRY_AFTER_MAX_S ? f->retry_after_s + 1
                                                       : POLLER_RETRY_AFTER_MAX_S;
}

/* Returns whether the poll has failed because of the server. */
static bool poller_blames_server(const struct calendar_poll *poll)
{
    const struct freebusy *f = &poll->freebusy;
    unsigned *count = &poll->source->failure_count;

    if (f->state == FREEBUSY_DONE) {
        *count = 0;
        return false;
    }
    return !f->may_be_mailbox || (!poll->is_known_failure && ++*count >= POLLER_FAILURES_MAX);
}

static void poller_adjust_pace(struct calendar_source *source, const struct freebusy *f)
{
    const uint64_t now_ms = monoclock_ms();

    if (f->state == FREEBUSY_DONE) {
        if (now_ms < source->throttled_until_ms)
            return;
        if (source->back_off_ms)
            log_info("calendar: the server answers again",
                     LOG_STR("server", source->server->name));
        source->is_up = true;
        source->back_off_ms = source->paused_until_ms = 0;
        return;
    }
    if (!source->back_off_ms)
        log_warn("calendar: polling is paused", LOG_STR("server", source->server->name),
                 LOG_STR("why", f->error));
    if (now_ms >= source->paused_until_ms) /* polls that fail together count once */
        source->back_off_ms =
            backoff_next(source->back_off_ms, POLLER_BACK_OFF_MIN_MS, POLLER_BACK_OFF_MAX_MS);
    uint64_t pause_ms =
        f->state == FREEBUSY_UNAUTHORIZED ? POLLER_UNAUTHORIZED_MS : source->back_off_ms;
    if (f->retry_after_s)
        pause_ms = 1000 * (uint64_t)poller_retry_after_s(f);
    source->is_up = false;
    (void)snprintf(source->error, sizeof(source->error), "%.*s",
                   SPAN_ARG(utf8_cut(span_text(f->error), sizeof(source->error) - 1)));
    if (now_ms + pause_ms > source->paused_until_ms)
        source->paused_until_ms = now_ms + pause_ms;
    if (f->state == FREEBUSY_THROTTLED)
        source->throttled_until_ms = source->paused_until_ms;
}

static void poller_update_suspicion(struct calendar_user *user,
                                    const struct calendar_poll *poll, size_t index)
{
    const struct freebusy *f = &poll->freebusy;
    const struct freebusy_mailbox *mailbox = &f->mailboxes[index];

    if (f->may_be_mailbox)
        user->batch_max = (f->mailbox_count + 1) / 2;
    else if (mailbox->error && f->now_ms - poll->begun_ms >= POLLER_SLOW_MS)
        user->batch_max = f->protocol->mailboxes_max;
    else if (mailbox->error || mailbox->is_read)
        user->batch_max = 0;
    if (index == 0 && (f->may_be_mailbox || f->state == FREEBUSY_DONE))
        user->has_failed_first = !mailbox->is_read || f->may_be_mailbox;
}

static void poller_divert_queue(const struct calendar_source *source,
                                struct calendar_queue *queue)
{
    for (struct calendar_user **at = &queue->first, *user; (user = *at) != NULL;) {
        if (user->source != source || calendar_user_divert(user, source->error)) {
            *at = user->next;
            user->is_queued = false;
            calendar_user_update(user);
        } else {
            queue->last = user;
            at = &user->next;
        }
    }
}

/* A user for whom nothing is stored stays due, and is polled again at once. */
static void poller_store(struct calendar_user *user, const struct calendar_poll *poll,
                         size_t index)
{
    const struct freebusy *f = &poll->freebusy;
    const struct freebusy_mailbox *mailbox = &f->mailboxes[index];
    const int64_t now_s = calendar_user_now_s();
    const int64_t poll_s = f->server->poll_seconds, retry_s = POLLER_BACK_OFF_MAX_MS / 1000;
    const bool is_done = f->state == FREEBUSY_DONE, is_read = is_done && !mailbox->error;
    const bool is_blamed = index == 0 && (f->mailbox_count == 1 || f->retry_after_s);

    if (is_done ? !mailbox->is_read && !mailbox->error : !poll->is_server_failure && !is_blamed)
        return;
    if (is_done ? !is_read && calendar_user_try_other(user, mailbox->error)
                : calendar_user_divert(user, f->error))
        return;
    metric_add(is_read ? user->context->polls_read : user->context->polls_failed, 1);
    if (is_done)
        calendar_user_store(user, is_read ? mailbox : NULL, mailbox->error, now_s + poll_s);
    else if (f->state == FREEBUSY_THROTTLED && poll->is_server_failure)
        calendar_user_store(user, NULL, f->error, now_s);
    else if (f->retry_after_s)
        calendar_user_store(user, NULL, f->error, now_s + poller_retry_after_s(f));
    else
        calendar_user_store(user, NULL, f->error, now_s + MIN(poll_s, retry_s));
}

static void poller_finish(struct calendar_poll *poll, bool is_cancelled)
{
    struct calendar_source *source = poll->source;
    struct freebusy *f = &poll->freebusy;

    poll->queue->poll_count--;
    for (size_t i = 0; i < f->mailbox_count; i++) {
        struct calendar_user *user =
            hashmap_find(&source->context->users, span_text(poll->users[i]));
        if (!user)
            continue;
        user->is_polling = false;
        if (is_cancelled)
            continue;
        if (user->source == source && strcmp(user->mailbox, f->mailboxes[i].address) == 0) {
            poller_update_suspicion(user, poll, i);
            poller_store(user, poll, i);
        }
        if (poll->query && user->source != source && user->other_error)
            calendar_poller_refresh(user, STEAL(poll->query));
        calendar_user_update(user);
    }
    if (poll->query && is_cancelled)
        calendar_admin_answer(poll->query, ERR_CLOSED);
    else if (poll->query)
        calendar_report_answer(source->context, poll->query);
    arena_wipe(&f->arena);
    free(poll);
}

/* ---- Requests --------------------------------------------------------------------------- */

static void poller_send(struct calendar_poll *poll);

static void poller_answered(const struct http_client_response *response, void *arg)
{
    struct calendar_poll *poll = arg;
    struct calendar_source *source = poll->source;
    struct freebusy *f = &poll->freebusy;
    const struct freebusy_response answer = {response->status, response->body,
                                             response->retry_after_s};

    if (response->outcome == HTTP_CLIENT_CANCELLED) {
        poller_finish(poll, true);
        return;
    }
    f->now_ms = monoclock_ms();
    if (response->outcome == HTTP_CLIENT_ANSWERED) {
        freebusy_read(f, &answer);
    } else {
        freebusy_fail(f, FREEBUSY_FAILED, "%.*s: %s", SPAN_ARG(freebusy_origin(f->request.url)),
                      response->error);
        f->may_be_mailbox = !f->is_asking_token && (response->outcome == HTTP_CLIENT_TIMEOUT ||
                                                    response->outcome == HTTP_CLIENT_TOO_LARGE);
    }
    metric_add(source->context->requests[f->state], 1);
    if (f->state == FREEBUSY_SEND) {
        poller_send(poll);
        return;
    }
    poll->is_server_failure = poller_blames_server(poll);
    if (poll->is_server_failure || f->state == FREEBUSY_DONE)
        poller_adjust_pace(source, f);
    for (size_t i = 0; poll->is_server_failure && i < COUNT_OF(source->queues); i++)
        poller_divert_queue(source, &source->queues[i]);
    poller_finish(poll, false);
    calendar_poller_run(source);
}

static void poller_send(struct calendar_poll *poll)
{
    struct calendar_source *source = poll->source;
    struct http_client_request request =
        calendar_request_of(&poll->freebusy, replica_view(source->context->replica));

    request.keeps_connection = true;
    request.timeout_ms = POLLER_TIMEOUT_MS;
    request.silence_ms = POLLER_SILENCE_MS;
    if (poll->freebusy.request_count >= source->protocol->requests_min)
        source->credit--;
    http_client_send(source->client, &request, poller_answered, poll);
}

static struct calendar_poll *poller_new(struct calendar_source *source,
                                        struct calendar_queue *queue)
{
    struct calendar_poll *poll = mem_zeroed(1, sizeof(*poll));
    struct freebusy *f = &poll->freebusy;
    const size_t max = source->protocol->mailboxes_max;
    const int64_t now_s = calendar_user_now_s();

    poll->source = source;
    poll->queue = queue;
    poll->begun_ms = monoclock_ms();
    *f = (struct freebusy){.server = source->server,
                           .token = &source->token,
                           .window = {now_s - POLLER_PAST_S, now_s + POLLER_WINDOW_S},
                           .now_ms = monoclock_ms()};
    f->mailboxes = arena_zeroed(&f->arena, max * sizeof(*f->mailboxes));
    poll->users = arena_zeroed(&f->arena, max * sizeof(*poll->users));
    return poll;
}

/* Graph refuses a whole request if its first mailbox is in trouble, so a known one goes first.
 */
static void poller_add(struct calendar_poll *poll, struct calendar_user *user, bool is_known)
{
    struct freebusy *f = &poll->freebusy;
    const size_t last = f->mailbox_count++, at = is_known ? 0 : last;

    f->mailboxes[last] = f->mailboxes[at];
    poll->users[last] = poll->users[at];
    f->mailboxes[at].address = arena_text(&f->arena, span_text(user->mailbox));
    f->mailboxes[at].user_id = arena_text(&f->arena, span_text(user->user_id));
    f->mailboxes[at].upn = arena_text(&f->arena, span_text(user->upn));
    if (at == 0)
        poll->has_bad_first = user->has_failed_first;
    poll->is_known_failure = last == 0 && user->batch_max == 1 && user->has_failed_first;
    poll->users[at] = arena_text(&f->arena, span_text(user->address));
    user->is_polling = true;
}

static void poller_start(struct calendar_poll *poll)
{
    poll->queue->poll_count++;
    poll->source->credit -= poll->source->protocol->requests_min;
    freebusy_begin(&poll->freebusy);
    poller_send(poll);
}

static void poller_start_batch(struct calendar_source *source, struct calendar_queue *queue)
{
    struct calendar_poll *poll = poller_new(source, queue);
    const size_t *count = &poll->freebusy.mailbox_count;
    size_t max = source->protocol->mailboxes_max;

    while (queue->first && *count < max) {
        struct calendar_user *user = queue->first;
        if (user->batch_max && *count >= user->batch_max)
            break;
        CLEANUP(calendar_user_status_done)
        struct calendar_user_status status = calendar_user_status(user);
        queue->first = user->next;
        user->is_queued = false;
        if (user->source != source) { /* it has changed to its domain's other server */
            calendar_user_update(user);
            continue;
        }
        /* Another node's result may have arrived while the user waited. */
        if (user->is_polling || status.due_s > calendar_user_now_s())
            continue;
        const bool is_known = status.record && !status.record->error[0];
        poller_add(poll, user, !user->has_failed_first && (is_known || poll->has_bad_first));
        if (user->batch_max && user->batch_max < max)
            max = user->batch_max;
    }
    if (poll->freebusy.mailbox_count > 0) {
        poller_start(poll);
    } else {
        arena_done(&poll->freebusy.arena);
        free(poll);
    }
}

static size_t poller_count(const struct calendar_source *source)
{
    return source->queues[CALENDAR_HEALTHY].poll_count +
           source->queues[CALENDAR_SUSPECT].poll_count;
}

void calendar_poller_run(struct calendar_source *source)
{
    const uint64_t now_ms = monoclock_ms();
    const bool needs_token = source->protocol->uses_token && now_ms >= source->token.renew_ms;
    const size_t max = source->is_up && !needs_token ? source->server->connections : 1;
    struct calendar_queue *healthy = &source->queues[CALENDAR_HEALTHY];
    struct calendar_queue *suspect = &source->queues[CALENDAR_SUSPECT];

    if (source->own_count == 0)
        return;
    const double per_ms = source->server->requests_per_second * (double)source->own_count /
                          (double)source->user_count / 1000;
    source->credit += per_ms * (double)(now_ms - source->credited_ms);
    source->credited_ms = now_ms;
    source->credit = MIN(source->credit, per_ms * (double)POLLER_BURST_MS);
    while (source->credit > 0 && now_ms >= source->paused_until_ms &&
           poller_count(source) < max && !record_table_is_congested(source->context->records)) {
        const bool has_suspect = suspect->first && suspect->poll_count < (max + 1) / 2;
        if (!healthy->first && !has_suspect)
            break;
        /* They take turns, so that neither queue starves when the rate is the limit. */
        source->is_suspects_turn =
            has_suspect && (!healthy->first || !source->is_suspects_turn);
        poller_start_batch(source, source->is_suspects_turn ? suspect : healthy);
    }
}

void calendar_poller_refresh(struct calendar_user *user, struct calendar_admin_query *query)
{
    struct calendar_source *source = user->source;

    if (monoclock_ms() < source->throttled_until_ms ||
        poller_count(source) >= source->server->connections + POLLER_REFRESHES_MAX) {
        calendar_admin_answer(query, ERR_FULL);
        return;
    }
    struct calendar_poll *poll = poller_new(source, &source->queues[CALENDAR_HEALTHY]);
    poll->query = query;
    poller_add(poll, user, true);
    poller_start(poll);
}
