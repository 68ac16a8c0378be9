/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/presence/sip_subscription.h"

#include "base/sys/metric.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "node/im/hub/im_hub.h"
#include "node/sip/core/sip_admission.h"
#include "node/sip/core/sip_grant.h"
#include "node/sip/presence/sip_follow.h"
#include "node/sip/presence/sip_lamp.h"
#include "node/sip/presence/sip_notify.h"
#include "node/sip/presence/sip_package.h"

struct subscriber_load {
    LIST_HEAD(, sip_subscription) subscriptions;
    uint32_t total;
};

struct reservation {
    struct record_table_wait wait;
    struct sip_subscription *subscription;
    uint32_t reserved_cseq;
};

static struct span subscription_tag(const struct sip_subscription *s)
{
    return span_of(s->tag, sizeof(s->tag));
}

struct sip_subscription *sip_subscription_first_of(const struct sip_notifier *notifier,
                                                   struct span subscriber)
{
    const struct subscriber_load *user = hashmap_find(&notifier->loads, subscriber);
    return user ? LIST_FIRST(&user->subscriptions) : NULL;
}

uint32_t sip_subscription_load_of(const struct sip_notifier *notifier, struct span subscriber)
{
    const struct subscriber_load *user = hashmap_find(&notifier->loads, subscriber);
    return user ? user->total : 0;
}

void sip_subscription_set_load(struct sip_subscription *s, uint32_t load)
{
    struct hashmap *loads = &s->notifier->loads;
    if (s->watcher.subscriber.size == 0 || load == s->load)
        return;
    struct subscriber_load *user = hashmap_find(loads, s->watcher.subscriber);
    if (!user)
        hashmap_set(loads, s->watcher.subscriber, user = mem_zeroed(1, sizeof(*user)));
    if (s->load == 0) {
        LIST_INSERT_HEAD(&user->subscriptions, s, of_user);
    } else if (load == 0) {
        LIST_REMOVE(s, of_user);
    }
    user->total += load - s->load;
    s->load = load;
    if (user->total == 0)
        free(hashmap_remove(loads, s->watcher.subscriber));
}

static void subscription_watched(struct watcher *watcher, unsigned changes)
{
    struct sip_subscription *s = CONTAINER_OF(watcher, struct sip_subscription, watcher);
    if ((changes & WATCHER_CHANGED_ROSTER) && s->package->roster_changed)
        s->package->roster_changed(s);
    if (changes & WATCHER_CHANGED_PERMISSION)
        s->is_due = true;
    sip_notify_changed(s);
}

struct sip_subscription *sip_subscription_new(struct sip_notifier *notifier, struct span tag,
                                              const struct sip_dialog *dialog, bool is_resumed)
{
    struct sip_subscription *s = mem_zeroed(1, sizeof(*s) + dialog->subscriber.size + 1);
    s->notifier = notifier;
    s->package = sip_package_of(dialog->package);
    s->cseq = s->usable_cseq = dialog->reserved_cseq;
    s->is_due = true;
    memcpy(s->tag, tag.ptr, sizeof(s->tag));
    if (dialog->subscriber.size > 0)
        memcpy(s->subscriber, dialog->subscriber.ptr, dialog->subscriber.size);
    s->watcher = (struct watcher){.subscriber = span_of(s->subscriber, dialog->subscriber.size),
                                  .changed = subscription_watched,
                                  .is_resumed = is_resumed,
                                  .wants_roster = s->package->wants_roster};
    s->watcher.is_lamp = s->package->is_lamp && !s->package->is_list;
    s->watcher.is_approved =
        s->watcher.is_lamp &&
        sip_lamp_is_approved(notifier->context, dialog->subscriber, dialog->presentity);
    sip_subscription_set_load(s, 1);
    if (dialog->presentity.size > 0)
        watcher_start(notifier->context->hub, &s->watcher, dialog->presentity);
    if (s->package->start)
        s->package->start(s, dialog);
    metric_add(notifier->owned_gauge, 1);
    return s;
}

/* Drops the subscription on this node. Its record, if any, is unchanged. */
static void subscription_drop(struct sip_subscription *s)
{
    if (s->is_dropped)
        return;
    s->is_dropped = true;
    if (s->record)
        STEAL(s->record)->data = NULL;
    if (s->last && hashmap_find(&s->notifier->ending, subscription_tag(s)) == s)
        hashmap_remove(&s->notifier->ending, subscription_tag(s));
    sip_notify_stop(s);
    if (s->package->stop)
        s->package->stop(s);
    watcher_stop(&s->watcher);
    sip_subscription_set_load(s, 0);
    metric_add(s->notifier->owned_gauge, -1);
    s->hold_count++;
    sip_subscription_release(s);
}

