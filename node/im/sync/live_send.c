/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/sync/live_send.h"

#include <stdlib.h>
#include <string.h>

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/cluster.h"
#include "cluster/link/link_batch.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/message/degraded_send.h"
#include "node/im/stream/hold_queue.h"
#include "node/im/stream/pending_op.h"
#include "node/im/stream/session_input.h"
#include "node/im/sync/live_receive.h"

enum { LIVE_SEND_AGAIN_MS = 200 };

struct live_send_effect {
    char session_id[SESSION_ID_SIZE];
    uint64_t n;
    uint64_t marks_epoch; /* if set, n is the number of a send mark */
};

/* A batch of notes for one node, or for all. */
struct live_send_post {
    struct cluster_post post;
    struct live_send *live_send;
    struct live_send_way *way; /* NULL: to all nodes */
    union {                    /* a batch fails only after it has left its node's list */
        TAILQ_ENTRY(live_send_post) entry;
        struct live_send_post *next_broken;
    };
    uint64_t number, departed_ms;
    struct live_send_wait *waits;
    struct live_send_effect *effects;
    size_t effect_count, effect_capacity;
};

/* Wakes the batch's waiters. They check again, and may wait for an older batch. */
static void live_send_release(struct live_send_post *p)
{
    while (p->waits) {
        struct live_send_wait *wait = p->waits;
        p->waits = wait->next;
        wait->taken(wait);
    }
}

static void live_send_post_free(struct live_send_post *p)
{
    strbuf_done(&p->post.batch);
    free(p->effects);
    free(p);
}

/* ---- Effects ---------------------------------------------------------------------------- */

static void live_send_finish(struct im_worker *w, const struct live_send_effect *effect)
{
    struct session *s =
        hashmap_find(&w->sessions, span_of(effect->session_id, SESSION_ID_SIZE));
    if (s)
        hold_queue_acknowledged(s, effect->n);
}

/* Whether there is no other node to wait for. */
static bool live_send_is_alone(const struct im_worker *w)
{
    return w->peer_count == 0 &&
           !im_worker_awaits_streams(w->im, w->live_receive.peer_count, 1);
}

static void live_send_session(struct session *s, uint64_t n, const struct presence *left);

static void live_send_again(struct wheel_timer *t, void *arg)
{
    (void)t;
    struct live_send *o = arg;
    struct live_send_post *next = o->broken;
    o->broken = NULL;
    while (next) {
        struct live_send_post *p = next;
        next = p->next_broken;
        for (size_t i = 0; i < p->effect_count; i++) {
            struct session *s = hashmap_find(
                &o->worker->sessions, span_of(p->effects[i].session_id, SESSION_ID_SIZE));
            if (live_send_is_alone(o->worker))
                live_send_finish(o->worker, &p->effects[i]);
            else if (s && hold_queue_sent_later(s, p->effects[i].n))
                live_send_session(s, p->effects[i].n, NULL);
        }
        live_send_post_free(p);
    }
}

/* The link failed before another node received the batch. The session changes that wait for it
 * are resent after a delay. */
static void live_send_keep_broken(struct live_send *o, struct live_send_post *p)
{
    p->next_broken = o->broken;
    o->broken = p;
    if (!wheel_is_set(&o->again))
        loop_timer_after(o->worker->loop, &o->again, LIVE_SEND_AGAIN_MS);
}

/* ---- Batches in flight ------------------------------------------------------------------ */

static struct live_send_way *live_send_way(struct live_send *o, uint64_t node)
{
    struct live_send_way *free_one = NULL;
    for (size_t i = 0; i < LIVE_SEND_WAYS_MAX; i++) {
        struct live_send_way *way = &o->ways[i];
        if (!TAILQ_EMPTY(&way->posts) && way->node == node)
            return way;
        if (TAILQ_EMPTY(&way->posts) && !free_one)
            free_one = way;
    }
    if (free_one)
        free_one->node = node;
    return free_one;
}

static void live_send_depart(struct live_send *o, struct live_send_post *p)
{
    o->flight_size += p->post.batch.size;
    o->worker->pending++;
    p->departed_ms = im_worker_now_ms(o->worker);
    p->way = p->post.to ? live_send_way(o, p->post.to) : NULL;
    if (!p->way)
        return;
    TAILQ_APPEND(&p->way->posts, p, entry);
}

