/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/spool/spool_backlog.h"

#include <stdlib.h>
#include <string.h>

#include "base/event/loop.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/live_session.h"
#include "node/im/core/packet.h"
#include "node/im/core/user.h"
#include "node/im/message/delivery.h"
#include "node/im/message/early_delivery.h"
#include "node/im/spool/spool.h"
#include "node/im/sync/feed.h"

struct spool_backlog_item {
    struct message message; /* posted to the worker */
    struct im_worker *worker;
    struct packet *packet;
    struct spool_backlog_item *next;
};

struct spool_backlog_user {
    struct spool_backlog_item *head, **tail;
    struct spool_backlog_item *unsent; /* the next one to send; NULL: all were sent */
    uint64_t awaited;                  /* sequence whose confirmation starts the next batch */
    bool is_scheduled;
};

/* Sends a user's next batch, outside the callbacks of sessions and the feed. */
struct spool_backlog_turn {
    struct message message;
    struct im_worker *worker;
    size_t size;
    char name[];
};

static void spool_backlog_item_free(struct message *message)
{
    struct spool_backlog_item *item = CONTAINER_OF(message, struct spool_backlog_item, message);
    packet_unref(item->packet);
    free(item);
}

/* ---- Sending ---------------------------------------------------------------------------- */

static void spool_backlog_schedule(struct im_worker *w, struct span name,
                                   struct spool_backlog_user *user);

/* Returns whether a session was sent the copy. Call feed_follow() first, so that committed
 * messages precede it, on other nodes too. */
static bool spool_backlog_send(struct im_worker *w, struct packet *p)
{
    return !early_delivery_is_stored(w, p) && delivery_early(w, p, w->feed.position);
}

static void spool_backlog_send_batch(struct im_worker *w, struct span name,
                                     struct spool_backlog_user *user)
{
    const struct user *u = user_find(w, name);
    size_t size = 0;

    /* A batch that starts at the oldest message names no predecessor. */
    for (struct live_session *l = u && user->unsent == user->head ? u->live_sessions : NULL; l;
         l = l->next)
        l->spool_previous = 0;
    if (!u || !u->live_sessions)
        user->unsent = NULL;
    user->awaited = 0;
    for (size_t count = 0; count < SPOOL_BACKLOG_BATCH_COUNT && size < SPOOL_BACKLOG_BATCH_SIZE;
         count++) {
        feed_follow(w, UINT64_MAX);
        if (!user->unsent || user->is_scheduled)
            return;
        struct packet *p = packet_ref(user->unsent->packet);
        const uint64_t awaited = user->awaited;
        user->unsent = user->unsent->next;
        user->awaited = p->spool_sequence; /* sending can confirm it at once */
        if (spool_backlog_send(w, p))
            size += p->body.size;
        else
            user->awaited = awaited;
        packet_unref(p);
    }
    if (user->unsent && user->awaited == 0)
        spool_backlog_schedule(w, name, user);
}

static void spool_backlog_turn_free(struct message *message)
{
    free(CONTAINER_OF(message, struct spool_backlog_turn, message));
}

static void spool_backlog_turn_arrived(struct message *message, void *owner)
{
    struct spool_backlog_turn *turn = CONTAINER_OF(message, struct spool_backlog_turn, message);
    struct im_worker *w = turn->worker;
    const struct span name = span_of(turn->name, turn->size);
    struct spool_backlog_user *user = w->is_open ? hashmap_find(&w->backlog.users, name) : NULL;

    (void)owner;
    if (user && user->is_scheduled) {
        user->is_scheduled = false;
        spool_backlog_send_batch(w, name, user);
    }
    free(turn);
}

static void spool_backlog_schedule(struct im_worker *w, struct span name,
                                   struct spool_backlog_user *user)
{
    if (user->is_scheduled)
        return;
    struct spool_backlog_turn *turn = mem_zeroed(1, sizeof(*turn) + name.size);
    turn->message = (struct message){.deliver = spool_backlog_turn_arrived,
                                     .discard = spool_backlog_turn_free};
    turn->worker = w;
    turn->size = name.size;
    memcpy(turn->name, name.ptr, name.size);
    user->is_scheduled = true;
    loop_later(w->loop, &turn->message);
}

/* ---- Adding ----------------------------------------------------------------------------- */

static void spool_backlog_arrived(struct message *message, void *owner)
{
    struct spool_backlog_item *item = CONTAINER_OF(message, struct spool_backlog_item, message);
    struct im_worker *w = item->worker;
    const struct span name = address_bare_of(item->packet->to);

    (void)owner;
    if (w->is_open && w->degraded.is_asleep)
        spool_backlog_trim(&w->backlog, spool_committed(w->im->config.spool));
    if (!w->is_open || item->packet->spool_sequence <= w->backlog.trimmed_to) {
        spool_backlog_item_free(message);
        return;
    }
    struct spool_backlog_user *user = hashmap_find(&w->backlog.users, name);
    if (!user) {
        user = mem_zeroed(1, sizeof(*user));
        user->tail = &user->head;
        hashmap_set(&w->backlog.users, name, user);
    }
    *user->tail = item;
    user->tail = &item->next;
    degraded_mode_wake(&w->degraded);
    struct packet *copy = packet_new(item->packet);
    copy->stamp_us = 0; /* only a message that has waited gets a delay stamp */
    feed_follow(w, UINT64_MAX);
    if (!user->unsent)
        (void)spool_backlog_send(w, copy);
    packet_unref(copy);
}

