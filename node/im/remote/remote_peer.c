/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/remote/remote_peer.h"

#include "base/event/loop.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/presence.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/hub/hub_contact.h"
#include "node/im/message/delivery.h"
#include "node/im/presence/availability.h"
#include "node/im/presence/pep_notify.h"
#include "node/im/presence/presentity.h"
#include "node/im/presence/temporary_presence.h"
#include "node/im/remote/remote_domain.h"
#include "replication/read/read_peer.h"

/* An available remote resource that a local user was shown. */
struct remote_shown {
    uint64_t stamp_us, shown_ms;
    uint64_t snapshot; /* 0: directed presence, which no snapshot repeats */
    bool is_leaving;   /* its withdrawal waits; newer presence cancels it */
};

/* Work that waits for the scheduler. */
struct remote_list {
    struct strbuf texts; /* NUL-terminated */
    size_t offset;
};

enum { REMOTE_COST_PROBE = 25 }; /* microseconds, with its routing and its answer */

struct remote_peer {
    struct im_worker *worker;
    struct scheduler_task task;
    struct remote_list leaving; /* keys of `shown` */
    struct remote_list probing; /* users whose contacts are to be probed */
    uint64_t id;
    struct hashmap shown; /* key: user, NUL, remote full JID; value: struct remote_shown */
    uint64_t heard_ms;
    uint64_t frame_ms, other_ms; /* the last frame, and the last of another sender; 0: none */
    uint64_t snapshot, swept;    /* the peer's current one, and its last complete one */
    uint64_t own_snapshot;
    bool is_silent, wants_snapshot;
};

struct remote_peer_frame {
    struct message message;
    struct im_worker *worker;
    uint64_t peer, after_index;
    size_t size;
    uint8_t bytes[];
};

static void remote_peer_catch_up(struct scheduler_task *task);

static struct remote_peer *remote_peer_of(struct im_worker *w, uint64_t id)
{
    const struct span key = span_of(&id, sizeof(id));
    struct remote_peer *peer = hashmap_find(&w->peers, key);

    if (!peer) {
        peer = mem_zeroed(1, sizeof(*peer));
        peer->worker = w;
        peer->task.run = remote_peer_catch_up;
        peer->id = id;
        peer->heard_ms = im_worker_now_ms(w);
        (void)hashmap_set(&w->peers, key, peer);
    }
    return peer;
}

struct packet *remote_peer_packet_of(const Peering__Stanza *stanza, uint64_t index)
{
    Store__MessageRow row = STORE__MESSAGE_ROW__INIT;

    row.from = stanza->from;
    row.to = stanza->to;
    row.kind = stanza->kind;
    row.body = stanza->body;
    row.id = stanza->id;
    row.lang = stanza->lang;
    row.origin_id = stanza->origin_id;
    row.is_private = stanza->is_private;
    row.room = stanza->occupant;
    row.class_ = index && stanza->is_archived ? STORE__MESSAGE_CLASS__KEEP : row.class_;
    return packet_of_row(&row, index);
}

/* ---- Presence --------------------------------------------------------------------------- */

/* Records the presence that the user's sessions or watchers are shown. Returns false for a
 * duplicate. */
static bool remote_peer_note(struct remote_peer *peer, struct user *u, const struct presence *p,
                             bool is_watched)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    strbuf_add(&key, address_bare_of(p->to));
    strbuf_add_byte(&key, '\0');
    strbuf_add(&key, p->from);
    if ((!is_watched && (!u || !u->sessions)) || p->kind == PRESENCE_UNAVAILABLE) {
        free(hashmap_remove(&peer->shown, strbuf_span(&key)));
        return true;
    }
    struct remote_shown *shown = hashmap_find(&peer->shown, strbuf_span(&key));
    /* A later session has not seen it, if its probe was lost. */
    const bool is_known = shown && p->stamp_us && shown->stamp_us == p->stamp_us &&
                          (!u || shown->shown_ms >= u->probed_ms);
    if (!shown && hashmap_count(&peer->shown) >= REMOTE_PEER_SHOWN_MAX)
        return true;
    if (!shown) {
        shown = mem_zeroed(1, sizeof(*shown));
        (void)hashmap_set(&peer->shown, strbuf_span(&key), shown);
    }
    /* Only one session or hub gets the answer to its probe, so the others still lack it. */
    const bool is_answer = !span_is_none(im_resource(p->to));
    const bool has_others = (u ? u->session_count : 0) + is_watched > 1;
    shown->stamp_us = is_answer && has_others && !is_known ? 0 : p->stamp_us;
    shown->is_leaving = false;
    shown->shown_ms = u ? im_worker_now_ms(u->worker) : 0;
    shown->snapshot =
        is_watched || user_contact(u, address_bare_of(p->from)).is_to ? peer->snapshot : 0;
    return !is_known || is_answer;
}