static void live_send_arrive(struct live_send *o, struct live_send_post *p)
{
    o->flight_size -= p->post.batch.size;
    o->worker->pending--;
    if (!p->way)
        return;
    TAILQ_REMOVE(&p->way->posts, p, entry);
    live_send_release(p);
}

bool live_send_wait(struct live_send *o, uint64_t to, uint64_t last_post,
                    struct live_send_wait *wait)
{
    const struct live_send_way *way = to ? live_send_way(o, to) : NULL;
    const uint64_t now_ms = im_worker_now_ms(o->worker);
    const struct live_send_post *oldest = way ? TAILQ_FIRST(&way->posts) : NULL;
    if (!way || (oldest && now_ms - oldest->departed_ms > LIVE_SEND_SLOW_MS))
        return false;
    struct live_send_post *p = TAILQ_TAIL(&way->posts, entry);
    if (o->open && o->open->post.to == to && o->open->number <= last_post)
        p = o->open;
    while (p && p->number > last_post)
        p = TAILQ_BEFORE(&way->posts, p, entry);
    if (!p)
        return false;
    wait->next = p->waits;
    p->waits = wait;
    return true;
}

/* Each effect of the batch is a session's safe count or its send marks. */
static void live_send_safe_returned(struct im_worker *w, const struct live_send_post *p,
                                    bool is_taken)
{
    for (size_t i = 0; i < p->effect_count; i++) {
        const struct live_send_effect *effect = &p->effects[i];
        struct session *s =
            hashmap_find(&w->sessions, span_of(effect->session_id, SESSION_ID_SIZE));
        if (effect->marks_epoch) {
            send_marks_mirrored(&w->marks, s && s->live.epoch == effect->marks_epoch ? s : NULL,
                                effect->n, is_taken);
            continue;
        }
        if (!s || !is_taken)
            continue; /* the count goes to the log instead */
        s->is_safe_sent = false;
        if (effect->n > s->safe_mirrored)
            s->safe_mirrored = effect->n;
        session_input_moved(s);
    }
}

static void live_send_returned(struct cluster_post *post, bool is_taken, void *owner)
{
    (void)owner;
    struct live_send_post *p = CONTAINER_OF(post, struct live_send_post, post);
    struct live_send *o = p->live_send;
    struct im_worker *w = o->worker;
    live_send_arrive(o, p);
    if (post->wants_all) {
        live_send_safe_returned(w, p, is_taken);
        p->effect_count = 0;
    }
    if (!is_taken && p->effect_count && !w->is_closing && !live_send_is_alone(w)) {
        live_send_keep_broken(o, p);
        return;
    }
    for (size_t i = 0; i < p->effect_count; i++)
        live_send_finish(w, &p->effects[i]);
    live_send_post_free(p);
    im_worker_settled(w);
}

/* ---- Batches ---------------------------------------------------------------------------- */

void live_send_flush(struct live_send *o)
{
    struct live_send_post *p = o->open;
    if (!p)
        return;
    o->open = NULL;
    live_send_depart(o, p);
    p->post.home = o->worker->loop;
    p->post.returned = live_send_returned;
    p->post.wants_taken = p->post.to != 0 || p->effect_count > 0;
    o->worker->im->config.post(&p->post, o->worker->im->config.arg);
}

static void live_send_turn(struct message *m, void *owner)
{
    (void)owner;
    struct live_send *o = CONTAINER_OF(m, struct live_send, turn);
    o->is_turn_asked = false;
    live_send_flush(o);
}

static void live_send_turn_discard(struct message *m)
{
    CONTAINER_OF(m, struct live_send, turn)->is_turn_asked = false;
}

/* The open batch for a node. An open batch for another destination is sent first. */
static struct live_send_post *live_send_batch(struct live_send *o, uint64_t to, bool wants_all)
{
    if (o->open && (o->open->post.to != to || o->open->post.wants_all != wants_all))
        live_send_flush(o);
    if (!o->open) {
        o->open = mem_zeroed(1, sizeof(*o->open));
        o->open->live_send = o;
        o->open->post.to = to;
        o->open->post.wants_all = wants_all;
        o->open->number = ++o->post_count;
    }
    if (!o->is_turn_asked) {
        o->is_turn_asked = true;
        loop_at_turn_end(o->worker->loop, &o->turn);
    }
    return o->open;
}

