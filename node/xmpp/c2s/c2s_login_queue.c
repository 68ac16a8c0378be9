/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/c2s/c2s_login_queue.h"

#include "base/event/pool.h"
#include "base/net/bytestream.h"
#include "base/net/cidr.h"
#include "base/net/tls_sni.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/hashmap.h"
#include "node/xmpp/c2s/c2s_channel.h"
#include "node/xmpp/c2s/c2s_state.h"
#include "proto/auth/address.h"
#include "proto/xmpp/stream/xmpp_stream.h"

enum {
    TURN_CHAT_MS = 3000, /* how long a message counts as recent */
    /* Keep measuring this long after a step, whose CPU cost may come later. */
    TURN_WATCH_MS = 500,
};

static uint64_t turn_address(const struct c2s *c)
{
    uint8_t address[CIDR_ADDRESS_SIZE];
    cidr_address(&c->peer, address);
    cidr_client_network(address);
    return hashmap_hash(span_of(address, sizeof(address)));
}

/* RFC 6120, 5.4.3.1: without SNI, the stream header's domain chooses the certificate. */
static void turn_prefer_domain(const struct c2s *c)
{
    CLEANUP(strbuf_done) struct strbuf host = {0};
    const struct span domain = c->xmpp ? xmpp_stream_domain(c->xmpp) : SPAN_NONE;

    if (domain.size == 0)
        return;
    address_add_ascii_domain(&host, domain);
    tls_sni_prefer(bytestream_tls(c->stream), strbuf_span(&host).ptr);
}

static void turn_go(struct c2s *c, enum login_limit_step step)
{
    if (!c->stream || bytestream_is_closing(c->stream))
        return;
    if (step == LOGIN_LIMIT_PASSWORD) {
        c2s_start_sign_in(c);
        return;
    }
    if (bytestream_start_tls(c->stream, c->service->config.tls[c->listener_kind]) < 0)
        bytestream_abort(c->stream);
    else
        turn_prefer_domain(c);
}

/* ---- Service timer ----------------------------------------------------------------------- */

static void turn_set_timer(struct c2s_service *s)
{
    loop_timer_after(s->config.loop, &s->turns.timer, login_limit_tick_ms(&s->turns.pacing));
}

static void turn_measure(struct c2s_service *s)
{
    struct c2s_turns *t = &s->turns;
    const uint64_t worked_us = loop_worked_us();
    struct login_limit_load load = {
        .worked_us = worked_us - t->worked_us,
        .job_count = s->config.pool ? pool_waiting_count(s->config.pool) : 0,
        .session_count = s->count - t->batch.coming_count,
        .has_chat = loop_now_ms(s->config.loop) - t->chat_ms < TURN_CHAT_MS};
    if (load.has_chat) /* reading the delay is not free */
        load.delayed_us = run_queue_waited_us(&t->run_queue);
    else
        run_queue_done(&t->run_queue);
    t->worked_us = worked_us;
    login_limit_measure(&t->pacing, &load, loop_now_ms(s->config.loop));
}

static void turn_ticked(struct wheel_timer *timer, void *arg)
{
    struct c2s_service *s = arg;
    struct c2s_turns *t = &s->turns;
    struct login_limit_place *place = NULL;
    const uint64_t now_ms = loop_now_ms(s->config.loop);
    (void)timer;
    turn_measure(s);
    while ((place = login_limit_next(&t->pacing, now_ms)) != NULL) {
        struct c2s *c = CONTAINER_OF(place, struct c2s, place);
        t->busy_ms = now_ms;
        turn_go(c, place->step);
        c2s_unhold(c, C2S_HOLD_TURN);
    }
    if (!login_limit_is_idle(&t->pacing) || now_ms - t->busy_ms < TURN_WATCH_MS)
        turn_set_timer(s);
    else
        run_queue_done(&t->run_queue);
}

static void turn_batch_ended(struct wheel_timer *timer, void *arg)
{
    struct c2s_service *s = arg;
    struct c2s *c = NULL;
    wheel_cancel(loop_wheel(s->config.loop), timer);
    while ((c = login_batch_take(&s->turns.batch)) != NULL)
        if (c->stream && !bytestream_is_closing(c->stream))
            c2s_channel_ask(c, c->batched);
}

void c2s_login_queue_open(struct c2s_service *s)
{
    login_limit_init(&s->turns.pacing, loop_now_ms(s->config.loop));
    s->turns.timer = (struct wheel_timer){.expired = turn_ticked, .arg = s};
    s->turns.batch_end = (struct wheel_timer){.expired = turn_batch_ended, .arg = s};
}

void c2s_login_queue_close(struct c2s_service *s)
{
    wheel_cancel(loop_wheel(s->config.loop), &s->turns.timer);
    wheel_cancel(loop_wheel(s->config.loop), &s->turns.batch_end);
    run_queue_done(&s->turns.run_queue);
}

/* ---- Per connection ---------------------------------------------------------------------- */

static void turn_set_coming(struct c2s *c, bool is_coming)
{
    struct login_batch *b = &c->service->turns.batch;
    b->coming_count = b->coming_count + is_coming - c->is_coming;
    c->is_coming = is_coming;
}

void c2s_login_queue_take(struct c2s *c, enum login_limit_step step)
{
    struct c2s_service *s = c->service;
    const uint64_t now_ms = loop_now_ms(s->config.loop);
    s->turns.busy_ms = now_ms;
    turn_set_coming(c, true);
    if (!wheel_is_set(&s->turns.timer)) {
        s->turns.worked_us = loop_worked_us();
        turn_set_timer(s);
    }
    if (login_limit_join(&s->turns.pacing, &c->place, step, turn_address(c), now_ms))
        turn_go(c, step);
    else
        c2s_hold(c, C2S_HOLD_TURN);
}

void c2s_login_queue_bind(struct c2s *c, enum xmpp_stream_action action)
{
    struct c2s_service *s = c->service;
    struct c2s_turns *t = &s->turns;
    c2s_hold(c, C2S_HOLD_ANSWER);
    c->batched = action;
    turn_set_coming(c, false);
    const uint64_t wait_ms = login_batch_add(&t->batch, c, wallclock_us() / 1000);
    if (wait_ms == 0)
        turn_batch_ended(&t->batch_end, s);
    else if (!wheel_is_set(&t->batch_end))
        loop_timer_after(s->config.loop, &t->batch_end, wait_ms);
}

void c2s_login_queue_forget(struct c2s *c)
{
    turn_set_coming(c, false);
    login_batch_remove(&c->service->turns.batch, c);
    login_limit_leave(&c->service->turns.pacing, &c->place);
}

bool c2s_login_queue_is_far(const struct c2s *c)
{
    return login_limit_wait_ms(&c->service->turns.pacing, turn_address(c)) >
           LOGIN_LIMIT_WAIT_MS;
}
