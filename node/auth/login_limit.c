/* SPDX-License-Identifier: Apache-2.0 */
#include "node/auth/login_limit.h"

#include <assert.h>

#include "base/util/macros.h"

enum {
    TOKEN = 1000,
    TICK_MS = 5,
    /* On a busy machine, each wake-up adds run-queue delay. The bucket then holds one token, so
     * the tick must divide the time between two tokens, or the remainder is lost. */
    TICK_DELAYED_MS = 1000 / LOGIN_LIMIT_RATE_DELAYED / 2,
};

void login_limit_init(struct login_limit *p, uint64_t now_ms)
{
    *p = (struct login_limit){.rate = LOGIN_LIMIT_RATE,
                              .filled_ms = now_ms,
                              .looked_ms = now_ms,
                              .measured_ms = now_ms};
    p->tokens = p->rate * LOGIN_LIMIT_BURST_MS;
}

bool login_limit_is_idle(const struct login_limit *p)
{
    return p->queues[LOGIN_LIMIT_PASSWORD].count + p->queues[LOGIN_LIMIT_HANDSHAKE].count == 0;
}

/* ---- Tokens ----------------------------------------------------------------------------- */

/* Whether the budget for run-queue delay is spent. */
static bool login_limit_is_delayed(const struct login_limit *p)
{
    return p->delay_us > LOGIN_LIMIT_DELAY_FREE_US;
}

uint64_t login_limit_tick_ms(const struct login_limit *p)
{
    return login_limit_is_delayed(p) ? TICK_DELAYED_MS : TICK_MS;
}

static bool login_limit_take(struct login_limit *p, uint64_t now_ms)
{
    const uint64_t rate = login_limit_is_delayed(p) ? LOGIN_LIMIT_RATE_DELAYED : p->rate;
    const uint64_t tokens_max = MAX(rate * LOGIN_LIMIT_BURST_MS, TOKEN);
    const uint64_t passed_ms = now_ms - p->filled_ms;
    p->filled_ms = now_ms;
    p->tokens += MIN(passed_ms, 1000) * rate;
    if (p->tokens > tokens_max)
        p->tokens = tokens_max;
    if (p->tokens < TOKEN)
        return false;
    p->tokens -= TOKEN;
    p->taken++;
    return true;
}

static void login_limit_add_delay(struct login_limit *p, const struct login_limit_load *load,
                                  uint64_t now_ms)
{
    const uint64_t budget_us = (now_ms - p->measured_ms) * 10 * LOGIN_LIMIT_DELAY;
    const bool has_budget = load->has_chat && load->session_count >= LOGIN_LIMIT_SESSIONS;
    const uint64_t delay_us = has_budget ? p->delay_us + load->delayed_us : 0;
    p->measured_ms = now_ms;
    p->delay_us = delay_us > budget_us ? delay_us - budget_us : 0;
    if (p->delay_us > LOGIN_LIMIT_DELAY_MAX_US)
        p->delay_us = LOGIN_LIMIT_DELAY_MAX_US;
    p->was_delayed = p->was_delayed || login_limit_is_delayed(p);
}

void login_limit_measure(struct login_limit *p, const struct login_limit_load *load,
                         uint64_t now_ms)
{
    const uint64_t passed_ms = now_ms - p->looked_ms;
    login_limit_add_delay(p, load, now_ms);
    p->worked_us += load->worked_us;
    p->is_strained = p->is_strained || load->worked_us > LOGIN_LIMIT_TURN_US ||
                     load->job_count > LOGIN_LIMIT_JOBS;
    if (passed_ms < LOGIN_LIMIT_LOOK_MS)
        return;
    p->is_strained = p->is_strained || p->worked_us > passed_ms * 10 * LOGIN_LIMIT_BUSY;
    /* A rate far above the achieved one would release a burst whenever there is budget again.
     */
    p->is_strained =
        p->is_strained || (p->was_delayed && p->rate * passed_ms > p->taken * 1500);
    if (p->is_strained && p->taken > 0) /* otherwise logins did not cause the load */
        p->rate -= p->rate / 4;
    else if (!p->is_strained && p->has_waited)
        p->rate += p->rate / 8;
    const uint64_t rate_min = p->was_delayed ? LOGIN_LIMIT_RATE_DELAYED : LOGIN_LIMIT_RATE_MIN;
    if (p->rate < rate_min)
        p->rate = rate_min;
    if (p->rate > LOGIN_LIMIT_RATE_MAX)
        p->rate = LOGIN_LIMIT_RATE_MAX;
    p->looked_ms = now_ms;
    p->taken = p->worked_us = 0;
    p->is_strained = p->was_delayed = false;
    p->has_waited = !login_limit_is_idle(p);
}

