/* SPDX-License-Identifier: Apache-2.0 */
#include "node/federation/component_queue.h"

#include "base/event/loop.h"
#include "base/event/wakeup.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "node/federation/federation_render.h"
#include "node/im/core/im_commit.h"
#include "node/im/core/im_worker.h"
#include "node/im/remote/remote_domain.h"
#include "replication/apply/peer/apply_component.h"
#include "replication/apply/peer/apply_outbox.h"
#include "replication/apply/refusal.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/read/read_peer.h"
#include "replication/replica.h"

enum {
    COMPONENT_QUEUE_TICK_MS = 250,
    COMPONENT_QUEUE_BATCH_SIZE = 1
                                 << 20, /* bytes; the rest follows at the next commit or tick */
};

#define COMPONENT_QUEUE_PING_ID "presenced-delivery"

struct component_position {
    uint64_t queue, inbox; /* of an item, and the log index of a message */
};

struct component_queue {
    struct im_worker *worker;
    const char *domain;
    void (*write)(void *arg, struct span stanzas); /* NULL: closed */
    void *arg;
    struct wakeup *wakeup; /* NULL: only the tick reads the queue */
    struct wheel_timer tick;
    struct message turn;
    uint64_t id;
    uint64_t read_at; /* the log index at which nothing was left */
    struct component_position written, pinged, confirmed, trimming, trimmed;
    bool is_pinging, is_trimming; /* an answer is awaited */
    bool is_inbox_done;           /* it gets no more messages */
    bool is_turn_asked;
};

static void component_queue_trimmed(int rc, const Store__Result *result, void *arg);

static void component_queue_release(struct component_queue *q)
{
    if (!q->write && !q->is_trimming && !q->is_turn_asked)
        free(q);
}

/* Removes what the component has read. One proposal is in flight, so under load it covers many
 * items. */
static void component_queue_trim(struct component_queue *q)
{
    Store__PeerChange change = STORE__PEER_CHANGE__INIT;
    Store__GateProgress inbox = STORE__GATE_PROGRESS__INIT, *inboxes[] = {&inbox};
    Store__Progress progress = STORE__PROGRESS__INIT;

    if (q->is_trimming || q->worker->is_closing)
        return;
    q->trimming = q->trimmed;
    if (q->trimmed.inbox < q->confirmed.inbox) {
        inbox.domain = UNCONST(q->domain);
        inbox.last = q->trimming.inbox = q->confirmed.inbox;
        progress.gates = inboxes;
        progress.n_gates = 1;
        q->is_trimming = true;
        im_commit(q->worker, STORE_COMMAND(PROGRESS, progress, &progress),
                  component_queue_trimmed, q);
    } else if (q->trimmed.queue < q->confirmed.queue) {
        change.step = STORE__PEER_CHANGE__STEP__FEDERATION_DONE;
        change.peer_id = q->id;
        change.position = q->trimming.queue = q->confirmed.queue;
        q->is_trimming = true;
        im_commit(q->worker, STORE_COMMAND(PEER_CHANGE, peer_change, &change),
                  component_queue_trimmed, q);
    }
}

static void component_queue_trimmed(int rc, const Store__Result *result, void *arg)
{
    struct component_queue *q = arg;

    q->is_trimming = false;
    if (rc == 0 && !result->has_more)
        q->trimmed = q->trimming;
    if (!q->write)
        component_queue_release(q);
    else if (rc == 0) /* otherwise the next tick tries again */
        component_queue_trim(q);
}

static void component_queue_end_turn(struct message *m)
{
    struct component_queue *q = CONTAINER_OF(m, struct component_queue, turn);

    q->is_turn_asked = false;
    component_queue_release(q);
}

static void component_queue_turn(struct message *m, void *owner)
{
    struct component_queue *q = CONTAINER_OF(m, struct component_queue, turn);
    const uint64_t applied = replica_applied(im_replica(q->worker->im));
    (void)owner;

    if (q->write)
        loop_drain(q->worker->loop);
    if (q->write && !q->worker->is_closing) /* each step may close the queue */
        feed_follow(q->worker, applied);
    if (q->write)
        component_queue_flush(q);
    if (q->write)
        component_queue_trim(q);
    component_queue_end_turn(m);
}

/* An item waits until the change feed has reached its log entry. The transient stanzas that
 * were sent before it have then been written (feed.h). */
static bool component_queue_holds(struct component_queue *q, uint64_t index)
{
    const struct feed *feed = &q->worker->feed;

    if (index <= feed->position + feed->is_following)
        return false;
    if (!q->is_turn_asked) {
        q->turn = (struct message){.deliver = component_queue_turn,
                                   .discard = component_queue_end_turn};
        q->is_turn_asked = true;
        loop_at_turn_end(q->worker->loop, &q->turn);
    }
    return true;
}

static void component_queue_read_inbox(struct component_queue *q, struct strbuf *out)
{
    const struct statedb_view *view = im_view(q->worker->im);
    Peering__Item item = PEERING__ITEM__INIT;
    int rc = 0;

    READ_EACH (read_inbox, it, view, span_text(q->domain), q->written.inbox, &rc) {
        READ_OWNED Store__MessageRow *row = NULL;
        if (out->size >= COMPONENT_QUEUE_BATCH_SIZE || component_queue_holds(q, it.index) ||
            read_message(view, it.index, &row) < 0)
            return;
        q->written.inbox = it.index;
        if (!row)
            continue;
        Peering__Stanza stanza = apply_outbox_stanza_of_row(row);
        item.body_case = PEERING__ITEM__BODY_STANZA;
        item.stanza = &stanza;
        item.position = row->stamp_us;
        federation_render_item(view, &item, out);
    }
    q->is_inbox_done = rc >= 0;
}

