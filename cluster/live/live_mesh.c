/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/live/live_mesh.h"

#include <assert.h>

#include "base/util/backoff.h"
#include "base/util/err.h"
#include "cluster/link/link_batch.h"

static struct live_mesh_peer *mesh_find(struct live_mesh *m, uint64_t id)
{
    for (size_t i = 0; i < m->peer_count; i++)
        if (m->peers[i].id == id)
            return &m->peers[i];
    return NULL;
}

/* ---- Sending ----------------------------------------------------------------------------- */

/* Sends a frame. With run 0 it carries only the acknowledgement. */
static int peer_frame(struct live_mesh *m, struct live_mesh_peer *p, uint64_t via, uint64_t run,
                      struct span messages)
{
    const struct live_frame frame = {.origin = m->self,
                                     .target = p->id,
                                     .epoch = m->epoch,
                                     .run = run,
                                     .position = run ? p->out.sent : 0,
                                     .heard_epoch = p->heard.epoch,
                                     .heard_run = p->heard.run,
                                     .heard_position = p->heard.position,
                                     .is_lost = p->heard.is_lost,
                                     .messages = messages};
    strbuf_clear(&m->frame);
    live_frame_format(&frame, &m->frame);
    const int rc = m->events->send(via, run == 0, strbuf_span(&m->frame), m->arg);
    assert(rc != ERR_TOO_BIG); /* CLUSTER_LIVE_MAX prevents this */
    return rc;
}

/* Sends messages of the current run, with a piggybacked acknowledgement. No separate one is
 * needed if the frame takes the route on which the node's frames arrive. */
static int peer_send_frame(struct live_mesh *m, struct live_mesh_peer *p, struct span messages)
{
    const int rc = peer_frame(m, p, p->via, p->out.run, messages);
    if (rc == 0 && p->via == p->heard_via)
        p->owes_answer = false;
    return rc;
}

static void peer_answer(struct live_mesh *m, struct live_mesh_peer *p)
{
    uint64_t via = p->heard_via;
    if (!live_route_leads(&m->route, via, p->id))
        via = live_route_choose(&m->route, p->id, p->via, 0, 0);
    if (via && peer_frame(m, p, via, 0, SPAN("")) == 0)
        p->owes_answer = false;
}

static void peer_flush(struct live_mesh *m, struct live_mesh_peer *p)
{
    int rc = 0;
    while (rc == 0 && p->is_open) {
        strbuf_clear(&m->messages);
        if (!live_stream_next(&p->out, &m->messages))
            break;
        rc = peer_send_frame(m, p, strbuf_span(&m->messages));
        if (rc == 0)
            live_stream_went(&p->out, m->messages.size);
    }
    if (p->owes_answer)
        peer_answer(m, p);
}

static void mesh_return_posts(struct live_mesh *m)
{
    struct cluster_post *post;
    bool is_taken = false;
    while ((post = live_post_next_home(&m->done_queue, &is_taken)))
        m->events->returned(post, is_taken, m->arg);
}

void live_mesh_flush(struct live_mesh *m)
{
    for (size_t i = 0; i < m->peer_count; i++)
        peer_flush(m, &m->peers[i]);
    mesh_return_posts(m);
}

/* ---- Runs ------------------------------------------------------------------------------- */

static void peer_lose(struct live_mesh *m, struct live_mesh_peer *p)
{
    p->is_known = false;
    p->lost_ms = 0;
    p->heard.is_lost = p->heard.run != 0;
    m->live.lost(p->id, p->is_refused, m->live.arg);
}

/* Starts the deadline after which the node is lost unless a stream to it has opened. */
static void peer_seek(struct live_mesh_peer *p, uint64_t now_ms)
{
    const uint64_t from_ms = MAX(p->begin_ms, now_ms);
    if (p->is_known && !p->is_open && !p->lost_ms)
        p->lost_ms = from_ms + LIVE_MESH_SEEK_MS;
}

static void peer_end_run(struct live_mesh_peer *p, uint64_t now_ms)
{
    live_stream_end(&p->out);
    p->is_open = false;
    p->via = 0;
    peer_seek(p, now_ms);
}

/* Ends a run that failed although its route exists, and backs off before the next one. */
static void peer_fail_run(struct live_mesh_peer *p, uint64_t least_ms, uint64_t now_ms)
{
    const bool was_good = p->is_open && now_ms - p->opened_ms >= LIVE_MESH_STEADY_MS;
    const uint64_t pause_ms = was_good ? 0 : p->pause_ms;
    p->begin_ms = now_ms + MAX(pause_ms, least_ms);
    p->pause_ms = backoff_next(pause_ms, LIVE_MESH_PAUSE_MIN_MS, LIVE_MESH_PAUSE_MAX_MS);
    peer_end_run(p, now_ms);
}

