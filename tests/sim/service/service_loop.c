/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/service/service_loop.h"

#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "base/event/wakeup.h"
#include "base/sys/monoclock.h"
#include "base/sys/prng.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/hashmap.h"
#include "base/util/macros.h"
#include "base/util/mem.h"

enum {
    LOOP_PASSES_MAX = 16, /* as in base/event/loop.c */
    LOOP_DELAY_US = 200,  /* until a loop notices what was posted */
    LOOP_TURNS_MAX = 1000000,
};

struct queue {
    struct message *head, **tail;
};

struct loop {
    char name[16];
    void *owner;
    struct wheel *wheel;
    struct queue mail, local, at_end;
    size_t mail_count, local_count, capacity;
    struct sim_clock_event turn;
    uint64_t age_ms; /* offset of its clock from the simulation's */
    uint64_t now_ms; /* as of its last iteration */
    uint64_t paused_until_us;
    uint64_t (*blocks_until)(void *arg); /* may be NULL */
    void *blocking_arg;
    uint64_t blocked_until_us; /* 0: not blocked */
};

static struct {
    struct sim_clock *clock;
    struct prng prng;
    struct loop *current;
} world;

/* ---- Clocks and randomness -------------------------------------------------------------- */

static uint64_t world_us(void)
{
    return world.clock ? world.clock->now_us : 0;
}

uint64_t monoclock_us(void)
{
    return world_us() + (world.current ? world.current->age_ms * SIM_CLOCK_MS : 0);
}

uint64_t monoclock_ms(void)
{
    return monoclock_us() / SIM_CLOCK_MS;
}

uint64_t monoclock_wall_us(void)
{
    return world_us();
}

uint64_t monoclock_system_us(void)
{
    return world_us();
}

uint64_t monoclock_earliest_us(void)
{
    return world_us();
}

void monoclock_set_wall(int64_t offset_us, int64_t earliest_offset_us)
{
    (void)offset_us, (void)earliest_offset_us;
}

ssize_t getrandom(void *buffer, size_t length, unsigned int flags)
{
    char *bytes = buffer;
    (void)flags;
    for (size_t i = 0; i < length; i++)
        bytes[i] = (char)prng_next(&world.prng);
    return (ssize_t)length;
}

void service_loop_begin(struct sim_clock *clock, uint64_t seed)
{
    prng_seed(&world.prng, 1);
    (void)hashmap_hash(SPAN("")); /* draws the hash secret once, equal in all runs */
    prng_seed(&world.prng, seed);
    world.clock = clock;
    world.current = NULL;
}

/* ---- Queues ----------------------------------------------------------------------------- */

static void queue_push(struct queue *q, struct message *m)
{
    m->next = NULL;
    if (!q->head)
        q->tail = &q->head;
    *q->tail = m;
    q->tail = &m->next;
}

static void queue_deliver(struct queue *q, void *owner)
{
    struct message *m = q->head;
    q->head = NULL;
    while (m) {
        struct message *next = m->next;
        m->deliver(m, owner);
        m = next;
    }
}

static void queue_discard(struct queue *q)
{
    while (q->head) {
        struct message *m = q->head;
        q->head = m->next;
        m->discard(m);
    }
}

/* ---- Loop iterations --------------------------------------------------------------------- */

/* Schedules an iteration for due_us at the latest. */
static void loop_wake(struct loop *loop, uint64_t due_us)
{
    due_us = MAX(due_us, MAX(loop->paused_until_us, loop->blocked_until_us));
    if (!loop->turn.place || due_us < loop->turn.due_us)
        sim_clock_set(world.clock, &loop->turn, due_us);
}

static void loop_wake_soon(struct loop *loop)
{
    if (world.current != loop)
        loop_wake(loop, world_us() + 1 + prng_below(&world.prng, LOOP_DELAY_US));
}

static bool loop_is_busy(const struct loop *loop)
{
    return loop->mail.head || loop->local.head || loop->at_end.head;
}

static bool loop_blocks(struct loop *loop)
{
    const uint64_t until_us = loop->blocks_until ? loop->blocks_until(loop->blocking_arg) : 0;
    loop->blocked_until_us = until_us > world_us() ? until_us : 0;
    return loop->blocked_until_us != 0;
}

