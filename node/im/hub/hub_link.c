/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/hub/hub_link.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/hub/hub_contact.h"
#include "node/im/hub/im_hub_core.h"
#include "node/im/record/record_channel.h"
#include "node/im/record/record_table_core.h"

/* The call object for the small requests and events of this file. */
struct hub_link_note {
    struct hub_link_call call;
    struct presence_state *state;
    struct message *detached;
    struct record_peers_node node;
    uint32_t access;
    bool is_on, is_dnd, wants_states;
    struct span first, second; /* point into `text` */
    char text[];
};

/* Their addresses are the values in hub_link.observed and in the sets. */
static char hub_link_plain, hub_link_dnd;

static void hub_link_note_release(struct hub_link_call *call)
{
    struct hub_link_note *n = CONTAINER_OF(call, struct hub_link_note, call);
    presence_state_unref(n->state);
    free(n);
}

static struct hub_link_note *hub_link_note_new(struct span first, struct span second)
{
    struct hub_link_note *n = mem_zeroed(1, sizeof(*n) + first.size + second.size + 2);
    n->call.release = hub_link_note_release;
    if (first.size)
        memcpy(n->text, first.ptr, first.size);
    if (second.size)
        memcpy(n->text + first.size + 1, second.ptr, second.size);
    n->first = span_of(n->text, first.size);
    n->second = span_of(n->text + first.size + 1, second.size);
    return n;
}

/* ---- Calls ------------------------------------------------------------------------------ */

static void hub_link_discard(struct message *m)
{
    struct hub_link_call *call = CONTAINER_OF(m, struct hub_link_call, message);
    call->release(call);
}

static void hub_link_unref(struct hub_link *link)
{
    if (--link->call_count == 0 && !link->hub)
        free(link);
}

static void hub_link_run(struct message *m, void *owner)
{
    (void)owner;
    struct hub_link_call *call = CONTAINER_OF(m, struct hub_link_call, message);
    const bool is_answered = call->done != NULL;
    call->link->call_count++;
    call->run(call);
    if (!is_answered) {
        hub_link_unref(call->link);
        call->release(call);
    }
}

void hub_link_post(struct hub_link *link, struct hub_link_call *call)
{
    call->link = link;
    call->message = (struct message){.deliver = hub_link_run, .discard = hub_link_discard};
    loop_reply(link->worker->loop, &call->message);
}

static void hub_link_deliver(struct message *m, void *owner)
{
    (void)owner;
    im_hub_receive(CONTAINER_OF(m, struct hub_link_call, message));
}

static void hub_link_send(const struct hub_link *link, struct hub_link_call *call)
{
    if (!link->hub) {
        call->release(call);
        return;
    }
    call->message = (struct message){.deliver = hub_link_deliver, .discard = hub_link_discard};
    loop_reply(link->hub_loop, &call->message);
}

void hub_link_emit(const struct hub_link *link, struct hub_link_call *event)
{
    event->hub = link->hub;
    hub_link_send(link, event);
}

void hub_link_return(struct hub_link_call *call)
{
    struct hub_link *link = call->link;
    hub_link_send(link, call);
    hub_link_unref(link);
}

/* ---- Other nodes ------------------------------------------------------------------------ */

/* Whether w is the one worker that receives the notes for the hubs' tables. It also relays all
 * other input that is not specific to a user. */
static bool hub_link_is_relay(struct im_worker *w)
{
    return w == im_worker_of(w->im, SPAN(RECORD_CHANNEL_UNSHARDED));
}

static void hub_link_peer_done(struct hub_link_call *call, bool is_closed)
{
    (void)is_closed;
    im_hub_set_peer(call->hub, CONTAINER_OF(call, struct hub_link_note, call)->node);
}

static void hub_link_emit_peer(const struct hub_link *link, struct record_peers_node node)
{
    struct hub_link_note *n = hub_link_note_new(SPAN_NONE, SPAN_NONE);
    n->call.done = hub_link_peer_done;
    n->node = node;
    hub_link_emit(link, &n->call);
}

void hub_link_set_peer(struct im_worker *w, struct record_peers_node node)
{
    if (w->publications.table)
        record_table_set_peer(w->publications.table, node);
    for (const struct hub_link *link = SLIST_FIRST(&w->hubs); link && hub_link_is_relay(w);
         link = SLIST_NEXT(link, entry))
        hub_link_emit_peer(link, node);
}

static void hub_link_record_done(struct hub_link_call *call, bool is_closed)
{
    (void)is_closed;
    const struct hub_link_note *n = CONTAINER_OF(call, struct hub_link_note, call);
    Live__Record *m = live__record__unpack(NULL, n->first.size, (const uint8_t *)n->first.ptr);
    if (!m)
        return;
    im_hub_receive_record(call->hub, n->node.id, m);
    live__record__free_unpacked(m, NULL);
}

