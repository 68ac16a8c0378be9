/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/core/actor_msg.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/packet.h"
#include "node/im/core/presence.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/message/delivery.h"
#include "node/im/message/receipt_relay.h"
#include "node/im/presence/availability.h"
#include "node/im/presence/block_change.h"
#include "node/im/presence/pep_notify.h"
#include "node/im/remote/remote_domain.h"
#include "node/im/room/room_status.h"
#include "node/im/stream/hold_queue.h"
#include "node/im/sync/feed.h"
#include "node/im/sync/session_mirror.h"

enum { RETRY_MS = 50 };

static void actor_msg_deliver_to(struct actor_msg *n, struct span user)
{
    struct im_worker *w = n->worker;
    if (n->kind < ACTOR_MSG_RESERVE && !im_is_local(w->im, user)) {
        if (!wall_presence_stops_remote(w, user, n))
            remote_domain_take(w, user, n);
        return;
    }
    if ((n->kind == ACTOR_MSG_PRESENCE || n->kind == ACTOR_MSG_PROBE) &&
        n->presence->temporary) {
        presentity_take_temporary(w, n->presence);
        return;
    }
    switch (n->kind) {
    case ACTOR_MSG_PACKET:
        delivery_live(w, user, n->packet, n->after_index);
        break;
    case ACTOR_MSG_BOUNCE:
        delivery_bounced(w, user, n->packet, n->reason);
        break;
    case ACTOR_MSG_PRESENCE:
        if (n->is_withdrawal)
            wall_presence_receive(w, user, n);
        else
            availability_received(w, user, n->presence, n->is_directed);
        if (n->revoked_index)
            block_change_receive(w, user, n);
        break;
    case ACTOR_MSG_PROBE:
        availability_probed(w, user, n->presence->from, n->since_ms);
        break;
    case ACTOR_MSG_WITHDRAW:
        group_backlog_withdraw(w, user, n->presence->from, n->after_index, n->since_ms);
        break;
    case ACTOR_MSG_EVENT:
        pep_notify_received(w, user, n->packet);
        break;
    case ACTOR_MSG_RESERVE:
        delivery_reserve(w, user, n->packet, n->after_index);
        break;
    case ACTOR_MSG_RESERVED:
        hold_queue_reserved(w, span_of(n->sender_id, SESSION_ID_SIZE), n->n, n->count, &n->by);
        break;
    case ACTOR_MSG_ROOM:
        room_status_deliver(w, n);
        break;
    case ACTOR_MSG_RELEASED:
        send_marks_release(w, &n->by);
        break;
    case ACTOR_MSG_RECEIPT:
    case ACTOR_MSG_CONFIRMED:
    case ACTOR_MSG_DECLINED:
        receipt_relay_deliver(w, n);
        break;
    case ACTOR_MSG_BLOCKED:
    case ACTOR_MSG_UNBLOCKED:
    case ACTOR_MSG_HIDDEN:
        block_change_receive(w, user, n);
        break;
    case ACTOR_MSG_WALLED:
        wall_presence_receive(w, user, n);
        break;
    }
}

static void actor_msg_deliver(struct message *m, void *owner)
{
    (void)owner;
    struct actor_msg *n = CONTAINER_OF(m, struct actor_msg, message);
    struct im_worker *w = n->worker;
    if (w->is_open) {
        if (n->after_index > w->feed.position)
            feed_follow(w, n->after_index);
        struct span rest = strbuf_span(&n->users);
        while (rest.size) {
            const struct span user = span_first(rest, span_index(rest, '\0'));
            actor_msg_deliver_to(n, user);
            rest = span_from(rest, user.size + 1);
        }
    }
    actor_msg_free(n);
}

static void actor_msg_discard(struct message *m)
{
    actor_msg_free(CONTAINER_OF(m, struct actor_msg, message));
}

struct actor_msg *actor_msg_new(enum actor_msg_kind kind)
{
    struct actor_msg *n = mem_zeroed(1, sizeof(*n));
    n->message.deliver = actor_msg_deliver;
    n->message.discard = actor_msg_discard;
    n->kind = kind;
    return n;
}

struct actor_msg *actor_msg_of_packet(struct packet *p)
{
    struct actor_msg *n = actor_msg_new(ACTOR_MSG_PACKET);
    actor_msg_add_user(n, address_bare_of(p->to));
    n->packet = packet_ref(p);
    return n;
}

void actor_msg_ask_withdrawal(const struct session *s, struct span contact, uint64_t index,
                              uint64_t since_ms)
{
    if (!s->live.is_available || !im_is_local(s->worker->im, contact))
        return;
    struct actor_msg *n = actor_msg_new(ACTOR_MSG_WITHDRAW);
    actor_msg_add_user(n, contact);
    n->presence = presence_new(
        &(struct presence){.kind = PRESENCE_AVAILABLE, .from = session_info_address(s)});
    n->after_index = index;
    n->since_ms = since_ms;
    actor_msg_send(s->worker, n);
}

void actor_msg_add_user(struct actor_msg *n, struct span user)
{
    strbuf_add(&n->users, user);
    strbuf_add_byte(&n->users, '\0');
}

struct span actor_msg_user(const struct actor_msg *n)
{
    const struct span users = strbuf_span(&n->users);
    return span_first(users, span_index(users, '\0'));
}

