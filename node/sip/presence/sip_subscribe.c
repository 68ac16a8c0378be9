/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/presence/sip_subscribe.h"

#include "base/sys/metric.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "cluster/services/config/cluster_settings.h"
#include "node/sip/core/sip_grant.h"
#include "node/sip/presence/sip_follow.h"
#include "node/sip/presence/sip_notify.h"
#include "node/sip/presence/sip_package.h"
#include "node/sip/presence/sip_resource.h"
#include "node/sip/registrar/sip_bindings.h"
#include "proto/sip/body/resource_lists.h"
#include "proto/sip/sip_render.h"
#include "proto/sip/sip_text.h"

enum { SUBSCRIBE_TAKEOVERS_MAX = 3 };

/* A SUBSCRIBE in progress, in the request's arena. */
struct subscribe_job {
    struct record_table_wait wait;
    struct sip_notifier *notifier;
    struct sip_incoming *request;
    struct sip_subscription *subscription; /* held */
    uint32_t lifetime_s, reserved_cseq;
    unsigned status, takeover_count;
};

static void subscribe_refresh(struct record_table_wait *wait);

static void subscribe_stored(struct record_table_wait *wait)
{
    CLEANUP(strbuf_done) struct strbuf headers = {0};
    struct subscribe_job *job = CONTAINER_OF(wait, struct subscribe_job, wait);
    struct sip_subscription *s = job->subscription;
    const bool is_lost = s->is_dropped && !s->end_reason;
    if (is_lost && job->request->message->to.tag.ptr &&
        ++job->takeover_count < SUBSCRIBE_TAKEOVERS_MAX) {
        subscribe_refresh(wait); /* another node adopted it meanwhile */
    } else if (!job->notifier->table) {
        sip_incoming_reply_status(job->request, 503, "This node is stopping");
    } else {
        sip_subscription_confirm(s, job->reserved_cseq);
        sip_text_add_number(&headers, "Expires", job->lifetime_s);
        if (s->package->is_list)
            strbuf_add(&headers, SPAN("Require: eventlist\r\n"));
        sip_incoming_reply(job->request, &(struct sip_incoming_response){
                                             .status = job->status,
                                             .headers = strbuf_span(&headers),
                                             .to_tag = span_of(s->tag, sizeof(s->tag)),
                                             .is_for_dialog = true});
    }
    sip_subscription_release(s);
}

/* Reads the fields that every SUBSCRIBE of a dialog sets. Replies and returns false if the
 * request is refused. */
static bool subscribe_read(struct subscribe_job *job, struct sip_dialog *dialog)
{
    const struct sip_msg *m = job->request->message;
    const struct sip_msg_uri *contact = m->contact_count == 1 ? &m->contacts[0].uri : NULL;
    if (contact && (contact->scheme == SIP_MSG_SIP || contact->scheme == SIP_MSG_SIPS)) {
        dialog->target = contact->text;
    } else if (m->contact_count > 0 || !m->to.tag.ptr) {
        sip_incoming_reply_status(job->request, 400, "SUBSCRIBE needs one sip or sips Contact");
        return false;
    }
    if (!sip_dialog_read_rates(dialog, sip_msg_header(m, "Event"))) {
        sip_incoming_reply_status(job->request, 400, "Bad max-rate or min-rate");
        return false;
    }
    dialog->flags &=
        ~(uint32_t)(SIP_DIALOG_QUENCHED | SIP_DIALOG_ON_TRIAL | SIP_DIALOG_HANDOVER);
    if (span_is(sip_msg_header(m, "Suppress-If-Match"), "*"))
        dialog->flags |= SIP_DIALOG_QUENCHED;
    dialog->remote_cseq = m->cseq;
    dialog->flow = job->request->source;
    dialog->stamp = sip_grant_stamp(job->request, dialog->subscriber);
    return sip_incoming_grant(job->request, NULL, &job->lifetime_s);
}

