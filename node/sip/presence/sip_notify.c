/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/presence/sip_notify.h"

#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/util/backoff.h"
#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/mem.h"
#include "cluster/services/config/cluster_settings.h"
#include "node/sip/core/sip_client.h"
#include "node/sip/presence/sip_follow.h"
#include "node/sip/presence/sip_package.h"
#include "proto/sip/sip_render.h"
#include "proto/sip/sip_text.h"

enum {
    NOTIFY_PER_TURN = 64,
    NOTIFY_RETRY_MS = 500, /* doubles with each failure */
    NOTIFY_TRIES_MAX = 6,
    NOTIFY_RETRY_AFTER_MAX_S = 300,
    NOTIFY_CSEQ_MAX = INT32_MAX - 4 * SIP_DIALOG_CSEQ_BLOCK,
};

static uint64_t notify_now(const struct sip_subscription *s)
{
    return loop_now_ms(s->notifier->context->loop);
}

/* ---- Responses -------------------------------------------------------------------------- */

/* A closed connection does not end a subscription. Neither does a timeout after a failover, or
 * while the device is registered: its next REGISTER or refresh brings a new flow. */
static bool notify_is_fatal(const struct sip_subscription *s, const struct sip_dialog *dialog,
                            const struct sip_client_result *result)
{
    if (result->response)
        return sip_client_ends_subscription(result->status) ||
               s->failure_count >= NOTIFY_TRIES_MAX;
    return !s->is_adopted && (result->status == 408 || result->hop.transport == SIP_HOP_UDP) &&
           !sip_follow_is_registered(s->notifier->context, dialog, false);
}

static void notify_failed(struct sip_subscription *s, const struct sip_client_result *result)
{
    struct sip_dialog dialog;
    s->failure_count++;
    s->known_tag = 0;
    s->is_due = true;
    log_debug("sip: NOTIFY failed", LOG_SPAN("subscriber", s->watcher.subscriber),
              LOG_U64("status", result->status), LOG_STR("why", result->error));
    if (result->status == 513) {
        sip_subscription_end(s, NULL, "probation");
        return;
    }
    if (!result->response && sip_follow_search(s))
        return;
    sip_subscription_read(s, &dialog);
    if (result->status == 481 && (dialog.flags & SIP_DIALOG_ON_TRIAL) && s->record) {
        /* The flow is that of another device. Wait for a REGISTER or a refresh. */
        dialog.flow.connection = dialog.flow.port = 0;
        s->retry_ms = UINT64_MAX;
        sip_subscription_reserve(s, &dialog);
        return;
    }
    if (notify_is_fatal(s, &dialog, result)) {
        metric_add(s->notifier->dropped, 1);
        sip_subscription_remove(s);
        return;
    }
    uint32_t wait_s = result->response
                          ? sip_text_seconds(sip_msg_header(result->response, "Retry-After"), 0)
                          : 0;
    if (wait_s > NOTIFY_RETRY_AFTER_MAX_S)
        wait_s = NOTIFY_RETRY_AFTER_MAX_S;
    if (s->failure_count >= NOTIFY_TRIES_MAX)
        s->retry_ms = UINT64_MAX;
    else
        s->retry_ms = notify_now(s) + (wait_s ? wait_s * 1000ULL
                                              : backoff_delay(s->failure_count - 1U,
                                                              NOTIFY_RETRY_MS, BACKOFF_NO_MAX));
    if (result->status == 500) /* CSeq out of order: the dialog had two owners in a partition */
        s->cseq = s->usable_cseq + SIP_DIALOG_CSEQ_BLOCK;
    sip_notify_schedule(s);
}

/* A watcher may change its rates in the response (RFC 6446, 4.1). */
static void notify_read_rates(struct sip_subscription *s, const struct sip_msg *response)
{
    struct sip_dialog before, after;
    sip_subscription_read(s, &before);
    after = before;
    if (sip_dialog_read_rates(&after, sip_msg_header(response, "Event")) &&
        (after.min_interval_ms != before.min_interval_ms ||
         after.max_interval_ms != before.max_interval_ms))
        sip_subscription_reserve(s, &after);
}

/* The device knows the dialog, so the flow is its own. */
static void notify_end_trial(struct sip_subscription *s)
{
    struct sip_dialog dialog;
    sip_subscription_read(s, &dialog);
    dialog.flags &= ~(uint32_t)SIP_DIALOG_ON_TRIAL;
    sip_subscription_reserve(s, &dialog);
}

