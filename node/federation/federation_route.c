/* SPDX-License-Identifier: Apache-2.0 */
#include "node/federation/federation_route.h"

#include <assert.h>

#include <inttypes.h>

#include "base/event/loop.h"
#include "base/sys/entropy.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/backoff.h"
#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/message/delivery.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "replication/apply/refusal.h"
#include "replication/read/read_peer.h"

enum {
    OUTGOING_WINDOW = 1 << 20, /* unacknowledged bytes */
    OUTGOING_POLL_MS = 10,     /* interval of checks for acknowledgements */
    OUTGOING_PING_SIZE =
        32 << 10, /* bytes between pings, so that a slow reader shows progress */
    OUTGOING_SILENCE_MS = 30000,
    OUTGOING_PROMPT_MS = 2000, /* an answer that is not due for longer is on its way */
    OUTGOING_BACKOFF_MIN_MS = 250,
    OUTGOING_BACKOFF_MAX_MS = 30000,
    OUTGOING_IDLE_MS = 10 * 60 * 1000,
    OUTGOING_TRANSIENT_MAX = 64 << 20, /* bytes, in all routes */
    OUTGOING_QUEUE_SHARE = 10,         /* an unreachable domain may use 1/n of the queue */
};

struct federation_entry {
    struct federation_entry *next;
    uint64_t position; /* in the replicated queue; 0: transient */
    uint64_t queued_us;
    uint64_t end; /* the route's `written` after this entry */
    struct packet *packet;
    struct presence *presence;
    bool is_for_room; /* of a queued item */
    bool is_ping_reply;
    bool is_keepalive; /* no stanza: it is not counted */
    size_t size;
    char bytes[]; /* of a transient stanza */
};

static void outgoing_run(struct federation_route *r);

static uint64_t outgoing_now(const struct federation_route *r)
{
    return loop_now_ms(r->owner->context->loop);
}

static void outgoing_set_status(struct federation_route *r, const char *authentication,
                                const char *error)
{
    if (r->authentication == authentication && span_is(strbuf_span(&r->error), error))
        return;
    if (error[0])
        log_warn("federation: cannot reach a domain", LOG_STR("domain", r->remote),
                 LOG_STR("from", r->local), LOG_STR("why", error));
    else if (authentication)
        log_info("federation: outgoing stream authenticated", LOG_STR("domain", r->remote),
                 LOG_STR("from", r->local), LOG_STR("by", authentication));
    r->authentication = authentication;
    strbuf_clear(&r->error);
    strbuf_add_text(&r->error, error);
    r->changed_us = monoclock_wall_us();
    r->owner->has_changed = true;
}

/* ---- Entries ---------------------------------------------------------------------------- */

void federation_route_bounce(struct federation_context *c,
                             const struct federation_transient *stanza, const char *reason)
{
    const struct presence *p = stanza->presence;

    if (stanza->packet) {
        struct packet *copy = packet_new(stanza->packet);
        delivery_bounce(c->worker, copy, reason);
        packet_unref(copy);
    }
    if (!p)
        return;
    struct actor_msg *n = actor_msg_new(ACTOR_MSG_PRESENCE);
    n->presence = presence_new(&(struct presence){
        .kind = PRESENCE_ERROR, .from = p->to, .to = p->from, .id = p->id, .reason = reason});
    n->is_directed = true;
    actor_msg_add_user(n, address_bare_of(p->from));
    actor_msg_send(c->worker, n);
}

static void outgoing_free_entry(struct federation_route *r, struct federation_entry *e)
{
    r->count -= !e->is_keepalive;
    r->owner->transient_size -= e->size;
    packet_unref(e->packet);
    presence_unref(e->presence);
    free(e);
}

/* error: NULL if it was delivered. */
static void outgoing_finish(struct federation_route *r, struct federation_entry *e,
                            const char *error)
{
    struct federation_context *c = r->owner->context;

    metric_add(error ? c->bounced : c->sent, !e->is_keepalive);
    if (e->position)
        r->owner->finished(r->owner, e->position, error);
    else if (error)
        federation_route_bounce(
            c, &(struct federation_transient){.packet = e->packet, .presence = e->presence},
            error);
    outgoing_free_entry(r, e);
}

static struct federation_entry *outgoing_pop(struct federation_route *r)
{
    struct federation_entry *e = r->first;

    r->first = e->next;
    if (r->unsent == e)
        r->unsent = e->next;
    return e;
}

