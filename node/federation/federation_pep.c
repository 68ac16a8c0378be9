/* SPDX-License-Identifier: Apache-2.0 */
#include "node/federation/federation_pep.h"

#include "base/event/loop.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "node/im/core/im.h"
#include "node/im/presence/domain_item.h"
#include "node/im/presence/last_items.h"
#include "node/im/presence/pep_notify.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "node/xmpp/pep/pep_batch.h"
#include "node/xmpp/pep/xmpp_caps.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/caps.h"
#include "replication/read/read.h"

/* A resource that gets the last items once its capabilities are known. */
struct federation_pep_wait {
    struct federation_pep_wait *next;
    char *user, *address, *caps;
    uint64_t until_ms;
    bool is_subscribed; /* its user has subscribed meanwhile */
};

/* ---- Capabilities ----------------------------------------------------------------------- */

static bool pep_is_cached(const struct federation_context *c, const char *caps)
{
    CLEANUP(strbuf_done) struct strbuf interests = {0};
    return domain_item_get(c->im, SPAN(XMPP_NS_CAPS), span_text(caps), &interests);
}

static bool pep_wants(const struct federation_context *c,
                      const struct federation_pep_resource *r, const struct packet *event)
{
    CLEANUP(strbuf_done) struct strbuf interests = {0};

    return r->caps &&
           (!domain_item_get(c->im, SPAN(XMPP_NS_CAPS), span_text(r->caps), &interests) ||
            pep_notify_is_wanted(strbuf_span(&interests), event));
}

/* Sends the resource the last items, after asking for its capabilities if necessary. */
static void pep_send_initial(struct federation_pep *pep, struct span user,
                             const struct federation_pep_resource *r, const struct caps *caps)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct federation_context *c = pep->context;
    const struct span address = span_text(r->address);

    if (span_is_none(caps->hash) || pep->wait_count == FEDERATION_PEP_WAITING_MAX ||
        pep_is_cached(c, r->caps)) {
        last_items_send_remote(c->worker, user, address, false);
        return;
    }
    xmpp_iq_write(&(struct xmpp_iq){.worker = c->worker},
                  caps_request(&arena, caps, user, address));
    struct federation_pep_wait *wait = mem_zeroed(1, sizeof(*wait));
    *wait = (struct federation_pep_wait){.next = pep->waits,
                                         .user = mem_text(user.ptr, user.size),
                                         .address = mem_text(address.ptr, address.size),
                                         .caps = mem_text(r->caps, strlen(r->caps)),
                                         .until_ms =
                                             loop_now_ms(c->loop) + FEDERATION_PEP_ANSWER_MS};
    pep->waits = wait;
    pep->wait_count++;
}

static void pep_end_wait(struct federation_pep *pep, struct federation_pep_wait **at)
{
    struct federation_pep_wait *wait = *at;

    *at = wait->next;
    pep->wait_count--;
    free(wait->user);
    free(wait->address);
    free(wait->caps);
    free(wait);
}

void federation_pep_tick(struct federation_pep *pep)
{
    struct federation_context *c = pep->context;

    for (struct federation_pep_wait **at = &pep->waits; *at;) {
        if (loop_now_ms(c->loop) < (*at)->until_ms && !pep_is_cached(c, (*at)->caps)) {
            at = &(*at)->next;
            continue;
        }
        last_items_send_remote(c->worker, span_text((*at)->user), span_text((*at)->address),
                               (*at)->is_subscribed);
        pep_end_wait(pep, at);
    }
}

/* ---- Presence --------------------------------------------------------------------------- */

static void pep_key(struct span user, struct span contact, struct strbuf *out)
{
    strbuf_add(out, address_bare_of(user));
    strbuf_add_byte(out, '\0');
    strbuf_add(out, address_bare_of(contact));
}

void federation_pep_split_key(struct span key, struct span *ret_user, struct span *ret_contact)
{
    *ret_user = span_first(key, span_index(key, '\0'));
    *ret_contact = span_from(key, ret_user->size + 1);
}

bool federation_pep_follows(const struct federation_context *c, struct span user,
                            struct span contact)
{
    READ_OWNED Store__RosterRow *row = NULL;

    return read_roster_item(c->view, user, address_bare_of(contact), &row) == 1 && row->is_to;
}

/* Removes the resource with a full JID; all of them for a bare JID or SPAN_NONE. Returns
 * whether the contact has none left, and was freed. */
static bool pep_remove(struct federation_pep_contact *contact, struct span address)
{
    const bool is_all = span_is_none(address) || span_is_none(im_resource(address));
    size_t left = 0;

    for (size_t i = 0; i < contact->count; i++) {
        struct federation_pep_resource *r = &contact->resources[i];
        if (!is_all && !span_is(address, r->address)) {
            contact->resources[left++] = *r;
            continue;
        }
        free(r->address);
        free(r->caps);
    }
    contact->count = left;
    if (left > 0)
        return false;
    free(contact->resources);
    free(contact);
    return true;
}

