/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/hub/hub_contact.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/presence.h"
#include "node/im/hub/hub_link.h"
#include "node/im/presence/temporary_presence.h"
#include "proto/presence/peer_state.h"

enum { HUB_CONTACT_UNANSWERED_MAX = 6 }; /* renewals, after which the state is dropped */

/* hub_link.contacts maps a user to a struct hashmap of these, by contact. */
struct hub_contact {
    struct hub_link *link;
    const struct hub_contact_hooks *hooks;
    struct wheel_timer report, renewal;
    struct presence_state *state; /* from the home, or NULL */
    uint64_t peer;                /* that has the lease, or 0 */
    uint32_t access;
    unsigned unanswered_count;   /* renewals */
    struct presence **resources; /* available ones, oldest first */
    size_t count;
    bool is_probed, has_lamp;
    char key[];
};

void hub_contact_add_key(struct strbuf *out, struct span contact, struct span user)
{
    strbuf_add(out, contact);
    strbuf_add_byte(out, ' ');
    strbuf_add(out, user);
}

struct span hub_contact_user_of(struct span key)
{
    const size_t at = span_index(key, ' ');
    return at < key.size ? span_from(key, at + 1) : SPAN_NONE;
}

static struct span hub_contact_address_of(struct span key)
{
    return span_first(key, span_index(key, ' '));
}

static struct hub_contact *hub_contact_find(const struct hub_link *link, struct span user,
                                            struct span contact)
{
    const struct hashmap *contacts = hashmap_find(&link->contacts, user);
    return contacts ? hashmap_find(contacts, contact) : NULL;
}

bool hub_contact_is_watched(const struct im_worker *w, struct span user, struct span contact)
{
    SLIST_EACH (link, &w->hubs, entry)
        if (hub_contact_find(link, user, contact))
            return true;
    return false;
}

/* ---- State ------------------------------------------------------------------------------ */

static void hub_contact_report(struct wheel_timer *t, void *arg)
{
    (void)t;
    const struct hub_contact *c = arg;
    struct presence_state *state =
        c->state ? presence_state_ref(c->state) : c->hooks->compose(c->resources, c->count);
    c->hooks->report(c->link, span_text(c->key), state, c->access);
    presence_state_unref(state);
}

/* With no delay, the resources of one frame are still reported together. */
static void hub_contact_report_in(struct hub_contact *c, uint64_t delay_ms)
{
    struct im_worker *w = c->link->worker;
    loop_timer_after(w->loop, &c->report, delay_ms);
}

static void hub_contact_drop_state(struct hub_contact *c)
{
    if (c->state)
        hub_contact_report_in(c, 0);
    presence_state_unref(STEAL(c->state));
}

static uint64_t hub_contact_peer(const struct hub_contact *c)
{
    const uint64_t peer =
        im_peer_of(c->link->worker->im, hub_contact_address_of(span_text(c->key)));
    return peer == ROUTING_FEDERATION ? 0 : peer;
}

static void hub_contact_renew(struct wheel_timer *t, void *arg)
{
    struct hub_contact *c = arg;
    struct im_worker *w = c->link->worker;
    const struct span key = span_text(c->key);
    const uint64_t peer = hub_contact_peer(c);
    if (++c->unanswered_count > HUB_CONTACT_UNANSWERED_MAX || peer != c->peer)
        hub_contact_drop_state(c);
    c->peer = peer;
    if (!peer)
        return;
    c->hooks->lease(w, hub_contact_user_of(key), hub_contact_address_of(key), c->has_lamp);
    loop_timer_after(w->loop, t,
                     c->unanswered_count > HUB_CONTACT_UNANSWERED_MAX
                         ? TEMPORARY_PRESENCE_REFRESH_MS
                         : TEMPORARY_PRESENCE_RETRY_MS);
}

static void hub_contact_take_answer(struct hub_contact *c, const struct presence *p)
{
    presence_state_unref(c->state);
    c->state = peer_state_read(p->body, &c->access);
    c->access |= PEER_STATE_ANSWERED;
    if (c->unanswered_count)
        loop_timer_after(c->link->worker->loop, &c->renewal, TEMPORARY_PRESENCE_REFRESH_MS);
    c->unanswered_count = 0;
    /* Without a state, the answer to the ordinary probe may follow. */
    if (c->state || !c->is_probed || !wheel_is_set(&c->report))
        hub_contact_report_in(c, 0);
}

static void hub_contact_take(struct hub_contact *c, struct presence *p)
{
    const bool is_available = p->kind == PRESENCE_AVAILABLE;
    /* RFC 6121, 4.3.2: unavailable presence or an error from the bare JID covers all. */
    const bool ends_all = !is_available && im_resource(p->from).size == 0;
    size_t kept = 0;
    for (size_t i = 0; i < c->count; i++) {
        if (ends_all || span_equal(c->resources[i]->from, p->from))
            presence_unref(c->resources[i]);
        else
            c->resources[kept++] = c->resources[i];
    }
    c->count = kept;
    if (is_available && kept < HUB_CONTACT_RESOURCES_MAX) {
        c->resources =
            (struct presence **)mem_resized((void *)c->resources, kept + 1, sizeof(void *));
        c->resources[c->count++] = presence_ref(p);
    }
    if (c->peer != hub_contact_peer(c)) /* the contact has moved */
        hub_contact_renew(&c->renewal, c);
    hub_contact_report_in(c, 0);
}