static void outgoing_append(struct federation_route *r, struct federation_entry *e)
{
    e->next = NULL;
    *(r->first ? &r->last->next : &r->first) = e;
    r->last = e;
    r->unsent = r->unsent ? r->unsent : e;
}

/* Bounces entries while there is no stream: all of them, or only those whose sender waits for a
 * reply: requests, room joins and room messages. */
static void outgoing_fail(struct federation_route *r, const char *error, bool is_all)
{
    struct federation_entry *next = STEAL(r->first);

    r->unsent = NULL;
    for (struct federation_entry *e = next; e; e = next) {
        next = e->next;
        if (is_all || e->packet || e->presence || e->is_for_room)
            outgoing_finish(r, e, error);
        else
            outgoing_append(r, e);
    }
}

/* ---- Sending ---------------------------------------------------------------------------- */

static void outgoing_ping(struct federation_route *r)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};

    if (r->answered == r->pinged)
        r->waiting_ms = outgoing_now(r);
    r->pinged = r->written;
    strbuf_add_text(&out, "<iq type='get'");
    xml_writer_attr(&out, "from", span_text(r->local));
    xml_writer_attr(&out, "to", span_text(r->remote));
    strbuf_printf(&out,
                  " id='" FEDERATION_ROUTE_PING_ID "%" PRIu64 "-%" PRIu64
                  "'><ping xmlns='" XMPP_NS_PING "'/></iq>",
                  r->ping_token, r->pinged);
    federation_client_write(r->client, strbuf_span(&out));
    r->written += out.size;
}

static void outgoing_write(struct federation_route *r, struct span bytes)
{
    federation_client_write(r->client, bytes);
    r->written += bytes.size;
    r->unsent->end = r->written;
    if (!r->unsent->is_ping_reply)
        r->wanted = r->written;
    r->unsent = r->unsent->next;
    if (r->wanted >= r->pinged + OUTGOING_PING_SIZE)
        outgoing_ping(r);
}

static void outgoing_write_item(struct federation_route *r, const Peering__Item *item)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};

    if (item && item->position == r->unsent->position)
        federation_render_item(r->owner->context->view, item, &out);
    outgoing_write(r, strbuf_span(&out));
}

static bool outgoing_may_write(const struct federation_route *r)
{
    assert(r->first || !r->unsent);
    return r->authentication && r->unsent &&
           (r->unsent == r->first || r->written - r->first->end < OUTGOING_WINDOW);
}

static void outgoing_confirm(struct federation_route *r, bool trusts_tcp)
{
    const size_t unsent = r->first != r->unsent ? federation_client_unsent(r->client) : 0;

    while (r->first && r->first != r->unsent &&
           (r->first->end <= r->answered || ((trusts_tcp || r->first->is_ping_reply) &&
                                             r->written - r->first->end >= unsent))) {
        outgoing_finish(r, outgoing_pop(r), NULL);
        r->backoff_ms = 0;
    }
}

static bool outgoing_has_waited(const struct federation_route *r, uint64_t limit_ms)
{
    return r->answered != r->pinged && outgoing_now(r) - r->waiting_ms >= limit_ms;
}

/* The server has ended the stream, so the connection has worked until now. */
static void outgoing_ending(void *arg)
{
    outgoing_confirm(arg, true);
}

static void outgoing_send(struct federation_route *r)
{
    while (outgoing_may_write(r)) {
        CLEANUP(arena_done) struct arena arena = {0};
        if (!r->unsent->position) {
            outgoing_write(r, span_of(r->unsent->bytes, r->unsent->size));
            continue;
        }
        const Peering__Item *item = read_peer_next_item(
            r->owner->context->view, ROUTING_FEDERATION, r->unsent->position - 1, &arena);
        outgoing_write_item(r, item);
    }
}

/* ---- The stream ------------------------------------------------------------------------- */

static void outgoing_ready(const char *authentication, void *arg)
{
    struct federation_route *r = arg;

    entropy_fill(&r->ping_token, sizeof(r->ping_token));
    r->wanted = r->pinged = r->answered = r->written;
    r->answers_pings = false;
    r->heard_ms = outgoing_now(r);
    outgoing_set_status(r, authentication, "");
    outgoing_run(r);
}

