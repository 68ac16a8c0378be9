/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/im/sip_approval.h"

#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "node/im/core/im.h"
#include "node/im/hub/hub_send.h"
#include "node/sip/core/sip_subscriber.h"
#include "node/sip/registrar/sip_registrar.h"
#include "proto/sip/sip_address.h"
#include "proto/sip/sip_text.h"
#include "replication/read/read.h"

struct sip_approval {
    struct sip_approval *next, **list;
    struct sip_context *context;
    struct sip_subscriber *dialog;
    char *user, *subscriber;
};

static void sip_approval_end(struct sip_approval *a)
{
    CHAIN_REMOVE(a->list, a, next);
    sip_subscriber_close(a->dialog);
    free(a->user);
    free(a->subscriber);
    free(a);
}

/* Another client of the user may have answered meanwhile. */
static bool sip_approval_is_pending(const struct sip_approval *a)
{
    READ_OWNED Store__RosterRow *row = NULL;
    if (read_roster_item(im_view(a->context->im), span_text(a->user), span_text(a->subscriber),
                         &row) < 1)
        return false;
    return row->is_pending_in;
}

static bool sip_approval_is_denial(const struct sip_subscriber_news *news)
{
    if (news->state != SIP_SUBSCRIBER_REFUSED)
        return false;
    if (news->notify)
        return sip_text_is(
            sip_text_param(sip_msg_header(news->notify, "Subscription-State"), "reason"),
            "rejected");
    const uint32_t status = sip_text_seconds(span_text(news->why), 0);
    return status == 403 || status == 603;
}

static void sip_approval_changed(const struct sip_subscriber_news *news, void *arg)
{
    struct sip_approval *a = arg;
    const bool is_approved = news->state == SIP_SUBSCRIBER_ACTIVE;
    const bool is_pending = sip_approval_is_pending(a);
    if (is_pending && news->state == SIP_SUBSCRIBER_PENDING)
        return;
    if (is_pending && (is_approved || sip_approval_is_denial(news))) {
        const struct presence answer = {.kind = is_approved ? PRESENCE_SUBSCRIBED
                                                            : PRESENCE_UNSUBSCRIBED,
                                        .from = span_text(a->user),
                                        .to = span_text(a->subscriber)};
        hub_send_subscription(a->context->hub, &answer, NULL, NULL);
    }
    sip_approval_end(a);
}

void sip_approval_ask(struct sip_context *context, struct sip_approval **list,
                      struct span binding_id, struct span user, struct span subscriber)
{
    CLEANUP(strbuf_done) struct strbuf from = {0}, to = {0};
    size_t count = 0;
    for (const struct sip_approval *a = *list; a; a = a->next)
        if (span_is(subscriber, a->subscriber) || ++count == SIP_APPROVAL_MAX)
            return;
    sip_address_to_uri(&from, subscriber);
    sip_address_to_uri(&to, user);
    struct sip_subscriber_config config = {
        .request = {.from = strbuf_span(&from), .to = strbuf_span(&to)},
        .event = "presence",
        .accept = "application/pidf+xml",
        .changed = sip_approval_changed};
    if (!sip_registrar_address(context->registrar, binding_id, &config.request))
        return;
    struct sip_approval *a = mem_zeroed(1, sizeof(*a));
    *a = (struct sip_approval){.next = *list,
                               .list = list,
                               .context = context,
                               .user = mem_text(user.ptr, user.size),
                               .subscriber = mem_text(subscriber.ptr, subscriber.size)};
    *list = config.arg = a;
    a->dialog = sip_subscriber_open(context, &config);
}

void sip_approval_cancel(struct sip_approval **list)
{
    for (struct sip_approval *a = *list, *next = NULL; a; a = next) {
        next = a->next;
        sip_approval_end(a);
    }
}
