/* SPDX-License-Identifier: Apache-2.0 */
/* A stream connects a device to a session of node/im. Each direction is ordered. Whatever one
 * end sends after the other has gone is lost. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "node/im/core/frontend.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "tests/sim/service/service_core.h"
#include "tests/sim/service/service_mutant.h"

enum {
    DELAY_US = 2 * SIM_CLOCK_MS,
    NOTICE_US = 3000 * SIM_CLOCK_MS, /* until a node detects a client's disconnect */
    BROKEN_US = 500 * SIM_CLOCK_MS,  /* until a client detects a node's crash */
};

struct service_stream {
    struct service_stream *next; /* in the run's list */
    struct service_device *device;
    struct service_node *node;
    uint64_t life; /* incarnation of the node's process */
    LIST_HEAD(, stream_event) in_flight;
    uint64_t up_us, down_us; /* arrival time of the last event */
    uint64_t cut_us;         /* crash time; later events are lost */
    bool is_left;            /* the device has dropped it */

    /* The node's end, on the user's worker. */
    struct session *session;
    struct session_request *request;
    bool is_over;
    char resume_id[SESSION_ID_SIZE]; /* of the last request to resume */
    uint32_t resume_h;
    bool is_resume_refused; /* a bind then abandons that session, as in xmpp_session.c */
};

/* A stream event in flight: on the wire and then, if it goes to the node, in the worker's
 * mailbox. */
struct stream_event {
    struct message message;
    struct sim_clock_event event;
    LIST_ENTRY(stream_event) entry;
    struct service_stream *stream;
    enum service_event kind;
    uint64_t number, other;
    char text[64];
    size_t size;
};

static struct span user_of(const struct service_device *d)
{
    const struct span address = span_text(d->address);
    return span_first(address, span_index(address, '/'));
}

static bool node_is_reachable(const struct service_stream *s)
{
    return s->node->is_running && s->node->life == s->life;
}

/* ---- The wire --------------------------------------------------------------------------- */

static void event_discard(struct message *m)
{
    free(CONTAINER_OF(m, struct stream_event, message));
}

static void node_received(struct message *m, void *owner);

static void event_arrives(struct sim_clock_event *event, void *arg)
{
    struct stream_event *w = arg;
    struct service_stream *s = w->stream;
    (void)event;
    LIST_REMOVE(w, entry);
    if (w->kind <= SERVICE_UP_LOST) {
        if (node_is_reachable(s) && s->node->im) {
            w->message = (struct message){.deliver = node_received, .discard = event_discard};
            loop_reply(im_loop_of(s->node->im, user_of(s->device)), &w->message);
            return;
        }
    } else if (!s->is_left && (w->kind == SERVICE_DOWN_LOST || w->event.due_us <= s->cut_us)) {
        service_device_receive(s->device, w->kind, w->number, w->other,
                               span_of(w->text, w->size));
    }
    free(w);
}

static void stream_event_send(struct service_stream *s, const struct stream_event *what,
                              uint64_t least_us)
{
    struct service *life = s->device->service;
    struct stream_event *w = mem_zeroed(1, sizeof(*w));
    uint64_t *last_us = what->kind <= SERVICE_UP_LOST ? &s->up_us : &s->down_us;
    const uint64_t due_us = life->clock.now_us + least_us + service_below(life, DELAY_US);
    *w = *what;
    w->stream = s;
    w->event = (struct sim_clock_event){.happens = event_arrives, .arg = w};
    LIST_INSERT_HEAD(&s->in_flight, w, entry);
    if (*last_us < due_us)
        *last_us = due_us;
    sim_clock_set(&life->clock, &w->event, *last_us);
}

static void send_down(struct service_stream *s, enum service_event kind, uint64_t number,
                      uint64_t other, struct span text)
{
    struct stream_event w = {.kind = kind, .number = number, .other = other, .size = text.size};
    if (!node_is_reachable(s))
        return; /* a crashed process is shutting down */
    if (text.size > sizeof(w.text))
        abort(); /* everything rendered here is short */
    if (text.size)
        memcpy(w.text, text.ptr, text.size);
    stream_event_send(s, &w, 0);
}

/* ---- struct frontend -----------------------------------------------------------------------
 */