static void outgoing_ended(enum federation_client_outcome outcome, const char *why, void *arg)
{
    struct federation_route *r = arg;
    const bool was_ready = outcome == FEDERATION_CLIENT_CLOSED;

    r->client = NULL;
    r->broken_ms = was_ready ? outgoing_now(r) : r->broken_ms;
    r->unsent = r->first;
    r->retry_ms = outgoing_now(r) + r->backoff_ms;
    r->backoff_ms =
        backoff_next(r->backoff_ms, OUTGOING_BACKOFF_MIN_MS, OUTGOING_BACKOFF_MAX_MS);
    outgoing_set_status(r, NULL, was_ready && !r->count ? "" : why);
    if (outcome == FEDERATION_CLIENT_NO_SUCH_DOMAIN)
        outgoing_fail(r, refusal_text(REFUSAL_REMOTE_SERVER_NOT_FOUND), true);
    else if (!was_ready)
        outgoing_fail(r, refusal_text(REFUSAL_REMOTE_SERVER_TIMEOUT), false);
    outgoing_run(r);
}

static void outgoing_connect(struct federation_route *r)
{
    r->client = federation_client_start(
        r->owner->context, &(struct federation_client_config){.local = span_text(r->local),
                                                              .remote = span_text(r->remote),
                                                              .ready = outgoing_ready,
                                                              .ending = outgoing_ending,
                                                              .ended = outgoing_ended,
                                                              .arg = r});
    r->retry_ms = outgoing_now(r) + OUTGOING_BACKOFF_MIN_MS;
}

static void outgoing_disconnect(struct federation_route *r, const char *why)
{
    r->broken_ms = r->authentication ? outgoing_now(r) : r->broken_ms;
    if (r->authentication)
        outgoing_confirm(r, !r->answers_pings || !outgoing_has_waited(r, OUTGOING_PROMPT_MS));
    federation_client_close(STEAL(r->client));
    r->unsent = r->first;
    outgoing_set_status(r, NULL, why);
}

static void outgoing_run(struct federation_route *r)
{
    struct wheel *wheel = loop_wheel(r->owner->context->loop);

    if (r->first && !r->client && outgoing_now(r) >= r->retry_ms)
        outgoing_connect(r);
    outgoing_send(r);
    if (r->first && !r->client)
        wheel_set(wheel, &r->timer, r->retry_ms);
    else if (r->first && r->authentication && !wheel_is_set(&r->timer))
        wheel_set(wheel, &r->timer, outgoing_now(r) + OUTGOING_POLL_MS);
    else if (!r->authentication)
        wheel_cancel(wheel, &r->timer);
}

static void outgoing_timer(struct wheel_timer *timer, void *arg)
{
    struct federation_route *r = arg;
    (void)timer;
    if (r->authentication && r->answers_pings && outgoing_has_waited(r, OUTGOING_SILENCE_MS))
        outgoing_disconnect(r, "the server has stopped answering pings");
    if (r->authentication) {
        if (outgoing_has_waited(r, OUTGOING_SILENCE_MS))
            r->pinged = r->answered; /* a server that has never answered is asked again */
        if (r->wanted > r->pinged && r->answered == r->pinged)
            outgoing_ping(r);
        outgoing_confirm(r, !r->answers_pings);
    }
    outgoing_run(r);
}

void federation_route_take_pong(struct federation_route *r, struct span text)
{
    const size_t dash = span_index(text, '-');
    uint64_t token = 0, position = 0;

    if (!r->authentication || dash == text.size ||
        decimal_u64(span_first(text, dash), &token) < 0 ||
        decimal_u64(span_from(text, dash + 1), &position) < 0 || token != r->ping_token ||
        position <= r->answered || position > r->pinged)
        return;
    r->answers_pings = true;
    r->answered = position;
    r->heard_ms = r->waiting_ms = outgoing_now(r);
    outgoing_confirm(r, false);
    outgoing_run(r);
}

/* ---- The route -------------------------------------------------------------------------- */

static bool outgoing_is_full(const struct federation_route *r)
{
    const uint32_t max = r->owner->context->settings.queue_max;
    return r->count >= (r->error.size ? max / OUTGOING_QUEUE_SHARE : max);
}

static void outgoing_add(struct federation_route *r, struct federation_entry *e)
{
    outgoing_append(r, e);
    r->count++;
    r->used_ms = outgoing_now(r);
    r->owner->has_changed |= r->error.size > 0;
}