/* Adds a note to the open batch, which it returns, and frees the note. NULL: the note is too
 * large and was dropped. */
static struct live_send_post *live_send_add(struct im_worker *w, uint64_t to, bool wants_all,
                                            struct strbuf *note)
{
    struct live_send_post *p = NULL;
    if (note->size > CLUSTER_LIVE_MAX) {
        log_error("im: dropped a note that is too large for a node link",
                  LOG_U64("size", note->size));
    } else {
        p = live_send_batch(&w->live_send, to, wants_all);
        link_batch_add(&p->post.batch, LINK_BATCH_LIVE, strbuf_span(note));
    }
    strbuf_done(note);
    return p;
}

static void live_send_add_effect(struct live_send_post *p, const struct live_session *l,
                                 uint64_t n)
{
    if (p->effect_count == p->effect_capacity) {
        p->effect_capacity = p->effect_capacity ? p->effect_capacity * 2 : 4;
        p->effects = mem_resized(p->effects, p->effect_capacity, sizeof(*p->effects));
    }
    struct live_send_effect *effect = &p->effects[p->effect_count++];
    *effect = (struct live_send_effect){.n = n};
    memcpy(effect->session_id, l->id, SESSION_ID_SIZE);
}

/* ---- Notes ------------------------------------------------------------------------------ */

static struct live_session_after live_send_after(const struct session *s)
{
    const struct live_session *l = &s->live;
    const uint64_t changed = s->user->changed_index;
    return (struct live_session_after){.index = MAX(l->last_put, changed),
                                       .n = pending_op_newest_message(s)};
}

static void live_send_session_note(struct session *s, uint64_t n, struct strbuf *note)
{
    struct live_send_post *p = live_send_add(s->worker, 0, false, note);
    if (p && n) {
        hold_queue_expect(s, n);
        live_send_add_effect(p, &s->live, n);
    }
}

static void live_send_session(struct session *s, uint64_t n, const struct presence *left)
{
    struct strbuf note = {0};
    s->live.version++;
    live_session_pack(&s->live, left, live_send_after(s), &note);
    live_send_session_note(s, n, &note);
}

void live_send_update(struct session *s, uint64_t n, const struct presence *left)
{
    if (live_send_is_alone(s->worker))
        s->live.version++;
    else
        live_send_session(s, n, left);
}

void live_send_safe(struct session *s)
{
    struct strbuf note = {0};
    if (s->inbound.safe > s->live.safe)
        s->live.safe = s->inbound.safe;
    s->live.version++;
    s->is_safe_sent = true;
    live_session_pack(&s->live, NULL, live_send_after(s), &note);
    struct live_send_post *p = live_send_add(s->worker, 0, true, &note);
    if (p) /* otherwise the count goes to the log */
        live_send_add_effect(p, &s->live, s->inbound.safe);
}

/* A record without an address has only the marks, and leaves the mirror's version as it is. */
void live_send_marks(struct session *s, uint64_t seq)
{
    struct strbuf note = {0};
    Live__Session m = LIVE__SESSION__INIT;
    Live__Note marks = LIVE__NOTE__INIT;

    s->live.version++; /* a node that gets the whole record later must take it */
    m.session_id = (ProtobufCBinaryData){SESSION_ID_SIZE, (uint8_t *)s->live.id};
    m.epoch = s->live.epoch;
    m.mark_seqs = s->live.mark_seqs;
    m.mark_messages = s->live.mark_messages;
    m.n_mark_seqs = m.n_mark_messages = s->live.mark_count;
    m.position = s->live.position;
    marks.body_case = LIVE__NOTE__BODY_SESSION;
    marks.session = &m;
    live_session_pack_for(s->live.bare, &marks, &note);
    struct live_send_post *p = live_send_add(s->worker, 0, true, &note);
    if (!p) {
        send_marks_mirrored(&s->worker->marks, s, seq, false);
        return;
    }
    live_send_add_effect(p, &s->live, seq);
    p->effects[p->effect_count - 1].marks_epoch = s->live.epoch;
}

