/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/presence/sip_follow.h"

#include "node/sip/presence/sip_notify.h"
#include "node/sip/registrar/sip_bindings.h"
#include "node/sip/transport/sip_connection.h"

enum follow_match { FOLLOW_NONE, FOLLOW_SAME_ADDRESS, FOLLOW_SAME_DEVICE };

static bool follow_is_same(const struct sip_hop *a, const struct sip_hop *b)
{
    return memcmp(a, b, sizeof(*a)) == 0;
}

static bool follow_is_secure(const struct sip_hop *hop)
{
    return hop->transport == SIP_HOP_TLS || hop->transport == SIP_HOP_WSS;
}

static bool follow_is_own(const struct sip_context *context, const struct record *binding)
{
    return record_table_is_owner(context->registrar->table, binding);
}

/* is_fresh: the binding has just been registered. */
static enum follow_match follow_match(const struct sip_subscription *s,
                                      const struct sip_dialog *dialog,
                                      const struct record *record, bool is_fresh)
{
    const struct sip_context *context = s->notifier->context;
    const struct sip_bindings_value binding = sip_bindings_read(record);
    const struct sip_hop *flow = &dialog->flow;
    const bool is_udp = flow->transport == SIP_HOP_UDP, has_failed = s->failure_count > 0;
    if ((dialog->flags & SIP_DIALOG_FROM_TRUNK) || binding.is_from_trunk ||
        (follow_is_secure(flow) && !follow_is_secure(&binding.flow)))
        return FOLLOW_NONE;
    if (follow_is_same(flow, &binding.flow)) {
        /* A NAT admits datagrams only from the node that the device sends to. */
        const bool is_better = follow_is_own(context, record)
                                   ? is_fresh && has_failed
                                   : is_udp && (has_failed || (is_fresh && s->is_adopted));
        return is_better ? FOLLOW_SAME_DEVICE : FOLLOW_NONE;
    }
    const bool is_lost =
        has_failed || (!is_udp && !sip_connection_find(context->transport, flow));
    if (follow_is_same(flow, &binding.former_flow) && (is_lost || binding.is_continued))
        return FOLLOW_SAME_DEVICE;
    return is_lost && memcmp(flow->address, binding.flow.address, sizeof(flow->address)) == 0
               ? FOLLOW_SAME_ADDRESS
               : FOLLOW_NONE;
}

static void follow_move(struct sip_subscription *s, struct sip_dialog *dialog,
                        const struct record *binding, enum follow_match match)
{
    dialog->flow = sip_bindings_read(binding).flow;
    dialog->flags &= ~(uint32_t)(SIP_DIALOG_ON_TRIAL | SIP_DIALOG_HANDOVER);
    if (match == FOLLOW_SAME_ADDRESS)
        dialog->flags |= SIP_DIALOG_ON_TRIAL;
    if (!follow_is_own(s->notifier->context, binding))
        dialog->flags |= SIP_DIALOG_HANDOVER;
    sip_notify_stop(s);
    (void)sip_notify_set_condition(s, dialog, SPAN_NONE);
    sip_subscription_reserve(s, dialog);
}

void sip_follow_registered(struct sip_context *context, const struct record *binding)
{
    for (struct sip_subscription *s =
             sip_subscription_first_of(context->notifier, sip_bindings_read(binding).user);
         s; s = LIST_NEXT(s, of_user)) {
        struct sip_dialog dialog;
        if (!s->record)
            continue;
        sip_subscription_read(s, &dialog);
        const enum follow_match match = follow_match(s, &dialog, binding, true);
        if (match != FOLLOW_NONE)
            follow_move(s, &dialog, binding, match);
    }
}

bool sip_follow_search(struct sip_subscription *s)
{
    const struct record *best = NULL;
    enum follow_match best_match = FOLLOW_NONE;
    struct sip_dialog dialog;
    sip_subscription_read(s, &dialog);
    if (!s->record || (dialog.flags & (SIP_DIALOG_ON_TRIAL | SIP_DIALOG_HANDOVER)))
        return false; /* the last move did not help */
    for (const struct sip_bindings_entry *e =
             sip_bindings_of(s->notifier->context->registrar, dialog.subscriber);
         e; e = e->next) {
        const enum follow_match match = follow_match(s, &dialog, e->record, false);
        if (match > best_match ||
            (best && match == best_match && e->record->version > best->version)) {
            best = e->record;
            best_match = match;
        }
    }
    if (best)
        follow_move(s, &dialog, best, best_match);
    return best != NULL;
}

bool sip_follow_is_registered(const struct sip_context *context,
                              const struct sip_dialog *dialog, bool is_own)
{
    for (const struct sip_bindings_entry *e =
             sip_bindings_of(context->registrar, dialog->subscriber);
         e; e = e->next) {
        const struct sip_bindings_value binding = sip_bindings_read(e->record);
        if (!binding.is_from_trunk && follow_is_same(&binding.flow, &dialog->flow) &&
            (!is_own || follow_is_own(context, e->record)))
            return true;
    }
    return false;
}