static void service_stream_describe(void *arg, struct frontend_description *about)
{
    (void)arg;
    *about = (struct frontend_description){"sim", "", "", "", NULL};
}

static void front_packet(void *arg, const struct packet *p, enum packet_wrap wrap,
                         bool is_delayed, struct strbuf *out)
{
    const struct service_stream *s = arg;
    if (p->refusal)
        strbuf_printf(out, "E %zu %s", service_log_find_returned(s->device->service, p->index),
                      p->refusal);
    else
        strbuf_printf(out, "%c %.*s @%" PRIu64 "%s", "MSR"[wrap], SPAN_ARG(p->body), p->index,
                      p->spool_sequence ? " spooled"
                      : is_delayed      ? " late"
                                        : "");
}

static void front_presence(void *arg, const struct presence *p, struct strbuf *out)
{
    (void)arg;
    strbuf_printf(out, "%c %.*s %.*s",
                  p->kind == PRESENCE_AVAILABLE     ? 'A'
                  : p->kind == PRESENCE_UNAVAILABLE ? 'U'
                                                    : 'F',
                  SPAN_ARG(p->from), SPAN_ARG(p->body));
}

static void front_roster_item(void *arg, struct span contact, const Store__RosterRow *row,
                              uint64_t version, struct strbuf *out)
{
    (void)arg, (void)contact, (void)row, (void)version;
    strbuf_add_text(out, "L");
}

static void front_block_push(void *arg, const Store__FeedRow *change, struct strbuf *out)
{
    (void)arg, (void)change;
    strbuf_add_text(out, "B");
}

static void front_bounce(void *arg, const struct packet *p, const char *reason,
                         struct strbuf *out)
{
    (void)arg;
    strbuf_printf(out, "E %.*s %s", SPAN_ARG(p->body), reason);
}

static void service_stream_write(void *arg, uint64_t seq, struct span wire)
{
    const struct service_stream *s = arg;
    const struct session *session = s->session;
    const bool is_degraded =
        session && (session->worker->degraded.is_on || !session->live.epoch);
    send_down(arg, SERVICE_DOWN_STANZA, seq, is_degraded, wire);
}

static void service_stream_request_ack(void *arg)
{
    send_down(arg, SERVICE_DOWN_REQUEST, 0, 0, SPAN(""));
}

static void service_stream_safe_moved(void *arg, uint64_t safe)
{
    const struct service_stream *s = arg;
    const bool is_local = s->session && s->session->safe_local > session_info_known(s->session);
    send_down(arg, SERVICE_DOWN_ACK, safe, is_local, SPAN(""));
}

static void service_stream_window(void *arg, bool is_open)
{
    (void)arg, (void)is_open; /* no device fills the window */
}

static void service_stream_ended(void *arg, enum session_end why)
{
    struct service_stream *s = arg;
    s->session = NULL;
    s->is_over = true;
    send_down(s, SERVICE_DOWN_ENDED, why, 0, SPAN(""));
}

static const struct frontend frontend = {.describe = service_stream_describe,
                                         .render_packet = front_packet,
                                         .render_presence = front_presence,
                                         .render_roster_item = front_roster_item,
                                         .render_block_push = front_block_push,
                                         .render_bounce = front_bounce,
                                         .write = service_stream_write,
                                         .request_ack = service_stream_request_ack,
                                         .safe_moved = service_stream_safe_moved,
                                         .window = service_stream_window,
                                         .ended = service_stream_ended};

/* ---- The node's end --------------------------------------------------------------------- */

static void node_bound(void *arg, int rc, struct session *session)
{
    struct service_stream *s = arg;
    s->request = NULL;
    s->session = session;
    s->is_over = !session;
    if (session) {
        session_enable_acks(session, true);
        session_set_carbons(session, s->device->number % 2);
    }
    send_down(s, SERVICE_DOWN_BOUND, (uint64_t)-rc, 0,
              session ? session_info_id(session) : SPAN(""));
}

static void node_resumed(void *arg, enum session_resumed outcome, struct session *session,
                         uint64_t h)
{
    struct service_stream *s = arg;
    s->request = NULL;
    s->session = outcome == SESSION_RESUMED ? session : NULL;
    s->is_resume_refused = outcome == SESSION_RESUME_BUSY;
    if (s->session)
        send_down(s, SERVICE_DOWN_RESUMED, h, session->live.presence_n & UINT32_MAX, SPAN(""));
    else
        send_down(s, SERVICE_DOWN_REFUSED, outcome, h, SPAN(""));
}

