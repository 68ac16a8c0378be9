/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/status/sip_listing.h"

#include "base/util/cleanup.h"
#include "node/im/hub/hub_publish.h"
#include "node/im/presence/presentity.h"
#include "node/sip/presence/sip_lamp.h"
#include "node/sip/presence/sip_package.h"
#include "node/sip/registrar/sip_bindings.h"
#include "proto/presence/call_state.h"
#include "replication/read/read.h"
#include "replication/read/read_privacy.h"
#include "replication/replica.h"

/* Fills in the fields that every record has. */
static struct sip_admin_row *listing_add_record(struct sip_admin_query *query,
                                                struct sip_admin_row *row,
                                                const struct record *record,
                                                const struct sip_hop *flow, uint64_t now_ms)
{
    CLEANUP(strbuf_done) struct strbuf source = {0};
    sip_hop_format(&source, flow);
    row->source = strbuf_span(&source);
    row->transport = span_text(sip_hop_transport_name((enum sip_hop_transport)flow->transport));
    row->node_id = record->owner_node;
    row->expires_s =
        record->expires_ms > now_ms ? (uint32_t)((record->expires_ms - now_ms) / 1000) : 0;
    row->id = sip_package_hash(0, record->key);
    return sip_admin_add(query, row);
}

static void listing_add_bindings(const struct sip_context *context,
                                 struct sip_admin_query *query)
{
    const struct record *record = NULL;
    for (size_t at = 0; (record = record_table_next(context->registrar->table, &at));) {
        const struct sip_bindings_value value = sip_bindings_read(record);
        struct sip_admin_row row = {
            .user = value.user, .contact = value.contact, .user_agent = value.user_agent};
        if (!query->user.ptr || span_equal(query->user, value.user))
            listing_add_record(query, &row, record, &value.flow, loop_now_ms(context->loop));
    }
}

/* Whether the watcher sees the subscription as active. Read from the store, because only the
 * owning node has the subscription itself. */
static bool listing_is_active(const struct sip_context *context,
                              const struct sip_dialog *dialog)
{
    const struct statedb_view *view = replica_view(context->replica);
    READ_OWNED Store__RosterRow *row = NULL;
    if (dialog->subscriber.size == 0 || dialog->presentity.size == 0 ||
        span_equal(dialog->subscriber, dialog->presentity) ||
        (dialog->package == SIP_DIALOG_LINE &&
         sip_lamp_is_approved(context, dialog->subscriber, dialog->presentity)) ||
        read_privacy_blocks(view, dialog->presentity, READ_PRIVACY_PRESENCE_OUT,
                            dialog->subscriber) != 0)
        return true;
    if (watcher_is_remote(context->hub, dialog->presentity))
        return presentity_remote_permission(context->im, dialog->presentity, dialog->subscriber,
                                            false) != WATCHER_PENDING;
    if (read_roster_item(view, dialog->presentity, dialog->subscriber, &row) < 1)
        return false;
    return row->is_from;
}

static void listing_add_dialogs(const struct sip_context *context,
                                struct sip_admin_query *query)
{
    const struct record *record = NULL;
    for (size_t at = 0; (record = record_table_next(context->notifier->table, &at));) {
        struct sip_dialog dialog;
        sip_dialog_unpack(record->value, &dialog);
        const struct sip_package *package = sip_package_of(dialog.package);
        if (query->user.ptr && !span_equal(query->user, dialog.presentity) &&
            !span_equal(query->user, dialog.subscriber))
            continue;
        struct sip_admin_row row = {.user = dialog.presentity,
                                    .contact = dialog.target,
                                    .watcher = dialog.subscriber.size ? dialog.subscriber
                                                                      : dialog.remote_uri,
                                    .event = span_text(package ? package->name : "unknown")};
        struct sip_admin_row *copy =
            listing_add_record(query, &row, record, &dialog.flow,
                               loop_now_ms(context->loop) + SIP_DIALOG_GRACE_MS);
        if (copy)
            copy->state =
                listing_is_active(context, &dialog) ? SPAN("active") : SPAN("pending");
    }
}

static void listing_add_publication(void *arg, const struct publication_info *info)
{
    struct sip_admin_query *query = arg;
    const uint64_t user = sip_package_hash(0, info->user);
    query->ordinal = user == query->last_user ? query->ordinal + 1 : 0;
    query->last_user = user;
    /* A phone reports a call as closed and busy. */
    const bool is_call = info->origin == COMPOSITION_PHONE &&
                         !presence_state_is_open(info->state) &&
                         call_state_has_call(info->state);
    sip_admin_add(query, &(struct sip_admin_row){
                             .user = info->user,
                             .id = query->ordinal,
                             .source = info->source,
                             .state = span_text(is_call ? "on-the-phone"
                                                        : presence_state_name(info->state)),
                             .node_id = info->owner_node,
                             .expires_s = info->expires_s});
}

static void listing_done(void *arg)
{
    sip_admin_answer(arg, 0);
}

void sip_listing_run(struct sip_context *context, struct sip_admin_query *query)
{
    if (query->list == SIP_ADMIN_PUBLICATIONS) {
        hub_publish_list(context->hub, query->user, listing_add_publication, listing_done,
                         query);
        return;
    }
    if (query->list == SIP_ADMIN_REGISTRATIONS)
        listing_add_bindings(context, query);
    else
        listing_add_dialogs(context, query);
    listing_done(query);
}