bool remote_peer_is_api_probe(const Peering__Presence *presence)
{
    return presence->kind == PEERING__PRESENCE__KIND__PROBE &&
           presence_temporary_of(presence->reason) == PRESENCE_TEMPORARY &&
           !strchr(presence->from, '@') &&
           span_is(im_resource(span_text(presence->from)), PRESENTITY_RESOURCE);
}

static struct span remote_peer_sender(uint64_t peer, const Peering__Presence *presence,
                                      struct strbuf *buffer)
{
    const struct span from = span_text(presence->from);
    char key[IM_PEER_KEY_SIZE];

    if (!remote_peer_is_api_probe(presence))
        return from;
    strbuf_add(buffer, address_bare_of(from));
    strbuf_printf(buffer, "@%s/" PRESENTITY_RESOURCE, im_peer_key(peer, key).ptr);
    return strbuf_span(buffer);
}

struct span remote_peer_outside_address(struct span address, struct strbuf *buffer)
{
    if (!span_has_prefix(routing_domain(address), SPAN(IM_PEER_KEY_PREFIX)))
        return address;
    strbuf_add(buffer, span_first(address, span_index(address, '@')));
    strbuf_add_text(buffer, "/" PRESENTITY_RESOURCE);
    return strbuf_span(buffer);
}

static void remote_peer_presence(struct im_worker *w, struct remote_peer *peer,
                                 const Peering__Presence *from, struct span to)
{
    static const enum presence_kind kinds[] = {
        [PEERING__PRESENCE__KIND__AVAILABLE] = PRESENCE_AVAILABLE,
        [PEERING__PRESENCE__KIND__UNAVAILABLE] = PRESENCE_UNAVAILABLE,
        [PEERING__PRESENCE__KIND__ERROR] = PRESENCE_ERROR,
        [PEERING__PRESENCE__KIND__PROBE] = PRESENCE_PROBE};
    const enum presence_temporary temporary = peer->id == ROUTING_FEDERATION
                                                  ? PRESENCE_ORDINARY
                                                  : presence_temporary_of(from->reason);
    const struct span user = address_bare_of(to);
    struct user *u = user_find(w, user);

    if (from->kind == PEERING__PRESENCE__KIND__PROBE && !temporary) {
        if (u) /* only the node with the link sends its answers */
            availability_probed(w, user, span_text(from->from), 0);
        return;
    }
    CLEANUP(strbuf_done) struct strbuf sender = {0};
    const struct presence fields = {
        .kind = kinds[from->kind],
        .temporary = temporary,
        .priority = from->priority,
        .from = remote_peer_sender(peer->id, from, &sender),
        .to = to,
        .id = packet_optional(from->id),
        .lang = packet_optional(from->lang),
        .body = span_of(from->body.len ? (const char *)from->body.data : "", from->body.len),
        .reason = from->reason[0] ? packet_reason(from->reason) : NULL,
        .stamp_us = from->stamp_us};
    if (temporary) {
        struct presence *p = presence_new(&fields);
        presentity_take_temporary(w, p);
        presence_unref(p);
        return;
    }
    const bool is_tracked = fields.kind != PRESENCE_ERROR && peer->id != ROUTING_FEDERATION;
    const bool is_watched = hub_contact_is_watched(w, user, address_bare_of(fields.from));
    if ((is_tracked && !remote_peer_note(peer, u, &fields, is_watched)) || (!u && !is_watched))
        return;
    struct presence *p = presence_new(&fields);
    availability_received(w, user, p, true);
    presence_unref(p);
}

enum remote_withdrawal {
    REMOTE_WITHDRAW_ALL,
    REMOTE_WITHDRAW_UNREPEATED,   /* what the current snapshot has not repeated */
    REMOTE_WITHDRAW_UNSUBSCRIBED, /* a removed or renamed user sends no unavailable presence */
};

static bool remote_peer_is_withdrawn(struct im_worker *w, const struct remote_peer *peer,
                                     struct span key, const struct remote_shown *shown,
                                     enum remote_withdrawal which)
{
    if (which == REMOTE_WITHDRAW_ALL || shown->snapshot == 0)
        return which == REMOTE_WITHDRAW_ALL;
    if (which == REMOTE_WITHDRAW_UNREPEATED)
        return shown->snapshot != peer->snapshot;
    const struct span user = span_first(key, span_index(key, '\0'));
    struct user *u = user_find(w, user);
    return u && u->sessions &&
           !user_contact(u, address_bare_of(span_from(key, user.size + 1))).is_to;
}

