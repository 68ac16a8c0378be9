/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/presence/sip_lamp.h"

#include "base/util/cleanup.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/telephony/phone/phone_line.h"
#include "cluster/services/telephony/phone/phone_users.h"
#include "node/im/core/user.h"
#include "node/sip/presence/sip_subscription.h"
#include "proto/auth/address.h"
#include "proto/sip/sip_address.h"
#include "replication/read/read.h"
#include "replication/read/read_privacy.h"
#include "replication/read/read_team.h"
#include "replication/replica.h"

enum sip_target_kind sip_lamp_find(struct sip_incoming *request, const struct sip_msg_uri *uri,
                                   struct span *ret_address, struct span *ret_line)
{
    struct span number = SPAN_NONE;
    const enum sip_target_kind kind =
        sip_target_find_line(request, uri, false, ret_address, &number);
    *ret_line = SPAN("");
    if (kind == SIP_TARGET_INVALID || (kind == SIP_TARGET_USER && number.size == 0) ||
        !sip_target_is_own_host(request, address_domain_of(*ret_address)) ||
        sip_address_unescape(uri->user, &request->arena, &number) < 0)
        return kind;
    const struct phone_users_number line = phone_users_of_number(
        request->context->users, request->is_gateway ? request->trunk.ptr : NULL, number,
        &request->arena);
    if (line.count == 0)
        return kind;
    *ret_address = span_text(line.addresses[0]);
    *ret_line = span_text(line.number);
    return SIP_TARGET_USER;
}

bool sip_lamp_is_approved(const struct sip_context *context, struct span subscriber,
                          struct span presentity)
{
    const uint32_t policy = context->settings->sip_blf_watchers;
    CLEANUP(hashmap_done) struct hashmap teams = {0};
    if (policy == CLUSTER_SETTINGS_BLF_CONTACTS || subscriber.size == 0 ||
        presentity.size == 0 || !user_is_enabled(context->im, subscriber) ||
        !user_is_enabled(context->im, presentity))
        return false;
    if (policy == CLUSTER_SETTINGS_BLF_EVERYONE)
        return true;
    READ_EACH (read_team_of, it, replica_view(context->replica), subscriber, NULL)
        (void)hashmap_set(&teams, it.team, &teams);
    READ_EACH (read_team_of, it, replica_view(context->replica), presentity, NULL)
        if (hashmap_find(&teams, it.team))
            return true;
    return false;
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

/* Whether the presentity, or a user who shares its line of this number, blocks the watcher. */
static bool lamp_is_blocked(const struct statedb_view *view, const struct watcher *watcher,
                            struct span number)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct span user = watcher_presentity(watcher);
    const struct phone_line_list lines = phone_line_by_user(view, user, &arena);
    for (size_t i = 0; i < lines.count; i++) {
        const Admin__Line *line = lines.at[i];
        for (size_t k = 0; span_is(number, line->number) && k < line->n_users; k++)
            if (read_privacy_blocks(view, span_text(line->users[k]), READ_PRIVACY_PRESENCE_OUT,
                                    watcher->subscriber) == 1)
                return true;
    }
    return read_privacy_blocks(view, user, READ_PRIVACY_PRESENCE_OUT, watcher->subscriber) == 1;
}

struct dialog_info_view sip_lamp_view(const struct sip_context *context,
                                      const struct watcher *watcher, struct span line)
{
    const struct presence_state *state = watcher_state(watcher);
    const bool is_blocked = state->dialog_count > 0 && line.size > 0 &&
                            watcher->subscriber.size > 0 &&
                            lamp_is_blocked(replica_view(context->replica), watcher, line);
    return (struct dialog_info_view){.dialogs = state->dialogs,
                                     .count = is_blocked ? 0 : state->dialog_count,
                                     .line = line,
                                     .has_details = context->settings->sip_has_blf_pickup};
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