void spool_backlog_post(struct packet *p, void *arg)
{
    struct im *im = arg;

    /* The sender's worker delivers a transient message, and only once. */
    if (!im_is_local(im, p->to) || p->class == PACKET_TRANSIENT) {
        packet_unref(p);
        return;
    }
    struct spool_backlog_item *item = mem_zeroed(1, sizeof(*item));
    item->message =
        (struct message){.deliver = spool_backlog_arrived, .discard = spool_backlog_item_free};
    item->worker = im_worker_for(im, p->to);
    item->packet = p;
    /* The same queue as actor_msg_post(), so that later stanzas do not overtake it. */
    if (item->worker->loop == loop_current())
        loop_later(item->worker->loop, &item->message);
    else
        loop_reply(item->worker->loop, &item->message);
}

void spool_backlog_flush(struct im_worker *w, struct span user)
{
    struct spool_backlog_user *waiting = hashmap_find(&w->backlog.users, user);

    if (!waiting || !waiting->head)
        return;
    waiting->unsent = waiting->head;
    spool_backlog_schedule(w, user, waiting);
}

/* Reports to another node's spool a confirmed message or, with sequence 0, a missing one. */
static void spool_backlog_report(struct im_worker *w, struct span user, struct span session_id,
                                 uint64_t node, uint64_t sequence)
{
    Store__SendMark by = STORE__SEND_MARK__INIT;
    Live__Taken taken = LIVE__TAKEN__INIT;
    Live__Note note = LIVE__NOTE__INIT;

    by.session_id = (ProtobufCBinaryData){session_id.size, UNCONST(session_id.ptr)};
    taken.by = &by;
    taken.spool_sequence = sequence;
    taken.has_gap = sequence == 0;
    note.body_case = LIVE__NOTE__BODY_TAKEN;
    note.taken = &taken;
    live_send_note(w, node, user, &note);
}

void spool_backlog_request(struct im_worker *w, struct span user, uint64_t node)
{
    spool_backlog_report(w, user, SPAN(""), node, 0);
}

void spool_backlog_resend(struct im_worker *w, uint64_t node, uint64_t epoch)
{
    struct span name;

    for (size_t position = 0; hashmap_next(&w->backlog.users, &position, &name, NULL);) {
        const struct user *u = user_find(w, name);
        const struct live_session *l = u ? u->live_sessions : NULL;
        while (l && (l->node_id != node || l->node_epoch != epoch))
            l = l->next;
        if (l)
            spool_backlog_flush(w, name);
    }
}

/* ---- Removing --------------------------------------------------------------------------- */

/* Removes the messages with first <= sequence <= last. The list is nearly in sequence order. */
static void spool_backlog_remove(struct spool_backlog_user *user, uint64_t first, uint64_t last)
{
    struct spool_backlog_item **link = &user->head;

    while (*link) {
        struct spool_backlog_item *item = *link;
        const uint64_t sequence = item->packet->spool_sequence;
        if (sequence < first || sequence > last) {
            link = &item->next;
            continue;
        }
        *link = item->next;
        if (user->unsent == item)
            user->unsent = item->next;
        if (user->unsent && user->awaited == sequence)
            spool_backlog_schedule(item->worker, address_bare_of(item->packet->to), user);
        spool_backlog_item_free(&item->message);
        if (first == last && *link)
            return;
    }
    user->tail = link;
}

void spool_backlog_confirm(struct im_worker *w, struct span user, struct span session_id,
                           uint64_t node, uint64_t sequence)
{
    if (node != w->im->config.node_id) {
        spool_backlog_report(w, user, session_id, node, sequence);
        return;
    }
    struct spool_backlog_user *waiting = hashmap_find(&w->backlog.users, user);
    if (!waiting)
        return;
    spool_backlog_remove(waiting, sequence, sequence);
    spool_confirm(w->im->config.spool, sequence, session_id);
}

void spool_backlog_trim(struct spool_backlog *backlog, uint64_t committed)
{
    bool is_any_left = false;
    void *value = NULL;

    if (committed <= backlog->trimmed_to)
        return;
    backlog->trimmed_to = committed;
    for (size_t position = 0; hashmap_next(&backlog->users, &position, NULL, &value);) {
        struct spool_backlog_user *user = value;
        spool_backlog_remove(user, 0, committed);
        is_any_left = is_any_left || user->head;
    }
    if (is_any_left)
        return;
    for (size_t position = 0; hashmap_next(&backlog->users, &position, NULL, &value);)
        free(value);
    hashmap_done(&backlog->users);
    backlog->users = (struct hashmap){0};
}

void spool_backlog_done(struct spool_backlog *backlog)
{
    void *value = NULL;

    for (size_t position = 0; hashmap_next(&backlog->users, &position, NULL, &value);)
        ((struct spool_backlog_user *)value)->unsent = NULL; /* no batch follows */
    spool_backlog_trim(backlog, UINT64_MAX);
}