/* Chooses the best current route. A route change starts a new run. */
static void peer_review(struct live_mesh *m, struct live_mesh_peer *p, uint64_t now_ms)
{
    const uint64_t via =
        m->epoch && m->live.received
            ? live_route_choose(&m->route, p->id, p->via, p->failed_via, now_ms)
            : 0;
    if (p->via && via != p->via)
        peer_end_run(p, now_ms);
    if (p->via || !via || now_ms < p->begin_ms)
        return;
    p->via = via;
    p->unanswered = 0;
    live_stream_begin(&p->out, ++m->run,
                      via == p->id ? LIVE_STREAM_WINDOW : LIVE_STREAM_RELAYED_WINDOW);
    (void)peer_send_frame(m, p, SPAN("")); /* the handshake; each beat repeats it */
}

static void mesh_review(struct live_mesh *m, uint64_t now_ms)
{
    for (size_t i = 0; i < m->peer_count; i++)
        peer_review(m, &m->peers[i], now_ms);
}

/* ---- Receiving --------------------------------------------------------------------------- */

static void peer_was_answered(struct live_mesh *m, struct live_mesh_peer *p,
                              const struct live_frame *frame, uint64_t now_ms)
{
    if (!p->via || frame->heard_epoch != m->epoch || frame->heard_run != p->out.run)
        return;
    if (frame->is_lost) {
        peer_fail_run(p, 0, now_ms);
        peer_review(m, p, now_ms);
        return;
    }
    if (!p->is_open || frame->heard_position > p->out.taken ||
        frame->heard_position == p->out.sent)
        p->unanswered = 0;
    if (!p->is_open) {
        p->is_open = p->is_known = true;
        p->lost_ms = p->failed_via = 0;
        p->opened_ms = now_ms;
        m->live.opened(p->id, p->epoch, m->live.arg);
    }
    live_stream_was_taken(&p->out, frame->heard_position);
}

static void peer_take(struct live_mesh *m, struct live_mesh_peer *p, struct span messages)
{
    struct cursor in = cursor_of(messages.ptr, messages.size);
    enum link_batch_channel channel;
    struct span message;
    int rc;
    while ((rc = link_batch_next(&in, &channel, &message)) == 1)
        if (channel == LINK_BATCH_LIVE)
            m->live.received(p->id, message, m->live.arg);
    if (rc < 0)
        p->heard.is_lost = true;
}

static void peer_received(struct live_mesh *m, struct live_mesh_peer *p,
                          const struct live_frame *frame, uint64_t now_ms)
{
    switch (live_stream_receive(&p->heard, frame)) {
    case LIVE_STREAM_BEGAN:
        p->is_known = true;
        peer_seek(p, now_ms);
        m->live.began(p->id, p->epoch, m->live.arg);
        peer_take(m, p, frame->messages);
        break;
    case LIVE_STREAM_NEXT:
        peer_take(m, p, frame->messages);
        break;
    case LIVE_STREAM_OLD:
    case LIVE_STREAM_LOST:
        break;
    }
    p->owes_answer = true;
}

/* Relays a frame between nodes that have no direct link. Only frames that come straight from
 * their origin are relayed, so none can loop. */
static void mesh_pass_on(const struct live_mesh *m, uint64_t from,
                         const struct live_frame *frame, struct span bytes)
{
    if (frame->origin == from && live_route_leads(&m->route, frame->target, frame->target))
        (void)m->events->send(frame->target, frame->run == 0, bytes, m->arg);
}

void live_mesh_received(struct live_mesh *m, uint64_t from, struct span bytes, uint64_t now_ms)
{
    struct live_frame frame;
    if (live_frame_parse(bytes, &frame) < 0)
        return;
    if (frame.target != m->self) {
        mesh_pass_on(m, from, &frame, bytes);
        return;
    }
    struct live_mesh_peer *p = mesh_find(m, frame.origin);
    if (!p || !m->epoch || !m->live.received || frame.epoch < p->epoch)
        return;
    if (frame.epoch > p->epoch) { /* the node restarted and lost what it had received */
        p->epoch = frame.epoch;
        if (p->is_open)
            peer_end_run(p, now_ms);
        if (p->via)
            (void)peer_send_frame(m, p, SPAN(""));
        peer_review(m, p, now_ms);
    }
    if (frame.run) {
        p->heard_via = from;
        peer_received(m, p, &frame, now_ms);
    }
    peer_was_answered(m, p, &frame, now_ms);
}

/* ---- Link and node table updates --------------------------------------------------------- */

void live_mesh_link_changed(struct live_mesh *m, uint64_t node, bool is_up, bool is_refused,
                            uint64_t now_ms)
{
    struct live_mesh_peer *p = mesh_find(m, node);
    live_route_set_link(&m->route, node, is_up, now_ms);
    if (p)
        p->is_refused = is_refused;
    mesh_review(m, now_ms);
    if (p && p->is_known && !p->is_open && is_refused)
        peer_lose(m, p);
}

void live_mesh_heard_reached(struct live_mesh *m, uint64_t node, const uint64_t *reached,
                             size_t count, uint64_t now_ms)
{
    live_route_set_reached(&m->route, node, reached, count);
    mesh_review(m, now_ms);
}

