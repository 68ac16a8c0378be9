/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/phone/gateway_link.h"

#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "cluster/services/telephony/phone/phone_state.h"
#include "node/im/hub/hub_publish.h"
#include "node/sip/core/sip_subscriber.h"
#include "node/sip/phone/phone_document.h"
#include "node/sip/phone/phone_publisher.h"
#include "proto/sip/body/pidf.h"
#include "proto/sip/sip_address.h"

enum {
    /* Lifetimes in seconds. They bound how long state outlives a failed gateway or node. */
    BACKEND_EXPIRES = 600,
    BACKEND_STATE_LIFETIME = BACKEND_EXPIRES + 60,
    MIRROR_EXPIRES = 300,
};

/* One user's back-end subscription. */
struct backend {
    struct gateway_link *link;
    struct sip_subscriber *subscriber; /* NULL: the gateway refused it */
    bool is_active, has_state;
    char address[];
};

struct gateway_link {
    struct sip_context *context;
    struct strbuf identity, name, host, next_hop, source;
    bool subscribes;
    struct hashmap backends;
    struct phone_publisher *mirror; /* NULL without mirror_dnd */
    struct xml_document_parser *parser;
    struct metric *active_count;
};

/* ---- Back-end subscriptions ------------------------------------------------------------- */

/* state NULL withdraws it. The source is the same on every node, so a takeover replaces it. */
static void backend_publish(struct backend *backend, struct presence_state *state)
{
    const struct publication_request request = {.user = span_text(backend->address),
                                                .origin = COMPOSITION_PHONE,
                                                .source = strbuf_span(&backend->link->source),
                                                .key = strbuf_span(&backend->link->name),
                                                .is_untagged = true,
                                                .state = state,
                                                .lifetime_s =
                                                    state ? BACKEND_STATE_LIFETIME : 0};
    if (state || backend->has_state)
        hub_publish(backend->link->context->hub, &request, NULL, NULL);
    backend->has_state = state != NULL;
}

static void backend_set_active(struct backend *backend, bool is_active)
{
    metric_add(backend->link->active_count, (int)is_active - (int)backend->is_active);
    backend->is_active = is_active;
}

static void backend_notified(struct backend *backend, const struct sipmsg *notify)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct pidf_document document;

    if (notify->body.size == 0) {
        backend_publish(backend, NULL);
    } else if (pidf_parse(backend->link->parser, notify->body, &arena, &document) < 0) {
        log_debug("phone: a gateway's NOTIFY is ignored", LOG_STR("user", backend->address),
                  LOG_STR("why", document.error));
    } else {
        struct presence_state *state = presence_state_new(&document.fields);
        backend_publish(backend, state);
        presence_state_unref(state);
    }
}

static void backend_changed(const struct sip_subscriber_news *news, void *arg)
{
    struct backend *backend = arg;

    backend_set_active(backend, news->state == SIP_SUBSCRIBER_ACTIVE);
    if (!backend->is_active)
        backend_publish(backend, NULL);
    else if (news->notify)
        backend_notified(backend, news->notify);
    if (news->state == SIP_SUBSCRIBER_REFUSED)
        sip_subscriber_close(STEAL(backend->subscriber));
}

static void backend_open(struct gateway_link *link, const struct gateway_link_user *user)
{
    CLEANUP(strbuf_done) struct strbuf uri = {0}, from = {0};
    const size_t size = strlen(user->address);
    struct backend *backend = mem_zeroed(1, sizeof(*backend) + size + 1);

    backend->link = link;
    memcpy(backend->address, user->address, size);
    phone_document_user_uri(&uri, user->id, link->host.data);
    sip_address_to_uri(&from, span_text(user->address));
    const struct sip_subscriber_config config = {
        .request = {.uri = strbuf_span(&uri),
                    .from = strbuf_span(&from),
                    .next_hop = strbuf_span(&link->next_hop)},
        .event = "presence",
        .accept = PIDF_TYPE ", " PIDF_CPIM_TYPE,
        .expires = BACKEND_EXPIRES,
        .changed = backend_changed,
        .arg = backend};
    backend->subscriber = sip_subscriber_open(link->context, &config);
    (void)hashmap_set(&link->backends, span_text(user->address), backend);
}

