/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/c2s/c2s_login_queue.h"

#include <stddef.h>

#include "base/event/pool.h"
#include "base/net/bytestream.h"
#include "base/net/cidr.h"
#include "base/util/hashmap.h"
#include "node/xmpp/c2s/c2s_state.h"

enum {
    TURN_TICK_MS = 5,
    TURN_WATCH_MS = 500, /* after a step: what it costs may come later */
};

static uint64_t turn_address(const struct c2s *c)
{
    uint8_t address[CIDR_ADDRESS_SIZE];
    cidr_address(&c->peer, address);
    cidr_customer(address);
    return hashmap_hash(span_of(address, sizeof(address)));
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
}

/* ---- The clock of a service ------------------------------------------------------------- */

static void turn_set_timer(struct c2s_service *s)
{
    s->turns.worked_us = loop_worked_us();
    wheel_set(loop_wheel(s->config.loop), &s->turns.timer,
              loop_now_ms(s->config.loop) + TURN_TICK_MS);
}

static void turn_ticked(struct wheel_timer *timer, void *arg)
{
    struct c2s_service *s = arg;
    struct c2s_turns *t = &s->turns;
    struct login_limit_place *place = NULL;
    const uint64_t now_ms = loop_now_ms(s->config.loop);
    (void)timer;
    login_limit_measure(&t->pacing, loop_worked_us() - t->worked_us,
                        s->config.pool ? pool_waiting_count(s->config.pool) : 0, now_ms);
    while ((place = login_limit_next(&t->pacing, now_ms)) != NULL) {
        struct c2s *c = (struct c2s *)((char *)place - offsetof(struct c2s, place));
        t->busy_ms = now_ms;
        turn_go(c, place->step);
        c2s_unhold(c, C2S_HOLD_TURN);
    }
    if (!login_limit_is_idle(&t->pacing) || now_ms - t->busy_ms < TURN_WATCH_MS)
        turn_set_timer(s);
}

void c2s_login_queue_open(struct c2s_service *s)
{
    login_limit_init(&s->turns.pacing, loop_now_ms(s->config.loop));
    s->turns.timer = (struct wheel_timer){.expired = turn_ticked, .arg = s};
}

void c2s_login_queue_close(struct c2s_service *s)
{
    wheel_cancel(loop_wheel(s->config.loop), &s->turns.timer);
}

/* ---- One connection --------------------------------------------------------------------- */

void c2s_login_queue_take(struct c2s *c, enum login_limit_step step)
{
    struct c2s_service *s = c->service;
    const uint64_t now_ms = loop_now_ms(s->config.loop);
    s->turns.busy_ms = now_ms;
    if (!wheel_is_set(&s->turns.timer))
        turn_set_timer(s);
    if (login_limit_join(&s->turns.pacing, &c->place, step, turn_address(c), now_ms))
        turn_go(c, step);
    else
        c2s_hold(c, C2S_HOLD_TURN);
}

void c2s_login_queue_forget(struct c2s *c)
{
    login_limit_leave(&c->service->turns.pacing, &c->place);
}

bool c2s_login_queue_is_far(const struct c2s *c)
{
    return login_limit_wait_ms(&c->service->turns.pacing, turn_address(c)) >
           LOGIN_LIMIT_WAIT_MS;
}