void hub_contact_received(struct im_worker *w, struct span user, struct presence *p)
{
    if (p->kind != PRESENCE_AVAILABLE && p->kind != PRESENCE_UNAVAILABLE &&
        p->kind != PRESENCE_ERROR)
        return;
    SLIST_EACH (link, &w->hubs, entry) {
        const struct hashmap *contacts = hashmap_find(&link->contacts, user);
        struct hub_contact *c =
            contacts ? hashmap_find(contacts, address_bare_of(p->from)) : NULL;
        if (c && p->temporary == PRESENCE_TEMPORARY_END)
            hub_contact_take_answer(c, p);
        else if (c && !p->temporary)
            hub_contact_take(c, p);
    }
}

/* ---- Probes ----------------------------------------------------------------------------- */

static void hub_contact_probe(struct hub_contact *c)
{
    const struct span key = span_text(c->key);
    c->is_probed =
        c->hooks->probe(c->link->worker, hub_contact_user_of(key), hub_contact_address_of(key));
}

bool hub_contact_reauthorize(struct hub_link *link, struct span user)
{
    const struct hashmap *contacts = hashmap_find(&link->contacts, user);
    void *value = NULL;
    for (size_t at = 0; contacts && hashmap_next(contacts, &at, NULL, &value);)
        if (!((struct hub_contact *)value)->is_probed)
            hub_contact_probe(value);
    return contacts != NULL;
}

static void hub_contact_each_at(struct im_worker *w, uint64_t peer,
                                void (*each)(struct hub_contact *c))
{
    void *contacts = NULL, *value = NULL;
    struct span contact;
    SLIST_EACH (link, &w->hubs, entry)
        for (size_t position = 0; hashmap_next(&link->contacts, &position, NULL, &contacts);)
            for (size_t at = 0; hashmap_next(contacts, &at, &contact, &value);)
                if (im_peer_of(w->im, contact) == peer)
                    each(value);
}

void hub_contact_probe_peer(struct im_worker *w, uint64_t peer)
{
    hub_contact_each_at(w, peer, hub_contact_probe);
}

static void hub_contact_renew_now(struct hub_contact *c)
{
    hub_contact_renew(&c->renewal, c);
}

void hub_contact_peer_changed(struct im_worker *w, uint64_t peer, bool is_lost)
{
    hub_contact_each_at(w, peer, is_lost ? hub_contact_drop_state : hub_contact_renew_now);
}

void hub_contact_add_lamp(struct hub_link *link, struct span key)
{
    struct hub_contact *c =
        hub_contact_find(link, hub_contact_user_of(key), hub_contact_address_of(key));
    if (!c || c->has_lamp)
        return;
    c->has_lamp = true;
    hub_contact_renew_now(c);
}

/* ---- Lifecycle -------------------------------------------------------------------------- */

static void hub_contact_free(struct hub_contact *c)
{
    if (!c)
        return;
    wheel_cancel(loop_wheel(c->link->worker->loop), &c->report);
    wheel_cancel(loop_wheel(c->link->worker->loop), &c->renewal);
    presence_state_unref(c->state);
    for (size_t i = 0; i < c->count; i++)
        presence_unref(c->resources[i]);
    free((void *)c->resources);
    free(c);
}

void hub_contact_watch(struct hub_link *link, struct span key, bool is_watched,
                       const struct hub_contact_hooks *hooks)
{
    const struct span user = hub_contact_user_of(key), contact = hub_contact_address_of(key);
    struct hashmap *contacts = hashmap_find(&link->contacts, user);
    if (!contacts) {
        contacts = mem_zeroed(1, sizeof(*contacts));
        (void)hashmap_set(&link->contacts, user, contacts);
    }
    hub_contact_free(hashmap_remove(contacts, contact));
    if (is_watched) {
        struct hub_contact *c = mem_zeroed(1, sizeof(*c) + key.size + 1);
        c->link = link;
        c->hooks = hooks;
        c->report = (struct wheel_timer){.expired = hub_contact_report, .arg = c};
        c->renewal = (struct wheel_timer){.expired = hub_contact_renew, .arg = c};
        memcpy(c->key, key.ptr, key.size);
        (void)hashmap_set(contacts, contact, c);
        hub_contact_renew_now(c);
        hub_contact_probe(c);
        hub_contact_report_in(c, c->is_probed || c->peer ? HUB_CONTACT_ANSWER_MS : 0);
    } else if (hashmap_count(contacts) == 0) {
        hashmap_done(contacts);
        free(hashmap_remove(&link->contacts, user));
    }
}

void hub_contact_stop_all(struct hub_link *link)
{
    void *contacts = NULL, *value = NULL;
    for (size_t position = 0; hashmap_next(&link->contacts, &position, NULL, &contacts);) {
        for (size_t at = 0; hashmap_next(contacts, &at, NULL, &value);)
            hub_contact_free(value);
        hashmap_done(contacts);
        free(contacts);
    }
    hashmap_done(&link->contacts);
}