void hub_link_receive_record(struct im_worker *w, uint64_t from, const Live__Record *m)
{
    if (m->kind == RECORD_TABLE_PUBLICATIONS) {
        if (w->publications.table)
            record_table_receive(w->publications.table, from, m);
        return;
    }
    uint8_t *bytes = mem_resized(NULL, live__record__get_packed_size(m), 1);
    const struct span packed = span_of(bytes, live__record__pack(m, bytes));
    SLIST_EACH (link, &w->hubs, entry) {
        struct hub_link_note *n = hub_link_note_new(packed, SPAN_NONE);
        n->call.done = hub_link_record_done;
        n->node.id = from;
        hub_link_emit(link, &n->call);
    }
    free(bytes);
}

/* ---- Presence --------------------------------------------------------------------------- */

static void hub_link_state_done(struct hub_link_call *call, bool is_closed)
{
    (void)is_closed;
    const struct hub_link_note *n = CONTAINER_OF(call, struct hub_link_note, call);
    watcher_set_state(call->hub, n->first, n->state, n->access);
}

static void hub_link_emit_state(const struct hub_link *link, struct span user,
                                struct presence_state *state, uint32_t access)
{
    struct hub_link_note *n = hub_link_note_new(user, SPAN_NONE);
    n->call.done = hub_link_state_done;
    n->state = presence_state_ref(state);
    n->access = access;
    hub_link_emit(link, &n->call);
}

static void hub_link_watch_run(struct hub_link_call *call)
{
    const struct hub_link_note *n = CONTAINER_OF(call, struct hub_link_note, call);
    static const struct hub_contact_hooks hooks = {
        presentity_probe_remote, presentity_lease_remote, presentity_compose_remote,
        hub_link_emit_state};
    if (hub_contact_user_of(n->first).size) {
        hub_contact_watch(call->link, n->first, n->is_on, &hooks);
        return;
    }
    if (!n->is_on) {
        hashmap_remove(&call->link->watched, n->first);
        return;
    }
    hashmap_set(&call->link->watched, n->first, &hub_link_plain);
    presentity_changed(call->link->worker, n->first);
}

void hub_link_watch(struct hub_link *link, struct span user, bool is_watched)
{
    struct hub_link_note *n = hub_link_note_new(user, SPAN_NONE);
    n->call.run = hub_link_watch_run;
    n->is_on = is_watched;
    hub_link_post(link, &n->call);
}

static void hub_link_add_lamp_run(struct hub_link_call *call)
{
    hub_contact_add_lamp(call->link, CONTAINER_OF(call, struct hub_link_note, call)->first);
}

void hub_link_add_lamp(struct hub_link *link, struct span key)
{
    struct hub_link_note *n = hub_link_note_new(key, SPAN_NONE);
    n->call.run = hub_link_add_lamp_run;
    hub_link_post(link, &n->call);
}

static void hub_link_lamp_done(struct hub_link_call *call, bool is_closed)
{
    (void)is_closed;
    const struct im_hub_observer *observer = &call->hub->observer;
    if (observer->lamp_leased)
        observer->lamp_leased(observer->arg,
                              CONTAINER_OF(call, struct hub_link_note, call)->first,
                              loop_now_ms(call->hub->loop) + PRESENTITY_LEASE_MS);
}

void hub_link_lamp_leased(struct im_worker *w, struct span user)
{
    SLIST_EACH (link, &w->hubs, entry) {
        struct hub_link_note *n = hub_link_note_new(user, SPAN_NONE);
        n->call.done = hub_link_lamp_done;
        hub_link_emit(link, &n->call);
    }
}

static void hub_link_observe_run(struct hub_link_call *call)
{
    struct hub_link *link = call->link;
    link->is_observing = CONTAINER_OF(call, struct hub_link_note, call)->is_on;
    link->wants_states = CONTAINER_OF(call, struct hub_link_note, call)->wants_states;
    hashmap_done(&link->observed);
    link->observed = (struct hashmap){0};
    if (link->is_observing || link->wants_states)
        presentity_all_changed(link->worker);
}

void hub_link_observe(struct hub_link *link, bool is_observing, bool wants_states)
{
    struct hub_link_note *n = hub_link_note_new(SPAN_NONE, SPAN_NONE);
    n->call.run = hub_link_observe_run;
    n->is_on = is_observing;
    n->wants_states = wants_states;
    hub_link_post(link, &n->call);
}

bool hub_link_wants(const struct im_worker *w, struct span user)
{
    SLIST_EACH (link, &w->hubs, entry)
        if (link->is_observing || hashmap_find(&link->watched, user))
            return true;
    return false;
}