static bool mesh_is_among(const struct live_mesh_node *nodes, size_t count, uint64_t id,
                          bool may_be_witness)
{
    for (size_t i = 0; i < count; i++)
        if (nodes[i].id == id)
            return may_be_witness || !nodes[i].is_witness;
    return false;
}

static void mesh_forget_others(struct live_mesh *m, const struct live_mesh_node *nodes,
                               size_t count, uint64_t now_ms)
{
    for (size_t i = m->route.count; i-- > 0;)
        if (!mesh_is_among(nodes, count, m->route.nodes[i].id, true))
            live_route_forget(&m->route, m->route.nodes[i].id);
    for (size_t i = m->peer_count; i-- > 0;) {
        struct live_mesh_peer *p = &m->peers[i];
        if (mesh_is_among(nodes, count, p->id, false))
            continue;
        peer_end_run(p, now_ms);
        if (p->is_known)
            peer_lose(m, p);
        *p = m->peers[--m->peer_count];
    }
}

void live_mesh_set_nodes(struct live_mesh *m, uint64_t epoch,
                         const struct live_mesh_node *nodes, size_t count, uint64_t now_ms)
{
    mesh_forget_others(m, nodes, count, now_ms);
    for (size_t i = 0; epoch != m->epoch && i < m->peer_count; i++)
        peer_end_run(&m->peers[i], now_ms);
    m->epoch = epoch;
    for (size_t i = 0; i < count; i++) {
        if (nodes[i].is_up) /* the link may predate the node's row */
            live_route_set_link(&m->route, nodes[i].id, true, now_ms);
        if (nodes[i].id != m->self && !nodes[i].is_witness && !mesh_find(m, nodes[i].id) &&
            m->peer_count < CLUSTER_NODES_MAX)
            m->peers[m->peer_count++] = (struct live_mesh_peer){.id = nodes[i].id};
    }
    mesh_review(m, now_ms);
}

/* ---- Posts, flushing and beats ----------------------------------------------------------- */

void live_mesh_post(struct live_mesh *m, struct cluster_post *post, uint64_t now_ms)
{
    struct live_post *shared = live_post_new(post, &m->done_queue);
    bool is_held_by_all = true;
    for (size_t i = 0; i < m->peer_count; i++) {
        struct live_mesh_peer *p = &m->peers[i];
        if (p->is_open && (post->to == 0 || post->to == p->id) &&
            live_stream_add(&p->out, shared) < 0)
            peer_fail_run(p, LIVE_MESH_FULL_PAUSE_MS, now_ms);
        is_held_by_all = is_held_by_all && p->is_open;
    }
    live_post_offered(shared, is_held_by_all);
}

/* The number of unanswered beats after which a route has failed. It is lower for a relay once
 * the direct link is back. */
static uint32_t peer_silent_beats(const struct live_mesh *m, const struct live_mesh_peer *p)
{
    const bool may_return = p->via != p->id && live_route_leads(&m->route, p->id, p->id);
    return may_return ? LIVE_MESH_HANDSHAKE_BEATS : LIVE_MESH_SILENT_BEATS;
}

static void peer_beat(struct live_mesh *m, struct live_mesh_peer *p, uint64_t now_ms)
{
    const bool is_third = p->via && p->via != p->id;
    if (p->via && p->is_open && p->unanswered >= peer_silent_beats(m, p)) {
        peer_fail_run(p, 0, now_ms);
    } else if (is_third && !p->is_open && p->unanswered >= LIVE_MESH_HANDSHAKE_BEATS) {
        p->failed_via = p->via;
        peer_end_run(p, now_ms);
    } else if (p->via) {
        p->unanswered++;
        (void)peer_send_frame(m, p, SPAN(""));
    }
    peer_review(m, p, now_ms);
    if (p->lost_ms && now_ms >= p->lost_ms && !p->is_open)
        peer_lose(m, p);
}

void live_mesh_beat(struct live_mesh *m, uint64_t now_ms)
{
    for (size_t i = 0; i < m->peer_count; i++)
        peer_beat(m, &m->peers[i], now_ms);
    live_mesh_flush(m);
}

void live_mesh_init(struct live_mesh *m, uint64_t self, const struct live_mesh_events *events,
                    void *arg)
{
    *m = (struct live_mesh){.self = self, .events = events, .arg = arg};
}

void live_mesh_set_live(struct live_mesh *m, const struct cluster_live *live, uint64_t now_ms)
{
    m->live = *live;
    mesh_review(m, now_ms);
}

void live_mesh_done(struct live_mesh *m)
{
    for (size_t i = 0; i < m->peer_count; i++)
        live_stream_end(&m->peers[i].out);
    m->peer_count = 0;
    m->epoch = 0;
    mesh_return_posts(m);
    strbuf_done(&m->messages);
    strbuf_done(&m->frame);
}