static void service_loop_finish_turn(struct loop *loop)
{
    for (int i = 0; i < LOOP_PASSES_MAX && (loop->local.head || loop->at_end.head); i++) {
        loop->local_count = 0;
        queue_deliver(&loop->local, loop->owner);
        if (loop_blocks(loop))
            return;
        if (!loop->local.head)
            queue_deliver(&loop->at_end, loop->owner);
    }
}

static void loop_arm(struct loop *loop)
{
    const uint64_t next_ms = wheel_next_ms(loop->wheel);
    if (loop_is_busy(loop))
        loop_wake(loop, world_us() + 1);
    else if (next_ms != UINT64_MAX)
        loop_wake(loop, next_ms > loop->age_ms ? (next_ms - loop->age_ms) * SIM_CLOCK_MS : 0);
}

static void loop_take_turn(struct loop *loop)
{
    struct loop *outer = world.current;
    world.current = loop;
    loop->now_ms = loop->age_ms + world_us() / SIM_CLOCK_MS;
    if (loop->blocked_until_us)
        service_loop_finish_turn(loop);
    if (!loop->blocked_until_us) {
        wheel_advance(loop->wheel, loop->now_ms);
        service_loop_finish_turn(loop);
        loop_drain(loop);
        service_loop_finish_turn(loop);
    }
    world.current = outer;
}

static void loop_turn_happens(struct sim_clock_event *event, void *arg)
{
    (void)event;
    loop_take_turn(arg);
    loop_arm(arg);
}

void service_loop_call(struct loop *loop, void (*call)(void *arg), void *arg)
{
    struct loop *outer = world.current;
    world.current = loop;
    loop->now_ms = loop->age_ms + world_us() / SIM_CLOCK_MS;
    call(arg);
    service_loop_finish_turn(loop);
    world.current = outer;
    loop_arm(loop);
}

void service_loop_set_age(struct loop *loop, uint64_t ms)
{
    loop->age_ms = ms;
    wheel_free(loop->wheel);
    loop->now_ms = ms + world_us() / SIM_CLOCK_MS;
    wheel_new(loop->now_ms, &loop->wheel);
}

void service_loop_set_blocking(struct loop *loop, uint64_t (*blocks_until)(void *arg),
                               void *arg)
{
    loop->blocks_until = blocks_until;
    loop->blocking_arg = arg;
}

void service_loop_pause(struct loop *loop, uint64_t until_us)
{
    loop->paused_until_us = until_us;
    if (loop->turn.place && loop->turn.due_us < until_us)
        sim_clock_set(world.clock, &loop->turn, until_us);
}

bool service_loop_finish(struct loop *const *loops, size_t count, const bool *is_done)
{
    for (size_t i = 0; i < count; i++)
        loops[i]->blocks_until = NULL;
    for (int turns = 0; !*is_done && turns < LOOP_TURNS_MAX; turns++) {
        uint64_t wait_ms = UINT64_MAX;
        bool is_busy = false;
        for (size_t i = 0; i < count; i++)
            loop_take_turn(loops[i]);
        for (size_t i = 0; i < count; i++) { /* a later loop may have posted to an earlier */
            is_busy |= loop_is_busy(loops[i]);
            const uint64_t next_ms = wheel_next_ms(loops[i]->wheel);
            const uint64_t left_ms =
                next_ms > loops[i]->now_ms ? next_ms - loops[i]->now_ms : 0;
            if (next_ms != UINT64_MAX && left_ms < wait_ms)
                wait_ms = left_ms;
        }
        if (is_busy)
            continue;
        if (wait_ms == UINT64_MAX)
            break;
        for (size_t i = 0; i < count; i++)
            loops[i]->age_ms += wait_ms;
    }
    return *is_done;
}

/* ---- base/event/loop.h
 * ------------------------------------------------------------------------ */

int loop_new(const char *name, size_t mailbox_capacity, struct loop **ret_loop)
{
    struct loop *loop = mem_zeroed(1, sizeof(*loop));
    (void)strncpy(loop->name, name, sizeof(loop->name) - 1);
    loop->capacity = mailbox_capacity;
    loop->turn = (struct sim_clock_event){.happens = loop_turn_happens, .arg = loop};
    wheel_new(0, &loop->wheel);
    *ret_loop = loop;
    return 0;
}