/* Returns the next NUL-terminated text of a list, and advances. */
static struct span remote_list_next(struct remote_list *list)
{
    const struct span text = span_text(list->texts.data + list->offset);
    list->offset += text.size + 1;
    return text;
}

static void remote_list_done(struct remote_list *list)
{
    strbuf_done(&list->texts);
    list->offset = 0;
}

static void remote_peer_withdraw_next(struct remote_peer *peer)
{
    const struct span user = remote_list_next(&peer->leaving);
    const struct span from = remote_list_next(&peer->leaving);
    const struct span key = span_of(user.ptr, user.size + 1 + from.size);
    const struct remote_shown *shown = hashmap_find(&peer->shown, key);

    if (!shown || !shown->is_leaving)
        return;
    free(hashmap_remove(&peer->shown, key));
    struct presence *p = presence_new(
        &(struct presence){.kind = PRESENCE_UNAVAILABLE, .from = from, .to = user});
    availability_received(peer->worker, p->to, p, true);
    presence_unref(p);
}

struct remote_peer_probes {
    struct user *user;
    uint64_t peer;
};

static void remote_peer_probe(struct span contact, struct user_contact c, void *arg)
{
    const struct remote_peer_probes *probes = arg;
    if (c.is_to && im_peer_of(probes->user->worker->im, contact) == probes->peer)
        actor_msg_ask_presence(probes->user, contact);
}

/* Sends the withdrawals, and then the probes, at the pace of the scheduler. */
static void remote_peer_catch_up(struct scheduler_task *task)
{
    struct remote_peer *peer = CONTAINER_OF(task, struct remote_peer, task);
    struct im_worker *w = peer->worker;

    while (!w->is_closing && peer->leaving.offset < peer->leaving.texts.size) {
        if (!scheduler_admits(w, task, SCHEDULER_SERVER, SCHEDULER_COST_RECIPIENT))
            return;
        remote_peer_withdraw_next(peer);
    }
    remote_list_done(&peer->leaving);
    while (!w->is_closing && peer->probing.offset < peer->probing.texts.size) {
        struct remote_list rest = peer->probing;
        struct remote_peer_probes probes = {user_find(w, remote_list_next(&rest)), peer->id};
        const size_t count =
            probes.user && probes.user->sessions ? user_contact_count(probes.user) : 0;
        if (!scheduler_admits(w, task, SCHEDULER_SERVER, (count + 1) * REMOTE_COST_PROBE))
            return;
        peer->probing.offset = rest.offset;
        if (count)
            user_each_contact(probes.user, remote_peer_probe, &probes);
    }
    remote_list_done(&peer->probing);
}

static void remote_peer_withdraw(struct im_worker *w, struct remote_peer *peer,
                                 enum remote_withdrawal which)
{
    struct span key;
    void *value = NULL;

    for (size_t position = 0; hashmap_next(&peer->shown, &position, &key, &value);) {
        struct remote_shown *shown = value;
        if (shown->is_leaving || !remote_peer_is_withdrawn(w, peer, key, shown, which))
            continue;
        shown->is_leaving = true;
        strbuf_add(&peer->leaving.texts, key);
        strbuf_add_byte(&peer->leaving.texts, '\0');
    }
    remote_peer_catch_up(&peer->task);
}

void remote_peer_each_shown(struct im_worker *w, uint64_t peer, struct span user,
                            void (*each)(struct span address, void *arg), void *arg)
{
    const struct hashmap *shown = &remote_peer_of(w, peer)->shown;
    struct span key;

    for (size_t at = 0; hashmap_next(shown, &at, &key, NULL);)
        if (key.size > user.size && key.ptr[user.size] == '\0' && span_has_prefix(key, user))
            each(span_from(key, user.size + 1), arg);
}

void remote_peer_forget_shown(struct im_worker *w, remote_peer_shown_fn is_meant, void *arg)
{
    void *value = NULL, *shown = NULL;
    struct span key;

    for (size_t position = 0; hashmap_next(&w->peers, &position, NULL, &value);) {
        CLEANUP(hashmap_done) struct hashmap meant = {0};
        struct remote_peer *peer = value;
        for (size_t at = 0; hashmap_next(&peer->shown, &at, &key, &shown);) {
            const struct span user = span_first(key, span_index(key, '\0'));
            if (is_meant(user, span_from(key, user.size + 1), arg))
                (void)hashmap_set(&meant, key, shown);
        }
        for (size_t at = 0; hashmap_next(&meant, &at, &key, NULL);)
            free(hashmap_remove(&peer->shown, key));
    }
}