static void notify_answered(const struct sip_client_result *result, void *arg)
{
    struct sip_subscription *s = arg;
    s->call = NULL;
    if (result->status >= 300) {
        notify_failed(s, result);
        return;
    }
    s->failure_count = 0;
    if (s->is_on_trial && s->record)
        notify_end_trial(s);
    if (result->response->event.ptr && s->record)
        notify_read_rates(s, result->response);
    sip_notify_schedule(s);
}

static void notify_last_answered(const struct sip_client_result *result, void *arg)
{
    struct sip_subscription *s = arg;
    (void)result;
    s->call = NULL;
    sip_subscription_remove(s);
}

/* ---- Requests --------------------------------------------------------------------------- */

static void notify_add_state(const struct sip_subscription *s, const struct sip_dialog *dialog,
                             struct strbuf *out)
{
    strbuf_add(out, SPAN("Event: "));
    strbuf_add_text(out, dialog->flags & SIP_DIALOG_LINPHONE ? "Presence" : s->package->event);
    strbuf_add_text(out, dialog->event_id.size ? ";id=" : "");
    strbuf_add(out, dialog->event_id);
    strbuf_add(out, SPAN("\r\nSubscription-State: "));
    if (s->end_reason) {
        strbuf_add(out, SPAN("terminated;reason="));
        strbuf_add_text(out, s->end_reason);
    } else {
        strbuf_add_text(out, s->watcher.permission == WATCHER_PENDING ? "pending;expires="
                                                                      : "active;expires=");
        strbuf_add_number(out, (sip_subscription_left_ms(s) + 999) / 1000);
        sip_dialog_add_rates(dialog, s->notifier->context->settings->sip_notify_interval_ms,
                             out);
    }
    strbuf_add(out, SPAN("\r\n"));
    if (s->package->is_list)
        strbuf_add(out, SPAN("Require: eventlist\r\n"));
    sip_render_session(out, dialog->session_id);
}

/* tag: the state's entity tag, or 0 to send no state. */
static void notify_send(struct sip_subscription *s, const struct sip_dialog *dialog,
                        uint64_t tag)
{
    struct strbuf *headers = &s->notifier->headers;
    struct sip_package_body body = {.version = s->cseq, .is_full = s->is_due};
    const bool is_suppressed =
        (dialog->flags & SIP_DIALOG_QUENCHED) || (s->is_conditional && tag == s->known_tag);
    s->is_on_trial = dialog->flags & SIP_DIALOG_ON_TRIAL;
    strbuf_clear(headers);
    notify_add_state(s, dialog, headers);
    if (tag)
        sip_text_add_number(headers, "SIP-ETag", tag);
    if (tag && !is_suppressed) {
        s->package->render(s, dialog, &body);
        s->known_tag = tag;
        s->is_conditional = false;
    }
    const struct sip_client_request request = {.method = SIP_MSG_NOTIFY,
                                               .uri = dialog->target,
                                               .from = dialog->local_uri,
                                               .to = dialog->remote_uri,
                                               .headers = strbuf_span(headers),
                                               .content_type = body.type,
                                               .body = body.bytes,
                                               .has_contact = true,
                                               .route = dialog->route,
                                               .flow = &dialog->flow,
                                               .is_flow_only =
                                                   !(dialog->flags & SIP_DIALOG_FROM_TRUNK),
                                               .call_id = dialog->call_id,
                                               .from_tag = span_of(s->tag, sizeof(s->tag)),
                                               .to_tag = dialog->remote_tag,
                                               .cseq = ++s->cseq};
    s->is_due = s->is_changed = false;
    s->sent_ms = notify_now(s);
    s->call = sip_client_send(s->notifier->context, &request,
                              s->end_reason ? notify_last_answered : notify_answered, s);
}

/* Why the subscription has to end now, or NULL. */
static const char *notify_end_reason(const struct sip_subscription *s)
{
    if (s->watcher.permission == WATCHER_REJECTED)
        return "rejected";
    if (s->watcher.permission == WATCHER_NO_USER)
        return "noresource";
    if (s->end_reason)
        return s->end_reason;
    if (s->cseq > NOTIFY_CSEQ_MAX)
        return "deactivated";
    return sip_subscription_left_ms(s) == 0 ? "timeout" : NULL;
}