void loop_free(struct loop *loop)
{
    if (!loop)
        return;
    sim_clock_cancel(world.clock, &loop->turn);
    queue_discard(&loop->mail);
    queue_discard(&loop->local);
    queue_discard(&loop->at_end);
    wheel_free(loop->wheel);
    free(loop);
}

/* A simulated loop has no thread. It runs from loop_new() until loop_free(). */
int loop_start(struct loop *loop)
{
    (void)loop;
    return 0;
}

void loop_stop(struct loop *loop)
{
    (void)loop;
}

void loop_join(struct loop *loop)
{
    (void)loop;
}

void loop_set_owner(struct loop *loop, void *owner)
{
    loop->owner = owner;
}

void *loop_owner(const struct loop *loop)
{
    return loop->owner;
}

const char *loop_name(const struct loop *loop)
{
    return loop->name;
}

struct wheel *loop_wheel(struct loop *loop)
{
    return loop->wheel;
}

uint64_t loop_now_ms(const struct loop *loop)
{
    return loop->now_ms;
}

struct loop *loop_current(void)
{
    return world.current;
}

int loop_post(struct loop *loop, struct message *m)
{
    size_t *count = world.current == loop ? &loop->local_count : &loop->mail_count;
    if (*count >= loop->capacity)
        return ERR_FULL;
    ++*count;
    queue_push(world.current == loop ? &loop->local : &loop->mail, m);
    loop_wake_soon(loop);
    return 0;
}

void loop_reply(struct loop *loop, struct message *m)
{
    queue_push(world.current == loop ? &loop->local : &loop->mail, m);
    loop_wake_soon(loop);
}

void loop_later(struct loop *loop, struct message *m)
{
    queue_push(&loop->local, m);
    loop_wake_soon(loop);
}

void loop_at_turn_end(struct loop *loop, struct message *m)
{
    queue_push(&loop->at_end, m);
    loop_wake_soon(loop);
}

void loop_next_turn(struct loop *loop, struct message *m)
{
    queue_push(&loop->mail, m);
    loop_wake_soon(loop);
}

void loop_drain(struct loop *loop)
{
    loop->mail_count = 0;
    queue_deliver(&loop->mail, loop->owner);
}

/* ---- base/event/wakeup.h
 * ---------------------------------------------------------------------- */

struct wakeup {
    struct message message; /* queued while is_rung */
    struct loop *loop;
    void (*woken)(uint64_t value, void *arg);
    void *arg;
    uint64_t value, last_value;
    unsigned ref_count;
    bool is_rung, is_closed;
};

static void wakeup_discard(struct message *m)
{
    struct wakeup *w = CONTAINER_OF(m, struct wakeup, message);
    w->is_rung = false;
    wakeup_unref(w);
}

static void wakeup_deliver(struct message *m, void *owner)
{
    struct wakeup *w = CONTAINER_OF(m, struct wakeup, message);
    const bool is_news = !w->is_closed && w->value > w->last_value;
    (void)owner;
    w->is_rung = false;
    w->last_value = w->value;
    if (is_news)
        w->woken(w->value, w->arg);
    wakeup_unref(w);
}

int wakeup_open(struct loop *loop, void (*woken)(uint64_t value, void *arg), void *arg,
                struct wakeup **ret_wakeup)
{
    struct wakeup *w = mem_zeroed(1, sizeof(*w));
    *w = (struct wakeup){.message = {.deliver = wakeup_deliver, .discard = wakeup_discard},
                         .loop = loop,
                         .woken = woken,
                         .arg = arg,
                         .ref_count = 1};
    *ret_wakeup = w;
    return 0;
}

void wakeup_send(struct wakeup *w, uint64_t value)
{
    if (value <= w->value || w->is_closed)
        return;
    w->value = value;
    if (w->is_rung)
        return;
    w->is_rung = true;
    loop_reply(w->loop, &wakeup_ref(w)->message);
}

void wakeup_close(struct wakeup *w)
{
    if (!w)
        return;
    w->is_closed = true;
    wakeup_unref(w);
}

struct wakeup *wakeup_ref(struct wakeup *w)
{
    w->ref_count++;
    return w;
}

void wakeup_unref(struct wakeup *w)
{
    if (--w->ref_count == 0)
        free(w);
}
