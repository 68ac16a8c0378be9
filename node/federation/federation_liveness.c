/* SPDX-License-Identifier: Apache-2.0 */
#include "node/federation/federation_liveness.h"

#include "base/event/loop.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "node/im/core/actor_msg.h"
#include "node/im/core/im.h"
#include "node/im/remote/remote_peer.h"
#include "proto/rpc/rpc_message.h"

enum { LIVENESS_FRAME_SIZE = 256 << 10 }; /* bytes; its last item may exceed it */

/* A contact to probe when its server is back. */
struct liveness_doubt {
    uint64_t since_ms;
    uint64_t probed_ms; /* 0: not yet */
};

struct liveness_scan {
    struct federation_liveness *liveness;
    uint64_t now_ms;
    struct strbuf frame; /* unavailable presence for all nodes, as concatenated packed frames */
};

static void liveness_flush(struct liveness_scan *scan)
{
    if (scan->frame.size)
        remote_peer_spread(scan->liveness->pep->context->worker, ROUTING_FEDERATION,
                           strbuf_span(&scan->frame), 0);
    strbuf_done(&scan->frame);
}

/* Withdraws the resources that were last heard before a time. They leave the contact when the
 * frame reaches this worker, like any other presence. */
static void liveness_withdraw(struct liveness_scan *scan, struct span key, uint64_t before_ms)
{
    const struct federation_pep_contact *contact =
        hashmap_find(&scan->liveness->pep->contacts, key);
    char *user = UNCONST(key.ptr); /* the key's first part ends with a NUL */

    for (size_t i = 0; contact && i < contact->count; i++) {
        Peering__Presence presence = PEERING__PRESENCE__INIT;
        Peering__Item item = PEERING__ITEM__INIT, *items = &item;
        Peering__Frame frame = PEERING__FRAME__INIT;
        if (contact->resources[i].heard_ms >= before_ms)
            continue;
        presence.kind = PEERING__PRESENCE__KIND__UNAVAILABLE;
        presence.from = contact->resources[i].address;
        presence.to = &user;
        presence.n_to = 1;
        item.body_case = PEERING__ITEM__BODY_PRESENCE;
        item.presence = &presence;
        frame.items = &items;
        frame.n_items = 1;
        rpc_message_pack(&frame.base, &scan->frame);
    }
    if (scan->frame.size > LIVENESS_FRAME_SIZE)
        liveness_flush(scan);
}

/* The contact's route, kept alive; NULL if there can be none. */
static struct federation_route *liveness_route(const struct liveness_scan *scan,
                                               struct span key)
{
    struct span user, contact;

    federation_pep_split_key(key, &user, &contact);
    struct federation_route *route = scan->liveness->route(
        scan->liveness->arg,
        (struct federation_pair){routing_domain(user), routing_domain(contact)});
    if (route && (!route->authentication ||
                  scan->now_ms - route->heard_ms >= FEDERATION_LIVENESS_PING_MS ||
                  scan->now_ms - route->used_ms >= FEDERATION_LIVENESS_PING_MS))
        federation_route_keep_alive(route);
    return route;
}

static void liveness_doubt(const struct liveness_scan *scan, struct span key)
{
    struct hashmap *doubts = &scan->liveness->doubts;

    if (hashmap_find(doubts, key) || hashmap_count(doubts) >= FEDERATION_PEP_CONTACTS_MAX)
        return;
    struct liveness_doubt *doubt = mem_zeroed(1, sizeof(*doubt));
    doubt->since_ms = scan->now_ms;
    (void)hashmap_set(doubts, key, doubt);
}

static void liveness_check_contact(struct liveness_scan *scan, struct span key,
                                   const struct federation_pep_contact *contact)
{
    const struct federation_route *route = liveness_route(scan, key);
    const bool is_dead = route && !route->authentication &&
                         scan->now_ms - route->heard_ms >= FEDERATION_LIVENESS_DEAD_MS;
    bool is_doubted = is_dead;

    if (!route || is_dead)
        liveness_withdraw(scan, key,
                          route ? scan->now_ms - FEDERATION_LIVENESS_DEAD_MS : UINT64_MAX);
    for (size_t i = 0; route && i < contact->count; i++)
        is_doubted = is_doubted || contact->resources[i].heard_ms <= route->broken_ms;
    if (is_doubted)
        liveness_doubt(scan, key);
}