static void hub_link_observed_done(struct hub_link_call *call, bool is_closed)
{
    (void)is_closed;
    const struct hub_link_note *n = CONTAINER_OF(call, struct hub_link_note, call);
    const struct im_hub_observer *observer = &call->hub->observer;
    if (observer->user_changed)
        observer->user_changed(observer->arg, n->first, n->is_on, n->is_dnd);
}

static void hub_link_report(struct hub_link *link, struct span user,
                            const struct composition *c)
{
    char *mark = c->is_client_dnd ? &hub_link_dnd : &hub_link_plain;
    if (c->is_signed_in ? hashmap_set(&link->observed, user, mark) == mark
                        : !hashmap_remove(&link->observed, user))
        return;
    struct hub_link_note *n = hub_link_note_new(user, SPAN_NONE);
    n->call.done = hub_link_observed_done;
    n->is_on = c->is_signed_in;
    n->is_dnd = c->is_client_dnd;
    hub_link_emit(link, &n->call);
}

void hub_link_composed(struct im_worker *w, struct span user, const struct composition *c)
{
    SLIST_EACH (link, &w->hubs, entry) {
        if (link->is_observing)
            hub_link_report(link, user, c);
        if (hashmap_find(&link->watched, user))
            hub_link_emit_state(link, user, c->state, 0);
    }
}

static void hub_link_reauthorize_done(struct hub_link_call *call, bool is_closed)
{
    (void)is_closed;
    const struct hub_link_note *n = CONTAINER_OF(call, struct hub_link_note, call);
    if (n->second.size == 0)
        im_hub_add_grant_user(call->hub, n->first);
    watcher_reauthorize(call->hub, n->first, n->second);
}

void hub_link_reauthorize(struct im_worker *w, struct span user, struct span contact)
{
    SLIST_EACH (link, &w->hubs, entry) {
        /* An account change also affects the watchers that have this user as subscriber. */
        if (!hub_contact_reauthorize(link, user) && !hashmap_find(&link->watched, user) &&
            (contact.size || w != im_worker_of(w->im, user)))
            continue;
        struct hub_link_note *n = hub_link_note_new(user, contact);
        n->call.done = hub_link_reauthorize_done;
        hub_link_emit(link, &n->call);
    }
}

static void hub_link_reauthorize_all_done(struct hub_link_call *call, bool is_closed)
{
    if (!is_closed)
        watcher_reauthorize_all(call->hub);
}

void hub_link_reauthorize_all(struct im_worker *w)
{
    SLIST_EACH (link, &w->hubs, entry) {
        struct hub_link_note *n = hub_link_note_new(SPAN_NONE, SPAN_NONE);
        n->call.done = hub_link_reauthorize_all_done;
        hub_link_emit(link, &n->call);
    }
}

/* ---- Lifecycle -------------------------------------------------------------------------- */

static void hub_link_attach_run(struct hub_link_call *call)
{
    struct hub_link *link = call->link;
    struct im_worker *w = link->worker;
    SLIST_INSERT_HEAD(&w->hubs, link, entry);
    for (size_t i = 0; i < w->live_receive.peer_count && hub_link_is_relay(w); i++) {
        const struct live_receive_peer *peer = &w->live_receive.peers[i];
        if (peer->lost_ms == 0)
            hub_link_emit_peer(link, (struct record_peers_node){peer->node, peer->epoch, true});
    }
}

struct hub_link *hub_link_attach(struct im_hub *hub, struct loop *loop, struct im_worker *w)
{
    struct hub_link *link = mem_zeroed(1, sizeof(*link));
    struct hub_link_note *n = hub_link_note_new(SPAN_NONE, SPAN_NONE);
    *link = (struct hub_link){.worker = w, .hub = hub, .hub_loop = loop};
    n->call.run = hub_link_attach_run;
    hub_link_post(link, &n->call);
    return link;
}

static void hub_link_detach_run(struct hub_link_call *call)
{
    struct hub_link *link = call->link;
    SLIST_REMOVE(&link->worker->hubs, link, hub_link, entry);
    link->hub = NULL;
    hashmap_done(&link->watched);
    hub_contact_stop_all(link);
    hashmap_done(&link->observed);
    void *state = NULL;
    for (size_t at = 0; hashmap_next(&link->states, &at, NULL, &state);)
        presence_state_unref(state);
    hashmap_done(&link->states);
    hashmap_done(&link->changed);
    wheel_cancel(loop_wheel(link->worker->loop), &link->report);
    hashmap_done(&link->receivers);
    loop_reply(link->hub_loop, CONTAINER_OF(call, struct hub_link_note, call)->detached);
}

void hub_link_detach(struct hub_link *link, struct message *detached)
{
    struct hub_link_note *n = hub_link_note_new(SPAN_NONE, SPAN_NONE);
    n->call.run = hub_link_detach_run;
    n->detached = detached;
    hub_link_post(link, &n->call);
}