/* ---- Round-robin queues ----------------------------------------------------------------- */

/* The round of a new entry: one after the address's last, so that it is served once per
 * round. */
static uint64_t queue_turn(const struct login_limit_queue *q, uint64_t address)
{
    const uint64_t last = q->turns[address % LOGIN_LIMIT_SLOTS];
    return MAX(last, q->turn) + 1;
}

/* The last entry that is served before a new one in that round, or NULL. *ret_count: the number
 * of entries ahead. */
static struct login_limit_place *queue_before(const struct login_limit_queue *q, uint64_t turn,
                                              size_t *ret_count)
{
    struct login_limit_place *before = TAILQ_TAIL(&q->places, entry);
    *ret_count = q->count;
    for (; before && before->turn > turn; before = TAILQ_BEFORE(&q->places, before, entry))
        (*ret_count)--;
    return before;
}

static void queue_add(struct login_limit_queue *q, struct login_limit_place *place,
                      uint64_t address)
{
    size_t count = 0;
    place->turn = q->turns[address % LOGIN_LIMIT_SLOTS] = queue_turn(q, address);
    struct login_limit_place *before = queue_before(q, place->turn, &count);
    if (before)
        TAILQ_INSERT_AFTER(&q->places, before, place, entry);
    else
        TAILQ_INSERT_HEAD(&q->places, place, entry);
    place->is_waiting = true;
    q->count++;
}

void login_limit_leave(struct login_limit *p, struct login_limit_place *place)
{
    struct login_limit_queue *q = &p->queues[place->step];
    if (!place->is_waiting)
        return;
    TAILQ_REMOVE(&q->places, place, entry);
    q->count--;
    place->is_waiting = false;
}

bool login_limit_join(struct login_limit *p, struct login_limit_place *place,
                      enum login_limit_step step, uint64_t address, uint64_t now_ms)
{
    assert(!place->is_waiting);
    place->step = step;
    bool is_free = true;
    for (int i = 0; i <= (int)step; i++)
        is_free = is_free && p->queues[i].count == 0;
    if (is_free && login_limit_take(p, now_ms))
        return true;
    p->has_waited = true;
    queue_add(&p->queues[step], place, address);
    return false;
}

struct login_limit_place *login_limit_next(struct login_limit *p, uint64_t now_ms)
{
    for (int i = 0; i < LOGIN_LIMIT_STEPS; i++) {
        struct login_limit_queue *q = &p->queues[i];
        struct login_limit_place *first = TAILQ_FIRST(&q->places);
        if (!first)
            continue;
        if (!login_limit_take(p, now_ms))
            return NULL;
        q->turn = first->turn;
        login_limit_leave(p, first);
        return first;
    }
    return NULL;
}

uint64_t login_limit_wait_ms(const struct login_limit *p, uint64_t address)
{
    const struct login_limit_queue *q = &p->queues[LOGIN_LIMIT_HANDSHAKE];
    size_t ahead = 0;
    (void)queue_before(q, queue_turn(q, address), &ahead);
    /* Each waiting handshake also needs a token for its password check. */
    return (p->queues[LOGIN_LIMIT_PASSWORD].count + 2 * ahead) * 1000 / p->rate;
}

bool login_limit_is_full(const struct login_limit *p)
{
    return (p->queues[LOGIN_LIMIT_PASSWORD].count +
            2 * p->queues[LOGIN_LIMIT_HANDSHAKE].count) *
               1000 >
           p->rate * LOGIN_LIMIT_WAIT_MS;
}