static void liveness_probe(const struct federation_context *c, struct span key)
{
    struct span user, contact;

    federation_pep_split_key(key, &user, &contact);
    if (!federation_pep_follows(c, user, contact))
        return;
    struct actor_msg *probe = actor_msg_new(ACTOR_MSG_PROBE);
    actor_msg_add_user(probe, contact);
    probe->presence =
        presence_new(&(struct presence){.kind = PRESENCE_AVAILABLE, .from = user});
    actor_msg_send(c->worker, probe);
}

/* Returns whether the doubt remains. */
static bool liveness_check_doubt(struct liveness_scan *scan, struct span key,
                                 struct liveness_doubt *doubt)
{
    const struct federation_route *route = liveness_route(scan, key);

    if (!route || scan->now_ms - doubt->since_ms > FEDERATION_LIVENESS_RETRY_MS)
        return false;
    if (!route->authentication || doubt->probed_ms <= route->broken_ms)
        doubt->probed_ms = 0;
    if (route->authentication && !doubt->probed_ms) {
        doubt->probed_ms = scan->now_ms;
        liveness_probe(scan->liveness->pep->context, key);
    }
    /* The answer to a later ping shows that the server has read the probe. */
    if (!doubt->probed_ms || route->heard_ms <= doubt->probed_ms ||
        scan->now_ms - doubt->probed_ms < FEDERATION_LIVENESS_ANSWER_MS)
        return true;
    liveness_withdraw(scan, key, doubt->probed_ms);
    return false;
}

void federation_liveness_presence(struct federation_liveness *l,
                                  const Peering__Presence *presence)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    struct liveness_scan scan = {.liveness = l, .now_ms = loop_now_ms(l->pep->context->loop)};

    if (presence->kind != PEERING__PRESENCE__KIND__UNAVAILABLE || presence->n_to != 1)
        return;
    strbuf_printf(&key, "%.*s%c%s", SPAN_ARG(address_bare_of(span_text(presence->to[0]))), 0,
                  presence->from);
    liveness_withdraw(&scan, strbuf_span(&key), UINT64_MAX); /* a full JID matches no key */
    if (scan.frame.size) { /* it may overtake the contact's next login, so ask again */
        free(hashmap_remove(&l->doubts, strbuf_span(&key)));
        liveness_doubt(&scan, strbuf_span(&key));
    }
    liveness_flush(&scan);
}

void federation_liveness_tick(struct federation_liveness *l)
{
    struct liveness_scan scan = {.liveness = l, .now_ms = loop_now_ms(l->pep->context->loop)};
    struct span key;
    void *value = NULL;

    if (scan.now_ms - l->scanned_ms < FEDERATION_LIVENESS_SCAN_MS)
        return;
    l->scanned_ms = scan.now_ms;
    for (size_t at = 0; hashmap_next(&l->pep->contacts, &at, &key, &value);)
        liveness_check_contact(&scan, key, value);
    struct hashmap doubts = l->doubts;
    l->doubts = (struct hashmap){0};
    for (size_t at = 0; hashmap_next(&doubts, &at, &key, &value);)
        if (liveness_check_doubt(&scan, key, value))
            (void)hashmap_set(&l->doubts, key, value);
        else
            free(value);
    hashmap_done(&doubts);
    liveness_flush(&scan);
}

void federation_liveness_done(struct federation_liveness *l)
{
    void *doubt = NULL;

    for (size_t at = 0; hashmap_next(&l->doubts, &at, NULL, &doubt);)
        free(doubt);
    hashmap_done(&l->doubts);
    l->doubts = (struct hashmap){0};
}