static void subscribe_apply(struct subscribe_job *job, struct sip_subscription *s,
                            struct sip_dialog *dialog, bool is_takeover)
{
    const struct sip_msg *m = job->request->message;
    const bool is_current =
        sip_notify_set_condition(s, dialog, sip_msg_header(m, "Suppress-If-Match"));
    job->status = is_current && m->to.tag.ptr ? 204 : 200;
    job->subscription = s;
    job->wait.done = subscribe_stored;
    s->hold_count++;
    s->is_adopted = false;
    if (job->lifetime_s > 0)
        sip_subscription_store(s, dialog, job->lifetime_s * 1000ULL);
    else
        sip_subscription_end(s, dialog, "timeout");
    job->reserved_cseq = dialog->reserved_cseq;
    if (job->status == 204 && job->lifetime_s == 0)
        sip_subscription_remove(s);
    else if (job->status == 204)
        s->is_due = false;
    if (is_takeover) /* see sip_subscription_reserve() */
        record_table_catch_up(job->notifier->table, m->to.tag, &job->wait);
    else
        record_table_sync(job->notifier->table, &job->wait);
}

static void subscribe_create(struct subscribe_job *job)
{
    const struct sip_msg *m = job->request->message;
    char tag[SIP_RANDOM_TAG_SIZE];
    struct sip_dialog dialog = {.call_id = m->call_id,
                                .remote_tag = m->from.tag,
                                .local_uri = m->to.uri.text,
                                .remote_uri = m->from.uri.text,
                                .route = m->record_route,
                                .event_id = m->event_id,
                                .session_id = sip_render_session_of(m)};
    if (!sip_resource_select(job->notifier, job->request, &dialog) ||
        !subscribe_read(job, &dialog))
        return;
    struct sip_subscription *s =
        sip_subscription_new(job->notifier, sip_random_tag(job->notifier->context->random, tag),
                             &dialog, job->lifetime_s == 0);
    if (s->watcher.permission != WATCHER_NO_USER) {
        subscribe_apply(job, s, &dialog, false);
        return;
    }
    sip_subscription_remove(s);
    sip_incoming_reply_status(job->request, 403, "The subscriber is unknown or disabled");
}

/* Sets *ret_why and returns a status if the request does not fit the dialog, else 0. */
static unsigned subscribe_judge(const struct sip_incoming *request,
                                const struct sip_dialog *dialog, const char **ret_why)
{
    const struct sip_msg *m = request->message;
    const struct sip_package *package = sip_package_of(dialog->package);
    const bool is_same_sender = dialog->flags & SIP_DIALOG_FROM_TRUNK
                                    ? request->admitted == SIP_ADMIT_TRUNK
                                    : span_equal(request->sender, dialog->subscriber);
    *ret_why = NULL;
    if (!package || !span_equal(dialog->call_id, m->call_id) ||
        !span_equal(dialog->remote_tag, m->from.tag) || !is_same_sender)
        return 481;
    *ret_why = "A dialog has only one subscription";
    if (!span_is(m->event, package->event) || !span_equal(m->event_id, dialog->event_id))
        return 403;
    /* An equal CSeq is a retransmission that another node may have answered. */
    *ret_why = "CSeq is lower than the last one";
    return m->cseq < dialog->remote_cseq ? 500 : 0;
}

static void subscribe_refresh(struct record_table_wait *wait)
{
    struct subscribe_job *job = CONTAINER_OF(wait, struct subscribe_job, wait);
    struct record_table *table = job->notifier->table;
    struct record *record =
        table ? record_table_find(table, job->request->message->to.tag) : NULL;
    struct sip_dialog dialog;
    const char *why = NULL;
    unsigned status = table ? 481 : 503;
    if (record) {
        sip_dialog_unpack(record->value, &dialog);
        status = subscribe_judge(job->request, &dialog, &why);
    }
    if (status) {
        sip_incoming_reply_status(job->request, status, why);
        return;
    }
    const struct sip_hop former = dialog.flow;
    if (!subscribe_read(job, &dialog))
        return;
    struct sip_subscription *s = record->data;
    const bool is_takeover = !s;
    if (is_takeover) {
        s = record->data = sip_subscription_new(job->notifier, record->key, &dialog, true);
        s->record = record;
    } else if (memcmp(&former, &dialog.flow, sizeof(former)) != 0) {
        sip_notify_stop(s); /* a NOTIFY on the former flow may never be answered */
    }
    subscribe_apply(job, s, &dialog, is_takeover);
}

