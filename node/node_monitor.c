/* SPDX-License-Identifier: Apache-2.0 */
#include "node/node_monitor.h"

#include <assert.h>
#include <signal.h>
#include <systemd/sd-daemon.h>

#include "base/event/atomic_cell.h"
#include "base/event/loop.h"
#include "base/net/tls_context.h"
#include "base/sys/entropy.h"
#include "base/sys/log.h"
#include "base/util/mem.h"
#include "replication/impairment.h"

enum {
    WATCH_TURN_MS = 1000,
    /* Seconds until a stalled loop is logged and the watchdog is no longer fed. */
    WATCH_STUCK_TURNS = 5,
    WATCH_STARVED_TURNS = 120,     /* so long, a writer that only lacks CPU has no hung disk */
    WATCH_CERTIFICATE_TURNS = 5,   /* seconds between checks of the files */
    WATCH_TICKET_TURNS = 12 * 3600 /* a key is current this long, then valid as long again */
};

static const struct {
    int number;
    enum node_monitor_signal means;
} watch_signals[] = {
    {SIGTERM, NODE_MONITOR_STOP},  {SIGINT, NODE_MONITOR_STOP},  {SIGHUP, NODE_MONITOR_RELOAD},
    {SIGUSR1, NODE_MONITOR_DEBUG}, {SIGUSR2, NODE_MONITOR_DUMP},
};
enum { WATCH_SIGNALS = COUNT_OF(watch_signals) };

struct watched_loop {
    struct loop *loop;
    uint64_t beat;
    unsigned stalled_turns, starved_turns, limit_turns;
    bool is_writer;
};

struct node_monitor {
    struct loop *loop;
    struct node_monitor_events events;
    uv_signal_t signals[WATCH_SIGNALS];
    unsigned handles_open;
    struct wheel_timer timer;
    uint64_t turn;
    struct watched_loop loops[NODE_MONITOR_LOOPS_MAX];
    size_t loop_count;
    struct tls_context *contexts[NODE_MONITOR_CONTEXTS_MAX];
    size_t context_count;
    struct tls_context_ticket_key current, previous;
    bool has_shared_tickets; /* the keys come from the cluster: do not rotate them here */
    bool is_releasing;       /* a restart would take no clients away */
    bool is_watched;         /* systemd expects watchdog pings */
};

static void watch_signalled(uv_signal_t *handle, int number)
{
    struct node_monitor *watch = handle->data;
    for (size_t i = 0; i < WATCH_SIGNALS; i++)
        if (watch_signals[i].number == number)
            watch->events.signalled(watch_signals[i].means, watch->events.arg);
}

/* Whether the node is live. */
static bool watch_loops_turn(struct node_monitor *watch)
{
    unsigned longest_stall = 0;
    for (size_t i = 0; i < watch->loop_count; i++) {
        struct watched_loop *l = &watch->loops[i];
        const uint64_t beat = loop_beat(l->loop);
        if (beat != l->beat) {
            l->starved_turns = 0;
        } else if (l->is_writer && l->stalled_turns < l->limit_turns &&
                   l->starved_turns < WATCH_STARVED_TURNS && loop_is_runnable(l->loop)) {
            l->starved_turns++;
            continue;
        }
        l->stalled_turns = beat == l->beat ? l->stalled_turns + 1 : 0;
        l->beat = beat;
        if (l->stalled_turns == l->limit_turns)
            log_error("node: a thread is stalled", LOG_STR("thread", loop_name(l->loop)));
        if (l->stalled_turns > longest_stall &&
            (!l->is_writer || l->stalled_turns >= l->limit_turns))
            longest_stall = l->stalled_turns;
    }
    atomic_cell_set(watch->events.stall_ms, (uint64_t)longest_stall * WATCH_TURN_MS);
    return node_monitor_is_live(watch);
}

static void watch_hand_out_tickets(struct node_monitor *watch)
{
    for (size_t i = 0; i < watch->context_count; i++)
        tls_context_tickets_set(watch->contexts[i], &watch->current, &watch->previous);
}

static void watch_renew_tickets(struct node_monitor *watch)
{
    if (watch->has_shared_tickets)
        return;
    watch->previous = watch->current;
    entropy_fill(&watch->current, sizeof(watch->current));
    watch_hand_out_tickets(watch);
}

void node_monitor_set_tickets(struct node_monitor *watch,
                              const struct tls_context_ticket_key *current,
                              const struct tls_context_ticket_key *previous)
{
    /* If the cluster has no previous key, the tickets that this process has issued stay
     * valid. */
    watch->previous = previous ? *previous : watch->current;
    watch->current = *current;
    watch->has_shared_tickets = true;
    watch_hand_out_tickets(watch);
}

