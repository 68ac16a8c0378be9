/* SPDX-License-Identifier: Apache-2.0 */
#include "node/auth/login_limit.h"

#include <assert.h>

#include "base/util/macros.h"

void login_limit_init(struct login_limit *p)
{
    *p = (struct login_limit){.rate = LOGIN_LIMIT_RATE};
}

bool login_limit_is_idle(const struct login_limit *p)
{
    return p->queues[LOGIN_LIMIT_PASSWORD].count + p->queues[LOGIN_LIMIT_HANDSHAKE].count == 0;
}

static void login_limit_count_step(struct login_limit *p, uint64_t now_ms)
{
    p->taken++;
    if (now_ms - p->looked_ms < LOGIN_LIMIT_LOOK_MS)
        return;
    p->rate =
        MAX((p->rate + p->taken * 1000 / (now_ms - p->looked_ms)) / 2, LOGIN_LIMIT_RATE_MIN);
    p->looked_ms = now_ms;
    p->taken = 0;
}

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

void login_limit_join(struct login_limit *p, struct login_limit_place *place,
                      enum login_limit_step step, uint64_t address, uint64_t now_ms)
{
    assert(!place->is_waiting);
    place->step = step;
    if (login_limit_is_idle(p)) {
        p->looked_ms = now_ms;
        p->taken = 0;
    }
    queue_add(&p->queues[step], place, address);
}

struct login_limit_place *login_limit_next(struct login_limit *p, uint64_t now_ms)
{
    for (int i = 0; i < LOGIN_LIMIT_STEPS; i++) {
        struct login_limit_queue *q = &p->queues[i];
        struct login_limit_place *first = TAILQ_FIRST(&q->places);
        if (!first)
            continue;
        login_limit_count_step(p, now_ms);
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
    /* Each waiting handshake also needs a password check. */
    return (p->queues[LOGIN_LIMIT_PASSWORD].count + 2 * ahead) * 1000 / p->rate;
}

bool login_limit_is_full(const struct login_limit *p)
{
    return (p->queues[LOGIN_LIMIT_PASSWORD].count +
            2 * p->queues[LOGIN_LIMIT_HANDSHAKE].count) *
               1000 >
           p->rate * LOGIN_LIMIT_WAIT_MS;
}