void federation_route_add_item(struct federation_route *r, const Peering__Item *item)
{
    if (r->error.size && outgoing_is_full(r)) {
        metric_add(r->owner->context->bounced, 1);
        r->owner->finished(r->owner, item->position, refusal_text(REFUSAL_QUEUE_FULL));
        return;
    }
    struct federation_entry *e = mem_zeroed(1, sizeof(*e));
    e->position = e->queued_us = item->position;
    e->is_for_room = federation_render_is_for_room(item);
    outgoing_add(r, e);
    if (r->unsent == e && outgoing_may_write(r))
        outgoing_write_item(r, item);
    outgoing_run(r);
}

void federation_route_add_transient(struct federation_route *r,
                                    const struct federation_transient *stanza)
{
    if (outgoing_is_full(r) || r->owner->transient_size >= OUTGOING_TRANSIENT_MAX) {
        metric_add(r->owner->context->bounced, 1);
        federation_route_bounce(r->owner->context, stanza, "resource-constraint");
        return;
    }
    struct federation_entry *e = mem_zeroed(1, sizeof(*e) + stanza->bytes.size);
    e->queued_us = monoclock_wall_us();
    e->packet = stanza->packet ? packet_new(stanza->packet) : NULL;
    e->presence = stanza->presence ? presence_new(stanza->presence) : NULL;
    e->is_ping_reply = stanza->is_ping_reply;
    e->size = stanza->bytes.size;
    memcpy(e->bytes, stanza->bytes.ptr, e->size);
    r->owner->transient_size += e->size;
    outgoing_add(r, e);
    outgoing_run(r);
}

void federation_route_keep_alive(struct federation_route *r)
{
    r->used_ms = outgoing_now(r);
    if (r->first)
        return;
    struct federation_entry *e = mem_zeroed(1, sizeof(*e) + 1);
    e->queued_us = monoclock_wall_us();
    e->is_keepalive = true;
    e->size = 1;
    e->bytes[0] = ' '; /* RFC 6120, 4.6.1 */
    r->owner->transient_size += e->size;
    outgoing_append(r, e);
    outgoing_run(r);
}

bool federation_route_tick(struct federation_route *r)
{
    const uint64_t expiry_us = r->owner->context->settings.expiry_ms * 1000;
    const uint64_t now_us = monoclock_earliest_us();

    if (r->authentication && !r->answers_pings) /* only TCP tells whether it is alive */
        r->heard_ms = outgoing_now(r);
    /* After a change of leader, old items get one attempt. */
    while (r->first && r->first == r->unsent && r->first->queued_us + expiry_us < now_us &&
           (r->error.size || outgoing_now(r) - r->used_ms > expiry_us / 1000)) {
        outgoing_finish(r, outgoing_pop(r), refusal_text(REFUSAL_REMOTE_SERVER_TIMEOUT));
        r->owner->has_changed = true;
    }
    return r->first || outgoing_now(r) - r->used_ms < OUTGOING_IDLE_MS;
}

void federation_route_reconsider(struct federation_route *r)
{
    const struct federation_context *c = r->owner->context;

    r->retry_ms = r->backoff_ms = 0;
    if (!federation_context_permits(c, span_text(r->remote))) {
        outgoing_disconnect(r, "");
        outgoing_fail(r, refusal_text(REFUSAL_REMOTE_SERVER_NOT_FOUND), true);
    } else if (r->authentication && strcmp(r->authentication, "dialback") == 0 &&
               !c->settings.accepts_dialback) {
        outgoing_disconnect(r, "");
    }
    outgoing_run(r);
}

struct federation_route *federation_route_new(struct federation_route_owner *owner,
                                              struct federation_pair pair)
{
    struct federation_route *r = mem_zeroed(1, sizeof(*r));

    r->owner = owner;
    r->local = mem_text(pair.local.ptr, pair.local.size);
    r->remote = mem_text(pair.remote.ptr, pair.remote.size);
    r->changed_us = monoclock_wall_us();
    r->heard_ms = outgoing_now(r);
    r->timer = (struct wheel_timer){.expired = outgoing_timer, .arg = r};
    return r;
}

void federation_route_free(struct federation_route *r)
{
    outgoing_disconnect(r, "");
    while (r->first)
        outgoing_free_entry(r, outgoing_pop(r));
    wheel_cancel(loop_wheel(r->owner->context->loop), &r->timer);
    r->owner->has_changed = true;
    strbuf_done(&r->error);
    free(r->local);
    free(r->remote);
    free(r);
}