static void service_stream_send(struct service_stream *s, size_t number)
{
    const struct service *life = s->device->service;
    struct service_message *m = &life->messages[number];
    service_judge_tried(m, s, session_epoch(s->session) == 0);
    char id[24], text[24], to[SERVICE_ADDRESS_SIZE];
    (void)snprintf(id, sizeof(id), "%" PRIu64, m->id);
    (void)snprintf(text, sizeof(text), "%zu", number);
    if (m->to_device >= 0)
        (void)snprintf(to, sizeof(to), "%s", life->devices[m->to_device].address);
    else
        service_user_name(m->to_user, to);
    static const enum packet_class classes[] = {[SERVICE_MESSAGE] = PACKET_ARCHIVED,
                                                [SERVICE_CHAT_STATE] = PACKET_TRANSIENT,
                                                [SERVICE_RECEIPT] = PACKET_QUEUE};
    const bool is_kept = m->kind != SERVICE_CHAT_STATE, is_receipt = m->kind == SERVICE_RECEIPT;
    const struct packet fields = {.kind = PACKET_CHAT,
                                  .class = classes[m->kind],
                                  .is_receipt = is_receipt,
                                  .has_no_content = is_receipt,
                                  .origin_id = is_receipt ? SPAN("") : SPAN_NONE,
                                  .is_carbon_sent = is_kept,
                                  .is_carbon_received = is_kept,
                                  .is_important = is_kept,
                                  .from = session_info_address(s->session),
                                  .to = span_text(to),
                                  .id = span_text(id),
                                  .body = span_text(text)};
    struct packet *p = packet_new(&fields);
    const uint64_t n = session_count(s->session);
    session_send(s->session, n, p);
    packet_unref(p);
    if (service_mutant_is(SERVICE_MUTANT_HASTY_ANSWER))
        send_down(s, SERVICE_DOWN_ACK, n & UINT32_MAX, 0, SPAN(""));
}

static void node_show(struct service_stream *s, bool is_available, uint64_t number,
                      uint64_t session)
{
    char body[48];
    (void)snprintf(body, sizeof(body), "%" PRIu64 ".%" PRIu64, session, number);
    const struct presence fields = {.kind = is_available ? PRESENCE_AVAILABLE
                                                         : PRESENCE_UNAVAILABLE,
                                    .to = SPAN_NONE,
                                    .body = span_text(body)};
    struct presence *p = presence_new(&fields);
    session_presence(s->session, session_count(s->session), p);
    presence_unref(p);
}

static void node_lost(struct service_stream *s)
{
    if (s->request)
        session_request_cancel(s->request);
    else if (s->session)
        session_detach(s->session);
    s->request = NULL;
    s->session = NULL;
    s->is_over = true;
}

static void node_answered(struct service_stream *s, uint64_t h)
{
    struct service *life = s->device->service;
    if (session_acked(s->session, (uint32_t)h) < 0)
        sim_history_broken(&life->history, "n%zu rejects the acknowledgement of %s: h=%" PRIu64,
                           s->node->number + 1, s->device->address, h);
}

static void node_served(struct service_stream *s, const struct stream_event *w)
{
    if (!s->session)
        return;
    if (w->kind == SERVICE_UP_MESSAGE)
        service_stream_send(s, w->number);
    else if (w->kind == SERVICE_UP_PRESENCE || w->kind == SERVICE_UP_GONE)
        node_show(s, w->kind == SERVICE_UP_PRESENCE, w->number, w->other);
    else if (w->kind == SERVICE_UP_BLOCK)
        service_block_serve(s->session, w->number);
    else if (w->kind == SERVICE_UP_ANSWER)
        node_answered(s, w->number);
    else if (w->kind == SERVICE_UP_CLOSE) {
        session_close(s->session);
        s->session = NULL;
        s->is_over = true;
    }
    if (s->session)
        session_request_ack(s->session);
}