void sip_subscription_release(struct sip_subscription *s)
{
    s->hold_count--;
    if (!s->is_dropped) {
        sip_notify_schedule(s);
    } else if (s->hold_count == 0) {
        if (s->last)
            strbuf_done(s->last);
        free(s->last);
        free(s);
    }
}

void sip_subscription_remove(struct sip_subscription *s)
{
    struct record_table *table = s->notifier->table;
    struct record *record = s->record;
    subscription_drop(s);
    if (record)
        record_table_remove(table, record);
}

void sip_subscription_read(const struct sip_subscription *s, struct sip_dialog *ret_dialog)
{
    sip_dialog_unpack(s->record ? s->record->value : strbuf_span(s->last), ret_dialog);
}

uint64_t sip_subscription_left_ms(const struct sip_subscription *s)
{
    const uint64_t end_ms = loop_now_ms(s->notifier->context->loop) + SIP_DIALOG_GRACE_MS;
    return s->record && s->record->expires_ms > end_ms ? s->record->expires_ms - end_ms : 0;
}

void sip_subscription_end(struct sip_subscription *s, const struct sip_dialog *dialog,
                          const char *reason)
{
    s->end_reason = reason;
    s->is_due = true;
    if (!s->last) {
        s->last = mem_zeroed(1, sizeof(*s->last));
        if (dialog)
            sip_dialog_pack(dialog, s->last);
        else
            strbuf_add(s->last, s->record->value);
        if (s->record) {
            s->record->data = NULL;
            record_table_remove(s->notifier->table, STEAL(s->record));
        }
        struct sip_subscription *former =
            hashmap_set(&s->notifier->ending, subscription_tag(s), s);
        if (former) /* a concurrent refresh on another node had revived the dialog */
            subscription_drop(former);
    }
    sip_notify_schedule(s);
}

/* ---- Reserving CSeq numbers ------------------------------------------------------------- */

void sip_subscription_store(struct sip_subscription *s, struct sip_dialog *dialog,
                            uint64_t lifetime_ms)
{
    struct strbuf *bytes = &s->notifier->body;
    if (dialog->reserved_cseq < s->cseq + SIP_DIALOG_CSEQ_BLOCK)
        dialog->reserved_cseq = s->cseq + SIP_DIALOG_CSEQ_BLOCK;
    strbuf_clear(bytes);
    sip_dialog_pack(dialog, bytes);
    s->record = record_table_put(s->notifier->table, subscription_tag(s), strbuf_span(bytes),
                                 lifetime_ms + SIP_DIALOG_GRACE_MS);
    s->record->data = s;
    sip_lamp_report(s->notifier, s->record);
}

void sip_subscription_confirm(struct sip_subscription *s, uint32_t reserved_cseq)
{
    if (s->usable_cseq < reserved_cseq)
        s->usable_cseq = reserved_cseq;
}

static void subscription_reserved(struct record_table_wait *wait)
{
    struct reservation *reservation = CONTAINER_OF(wait, struct reservation, wait);
    struct sip_subscription *s = reservation->subscription;
    sip_subscription_confirm(s, reservation->reserved_cseq);
    free(reservation);
    sip_subscription_release(s);
}

void sip_subscription_reserve(struct sip_subscription *s, struct sip_dialog *dialog)
{
    struct sip_dialog unchanged;
    struct reservation *reservation = mem_zeroed(1, sizeof(*reservation));
    if (!dialog)
        sip_subscription_read(s, dialog = &unchanged);
    sip_subscription_store(s, dialog, sip_subscription_left_ms(s));
    *reservation =
        (struct reservation){{.done = subscription_reserved}, s, dialog->reserved_cseq};
    s->hold_count++;
    /* If another node took over the dialog at the same time, this round trip shows one of the
     * two that it has lost, before it sends anything. */
    record_table_catch_up(s->notifier->table, subscription_tag(s), &reservation->wait);
}

/* ---- Grants ----------------------------------------------------------------------------- */

/* A trunk is trusted by itself, so it is asked to subscribe again (RFC 6665, 4.1.3). */
static void subscription_end_if_revoked(struct sip_subscription *s)
{
    struct sip_dialog dialog;
    sip_subscription_read(s, &dialog);
    if (sip_grant_has_ended(s->notifier->context, dialog.subscriber, dialog.stamp, SPAN_NONE))
        sip_subscription_end(s, NULL,
                             dialog.flags & SIP_DIALOG_FROM_TRUNK ? "deactivated" : "rejected");
}