/* Sends a NOTIFY if one is due. Returns the time of the next check, not counting the expiry. */
static uint64_t notify_step(struct sip_subscription *s)
{
    struct sip_dialog dialog;
    const uint64_t now_ms = notify_now(s);
    if (!s->end_reason && now_ms < s->retry_ms)
        return s->retry_ms;
    sip_subscription_read(s, &dialog);
    uint64_t gap_ms = s->notifier->context->settings->sip_notify_interval_ms;
    if (gap_ms < dialog.min_interval_ms)
        gap_ms = dialog.min_interval_ms;
    const uint64_t period_ms = MAX(dialog.max_interval_ms, gap_ms);
    const uint64_t periodic_ms = dialog.max_interval_ms ? s->sent_ms + period_ms : UINT64_MAX;
    s->is_due = s->is_due || now_ms >= periodic_ms;
    if (!s->is_due && (!s->is_changed || (dialog.flags & SIP_DIALOG_QUENCHED)))
        return periodic_ms;
    if (!s->is_due && s->sent_ms && now_ms < s->sent_ms + gap_ms)
        return s->sent_ms + gap_ms;

    const bool has_state = !s->end_reason || strcmp(s->end_reason, "timeout") == 0;
    const uint64_t tag = has_state ? s->package->tag(s, &dialog) : 0;
    if (has_state && !tag)
        return UINT64_MAX; /* until the state is known */
    if (!s->is_due && tag == s->known_tag) {
        s->is_changed = false;
        return periodic_ms;
    }
    if (s->record && s->cseq >= s->usable_cseq)
        sip_subscription_reserve(s, &dialog);
    else
        notify_send(s, &dialog, tag);
    return UINT64_MAX;
}

/* ---- Scheduling ------------------------------------------------------------------------- */

static void notify_timer_expired(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    sip_notify_schedule(arg);
}

static void notify_serve(struct sip_subscription *s)
{
    const char *reason = notify_end_reason(s);
    if (reason && reason != s->end_reason)
        sip_subscription_end(s, NULL, reason);
    uint64_t due_ms = s->call || s->hold_count > 1 ? UINT64_MAX : notify_step(s);
    const uint64_t end_ms = notify_now(s) + sip_subscription_left_ms(s);
    if (s->record && end_ms < due_ms)
        due_ms = end_ms;
    s->timer.expired = notify_timer_expired;
    s->timer.arg = s;
    if (due_ms != UINT64_MAX)
        wheel_set(loop_wheel(s->notifier->context->loop), &s->timer, due_ms);
}

static void notify_serve_first(struct sip_notifier *notifier)
{
    struct sip_subscription *s = notifier->first_ready;
    notifier->first_ready = s->next_ready;
    if (s->is_dropped) {
        sip_subscription_release(s);
        return;
    }
    notify_serve(s);
    s->is_ready = false;
    s->hold_count--;
}

static void notify_turn(uv_idle_t *idle)
{
    struct sip_notifier *notifier = idle->data;
    for (unsigned i = 0; i < NOTIFY_PER_TURN && notifier->first_ready; i++)
        notify_serve_first(notifier);
    if (!notifier->first_ready)
        (void)uv_idle_stop(idle);
}

void sip_notify_schedule(struct sip_subscription *s)
{
    struct sip_notifier *notifier = s->notifier;
    if (s->is_ready || s->is_dropped)
        return;
    s->is_ready = true;
    s->hold_count++;
    s->next_ready = NULL;
    *(notifier->first_ready ? &notifier->last_ready->next_ready : &notifier->first_ready) = s;
    notifier->last_ready = s;
    (void)uv_idle_start(notifier->idle, notify_turn);
}

void sip_notify_changed(struct sip_subscription *s)
{
    s->is_changed = true;
    sip_notify_schedule(s);
}

void sip_notify_stop(struct sip_subscription *s)
{
    sip_client_cancel(STEAL(s->call));
    wheel_cancel(loop_wheel(s->notifier->context->loop), &s->timer);
}

bool sip_notify_set_condition(struct sip_subscription *s, const struct sip_dialog *dialog,
                              struct span condition)
{
    s->is_due = true;
    s->failure_count = 0;
    s->retry_ms = 0;
    s->is_conditional = decimal_u64(condition, &s->known_tag) == 0;
    if (span_is(condition, "*"))
        return true;
    return s->is_conditional && s->known_tag && !s->call &&
           s->package->tag(s, dialog) == s->known_tag;
}

void sip_notify_open(struct sip_notifier *notifier)
{
    notifier->idle = mem_zeroed(1, sizeof(*notifier->idle));
    (void)uv_idle_init(loop_uv(notifier->context->loop), notifier->idle);
    notifier->idle->data = notifier;
}

static void notify_idle_closed(uv_handle_t *handle)
{
    free(handle);
}

void sip_notify_close(struct sip_notifier *notifier)
{
    while (notifier->first_ready)
        notify_serve_first(notifier);
    uv_close((uv_handle_t *)notifier->idle, notify_idle_closed);
}