static void node_bind(struct service_stream *s, struct im_worker *worker)
{
    const struct session_options options = {
        .user = user_of(s->device),
        .resource = span_text(s->device->resource),
        .is_resumable = s->device->number % 2, /* as with SASL2 and Bind 2 */
        .abandoned_id =
            s->is_resume_refused ? span_of(s->resume_id, SESSION_ID_SIZE) : SPAN_NONE,
        .abandoned_h = s->resume_h};
    session_bind(worker, &options, &frontend, s, node_bound, &s->request);
}

static void node_resume(struct service_stream *s, struct im_worker *worker,
                        const struct stream_event *w)
{
    memcpy(s->resume_id, w->text, SESSION_ID_SIZE);
    s->resume_h = (uint32_t)w->number;
    session_resume(worker, user_of(s->device), span_of(s->resume_id, SESSION_ID_SIZE),
                   s->resume_h, &frontend, s, node_resumed, &s->request);
}

static void node_received(struct message *m, void *owner)
{
    struct stream_event *w = CONTAINER_OF(m, struct stream_event, message);
    struct service_stream *s = w->stream;
    struct im_worker *worker = im_worker_of(s->node->im, user_of(s->device));
    (void)owner;
    if (!node_is_reachable(s) || s->is_over)
        (void)0;
    else if (w->kind == SERVICE_UP_LOST)
        node_lost(s);
    else if (w->kind == SERVICE_UP_BIND)
        node_bind(s, worker);
    else if (w->kind == SERVICE_UP_RESUME)
        node_resume(s, worker, w);
    else
        node_served(s, w);
    free(w);
}

/* ---- The device's end ------------------------------------------------------------------- */

struct service_stream *service_stream_open(struct service_device *d, size_t node)
{
    struct service *life = d->service;
    if (!life->nodes[node].im || life->nodes[node].stop_us)
        return NULL;
    struct service_stream *s = mem_zeroed(1, sizeof(*s));
    s->device = d;
    s->node = &life->nodes[node];
    s->life = s->node->life;
    s->cut_us = UINT64_MAX;
    s->next = life->streams;
    life->streams = s;
    return s;
}

void service_stream_send_up(struct service_stream *s, enum service_event kind, uint64_t number)
{
    struct stream_event w = {.kind = kind, .number = number, .other = s->device->session};
    if (kind == SERVICE_UP_RESUME) {
        memcpy(w.text, s->device->id, SESSION_ID_SIZE);
        w.size = SESSION_ID_SIZE;
    }
    stream_event_send(s, &w, 0);
}

void service_stream_leave(struct service_stream *s)
{
    const struct stream_event w = {.kind = SERVICE_UP_LOST};
    /* A client that abandons a bind or resume closes the connection at once. Otherwise a paused
     * node could not tell that stale request from a new one. */
    const bool is_requested = s->device->state == SERVICE_ASKING;
    s->is_left = true;
    stream_event_send(s, &w, is_requested ? 0 : service_below(s->device->service, NOTICE_US));
}

void service_stream_silence(struct service_stream *s, uint64_t for_us)
{
    s->is_left = true;
    stream_event_send(s, &(struct stream_event){.kind = SERVICE_UP_LOST}, for_us);
}

uint64_t service_stream_process(const struct service_stream *s)
{
    return s->life * SERVICE_NODES_MAX + s->node->number;
}

size_t service_stream_node(const struct service_stream *s)
{
    return s->node->number;
}

void service_stream_crash(struct service_node *n)
{
    struct service *life = n->service;
    for (struct service_stream *s = life->streams; s; s = s->next) {
        if (s->node != n || s->life != n->life || s->cut_us != UINT64_MAX)
            continue;
        s->cut_us = life->clock.now_us + service_below(life, DELAY_US);
        if (s->is_left)
            continue;
        const struct stream_event w = {.kind = SERVICE_DOWN_LOST};
        stream_event_send(s, &w, DELAY_US + service_below(life, BROKEN_US));
    }
}

void service_stream_stop(struct service_node *n)
{
    for (struct service_stream *s = n->service->streams; s; s = s->next)
        if (s->node == n && s->life == n->life)
            node_lost(s);
    service_stream_crash(n);
}

void service_stream_done(struct service *life)
{
    while (life->streams) {
        struct service_stream *s = life->streams;
        life->streams = s->next;
        LIST_EACH_SAFE (w, &s->in_flight, entry) {
            sim_clock_cancel(&life->clock, &w->event);
            free(w);
        }
        free(s);
    }
}