void sip_subscription_check_users(struct sip_notifier *notifier, const struct hashmap *users)
{
    struct span user;
    for (size_t at = 0; hashmap_next(users, &at, &user, NULL);)
        for (struct sip_subscription *s = sip_subscription_first_of(notifier, user); s;
             s = LIST_NEXT(s, of_user))
            if (s->record)
                subscription_end_if_revoked(s);
}

void sip_subscription_check_peers(struct sip_notifier *notifier)
{
    const struct record *record = NULL;
    if (!sip_admission_poll_trust(notifier->context, &notifier->trust_version))
        return;
    for (size_t at = 0; (record = record_table_next(notifier->table, &at));) {
        struct sip_dialog dialog;
        if (!record->data)
            continue;
        sip_subscription_read(record->data, &dialog);
        if ((dialog.flags & SIP_DIALOG_FROM_TRUNK) &&
            !sip_admission_still_trusts(notifier->context, &dialog.flow))
            sip_subscription_end(record->data, NULL, "deactivated");
    }
}

/* ---- The table -------------------------------------------------------------------------- */

static void subscription_moved(void *arg, struct record *record)
{
    (void)arg;
    if (record->data)
        subscription_drop(record->data);
}

static void subscription_removed(void *arg, struct record *record, bool is_expired)
{
    (void)is_expired;
    subscription_moved(arg, record);
}

/* Becomes the owner of a record. NULL if it is not one that this version can serve. */
static struct sip_subscription *subscription_take(struct sip_notifier *notifier,
                                                  struct record *record,
                                                  struct sip_dialog *dialog)
{
    if (record->data || record->key.size != SIP_RANDOM_TAG_SIZE ||
        !sip_package_of(dialog->package))
        return NULL;
    struct sip_subscription *s = sip_subscription_new(notifier, record->key, dialog, true);
    s->record = record;
    s->is_adopted = true;
    dialog->flags &= ~(uint32_t)SIP_DIALOG_HANDOVER;
    sip_subscription_reserve(s, dialog);
    subscription_end_if_revoked(s); /* the former owner may have failed first */
    return s;
}

static void subscription_changed(void *arg, struct record *record)
{
    struct sip_notifier *notifier = arg;
    struct sip_dialog dialog;
    subscription_moved(notifier, record);
    sip_lamp_report(notifier, record);
    sip_dialog_unpack(record->value, &dialog);
    if ((dialog.flags & SIP_DIALOG_HANDOVER) && notifier->table &&
        sip_follow_is_registered(notifier->context, &dialog, true))
        (void)subscription_take(notifier, record, &dialog);
}

static void subscription_adopted(void *arg, struct record *record)
{
    struct sip_notifier *notifier = arg;
    struct sip_dialog dialog;
    sip_dialog_unpack(record->value, &dialog);
    struct sip_subscription *s = subscription_take(notifier, record, &dialog);
    if (!s)
        return;
    metric_add(notifier->adopted, 1);
    (void)sip_follow_search(s);
}

void sip_subscription_open_table(struct sip_notifier *notifier)
{
    const struct record_table_config config = {.kind = RECORD_TABLE_SIP_SUBSCRIPTIONS,
                                               .changed = subscription_changed,
                                               .removed = subscription_removed,
                                               .adopted = subscription_adopted,
                                               .arg = notifier};
    notifier->table = im_hub_open_table(notifier->context->hub, &config);
    notifier->gauge = metric_gauge("sip_subscriptions",
                                   "SIP subscriptions in the cluster, as this node sees it.");
    notifier->owned_gauge =
        metric_gauge("sip_subscriptions_owned", "SIP subscriptions that this node notifies.");
    notifier->adopted = metric_counter("sip_subscriptions_adopted_total",
                                       "SIP subscriptions taken over from a failed node.");
    notifier->dropped = metric_counter("sip_subscriptions_dropped_total",
                                       "SIP subscriptions ended because a NOTIFY failed.");
}

void sip_subscription_close_table(struct sip_notifier *notifier)
{
    struct record *record = NULL;
    struct hashmap ending = notifier->ending;
    void *each = NULL;
    notifier->ending = (struct hashmap){0};
    for (size_t at = 0; (record = record_table_next(notifier->table, &at));)
        subscription_moved(notifier, record);
    for (size_t at = 0; hashmap_next(&ending, &at, NULL, &each);)
        subscription_drop(each);
    hashmap_done(&ending);
    hashmap_done(&notifier->loads);
    notifier->table = NULL;
}