/* Probes all contacts at the peer. The peer has not noticed the outage, so it sends no
 * snapshot. */
static void remote_peer_probe_all(struct im_worker *w, struct remote_peer *peer)
{
    struct span name;

    remote_list_done(&peer->probing);
    for (size_t position = 0; hashmap_next(&w->users, &position, &name, NULL);) {
        strbuf_add(&peer->probing.texts, name);
        strbuf_add_byte(&peer->probing.texts, '\0');
    }
    remote_peer_catch_up(&peer->task);
    hub_contact_probe_peer(w, peer->id);
}

void remote_peer_watch(struct im_worker *w, uint64_t outage_ms)
{
    const bool has_lost_contact = w->has_lost_remote_contact;
    void *value = NULL;

    w->has_lost_remote_contact = false;
    for (size_t position = 0; hashmap_next(&w->peers, &position, NULL, &value);) {
        struct remote_peer *peer = value;
        if (peer->id == ROUTING_FEDERATION) /* it sends no heartbeats */
            continue;
        if (has_lost_contact)
            remote_peer_withdraw(w, peer, REMOTE_WITHDRAW_UNSUBSCRIBED);
        if (peer->is_silent || im_worker_now_ms(w) - peer->heard_ms < outage_ms)
            continue;
        peer->is_silent = true;
        temporary_presence_peer_changed(w, peer->id, true);
        remote_peer_withdraw(w, peer, REMOTE_WITHDRAW_ALL);
    }
}

/* ---- Frames ----------------------------------------------------------------------------- */

static void remote_peer_item(struct im_worker *w, struct remote_peer *peer,
                             const Peering__Item *item)
{
    if (item->body_case == PEERING__ITEM__BODY_STANZA) /* 0.6.0: groupchat for no session */
        return;
    const bool is_event = item->body_case == PEERING__ITEM__BODY_EVENT;
    char *const *recipients = is_event ? item->event->to : item->presence->to;
    const size_t count = is_event ? item->event->n_to : item->presence->n_to;

    if (!is_event)
        remote_domain_show(w, peer->id, item->presence);
    for (size_t i = 0; i < count; i++) {
        const struct span to = span_text(recipients[i]);
        if (im_worker_of(w->im, address_bare_of(to)) != w)
            continue;
        if (is_event)
            pep_notify_remote(w, to, item->event);
        else
            remote_peer_presence(w, peer, item->presence, to);
    }
}

static void remote_peer_take(struct im_worker *w, uint64_t id, const Peering__Frame *frame)
{
    struct remote_peer *peer = remote_peer_of(w, id);

    if (peer->snapshot != frame->snapshot)
        remote_list_done(&peer->probing); /* the snapshot has all the answers */
    else if (peer->is_silent)
        remote_peer_probe_all(w, peer);
    if (peer->is_silent || peer->snapshot != frame->snapshot)
        temporary_presence_peer_changed(w, id, false);
    peer->is_silent = false;
    if (peer->snapshot >> 32 != frame->snapshot >> 32)
        peer->other_ms = peer->frame_ms;
    peer->heard_ms = peer->frame_ms = im_worker_now_ms(w);
    peer->snapshot = frame->snapshot;
    peer->wants_snapshot |= frame->wants_snapshot;
    if (frame->wants_snapshot) /* a new stream: relayed presence may have been lost */
        remote_peer_of(w, ROUTING_FEDERATION)->wants_snapshot = true;
    for (size_t i = 0; i < frame->n_items; i++)
        remote_peer_item(w, peer, frame->items[i]);
    if (frame->is_snapshot_complete && peer->swept != peer->snapshot) {
        peer->swept = peer->snapshot;
        remote_peer_withdraw(w, peer, REMOTE_WITHDRAW_UNREPEATED);
    }
}

static void remote_peer_frame_free(struct message *m)
{
    free(CONTAINER_OF(m, struct remote_peer_frame, message));
}

static void remote_peer_frame_arrived(struct message *m, void *owner)
{
    struct remote_peer_frame *came = CONTAINER_OF(m, struct remote_peer_frame, message);
    struct im_worker *w = came->worker;
    Peering__Frame *frame = w->is_open && !w->is_closing
                                ? peering__frame__unpack(NULL, came->size, came->bytes)
                                : NULL;
    (void)owner;
    if (frame && came->after_index > w->feed.position)
        feed_follow(w, came->after_index);
    if (frame)
        remote_peer_take(w, came->peer, frame);
    peering__frame__free_unpacked(frame, NULL);
    free(came);
}