static void live_send_pack_status(const struct live_session *l, Live__RoomStatus *status,
                                  uint64_t after_index, struct strbuf *out)
{
    Live__Note note = LIVE__NOTE__INIT;
    note.after_index = after_index;
    note.body_case = LIVE__NOTE__BODY_ROOM_STATUS;
    note.room_status = status;
    live_session_pack_for(l->bare, &note, out);
}

void live_send_room_status(struct session *s, uint64_t n, Live__RoomStatus *status,
                           uint64_t after_index)
{
    struct strbuf note = {0};
    if (live_send_is_alone(s->worker))
        return;
    live_send_pack_status(&s->live, status, after_index, &note);
    live_send_session_note(s, n, &note);
}

/* They precede the session's record, whose safe count may cover them. */
static void live_send_statuses(struct im_worker *w, uint64_t to, const struct live_session *l,
                               uint64_t since_ms)
{
    const struct span id = span_of(l->id, SESSION_ID_SIZE);
    for (const struct room_table_entry *e = room_table_first(&w->statuses, id); e;
         e = e->next) {
        struct strbuf note = {0};
        Live__RoomStatus status = room_table_note(id, e);
        if (e->changed_ms < since_ms)
            continue;
        live_send_pack_status(l, &status, e->after, &note);
        (void)live_send_add(w, to, false, &note);
    }
}

void live_send_directed(struct session *s, uint64_t n, const struct presence *p)
{
    struct strbuf note = {0};
    s->live.version++;
    if (live_send_is_alone(s->worker))
        return;
    live_session_pack_directed(&s->live, p, live_send_after(s), &note);
    live_send_session_note(s, n, &note);
}

static void live_send_mirror(struct im_worker *w, uint64_t to, const struct live_session *l)
{
    struct strbuf note = {0};
    live_send_statuses(w, to, l, 0);
    live_session_pack(l, NULL, (struct live_session_after){.index = l->last_put}, &note);
    (void)live_send_add(w, to, false, &note);
}

void live_send_last(struct session *s)
{
    const struct live_receive *in = &s->worker->live_receive;
    s->live.version++;
    for (size_t i = 0; i < in->peer_count; i++)
        if (in->peers[i].lost_ms == 0)
            live_send_mirror(s->worker, in->peers[i].node, &s->live);
}

void live_send_correct(struct im_worker *w, const struct live_session *l)
{
    live_send_mirror(w, l->node_id, l);
}

int live_send_packet(struct im_worker *w, const struct live_session *to, const struct packet *p,
                     enum packet_wrap wrap, uint64_t after_index)
{
    struct strbuf note = {0};
    if (w->live_send.flight_size > LIVE_SEND_FLIGHT_MAX)
        return ERR_FULL;
    live_session_pack_packet(to, p, wrap, after_index, &note);
    return live_send_add(w, to->node_id, false, &note) ? 0 : ERR_TOO_BIG;
}

void live_send_bounce(struct im_worker *w, const struct live_session *to,
                      const struct packet *p, const char *reason)
{
    struct strbuf note = {0};
    live_session_pack_bounce(to, p, reason, &note);
    (void)live_send_add(w, to->node_id, false, &note);
}

void live_send_reserve(struct im_worker *w, const struct live_session *to,
                       const struct packet *p, size_t count, uint64_t after_index)
{
    struct packet_row stanza;
    Live__Reserve m = LIVE__RESERVE__INIT;
    Live__Note note = LIVE__NOTE__INIT;
    packet_borrow_row(p, &stanza);
    m.session_id = (ProtobufCBinaryData){SESSION_ID_SIZE, UNCONST(to->id)};
    m.stanza = &stanza.message;
    m.count = (uint32_t)count;
    m.bound_index = p->bound_index;
    note.after_index = after_index;
    note.body_case = LIVE__NOTE__BODY_RESERVE;
    note.reserve = &m;
    live_send_note(w, to->node_id, to->bare, &note);
}

/* The result borrows the mark's session id. */
static Store__SendMark live_send_mark(struct send_marks_mark *mark)
{
    Store__SendMark m = STORE__SEND_MARK__INIT;
    m.session_id = (ProtobufCBinaryData){SESSION_ID_SIZE, (uint8_t *)mark->session_id};
    m.epoch = mark->epoch;
    m.seq = mark->seq;
    return m;
}

