/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/presence/block_change.h"

#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/presence/availability.h"
#include "node/im/presence/last_items.h"
#include "node/im/presence/pep_notify.h"
#include "node/im/remote/remote_peer.h"
#include "node/im/stream/session_output.h"

struct block_change {
    struct user *user;
    struct span entry; /* of the block list */
    uint64_t index;
    uint64_t scanned_peer; /* whose resources were hidden last */
};

/* XEP-0191, 3.1: whether a block list entry matches the bare JID. */
static bool block_change_covers(struct span entry, struct span bare)
{
    return span_equal(entry, bare) || span_equal(entry, routing_domain(bare));
}

static void block_change_send(struct im_worker *w, enum actor_msg_kind kind, struct span from,
                              struct span to, uint64_t index)
{
    struct actor_msg *n = actor_msg_new(kind);
    actor_msg_add_user(n, to);
    n->presence =
        presence_new(&(struct presence){.kind = PRESENCE_UNAVAILABLE, .from = from, .to = to});
    n->after_index = index;
    actor_msg_send(w, n);
}

/* ---- Blocking --------------------------------------------------------------------------- */

static void block_change_hide_remote(struct span address, void *arg)
{
    const struct block_change *change = arg;
    struct user *u = change->user;
    if (block_change_covers(im_bare(change->entry), im_bare(address)))
        block_change_send(u->worker, ACTOR_MSG_HIDDEN, address, user_name(u), change->index);
}

static void block_change_hide_contact(struct span contact, struct user_contact c, void *arg)
{
    struct block_change *change = arg;
    struct user *u = change->user;
    /* A JID that a later feed row has already unblocked is skipped, so it sees no gap. */
    if (c.is_from && block_change_covers(change->entry, contact) && user_blocks(u, contact))
        availability_revoked(u, contact, change->index);
    if (!c.is_to || !u->sessions || !block_change_covers(im_bare(change->entry), contact))
        return;
    const uint64_t peer = im_peer_of(u->worker->im, contact);
    if (peer > ROUTING_FEDERATION && peer != change->scanned_peer) {
        change->scanned_peer = peer;
        remote_peer_each_shown(u->worker, peer, user_name(u), block_change_hide_remote, change);
    } else if (im_is_local(u->worker->im, contact) &&
               !span_equal(contact, im_bare(change->entry))) {
        block_change_send(u->worker, ACTOR_MSG_BLOCKED, user_name(u), contact, change->index);
    }
}

static void block_change_add(struct block_change *change)
{
    struct user *u = change->user;
    struct span address;
    user_each_contact(u, block_change_hide_contact, change);
    /* Anybody may have sent directed presence. */
    if (u->sessions && im_is_local(u->worker->im, change->entry))
        block_change_send(u->worker, ACTOR_MSG_BLOCKED, user_name(u), im_bare(change->entry),
                          change->index);
    for (size_t at = 0; hashmap_next(&u->seen_remote, &at, &address, NULL);)
        block_change_hide_remote(address, change);
    for (const struct live_session *l = u->live_sessions; l; l = l->next)
        for (size_t at = 0; hashmap_next(&l->directed, &at, &address, NULL);)
            if ((span_equal(change->entry, address) ||
                 block_change_covers(change->entry, im_bare(address))) &&
                user_blocks(u, address))
                availability_withdraw(u, l, address, change->index);
}

static bool block_change_is_directed(const struct live_session *l, struct span user)
{
    struct span to;
    for (size_t at = 0; hashmap_next(&l->directed, &at, &to, NULL);)
        if (span_equal(im_bare(to), user))
            return true;
    return false;
}

/* The blocker's worker cannot tell which resources its clients hold, so it is sent all. */
static void block_change_answer(struct user *u, struct span blocker)
{
    const bool is_subscriber = user_has_subscriber(u, blocker);
    if (user_blocks(u, blocker))
        return;
    for (const struct live_session *l = u->live_sessions; l; l = l->next)
        if ((is_subscriber && live_session_visible(l) && !l->is_hidden) ||
            block_change_is_directed(l, blocker))
            block_change_send(u->worker, ACTOR_MSG_HIDDEN, span_text(l->address), blocker, 0);
    if (is_subscriber && u->published)
        block_change_send(u->worker, ACTOR_MSG_HIDDEN, span_text(u->published->address),
                          blocker, 0);
}

/* ---- Unblocking ------------------------------------------------------------------------- */

static void block_change_send_items(struct user *u, struct span contact)
{
    for (struct session *s = u->sessions; s; s = s->next)
        pep_notify_subscribed(s, contact);
}

/* Whether this node has the user's newest session, and so speaks to remote contacts. */
static bool block_change_is_speaker(const struct user *u)
{
    const struct live_session *newest = u->live_sessions;
    for (const struct live_session *l = newest; l; l = l->next)
        if (l->has_client && (!newest->has_client || live_session_is_newer(l, newest)))
            newest = l;
    return newest && newest->session;
}

static void block_change_show_contact(struct span contact, struct user_contact c, void *arg)
{
    const struct block_change *change = arg;
    struct user *u = change->user;
    struct im_worker *w = u->worker;
    if (!block_change_covers(im_bare(change->entry), contact) || user_blocks(u, contact) ||
        !im_worker_reaches(w, contact))
        return;
    if (c.is_from && block_change_covers(change->entry, contact)) {
        availability_granted(u, contact, change->index);
        if (im_is_local(w->im, contact))
            block_change_send(w, ACTOR_MSG_UNBLOCKED, user_name(u), contact, change->index);
        else if (im_peer_of(w->im, contact) && block_change_is_speaker(u))
            last_items_send_remote(w, user_name(u), contact, true);
    }
    if (c.is_to) {
        availability_ask(u, contact);
        block_change_send_items(u, contact);
    }
}

/* ---- Interface -------------------------------------------------------------------------- */

static void block_change_take_row(struct user *u, const Store__FeedRow *row, uint64_t index)
{
    for (size_t i = 0; i < row->n_added; i++)
        block_change_add(&(struct block_change){u, span_text(row->added[i]), index, 0});
    for (size_t i = 0; i < row->n_removed; i++)
        user_each_contact(u, block_change_show_contact,
                          &(struct block_change){u, span_text(row->removed[i]), index, 0});
}

/* Handles ACTOR_MSG_BLOCKED, ACTOR_MSG_UNBLOCKED and ACTOR_MSG_HIDDEN. */
static void block_change_receive(struct im_worker *w, struct span user,
                                 const struct actor_msg *n)
{
    struct user *u = user_find(w, user);
    const struct span from = n->presence->from;
    if (!u)
        return;
    if (n->kind == ACTOR_MSG_BLOCKED) {
        block_change_answer(u, from);
    } else if (n->kind == ACTOR_MSG_UNBLOCKED) {
        if (u->sessions && user_contact(u, from).is_to)
            block_change_send_items(u, from);
    } else if (user_blocks(u, from)) {
        (void)hashmap_remove(&u->seen_remote, from);
        for (struct session *s = u->sessions; s; s = s->next)
            if (s->live.is_available)
                session_output_presence(s, n->presence);
    }
}

void block_change_open(struct im_worker *w)
{
    w->block_changed = block_change_take_row;
    w->block_received = block_change_receive;
}