void remote_peer_spread_here(struct im_worker *w, uint64_t peer, struct span frame,
                             uint64_t after_index)
{
    for (unsigned i = 0; i < w->im->config.worker_count; i++) {
        struct remote_peer_frame *m = mem_zeroed(1, sizeof(*m) + frame.size);
        m->message = (struct message){.deliver = remote_peer_frame_arrived,
                                      .discard = remote_peer_frame_free};
        m->worker = w->im->workers[i];
        m->peer = peer;
        m->after_index = after_index;
        m->size = frame.size;
        memcpy(m->bytes, frame.ptr, frame.size);
        if (m->worker == w)
            loop_later(w->loop, &m->message);
        else
            loop_reply(m->worker->loop, &m->message);
    }
}

void remote_peer_spread(struct im_worker *w, uint64_t peer, struct span frame,
                        uint64_t after_index)
{
    Live__RemoteDomain remote = LIVE__REMOTE_DOMAIN__INIT;
    Live__Note note = LIVE__NOTE__INIT;
    char key[IM_PEER_KEY_SIZE];

    remote.peer = peer;
    remote.frame = (ProtobufCBinaryData){frame.size, UNCONST(frame.ptr)};
    note.after_index = after_index;
    note.body_case = LIVE__NOTE__BODY_REMOTE_DOMAIN;
    note.remote_domain = &remote;
    if (w->peer_count > 0)
        live_send_note(w, 0, im_peer_key(peer, key), &note);
    remote_peer_spread_here(w, peer, frame, after_index);
}

bool remote_peer_lists_rooms(struct im_worker *w, struct span user)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const uint64_t peer = im_peer_of(w->im, user);

    return peer > ROUTING_FEDERATION && im_worker_for(w->im, user) == w &&
           read_peer_has_features(read_peer(im_view(w->im), peer, &arena));
}

bool remote_peer_is_silent(struct im_worker *w, uint64_t peer)
{
    return remote_peer_of(w, peer)->is_silent;
}

uint64_t remote_peer_silent_ms(struct im_worker *w, uint64_t peer, uint32_t sender)
{
    const struct remote_peer *p = remote_peer_of(w, peer);
    const uint64_t heard_ms = p->snapshot >> 32 == sender ? p->other_ms : p->frame_ms;

    return heard_ms ? im_worker_now_ms(w) - heard_ms : UINT64_MAX;
}

uint64_t remote_peer_quiet_ms(struct im_worker *w, uint64_t peer, bool *ret_is_heard)
{
    const struct remote_peer *p = remote_peer_of(w, peer);

    *ret_is_heard = p->frame_ms != 0;
    return im_worker_now_ms(w) - p->heard_ms;
}

bool remote_peer_wants_snapshot(struct im_worker *w, uint64_t peer_id)
{
    struct remote_peer *peer = remote_peer_of(w, peer_id);
    const bool wants = peer->wants_snapshot;
    peer->wants_snapshot = false;
    return wants;
}

void remote_peer_set_snapshot(struct im_worker *w, uint64_t peer, uint64_t number)
{
    remote_peer_of(w, peer)->own_snapshot = number;
}

uint64_t remote_peer_snapshot(struct im_worker *w, uint64_t peer)
{
    return remote_peer_of(w, peer)->own_snapshot;
}

void remote_peer_done(struct im_worker *w)
{
    void *value = NULL, *shown = NULL;

    for (size_t position = 0; hashmap_next(&w->peers, &position, NULL, &value);) {
        struct remote_peer *peer = value;
        for (size_t at = 0; hashmap_next(&peer->shown, &at, NULL, &shown);)
            free(shown);
        scheduler_cancel(w, &peer->task);
        remote_list_done(&peer->leaving);
        remote_list_done(&peer->probing);
        hashmap_done(&peer->shown);
        free(peer);
    }
    hashmap_done(&w->peers);
}

void remote_peer_bounce_item(struct im_worker *w, const Peering__Item *item, const char *reason)
{
    const Peering__Stanza *stanza = item->body_case == PEERING__ITEM__BODY_STANZA ? item->stanza
                                    : item->body_case == PEERING__ITEM__BODY_ROOM_REQUEST
                                        ? item->room_request->stanza
                                        : NULL;
    if (!stanza)
        return;
    struct packet *p = remote_peer_packet_of(stanza, 0);
    delivery_bounce(w, p, reason);
    packet_unref(p);
}