void live_send_released(struct im_worker *w, const struct live_session *to,
                        struct send_marks_mark mark)
{
    Store__SendMark m = live_send_mark(&mark);
    Live__Note note = LIVE__NOTE__INIT;
    note.body_case = LIVE__NOTE__BODY_RELEASED;
    note.released = &m;
    live_send_note(w, to->node_id, to->bare, &note);
}

void live_send_reserved(struct im_worker *w, uint64_t to, const struct packet *p, size_t count,
                        struct send_marks_mark by)
{
    Store__SendMark mark = live_send_mark(&by);
    Live__Reserved m = LIVE__RESERVED__INIT;
    Live__Note note = LIVE__NOTE__INIT;
    m.session_id = (ProtobufCBinaryData){SESSION_ID_SIZE, UNCONST(p->sender_id)};
    m.n = p->n;
    m.count = (uint32_t)count;
    m.by = &mark;
    note.body_case = LIVE__NOTE__BODY_RESERVED;
    note.reserved = &m;
    live_send_note(w, to, address_bare_of(p->from), &note);
}

void live_send_barrier(struct im_worker *w, uint64_t to, struct span user, uint64_t ticket,
                       bool is_answer)
{
    Live__Barrier m = LIVE__BARRIER__INIT;
    Live__Note note = LIVE__NOTE__INIT;
    m.ticket = ticket;
    m.is_answer = is_answer;
    m.has_pending = is_answer && degraded_send_has_pending(w, user);
    note.body_case = LIVE__NOTE__BODY_BARRIER;
    note.barrier = &m;
    live_send_note(w, to, user, &note);
}

void live_send_note(struct im_worker *w, uint64_t to, struct span user, Live__Note *note)
{
    struct strbuf text = {0};
    live_session_pack_for(user, note, &text);
    (void)live_send_add(w, to, false, &text);
}

void live_send_user_mirrors(struct im_worker *w, uint64_t to, const struct user *u)
{
    /* A node that has restarted lacks its own former sessions too. */
    for (const struct live_session *l = u->live_sessions; l; l = l->next)
        if (!l->session && !l->is_replaced && l->epoch &&
            (l->node_id != to || !im_worker_has_peer(w, to, l->node_epoch)))
            live_send_mirror(w, to, l);
}

void live_send_all_sessions(struct im_worker *w, uint64_t to, uint64_t orphans_since_ms)
{
    void *value = NULL;
    for (size_t position = 0; hashmap_next(&w->sessions, &position, NULL, &value);) {
        struct session *s = value;
        struct strbuf note = {0};
        if (to == 0)
            break;
        if (!roster_mark_is_behind(s)) /* otherwise all nodes will get it */
            (void)roster_mark_advance(s);
        live_send_statuses(w, to, &s->live, 0);
        live_session_pack(&s->live, NULL, live_send_after(s), &note);
        (void)live_send_add(w, to, false, &note);
    }
    for (size_t position = 0; hashmap_next(&w->mirrors, &position, NULL, &value);) {
        const struct live_session *l = value;
        if (im_worker_has_peer(w, l->node_id, l->node_epoch))
            continue;
        if (l->changed_ms >= orphans_since_ms)
            live_send_mirror(w, to, l);
        else
            live_send_statuses(w, to, l, orphans_since_ms);
    }
}

/* ---- Lifecycle -------------------------------------------------------------------------- */

void live_send_open(struct live_send *o, struct im_worker *w)
{
    o->worker = w;
    o->turn.deliver = live_send_turn;
    o->turn.discard = live_send_turn_discard;
    o->again = (struct wheel_timer){.expired = live_send_again, .arg = o};
}

void live_send_done(struct live_send *o)
{
    wheel_cancel(loop_wheel(o->worker->loop), &o->again);
    while (o->broken) {
        struct live_send_post *p = o->broken;
        o->broken = p->next_broken;
        live_send_post_free(p);
    }
    struct live_send_post *unsent = o->open;
    o->open = NULL;
    if (unsent) {
        live_send_release(unsent);
        live_send_post_free(unsent);
    }
}