static void backend_free(struct backend *backend, bool withdraws)
{
    if (withdraws)
        backend_publish(backend, NULL);
    backend_set_active(backend, false);
    sip_subscriber_close(backend->subscriber);
    free(backend);
}

/* ---- The link --------------------------------------------------------------------------- */

void gateway_link_update(struct gateway_link *link, const struct gateway_link_user *user)
{
    const bool is_wanted =
        link->subscribes && user->id && user->is_responsible && user->is_signed_in;
    struct backend *backend = hashmap_find(&link->backends, span_text(user->address));

    if (backend && (!is_wanted || (user->retries && !backend->subscriber))) {
        (void)hashmap_remove(&link->backends, span_text(user->address));
        backend_free(STEAL(backend), user->is_responsible);
    }
    if (is_wanted && !backend)
        backend_open(link, user);
    if (!link->mirror || !user->id)
        return;
    if (!user->is_responsible)
        phone_publisher_forget(link->mirror, user->id);
    else if (user->is_dnd)
        phone_publisher_set(link->mirror, user->id, PHONE_STATE_CLIENT_DND);
    else if (user->was_dnd || phone_publisher_has(link->mirror, user->id))
        phone_publisher_finish(link->mirror, user->id, 0);
}

static void gateway_link_identify(struct strbuf *out,
                                  const Presenced__Admin__V1__PresenceGateway *gateway)
{
    strbuf_printf(out, "%s\n%s\n%u %s %d %d", gateway->name, gateway->address, gateway->port,
                  gateway->transport, gateway->subscribe, gateway->mirror_dnd);
}

bool gateway_link_matches(const struct gateway_link *link,
                          const Presenced__Admin__V1__PresenceGateway *gateway)
{
    CLEANUP(strbuf_done) struct strbuf identity = {0};
    gateway_link_identify(&identity, gateway);
    return span_equal(strbuf_span(&identity), strbuf_span(&link->identity));
}

struct gateway_link *gateway_link_new(struct sip_context *context,
                                      const Presenced__Admin__V1__PresenceGateway *gateway)
{
    struct gateway_link *link = mem_zeroed(1, sizeof(*link));

    link->context = context;
    link->subscribes = gateway->subscribe;
    link->parser = xml_document_parser_new();
    link->active_count =
        metric_gauge("phone_backend_subscriptions",
                     "Active subscriptions of this node to presence gateways.");
    gateway_link_identify(&link->identity, gateway);
    strbuf_add_text(&link->name, gateway->name);
    strbuf_add_text(&link->host, gateway->address);
    strbuf_printf(&link->source, "%s (subscription)", gateway->name);
    phone_document_next_hop(&link->next_hop, gateway->address, gateway->port,
                            gateway->transport);
    const struct phone_publisher_destination destination = {link->host.data,
                                                            link->next_hop.data};
    if (gateway->mirror_dnd)
        link->mirror = phone_publisher_new(
            context,
            &(struct phone_publisher_config){gateway->name, &destination, 1, MIRROR_EXPIRES});
    return link;
}

void gateway_link_free(struct gateway_link *link, bool is_removed)
{
    void *backend = NULL;

    for (size_t at = 0; hashmap_next(&link->backends, &at, NULL, &backend);)
        backend_free(backend, is_removed);
    hashmap_done(&link->backends);
    phone_publisher_free(link->mirror);
    xml_document_parser_free(link->parser);
    strbuf_done(&link->identity);
    strbuf_done(&link->name);
    strbuf_done(&link->host);
    strbuf_done(&link->next_hop);
    strbuf_done(&link->source);
    free(link);
}
