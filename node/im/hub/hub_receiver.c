/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/hub/hub_receiver.h"

#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "node/im/core/frontend.h"
#include "node/im/hub/im_hub_core.h"
#include "node/im/message/delivery.h"

/* The type byte that starts a rendered stanza. Other stanzas render as empty. */
enum { HUB_RECEIVER_MESSAGE = 'M', HUB_RECEIVER_REQUEST = 'R' };
enum { HUB_RECEIVER_HEAD = 1 + sizeof(uint64_t) }; /* of a message: then its log index, or 0 */

/* A stanza that waits on the hub's loop. The session limits their number. */
struct hub_receiver_item {
    struct hub_receiver_item *next;
    uint64_t seq;
    struct packet *packet;
    char *subscriber;
};

struct hub_receiver {
    struct im_hub *hub;
    struct hub_link *link;
    struct hub_receiver_config config; /* without the spans */
    struct hub_receiver_item *first, *last;
    uint64_t id;
    bool is_busy;                /* the first item was passed on */
    bool is_pumping, is_stopped; /* if both, hub_receiver_pump() frees it */
};

/* The part of a receiver that the worker owns. */
struct hub_receiver_session {
    struct hub_link *link;
    struct session_request *request;
    struct session *session;
    uint64_t id;
    const char *protocol;
    char *address;
};

/* A request or an event. */
struct hub_receiver_call {
    struct hub_link_call call;
    uint64_t id, seq;
    bool is_refused, is_first;
    const char *protocol;
    size_t size;
    char text[]; /* start: user, resource and address, NUL-terminated; otherwise a stanza */
};

static struct span hub_receiver_key(const uint64_t *id)
{
    return span_of(id, sizeof(*id));
}

static void hub_receiver_call_release(struct hub_link_call *call)
{
    free(CONTAINER_OF(call, struct hub_receiver_call, call));
}

static struct hub_receiver_call *hub_receiver_call_new(uint64_t id, struct span text)
{
    struct hub_receiver_call *c = mem_zeroed(1, sizeof(*c) + text.size + 1);
    c->call.release = hub_receiver_call_release;
    c->id = id;
    c->size = text.size;
    if (text.size)
        memcpy(c->text, text.ptr, text.size);
    return c;
}

/* ---- On the worker ---------------------------------------------------------------------- */

static void hub_receiver_stanza_done(struct hub_link_call *call, bool is_closed);
static void hub_receiver_ended_done(struct hub_link_call *call, bool is_closed);

static void hub_receiver_session_free(struct hub_receiver_session *s)
{
    hashmap_remove(&s->link->receivers, hub_receiver_key(&s->id));
    free(s->address);
    free(s);
}

static void hub_receiver_describe(void *arg, struct frontend_description *ret_description)
{
    const struct hub_receiver_session *s = arg;
    *ret_description = (struct frontend_description){s->protocol, s->address, "", "", NULL};
}

static void hub_receiver_render_packet(void *arg, const struct packet *p, enum packet_wrap wrap,
                                       bool is_delayed, struct strbuf *out)
{
    const struct hub_receiver_session *s = arg;
    struct packet_row row;
    if (packet_is_request(p)) {
        struct packet *request = packet_new(p);
        delivery_bounce(s->link->worker, request, "service-unavailable");
        packet_unref(request);
    }
    if (p->kind > PACKET_CHAT || wrap != PACKET_WRAP_NONE)
        return;
    packet_borrow_row(p, &row);
    CLEANUP(strbuf_done) struct strbuf occupant = {0};
    if (p->room.size) { /* a private message from the inbox must not show its sender's JID */
        strbuf_printf(&occupant, "%s/%s", p->room.ptr, packet_borrowed(p->nick));
        row.message.from = occupant.data;
        row.message.room = NULL;
    }
    row.message.stamp_us = is_delayed ? p->stamp_us : 0;
    strbuf_add_byte(out, HUB_RECEIVER_MESSAGE);
    strbuf_add(out, span_of(&p->index, sizeof(p->index)));
    char *buffer = strbuf_reserve(out, store__message_row__get_packed_size(&row.message));
    out->size += store__message_row__pack(&row.message, (uint8_t *)buffer);
}

static void hub_receiver_render_presence(void *arg, const struct presence *p,
                                         struct strbuf *out)
{
    (void)arg;
    if (p->kind != PRESENCE_SUBSCRIBE)
        return;
    strbuf_add_byte(out, HUB_RECEIVER_REQUEST);
    strbuf_add(out, p->from);
}