static void subscribe_handle(struct sip_incoming *request, void *state)
{
    struct subscribe_job *job = arena_zeroed(&request->arena, sizeof(*job));
    const struct span tag = request->message->to.tag;
    *job = (struct subscribe_job){
        .wait.done = subscribe_refresh, .notifier = state, .request = request};
    if (!tag.ptr) {
        subscribe_create(job);
        return;
    }
    const struct record *record = record_table_find(job->notifier->table, tag);
    if ((record && record->data) || tag.size != SIP_RANDOM_TAG_SIZE)
        subscribe_refresh(&job->wait);
    else
        record_table_catch_up(job->notifier->table, tag, &job->wait);
}

static void *subscribe_open(struct sip_context *context)
{
    struct sip_notifier *notifier = mem_zeroed(1, sizeof(*notifier));
    notifier->context = context;
    context->notifier = notifier;
    sip_package_open(notifier);
    sip_notify_open(notifier);
    sip_subscription_open_table(notifier);
    context->registrar->registered = sip_follow_registered;
    return notifier;
}

/* Notifies every busy lamp when the settings for lamps have changed. */
static void subscribe_check_lamps(struct sip_notifier *notifier)
{
    const struct cluster_settings *settings = notifier->context->settings;
    const uint32_t policy = 2 * settings->sip_blf_watchers + settings->sip_has_blf_pickup;
    const struct record *record = NULL;
    if (policy == notifier->lamp_policy)
        return;
    notifier->lamp_policy = policy;
    for (size_t at = 0; (record = record_table_next(notifier->table, &at));) {
        struct sip_subscription *s = record->data;
        if (s && s->package->is_lamp) {
            s->is_due = true;
            sip_notify_schedule(s);
        }
    }
}

static void subscribe_tick(void *state)
{
    struct sip_notifier *notifier = state;
    subscribe_check_lamps(notifier);
    sip_subscription_check_peers(notifier);
    metric_set(notifier->gauge, (double)record_table_count(notifier->table));
}

static void subscribe_close(void *state)
{
    sip_subscription_close_table(state);
    sip_notify_close(state);
    sip_package_close(state);
}

static void subscribe_release(void *state)
{
    struct sip_notifier *notifier = state;
    strbuf_done(&notifier->headers);
    strbuf_done(&notifier->body);
    strbuf_done(&notifier->content_type);
    free(notifier);
}

enum { SUBSCRIBE_ADMIT = SIP_ADMIT_USER | SIP_ADMIT_TRUNK };

static const struct sip_context_route subscribe_routes[] = {
    {SIP_MSG_SUBSCRIBE, "presence", RESOURCE_LISTS_TYPE, SUBSCRIBE_ADMIT, subscribe_handle},
    {SIP_MSG_SUBSCRIBE, "presence.winfo", "", SUBSCRIBE_ADMIT, subscribe_handle},
    {SIP_MSG_SUBSCRIBE, "dialog", RESOURCE_LISTS_TYPE, SUBSCRIBE_ADMIT, subscribe_handle},
    {.handle = NULL},
};

const struct sip_module sip_subscribe_module = {.routes = subscribe_routes,
                                                .is_central_only = true,
                                                .open = subscribe_open,
                                                .tick = subscribe_tick,
                                                .close = subscribe_close,
                                                .release = subscribe_release};