/* Finds or adds a resource. NULL: the contact has too many. */
static struct federation_pep_resource *pep_resource_of(struct federation_pep_contact *contact,
                                                       struct span address)
{
    for (size_t i = 0; i < contact->count; i++)
        if (span_is(address, contact->resources[i].address))
            return &contact->resources[i];
    if (contact->count == FEDERATION_PEP_RESOURCES_MAX) {
        contact->is_incomplete = true;
        return NULL;
    }
    contact->resources =
        mem_resized(contact->resources, contact->count + 1, sizeof(*contact->resources));
    contact->resources[contact->count] =
        (struct federation_pep_resource){.address = mem_text(address.ptr, address.size)};
    return &contact->resources[contact->count++];
}

/* Presence without capabilities keeps the earlier ones (XEP-0115, 8.4). */
static void pep_available(struct federation_pep *pep, struct federation_pep_contact *contact,
                          struct span user, const Peering__Presence *presence)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf name = {0};
    struct federation_pep_resource *r = pep_resource_of(contact, span_text(presence->from));
    const struct xml_node *content =
        r && presence->body.len
            ? pep_batch_content(&arena, span_of(presence->body.data, presence->body.len))
            : NULL;
    struct caps caps;

    if (r)
        r->heard_ms = loop_now_ms(pep->context->loop);
    if (!content || !caps_find(content, &caps))
        return;
    xmpp_caps_name(&caps, &name);
    if (r->caps && span_is(strbuf_span(&name), r->caps))
        return;
    free(r->caps);
    r->caps = mem_text(name.data, name.size);
    pep_send_initial(pep, user, r, &caps);
}

static void pep_presence_to(struct federation_pep *pep, struct span user,
                            const Peering__Presence *presence)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    const struct span from = span_text(presence->from);

    pep_key(user, from, &key);
    struct federation_pep_contact *contact = hashmap_find(&pep->contacts, strbuf_span(&key));
    if (presence->kind != PEERING__PRESENCE__KIND__AVAILABLE) {
        if (contact && pep_remove(contact, from))
            (void)hashmap_remove(&pep->contacts, strbuf_span(&key));
        return;
    }
    if (span_is_none(im_resource(from)))
        return;
    if (!contact && hashmap_count(&pep->contacts) < FEDERATION_PEP_CONTACTS_MAX &&
        federation_pep_follows(pep->context, user, from)) {
        contact = mem_zeroed(1, sizeof(*contact));
        (void)hashmap_set(&pep->contacts, strbuf_span(&key), contact);
    }
    if (contact)
        pep_available(pep, contact, user, presence);
}

void federation_pep_presence(struct federation_pep *pep, const Peering__Presence *presence)
{
    for (size_t i = 0; i < presence->n_to && presence->kind != PEERING__PRESENCE__KIND__PROBE;
         i++)
        pep_presence_to(pep, address_bare_of(span_text(presence->to[i])), presence);
}

void federation_pep_granted(struct federation_pep *pep, struct span user, struct span to)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    pep_key(user, to, &key);
    const struct federation_pep_contact *contact =
        hashmap_find(&pep->contacts, strbuf_span(&key));
    if (!contact || contact->is_incomplete) {
        last_items_send_remote(pep->context->worker, user, to, true);
        return;
    }
    for (size_t i = 0; i < contact->count; i++) {
        const char *address = contact->resources[i].address;
        struct federation_pep_wait *wait = pep->waits;
        while (wait && !(span_is(user, wait->user) && strcmp(wait->address, address) == 0))
            wait = wait->next;
        if (wait)
            wait->is_subscribed = true;
        else
            last_items_send_remote(pep->context->worker, user, span_text(address), true);
    }
}

/* ---- Events ----------------------------------------------------------------------------- */

void federation_pep_address(const struct federation_pep *pep, const struct packet *event,
                            void (*send)(const struct packet *event, void *arg), void *arg)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    const bool is_bare = span_is_none(im_resource(event->to));

    pep_key(event->from, event->to, &key);
    const struct federation_pep_contact *contact =
        hashmap_find(&pep->contacts, strbuf_span(&key));
    if (!contact || contact->is_incomplete) {
        send(event, arg);
        return;
    }
    for (size_t i = 0; i < contact->count; i++) {
        const struct federation_pep_resource *r = &contact->resources[i];
        struct packet copy = *event;
        copy.to = span_text(r->address);
        if ((is_bare || span_equal(event->to, copy.to)) && pep_wants(pep->context, r, event))
            send(&copy, arg);
    }
}

void federation_pep_done(struct federation_pep *pep)
{
    void *contact = NULL;

    while (pep->waits)
        pep_end_wait(pep, &pep->waits);
    for (size_t at = 0; hashmap_next(&pep->contacts, &at, NULL, &contact);)
        (void)pep_remove(contact, SPAN_NONE);
    hashmap_done(&pep->contacts);
}