static void hub_receiver_render_bounce(void *arg, const struct packet *p, const char *reason,
                                       struct strbuf *out)
{
    (void)arg; /* the sender got its answer from hub_send_message() */
    (void)p;
    (void)reason;
    (void)out;
}

static void hub_receiver_write(void *arg, uint64_t seq, struct span wire)
{
    const struct hub_receiver_session *s = arg;
    struct hub_receiver_call *event = hub_receiver_call_new(s->id, wire);
    event->call.done = hub_receiver_stanza_done;
    event->seq = seq;
    hub_link_emit(s->link, &event->call);
}

static void hub_receiver_safe_moved(void *arg, uint64_t safe)
{
    (void)arg; /* the session sends nothing */
    (void)safe;
}

static void hub_receiver_window(void *arg, bool is_open)
{
    (void)arg;
    (void)is_open;
}

static void hub_receiver_session_ended(void *arg, enum session_end why)
{
    (void)why;
    struct hub_receiver_session *s = arg;
    struct hub_receiver_call *event = hub_receiver_call_new(s->id, SPAN_NONE);
    event->call.done = hub_receiver_ended_done;
    hub_link_emit(s->link, &event->call);
    hub_receiver_session_free(s);
}

static void hub_receiver_bound(void *arg, int rc, struct session *session)
{
    struct hub_receiver_session *s = arg;
    s->request = NULL;
    s->session = session;
    if (rc < 0)
        hub_receiver_session_ended(s, SESSION_END_CLOSED);
    else
        session_receive(session);
}

static void hub_receiver_start_run(struct hub_link_call *call)
{
    /* No renderers for roster and block list pushes: only sessions that request them get
     * any. */
    static const struct frontend frontend = {.describe = hub_receiver_describe,
                                             .render_packet = hub_receiver_render_packet,
                                             .render_presence = hub_receiver_render_presence,
                                             .render_bounce = hub_receiver_render_bounce,
                                             .write = hub_receiver_write,
                                             .safe_moved = hub_receiver_safe_moved,
                                             .window = hub_receiver_window,
                                             .ended = hub_receiver_session_ended};
    const struct hub_receiver_call *c = CONTAINER_OF(call, struct hub_receiver_call, call);
    struct session_options options = {.user = span_text(c->text)};
    options.resource = span_text(options.user.ptr + options.user.size + 1);
    const struct span address = span_text(options.resource.ptr + options.resource.size + 1);
    struct hub_receiver_session *s = mem_zeroed(1, sizeof(*s));
    *s = (struct hub_receiver_session){.link = call->link,
                                       .id = c->id,
                                       .protocol = c->protocol,
                                       .address = mem_text(address.ptr, address.size)};
    hashmap_set(&s->link->receivers, hub_receiver_key(&s->id), s);
    session_bind(s->link->worker, &options, &frontend, s, hub_receiver_bound, &s->request);
}

static void hub_receiver_confirm_run(struct hub_link_call *call)
{
    const struct hub_receiver_call *c = CONTAINER_OF(call, struct hub_receiver_call, call);
    const struct hub_receiver_session *s =
        hashmap_find(&call->link->receivers, hub_receiver_key(&c->id));
    if (s && s->session && c->is_refused)
        session_refused(s->session, c->seq, c->is_first);
    else if (s && s->session)
        session_delivered(s->session, c->seq);
}

static void hub_receiver_stop_run(struct hub_link_call *call)
{
    const struct hub_receiver_call *c = CONTAINER_OF(call, struct hub_receiver_call, call);
    struct hub_receiver_session *s =
        hashmap_find(&call->link->receivers, hub_receiver_key(&c->id));
    if (!s)
        return;
    if (s->request)
        session_request_cancel(s->request);
    else
        session_detach(s->session); /* closing would count all written messages as delivered */
    hub_receiver_session_free(s);
}

/* ---- On the hub's loop ------------------------------------------------------------------ */

static void hub_receiver_drop_first(struct hub_receiver *r)
{
    struct hub_receiver_item *item = r->first;
    r->first = item->next;
    packet_unref(item->packet);
    free(item->subscriber);
    free(item);
}