static void watch_turn(struct wheel_timer *timer, void *arg)
{
    struct node_monitor *watch = arg;

    watch->turn++;
    if (watch_loops_turn(watch) && watch->is_watched)
        (void)sd_notify(0, "WATCHDOG=1");
    if (watch->turn % WATCH_TICKET_TURNS == 0)
        watch_renew_tickets(watch);
    if (watch->turn % WATCH_CERTIFICATE_TURNS == 0) {
        bool has_changed = false;
        for (size_t i = 0; i < watch->context_count; i++)
            has_changed |= tls_context_files_changed(watch->contexts[i]);
        if (has_changed)
            watch->events.certificates_changed(watch->events.arg);
        if (watch->events.poll_files)
            watch->events.poll_files(watch->events.arg);
    }
    loop_timer_next(watch->loop, timer, WATCH_TURN_MS);
}

static void watch_handle_closed(uv_handle_t *handle)
{
    struct node_monitor *watch = handle->data;
    if (--watch->handles_open == 0)
        free(watch);
}

int node_monitor_open(struct loop *loop, const struct node_monitor_events *events,
                      struct node_monitor **ret_watch)
{
    struct node_monitor *watch = mem_zeroed(1, sizeof(*watch));
    watch->loop = loop;
    watch->events = *events;
    watch->timer = (struct wheel_timer){.expired = watch_turn, .arg = watch};
    watch->is_watched = sd_watchdog_enabled(0, NULL) > 0;
    entropy_fill(&watch->current, sizeof(watch->current));
    entropy_fill(&watch->previous, sizeof(watch->previous));

    for (size_t i = 0; i < WATCH_SIGNALS; i++) {
        int rc = uv_signal_init(loop_uv(loop), &watch->signals[i]);
        watch->signals[i].data = watch;
        watch->handles_open += rc == 0;
        if (rc == 0)
            rc = uv_signal_start(&watch->signals[i], watch_signalled, watch_signals[i].number);
        if (rc < 0) {
            node_monitor_close(watch);
            return rc;
        }
    }
    loop_timer_after(loop, &watch->timer, WATCH_TURN_MS);
    *ret_watch = watch;
    return 0;
}

void node_monitor_add_loop(struct node_monitor *watch, struct loop *loop)
{
    assert(watch->loop_count < NODE_MONITOR_LOOPS_MAX);
    watch->loops[watch->loop_count++] =
        (struct watched_loop){.loop = loop, .limit_turns = WATCH_STUCK_TURNS};
}

void node_monitor_add_writer(struct node_monitor *watch, struct loop *loop, unsigned limit_s)
{
    assert(watch->loop_count < NODE_MONITOR_LOOPS_MAX);
    watch->loops[watch->loop_count++] =
        (struct watched_loop){.loop = loop, .limit_turns = limit_s, .is_writer = true};
}

void node_monitor_remove_writers(struct node_monitor *watch)
{
    for (size_t i = watch->loop_count; i-- > 0;)
        if (watch->loops[i].is_writer)
            watch->loops[i] = watch->loops[--watch->loop_count];
}

uint32_t node_monitor_impairments(const struct node_monitor *watch, const struct loop *only)
{
    uint32_t all = 0;
    for (const struct watched_loop *l = watch->loops; l < watch->loops + watch->loop_count; l++)
        if (l->stalled_turns >= l->limit_turns && (!only || l->loop == only))
            all |= IMPAIRMENT_BIT(l->is_writer ? IMPAIRMENT_DISK_HUNG : IMPAIRMENT_STALLED);
    return all;
}

void node_monitor_set_releasing(struct node_monitor *watch, bool is_releasing)
{
    watch->is_releasing = is_releasing;
}

bool node_monitor_is_live(const struct node_monitor *watch)
{
    const uint32_t stalls = node_monitor_impairments(watch, NULL);
    return !(watch->is_releasing ? stalls : stalls & IMPAIRMENT_BIT(IMPAIRMENT_STALLED));
}

void node_monitor_add_context(struct node_monitor *watch, struct tls_context *ctx)
{
    assert(watch->context_count < NODE_MONITOR_CONTEXTS_MAX);
    watch->contexts[watch->context_count++] = ctx;
    tls_context_tickets_set(ctx, &watch->current, &watch->previous);
}

void node_monitor_close(struct node_monitor *watch)
{
    if (!watch)
        return;
    wheel_cancel(loop_wheel(watch->loop), &watch->timer);
    const unsigned count = watch->handles_open;
    if (count == 0)
        free(watch);
    for (unsigned i = 0; i < count; i++)
        uv_close((uv_handle_t *)&watch->signals[i], watch_handle_closed);
}
