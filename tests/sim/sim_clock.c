/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/sim_clock.h"

#include <assert.h>

#include "base/util/macros.h"
#include "base/util/mem.h"

enum { CAPACITY_FIRST = 64 };

void sim_clock_done(struct sim_clock *c)
{
    free(c->queue);
    *c = (struct sim_clock){0};
}

/* ---- The heap: positions count from 1, and the children of n are 2n and 2n + 1 ----------- */

static bool is_before(const struct sim_clock_event *a, const struct sim_clock_event *b)
{
    return a->due_us != b->due_us ? a->due_us < b->due_us : a->sequence < b->sequence;
}

static void clock_place(struct sim_clock *c, struct sim_clock_event *event, size_t place)
{
    c->queue[place - 1] = event;
    event->place = place;
}

static void clock_rise(struct sim_clock *c, struct sim_clock_event *event, size_t place)
{
    for (; place > 1 && is_before(event, c->queue[place / 2 - 1]); place /= 2)
        clock_place(c, c->queue[place / 2 - 1], place);
    clock_place(c, event, place);
}

static void clock_sink(struct sim_clock *c, struct sim_clock_event *event, size_t place)
{
    while (2 * place <= c->count) {
        size_t child = 2 * place;
        if (child < c->count && is_before(c->queue[child], c->queue[child - 1]))
            child++;
        if (!is_before(c->queue[child - 1], event))
            break;
        clock_place(c, c->queue[child - 1], place);
        place = child;
    }
    clock_place(c, event, place);
}

/* ---- Events --------------------------------------------------------------------------- */

void sim_clock_cancel(struct sim_clock *c, struct sim_clock_event *event)
{
    const size_t place = event->place;
    if (place == 0)
        return;
    event->place = 0;
    struct sim_clock_event *last = c->queue[--c->count];
    if (last == event)
        return;
    clock_sink(c, last, place);
    clock_rise(c, last, last->place);
}

void sim_clock_set(struct sim_clock *c, struct sim_clock_event *event, uint64_t due_us)
{
    assert(event->happens);
    sim_clock_cancel(c, event);
    event->due_us = MAX(due_us, c->now_us);
    event->sequence = ++c->last_sequence;
    if (c->count == c->capacity) {
        c->capacity = c->capacity ? c->capacity * 2 : CAPACITY_FIRST;
        c->queue = mem_resized(c->queue, c->capacity, sizeof(struct sim_clock_event *));
    }
    c->count++;
    clock_rise(c, event, c->count);
}

bool sim_clock_step(struct sim_clock *c)
{
    if (c->count == 0)
        return false;
    struct sim_clock_event *event = c->queue[0];
    c->now_us = event->due_us;
    sim_clock_cancel(c, event);
    event->happens(event, event->arg);
    return true;
}

void sim_clock_run(struct sim_clock *c, uint64_t until_us)
{
    while (c->count > 0 && c->queue[0]->due_us <= until_us)
        (void)sim_clock_step(c);
    if (c->now_us < until_us)
        c->now_us = until_us;
}