void component_queue_flush(struct component_queue *q)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf out = {0};
    const struct im *im = q->worker->im;
    const uint64_t applied = replica_applied(im_replica(im));

    if (applied == q->read_at ||
        remote_domain_where(q->worker, span_text(q->domain)) != im->config.node_id)
        return;
    if (!q->is_inbox_done)
        component_queue_read_inbox(q, &out);
    const Store__PeerQueueRow *row = read_peer_queue(im_view(im), q->id, &arena);
    if (q->is_inbox_done && row && row->count > 0 && row->last > q->written.queue)
        READ_EACH (read_peer_outbox, it, im_view(im), q->id,
                   MAX(q->written.queue, row->trimmed), &arena, NULL) {
            if (component_queue_holds(q, it.row->index))
                break;
            federation_render_item(im_view(im), it.row->item, &out);
            q->written.queue = it.row->item->position;
            if (out.size >= COMPONENT_QUEUE_BATCH_SIZE)
                break;
        }
    if (out.size < COMPONENT_QUEUE_BATCH_SIZE && !q->is_turn_asked)
        q->read_at = applied;
    if (out.size)
        q->write(q->arg, strbuf_span(&out));
}

static void component_queue_woken(uint64_t applied, void *arg)
{
    (void)applied;
    component_queue_flush(arg);
    component_queue_trim(arg);
}

static void component_queue_ping(struct component_queue *q)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};

    if (q->is_pinging ||
        (q->written.queue == q->confirmed.queue && q->written.inbox == q->confirmed.inbox))
        return;
    q->pinged = q->written;
    q->is_pinging = true;
    strbuf_printf(&out,
                  "<iq type='get' id='" COMPONENT_QUEUE_PING_ID "' from='%.*s' to='%s'>"
                  "<ping xmlns='urn:xmpp:ping'/></iq>",
                  SPAN_ARG(im_domain(q->worker->im)), q->domain);
    q->write(q->arg, strbuf_span(&out));
}

bool component_queue_answered(struct component_queue *q, struct span id)
{
    if (!q->is_pinging || !span_is(id, COMPONENT_QUEUE_PING_ID))
        return false;
    q->is_pinging = false;
    q->confirmed = q->pinged;
    component_queue_trim(q);
    return true;
}

/* A standby becomes active without a commit, so the tick reads the queue too. */
static void component_queue_ticked(struct wheel_timer *timer, void *arg)
{
    struct component_queue *q = arg;

    component_queue_woken(0, q);
    component_queue_ping(q);
    loop_timer_after(q->worker->loop, timer, COMPONENT_QUEUE_TICK_MS);
}

struct component_queue *component_queue_open(struct im_worker *w, const char *domain,
                                             void (*write)(void *arg, struct span stanzas),
                                             void *arg)
{
    struct component_queue *q = mem_zeroed(1, sizeof(*q));

    *q = (struct component_queue){.worker = w,
                                  .domain = domain,
                                  .write = write,
                                  .arg = arg,
                                  .tick = {.expired = component_queue_ticked, .arg = q},
                                  .id = apply_component_queue(span_text(domain))};
    if (wakeup_open(w->loop, component_queue_woken, q, &q->wakeup) == 0)
        replica_listen(im_replica(w->im), q->wakeup);
    loop_timer_after(w->loop, &q->tick, COMPONENT_QUEUE_TICK_MS);
    return q;
}

void component_queue_close(struct component_queue *q)
{
    wheel_cancel(loop_wheel(q->worker->loop), &q->tick);
    if (q->wakeup) {
        replica_unlisten(im_replica(q->worker->im), q->wakeup);
        wakeup_close(q->wakeup);
    }
    q->write = NULL;
    component_queue_release(q);
}

/* ---- Components that stay away ---------------------------------------------------------- */

struct component_scan {
    struct im_worker *worker;
    struct hashmap former, *away; /* from a domain to the time at which it was first missed */
    bool is_leader, has_any;
};

static bool component_queue_scan(struct span domain, void *arg)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct component_scan *scan = arg;
    const uint64_t now_ms = loop_now_ms(scan->worker->loop);
    Store__PeerChange change = STORE__PEER_CHANGE__INIT;

    scan->has_any = true;
    if (!scan->is_leader || im_worker_reaches(scan->worker, domain))
        return true;
    change.peer_id = apply_component_queue(domain);
    const Store__PeerQueueRow *row =
        read_peer_queue(im_view(scan->worker->im), change.peer_id, &arena);
    if (!row || row->max == 0)
        return true;
    const uint64_t *former_ms = hashmap_find(&scan->former, domain);
    if (former_ms && now_ms - *former_ms >= COMPONENT_QUEUE_AWAY_MS) {
        change.step = STORE__PEER_CHANGE__STEP__FEDERATION_DONE;
        change.error = UNCONST(refusal_text(REFUSAL_REMOTE_SERVER_TIMEOUT));
        im_commit(scan->worker, STORE_COMMAND(PEER_CHANGE, peer_change, &change), NULL, NULL);
        return true;
    }
    uint64_t *since_ms = mem_zeroed(1, sizeof(*since_ms));
    *since_ms = former_ms ? *former_ms : now_ms;
    (void)hashmap_set(scan->away, domain, since_ms);
    return true;
}

bool component_queue_watch(struct im_worker *w, struct hashmap *away, bool is_leader)
{
    struct component_scan scan = {
        .worker = w, .former = *away, .away = away, .is_leader = is_leader};
    void *since_ms = NULL;

    *away = (struct hashmap){0};
    remote_domain_each(w->im, component_queue_scan, &scan);
    for (size_t at = 0; hashmap_next(&scan.former, &at, NULL, &since_ms);)
        free(since_ms);
    hashmap_done(&scan.former);
    return scan.has_any;
}