void actor_msg_free(struct actor_msg *n)
{
    if (!n)
        return;
    strbuf_done(&n->users);
    packet_unref(n->packet);
    presence_unref(n->presence);
    free(n);
}

/* Reference counts are not atomic, so a shared packet or presence is copied before it leaves
 * its thread. */
static void actor_msg_own(struct actor_msg *n)
{
    if (n->packet && n->packet->ref_count > 1) {
        struct packet *copy = packet_new(n->packet);
        packet_unref(n->packet);
        n->packet = copy;
    }
    if (n->presence && n->presence->ref_count > 1) {
        struct presence *copy = presence_new(n->presence);
        presence_unref(n->presence);
        n->presence = copy;
    }
}

int actor_msg_post(struct im *im, struct im_worker *from, struct actor_msg *n)
{
    if (n->kind != ACTOR_MSG_ROOM)
        n->worker = im_worker_for(im, actor_msg_user(n));
    if (n->worker == from) {
        loop_later(from->loop, &n->message);
        return 0;
    }
    actor_msg_own(n);
    return loop_post(n->worker->loop, &n->message);
}

static void actor_msg_retry(struct wheel_timer *t, void *arg)
{
    (void)t;
    actor_msg_flush(arg);
}

static void actor_msg_keep(struct im_worker *from, struct actor_msg *n)
{
    struct actor_msg_outbox *box = &from->outboxes[n->worker->index];
    if (box->count >= ACTOR_MSG_OUTBOX_MAX) {
        log_warn("im: presence dropped, a worker is overloaded",
                 LOG_U64("waiting", box->count));
        actor_msg_free(n);
        return;
    }
    n->next = NULL;
    if (box->tail)
        box->tail->next = n;
    else
        box->head = n;
    box->tail = n;
    box->count++;
    if (!wheel_is_set(&from->outbox_timer)) {
        from->outbox_timer.expired = actor_msg_retry;
        from->outbox_timer.arg = from;
        loop_timer_after(from->loop, &from->outbox_timer, RETRY_MS);
    }
}

void actor_msg_send(struct im_worker *from, struct actor_msg *n)
{
    if (n->kind != ACTOR_MSG_ROOM)
        n->worker = im_worker_for(from->im, actor_msg_user(n));
    if (from->outboxes[n->worker->index].count) {
        actor_msg_keep(from, n); /* queue behind earlier presence to keep the order */
        return;
    }
    const int rc = actor_msg_post(from->im, from, n);
    if (rc == ERR_FULL)
        actor_msg_keep(from, n);
    else if (rc < 0)
        actor_msg_free(n); /* the receiving worker has stopped and has no users */
}

bool actor_msg_flush(struct im_worker *from)
{
    bool is_empty = true;
    for (unsigned i = 0; i < from->im->config.worker_count; i++) {
        struct actor_msg_outbox *box = &from->outboxes[i];
        while (box->head) {
            struct actor_msg *n = box->head;
            struct actor_msg *next = n->next;
            const int rc = actor_msg_post(from->im, from, n);
            if (rc == ERR_FULL && from->is_open)
                break;
            if (rc < 0)
                actor_msg_free(n);
            box->head = next;
            if (!next)
                box->tail = NULL;
            box->count--;
        }
        is_empty = is_empty && !box->head;
    }
    if (!is_empty)
        loop_timer_after(from->loop, &from->outbox_timer, RETRY_MS);
    return is_empty;
}

/* ---- Broadcast ------------------------------------------------------------------------ */

void actor_msg_fan_open(struct actor_msg_fan *fan)
{
    fan->msgs =
        (struct actor_msg **)mem_zeroed(fan->from->im->config.worker_count, sizeof(void *));
}

void actor_msg_fan_add(struct actor_msg_fan *fan, struct span user)
{
    struct actor_msg **at = &fan->msgs[im_worker_for(fan->from->im, user)->index];
    if (!*at) {
        *at = actor_msg_new(fan->kind);
        (*at)->presence = fan->presence ? presence_ref(fan->presence) : NULL;
        (*at)->packet = fan->packet ? packet_ref(fan->packet) : NULL;
        (*at)->after_index = fan->after_index;
        (*at)->since_ms = fan->since_ms;
        (*at)->is_directed = fan->is_directed;
    }
    actor_msg_add_user(*at, user);
}

void actor_msg_fan_close(struct actor_msg_fan *fan)
{
    for (unsigned i = 0; i < fan->from->im->config.worker_count; i++)
        if (fan->msgs[i])
            actor_msg_send(fan->from, fan->msgs[i]);
    free(fan->msgs);
    fan->msgs = NULL;
}

void actor_msg_ask_presence(const struct user *u, struct span contact)
{
    for (const struct session *s = u->sessions; s; s = s->next) {
        if (!s->live.is_available)
            continue;
        const struct presence fields = {.kind = PRESENCE_AVAILABLE,
                                        .from = session_info_address(s)};
        struct actor_msg *n = actor_msg_new(ACTOR_MSG_PROBE);
        actor_msg_add_user(n, contact);
        n->presence = presence_new(&fields);
        actor_msg_send(u->worker, n);
    }
}
