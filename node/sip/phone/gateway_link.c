/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/phone/gateway_link.h"

#include <strings.h>

#include "base/sys/metric.h"
#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "cluster/services/directory/directory_home.h"
#include "cluster/services/telephony/phone/phone_state.h"
#include "cluster/services/telephony/phone/phone_status.h"
#include "node/sip/core/sip_sources.h"
#include "node/sip/phone/gateway_backend.h"
#include "node/sip/phone/phone_document.h"
#include "node/sip/phone/phone_publisher.h"
#include "replication/commit_send.h"
#include "replication/replica.h"

enum { LINK_NUMBERS_MAX = 8 }; /* of one user; each takes one of the user's publications */

struct gateway_link {
    struct gateway_backend_shared shared;
    struct strbuf next_hop;
    struct hashmap backends;        /* by the user's address */
    struct phone_publisher *mirror; /* NULL without mirror_dnd */
    bool is_down;
};

static void link_add_number(const struct gateway_link *link, struct span number,
                            struct strbuf *targets)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct statedb_view *view = replica_view(link->shared.context->replica);

    if (phone_line_is_ambiguous(view, phone_line_by_number(view, number, &arena),
                                link->shared.gateway->name))
        return;
    strbuf_add(targets, number);
    strbuf_add_byte(targets, 0);
}

/* Appends the user parts to subscribe to, each followed by a NUL. */
static void link_add_targets(const struct gateway_link *link,
                             const struct gateway_link_user *user, struct strbuf *targets)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const Admin__PresenceGateway *gateway = link->shared.gateway;
    size_t count = 0;

    if (strcmp(gateway->subscribe_by, "number") != 0) {
        strbuf_add(targets, span_of(user->id, strlen(user->id) + 1));
        return;
    }
    for (size_t i = 0; i < user->lines.count && count < LINK_NUMBERS_MAX; i++) {
        const Admin__Line *line = user->lines.at[i];
        if (line->gateway[0] && strcasecmp(line->gateway, gateway->name) != 0)
            continue;
        link_add_number(link, span_text(line->number), targets);
        count++;
    }
    const struct span digits = directory_home_digits(span_text(user->telephone_number), &arena);
    if (count == 0 && digits.size > 0)
        link_add_number(link, digits, targets);
}

void gateway_link_update(struct gateway_link *link, const struct gateway_link_user *user)
{
    CLEANUP(strbuf_done) struct strbuf targets = {0};
    const struct span address = span_text(user->address);
    struct gateway_backend *backend = hashmap_find(&link->backends, address);

    if (link->shared.gateway->subscribe && user->id && user->is_responsible &&
        user->is_followed)
        link_add_targets(link, user, &targets);
    if (backend && !gateway_backend_has_targets(backend, strbuf_span(&targets))) {
        (void)hashmap_remove(&link->backends, address);
        gateway_backend_free(STEAL(backend), user->is_responsible);
    }
    if (backend && (user->retries || user->refreshes))
        gateway_backend_retry(backend, user->refreshes);
    if (!backend && targets.size > 0)
        (void)hashmap_set(
            &link->backends, address,
            gateway_backend_open(&link->shared, user->address, strbuf_span(&targets)));
    if (!link->mirror || !user->id)
        return;
    if (!user->is_responsible)
        phone_publisher_forget(link->mirror, user->id);
    else if (user->is_dnd)
        phone_publisher_set(link->mirror, user->id, PHONE_STATE_CLIENT_DND, NULL);
    else if (user->was_dnd || phone_publisher_has(link->mirror, user->id))
        phone_publisher_finish(link->mirror, user->id, 0);
}

/* Returns true if the store has this status; otherwise proposes it. */
static bool link_store_status(const struct gateway_backend_shared *shared,
                              enum phone_status_part part, bool is_up, const char *error)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    if (phone_status_stage(shared->context->replica, &batch, shared->gateway, part, is_up,
                           error))
        return true;
    commit_send(shared->context->replica, shared->context->loop, object_batch_command(&batch),
                NULL, NULL);
    return false;
}

bool gateway_link_tick(struct gateway_link *link)
{
    struct gateway_backend_shared *shared = &link->shared;
    struct replica *replica = shared->context->replica;
    const struct sip_sources_status probe =
        sip_sources_gateway_status(shared->context, span_text(shared->gateway->name));
    const bool has_returned = link->is_down && probe.is_up;
    struct replica_status status;

    link->is_down = probe.is_known && !probe.is_up;
    replica_status(replica, &status);
    if (status.is_leader && probe.is_known)
        (void)link_store_status(shared, PHONE_STATUS_PROBE, probe.is_up, probe.error);
    if (shared->has_news)
        shared->has_news = !link_store_status(shared, PHONE_STATUS_SUBSCRIBE, !shared->error[0],
                                              shared->error);
    return has_returned;
}

static void link_identify(struct strbuf *out, const Admin__PresenceGateway *g)
{
    strbuf_printf(out, "%s\n%s\n%s\n%u %s %d %d %s %s\n%s\n%s", g->uuid, g->name, g->address,
                  g->port, g->transport, g->subscribe, g->mirror_dnd, g->event, g->subscribe_by,
                  g->username, g->password);
}

bool gateway_link_adopt(struct gateway_link *link, const Admin__PresenceGateway *gateway)
{
    CLEANUP(strbuf_wipe) struct strbuf former = {0}, next = {0};

    link_identify(&former, link->shared.gateway);
    link_identify(&next, gateway);
    if (!span_equal(strbuf_span(&former), strbuf_span(&next)))
        return false;
    link->shared.gateway = gateway;
    link->shared.has_news = link->shared.has_result; /* a status belongs to one version */
    return true;
}

struct gateway_link *gateway_link_new(struct sip_context *context,
                                      const Admin__PresenceGateway *gateway)
{
    struct gateway_link *link = mem_zeroed(1, sizeof(*link));

    phone_document_next_hop(&link->next_hop, gateway->address, gateway->port,
                            gateway->transport);
    link->shared = (struct gateway_backend_shared){
        .context = context,
        .gateway = gateway,
        .next_hop = strbuf_span(&link->next_hop),
        .active_count =
            metric_gauge("phone_backend_subscriptions",
                         "Active subscriptions of this node to presence gateways.")};
    sip_sources_set_gateway(context, span_text(gateway->name), link->shared.next_hop);
    const struct phone_publisher_destination destination = {gateway->address,
                                                            link->next_hop.data};
    if (gateway->mirror_dnd)
        link->mirror = phone_publisher_new(
            context, &(struct phone_publisher_config){gateway->name, &destination, 1,
                                                      GATEWAY_LINK_DND_S});
    return link;
}

void gateway_link_free(struct gateway_link *link, bool is_removed)
{
    void *backend = NULL;

    for (size_t at = 0; hashmap_next(&link->backends, &at, NULL, &backend);)
        gateway_backend_free(backend, is_removed);
    hashmap_done(&link->backends);
    sip_sources_set_gateway(link->shared.context, span_text(link->shared.gateway->name),
                            SPAN_NONE);
    phone_publisher_free(link->mirror);
    strbuf_done(&link->next_hop);
    free(link);
}