static void hub_receiver_confirm(struct hub_receiver *r, bool is_refused, bool is_first)
{
    struct hub_receiver_call *c = hub_receiver_call_new(r->id, SPAN_NONE);
    c->call.run = hub_receiver_confirm_run;
    c->seq = r->first->seq;
    c->is_refused = is_refused;
    c->is_first = is_first;
    hub_link_post(r->link, &c->call);
    hub_receiver_drop_first(r);
    r->is_busy = false;
}

static void hub_receiver_pump(struct hub_receiver *r)
{
    if (r->is_pumping)
        return; /* called from a callback: the loop below continues */
    r->is_pumping = true;
    while (r->first && !r->is_busy) {
        r->is_busy = true;
        if (r->first->packet)
            r->config.message(r->config.arg, r->first->packet);
        else if (r->first->subscriber)
            r->config.subscription_request(r->config.arg, span_text(r->first->subscriber));
        else
            hub_receiver_confirm(r, false, false);
    }
    r->is_pumping = false;
    if (r->is_stopped)
        free(r);
}

static void hub_receiver_stanza_done(struct hub_link_call *call, bool is_closed)
{
    (void)is_closed;
    const struct hub_receiver_call *c = CONTAINER_OF(call, struct hub_receiver_call, call);
    struct hub_receiver *r = hashmap_find(&call->hub->receivers, hub_receiver_key(&c->id));
    if (!r)
        return;
    struct hub_receiver_item *item = mem_zeroed(1, sizeof(*item));
    Store__MessageRow *row =
        c->text[0] == HUB_RECEIVER_MESSAGE
            ? store__message_row__unpack(NULL, c->size - HUB_RECEIVER_HEAD,
                                         (const uint8_t *)c->text + HUB_RECEIVER_HEAD)
            : NULL;
    if (row) {
        item->packet = packet_of_row(row, 0);
        item->packet->stamp_us = row->stamp_us;
        memcpy(&item->packet->index, c->text + 1, sizeof(item->packet->index));
        store__message_row__free_unpacked(row, NULL);
    } else if (c->text[0] == HUB_RECEIVER_REQUEST) {
        item->subscriber = mem_text(c->text + 1, c->size - 1);
    }
    item->seq = c->seq;
    *(r->first ? &r->last->next : &r->first) = item;
    r->last = item;
    hub_receiver_pump(r);
}

static void hub_receiver_ended_done(struct hub_link_call *call, bool is_closed)
{
    (void)is_closed;
    const struct hub_receiver_call *c = CONTAINER_OF(call, struct hub_receiver_call, call);
    const struct hub_receiver *r =
        hashmap_find(&call->hub->receivers, hub_receiver_key(&c->id));
    if (r)
        r->config.ended(r->config.arg);
}

struct hub_receiver *hub_receiver_start(struct im_hub *hub,
                                        const struct hub_receiver_config *config)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    struct hub_receiver *r = mem_zeroed(1, sizeof(*r));
    *r = (struct hub_receiver){.hub = hub,
                               .link = im_hub_link(hub, config->user),
                               .config = *config,
                               .id = ++hub->receiver_count};
    hashmap_set(&hub->receivers, hub_receiver_key(&r->id), r);
    strbuf_printf(&text, "%.*s%c%.*s%c%.*s", SPAN_ARG(config->user), 0,
                  SPAN_ARG(config->resource), 0, SPAN_ARG(config->address));
    struct hub_receiver_call *c = hub_receiver_call_new(r->id, strbuf_span(&text));
    c->call.run = hub_receiver_start_run;
    c->protocol = config->protocol;
    hub_link_post(r->link, &c->call);
    return r;
}

void hub_receiver_next(struct hub_receiver *r)
{
    hub_receiver_confirm(r, false, false);
    hub_receiver_pump(r);
}

void hub_receiver_refuse(struct hub_receiver *r, bool is_first)
{
    hub_receiver_confirm(r, true, is_first);
    hub_receiver_pump(r);
}

void hub_receiver_stop(struct hub_receiver *r)
{
    if (!r)
        return;
    struct hub_receiver_call *c = hub_receiver_call_new(r->id, SPAN_NONE);
    c->call.run = hub_receiver_stop_run;
    hub_link_post(r->link, &c->call);
    hashmap_remove(&r->hub->receivers, hub_receiver_key(&r->id));
    while (r->first)
        hub_receiver_drop_first(r);
    r->is_stopped = true;
    if (!r->is_pumping)
        free(r);
}
