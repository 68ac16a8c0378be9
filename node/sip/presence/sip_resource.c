/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/presence/sip_resource.h"

#include "cluster/services/config/cluster_settings.h"
#include "node/sip/core/sip_home.h"
#include "node/sip/core/sip_target.h"
#include "node/sip/presence/sip_list.h"
#include "node/sip/presence/sip_presentity.h"
#include "proto/sip/body/dialog_info.h"
#include "proto/sip/body/pidf.h"
#include "proto/sip/body/watcherinfo.h"
#include "proto/sip/sip_text.h"

#define RESOURCE_LIST_SUFFIX "-list"

static bool resource_refuse(struct sip_incoming *request, unsigned status, const char *why)
{
    sip_incoming_reply_status(request, status, why);
    return false;
}

static bool resource_is_own_roster(struct sip_incoming *request)
{
    struct sip_msg_uri uri = request->message->uri;
    struct span owner;
    const size_t size = strlen(RESOURCE_LIST_SUFFIX);
    if (uri.user.size <= size ||
        !span_is(span_from(uri.user, uri.user.size - size), RESOURCE_LIST_SUFFIX))
        return false;
    uri.user.size -= size;
    return sip_target_find(request, &uri, &owner) == SIP_TARGET_USER &&
           span_equal(owner, request->sender);
}

/* Sets package and presentity. */
static bool resource_find(struct sip_incoming *request, struct sip_dialog *dialog)
{
    const struct sip_msg *m = request->message;
    const bool is_presence = span_is(m->event, "presence");
    const struct span own = request->is_sender_foreign ? SPAN_NONE : request->sender;
    const bool is_lamp = span_is(m->event, "dialog");
    const struct sip_msg_uri *uri = m->uri.user.size ? &m->uri : &m->to.uri;
    if (m->body.size > 0) {
        dialog->package = is_lamp ? SIP_DIALOG_LAMP_LIST : SIP_DIALOG_LIST;
        dialog->presentity = own;
        return true;
    }
    const struct sip_presentity found = sip_presentity_find(request, uri);
    dialog->presentity = found.address;
    dialog->members = found.line;
    if (!found.is_local && (is_presence || is_lamp) && resource_is_own_roster(request)) {
        dialog->package = is_lamp ? SIP_DIALOG_LAMP_ROSTER : SIP_DIALOG_ROSTER;
        dialog->presentity = own;
        return true;
    }
    /* Only a local user can watch a remote one from here. */
    const bool is_served =
        found.is_local || (found.address.size && own.size && (is_presence || is_lamp));
    if (!is_served && sip_home_redirect(request, uri))
        return false;
    if (!is_served)
        return resource_refuse(request, 404, "No such user");
    /* A lamp would show an idle line. Presence shows the user as offline. */
    if (is_lamp && found.home.peer && !found.home.is_reachable) {
        sip_incoming_reply(request,
                           &(struct sip_incoming_response){
                               .status = 480,
                               .warning = directory_home_text(&found.home, &request->arena),
                               .headers = SPAN("Retry-After: 30\r\n")});
        return false;
    }
    if (is_presence || is_lamp) {
        dialog->package = is_presence ? SIP_DIALOG_PRESENCE : SIP_DIALOG_LINE;
        return true;
    }
    dialog->package = SIP_DIALOG_WINFO;
    return span_equal(dialog->presentity, own) ||
           resource_refuse(request, 403, "Only the user may see the user's watchers");
}

/* Applications that are built on its library name that in User-Agent. */
static bool resource_is_linphone(const struct sip_msg *m)
{
    const struct span agent = sip_msg_header(m, "User-Agent");
    for (size_t i = 0; i < agent.size; i++)
        if (sip_text_is(span_first(span_from(agent, i), strlen("linphone")), "linphone"))
            return true;
    return false;
}

static bool resource_choose_format(struct sip_incoming *request, struct sip_dialog *dialog)
{
    const struct sip_msg *m = request->message;
    const bool is_list = sip_package_of(dialog->package)->is_list;
    const char *type = PIDF_TYPE;
    struct sip_incoming_response refusal = {
        .status = 406, .headers = SPAN("Accept: " PIDF_TYPE ", " PIDF_CPIM_TYPE "\r\n")};
    if (is_list && !sip_msg_has_item(m, "Supported", "eventlist") &&
        !sip_msg_has_item(m, "Require", "eventlist")) {
        sip_incoming_reply(request,
                           &(struct sip_incoming_response){
                               .status = 421, .headers = SPAN("Require: eventlist\r\n")});
        return false;
    }
    if (sip_package_of(dialog->package)->is_lamp) {
        type = DIALOG_INFO_TYPE;
        refusal.headers = SPAN("Accept: " DIALOG_INFO_TYPE "\r\n");
    } else if (dialog->package == SIP_DIALOG_WINFO) {
        type = WATCHERINFO_TYPE;
        refusal.headers = SPAN("Accept: " WATCHERINFO_TYPE "\r\n");
    } else if (!sip_msg_accepts(m, PIDF_TYPE) && sip_msg_accepts(m, PIDF_CPIM_TYPE)) {
        type = PIDF_CPIM_TYPE;
        dialog->flags |= SIP_DIALOG_CPIM | SIP_DIALOG_CISCO;
    }
    if (is_list && span_is(m->event, "presence") && resource_is_linphone(m))
        dialog->flags |= SIP_DIALOG_LINPHONE;
    if (request->is_gateway)
        dialog->flags |= SIP_DIALOG_CISCO;
    if (!sip_msg_header(m, "Accept").ptr || sip_msg_accepts(m, type) || is_list)
        return true;
    sip_incoming_reply(request, &refusal);
    return false;
}

bool sip_resource_select(const struct sip_notifier *notifier, struct sip_incoming *request,
                         struct sip_dialog *dialog)
{
    const struct cluster_settings *settings = notifier->context->settings;
    const bool is_trusted =
        request->is_gateway && (request->is_sender_foreign || request->sender.size == 0);
    int member_count = 0;
    if (!is_trusted && request->sender.size == 0)
        return resource_refuse(request, 403, "From is not the address of a user");
    dialog->subscriber = is_trusted ? SPAN_NONE : request->sender;
    dialog->flags = request->admitted == SIP_ADMIT_TRUNK ? SIP_DIALOG_FROM_TRUNK : 0;
    if (!resource_find(request, dialog) || !resource_choose_format(request, dialog))
        return false;
    if ((dialog->package == SIP_DIALOG_LIST || dialog->package == SIP_DIALOG_LAMP_LIST) &&
        (member_count = sip_list_read(request, &dialog->members)) < 0)
        return false;
    if (record_table_count(notifier->table) + hashmap_count(&notifier->ending) >=
        settings->sip_subscriptions_max)
        return resource_refuse(request, 503, "sip.subscriptions_max is reached");
    if (!is_trusted &&
        sip_subscription_load_of(notifier, dialog->subscriber) + (uint32_t)member_count >=
            settings->sip_subscriptions_per_user_max)
        return resource_refuse(request, 403, "sip.subscriptions_per_user_max is reached");
    return !record_table_is_congested(notifier->table) ||
           resource_refuse(request, 503, "Replication is behind");
}
