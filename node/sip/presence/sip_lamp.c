/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/presence/sip_lamp.h"

#include "base/util/cleanup.h"
#include "cluster/services/config/cluster_settings.h"
#include "node/im/core/user.h"
#include "node/im/presence/lamp_policy.h"
#include "node/sip/presence/sip_subscription.h"
#include "proto/presence/peer_state.h"
#include "replication/read/read.h"
#include "replication/replica.h"

bool sip_lamp_is_approved(const struct sip_context *context, struct span subscriber,
                          struct span presentity)
{
    const uint32_t policy = context->settings->sip_blf_watchers;
    return policy != CLUSTER_SETTINGS_BLF_CONTACTS && subscriber.size && presentity.size &&
           user_is_enabled(context->im, subscriber) &&
           user_is_enabled(context->im, presentity) &&
           lamp_policy_approves(replica_view(context->replica), policy, presentity, subscriber);
}

void sip_lamp_authorize(const struct sip_context *context, struct watcher *watcher)
{
    CLEANUP(strbuf_done) struct strbuf presentity = {0};
    if (!watcher->group ||
        watcher->is_approved ==
            sip_lamp_is_approved(context, watcher->subscriber, watcher_presentity(watcher)))
        return;
    strbuf_add(&presentity, watcher_presentity(watcher));
    watcher_stop(watcher);
    watcher->is_approved = !watcher->is_approved;
    watcher->is_resumed = true;
    watcher_start(context->hub, watcher, strbuf_span(&presentity));
}

struct dialog_info_view sip_lamp_view(const struct sip_context *context,
                                      const struct watcher *watcher, struct span line)
{
    const struct presence_state *state = watcher_state(watcher);
    const uint32_t access = watcher_access(watcher);
    const bool is_blocked =
        state->dialog_count > 0 && line.size > 0 && watcher->subscriber.size > 0 &&
        (access
             ? access & PEER_STATE_LINE_BLOCKED
             : lamp_policy_line_blocks(replica_view(context->replica),
                                       watcher_presentity(watcher), line, watcher->subscriber));
    return (struct dialog_info_view){.dialogs = state->dialogs,
                                     .count = is_blocked ? 0 : state->dialog_count,
                                     .line = line,
                                     .has_details = context->settings->sip_has_blf_pickup &&
                                                    (!access || (access & PEER_STATE_PICKUP))};
}

struct lamp_report {
    const struct sip_notifier *notifier;
    uint64_t until_ms;
};

static bool lamp_report_user(struct span user, const Store__RosterRow *row, void *arg)
{
    const struct lamp_report *r = arg;
    if (user.size && (!row || row->is_to))
        r->notifier->lamp_watches(r->notifier->lamp_arg, user, r->until_ms);
    return true;
}

void sip_lamp_report(const struct sip_notifier *notifier, const struct record *record)
{
    struct lamp_report report = {notifier, record->expires_ms};
    struct sip_dialog dialog;
    if (!notifier->lamp_watches)
        return;
    sip_dialog_unpack(record->value, &dialog);
    if (dialog.package == SIP_DIALOG_LINE)
        lamp_report_user(dialog.presentity, NULL, &report);
    if (dialog.package == SIP_DIALOG_LAMP_ROSTER)
        (void)read_roster_subscriptions(replica_view(notifier->context->replica),
                                        dialog.subscriber, lamp_report_user, &report);
    for (struct span rest = dialog.members;
         dialog.package == SIP_DIALOG_LAMP_LIST && rest.size;) {
        const struct span line = span_first(rest, span_index(rest, '\n'));
        const struct span target = span_from(line, span_index(line, ' ') + 1);
        lamp_report_user(span_first(target, span_index(target, ' ')), NULL, &report);
        rest = span_from(rest, line.size + 1);
    }
}
