/* SPDX-License-Identifier: Apache-2.0 */
#include "node/peering/peering_pace.h"

#include "base/util/macros.h"
#include "node/peering/peering_context.h"

enum {
    PACE_WINDOW_MIN = 2 * PEERING_PACE_STEP_MIN,
    PACE_WINDOW_FIRST = 2 << 10,
    PACE_WINDOW_MAX = PEERING_CONTEXT_WINDOW_SIZE / 2,
    PACE_STEPS = 4,          /* per window */
    PACE_QUEUEING_US = 5000, /* what bulk data may add, besides a quarter of the idle delay */
    PACE_MEASURE_US = 10000000, /* how long a measured idle delay is valid */
    PACE_PAUSE_US = 1000000,    /* after such a pause, a transfer begins anew */
    PACE_SLOWEST_BYTES_PER_MS = 16,
};

static const struct peering_pace_frame *pace_frame(const struct peering_pace *p,
                                                   uint64_t number)
{
    return &p->frames[number % PEERING_PACE_FRAMES_MAX];
}

static uint64_t pace_unacked_bulk(const struct peering_pace *p)
{
    return pace_frame(p, p->sent)->bulk_size - pace_frame(p, p->acked)->bulk_size;
}

void peering_pace_sent(struct peering_pace *p, struct peering_pace_frame frame)
{
    const struct peering_pace_frame *before = pace_frame(p, p->sent);

    frame.items += before->items + 1; /* the receiver counts the frame too */
    frame.size += before->size;
    frame.bulk_size += before->bulk_size;
    p->frames[++p->sent % PEERING_PACE_FRAMES_MAX] = frame;
    p->round_bulk_size = MAX(p->round_bulk_size, pace_unacked_bulk(p));
}

/* A window that was hardly used says nothing about the link, and does not grow. */
static void pace_end_round(struct peering_pace *p)
{
    const uint64_t allowed_us = PACE_QUEUEING_US + p->idle_delay_us / 4;
    const uint64_t queueing_us = p->round_delay_us - p->idle_delay_us;

    if (queueing_us > allowed_us)
        p->window =
            MAX(p->window / 2, p->window * (p->idle_delay_us + allowed_us) / p->round_delay_us);
    else if (p->round_bulk_size >= p->window / PACE_STEPS / 2)
        p->window += queueing_us < allowed_us / 4 ? p->window : p->window / 8;
    p->window = MIN(MAX(p->window, PACE_WINDOW_MIN), PACE_WINDOW_MAX);
    p->round_end = p->sent;
    p->round_delay_us = 0;
    p->round_bulk_size = pace_unacked_bulk(p);
}

/* Only frames with bulk data are timed: a heartbeat's delay does not include a commit. */
void peering_pace_acked(struct peering_pace *p, uint64_t frames, uint64_t now_us)
{
    uint64_t timed = frames;

    while (timed > p->acked &&
           pace_frame(p, timed)->bulk_size == pace_frame(p, timed - 1)->bulk_size)
        timed--;
    const bool has_bulk = timed > p->acked;
    p->acked = frames;
    if (!has_bulk)
        return;
    const uint64_t delay_us = now_us - pace_frame(p, timed)->sent_us + 1;
    p->bulk_acked_us = now_us;
    if (p->idle_delay_us == 0) {
        p->idle_delay_us = delay_us;
        p->measured_us = now_us;
        p->round_end = p->sent;
        p->round_delay_us = p->round_bulk_size = 0;
        return;
    }
    p->idle_delay_us = MIN(p->idle_delay_us, delay_us);
    p->round_delay_us = p->round_delay_us ? MIN(p->round_delay_us, delay_us) : delay_us;
    if (timed > p->round_end)
        pace_end_round(p);
}

/* Half of the frames are reserved for heartbeats. */
bool peering_pace_has_window(const struct peering_pace *p)
{
    const struct peering_pace_frame *sent = pace_frame(p, p->sent);
    const struct peering_pace_frame *acked = pace_frame(p, p->acked);

    return p->sent - p->acked < PEERING_PACE_FRAMES_MAX / 2 &&
           sent->items - acked->items < PEERING_CONTEXT_WINDOW_ITEMS &&
           sent->size - acked->size < PEERING_CONTEXT_WINDOW_SIZE;
}

uint32_t peering_pace_budget(struct peering_pace *p, uint64_t now_us)
{
    const uint64_t unacked = pace_unacked_bulk(p);
    const bool is_new = p->window == 0 || now_us - p->bulk_acked_us > PACE_PAUSE_US;
    const bool must_measure =
        p->idle_delay_us == 0 || now_us - p->measured_us > PACE_MEASURE_US;

    if (unacked == 0 && (is_new || must_measure)) {
        p->window = is_new ? PACE_WINDOW_FIRST : p->window;
        p->idle_delay_us = 0;
        return PEERING_PACE_STEP_MIN;
    }
    const uint64_t step =
        MIN(MAX(p->window / PACE_STEPS, PEERING_PACE_STEP_MIN), PEERING_PACE_STEP_MAX);
    /* Chat needs some of the items that may be unacknowledged. */
    const uint64_t items = pace_frame(p, p->sent)->items - pace_frame(p, p->acked)->items;
    const bool is_full =
        unacked + step > p->window || items > (uint64_t)PEERING_CONTEXT_WINDOW_ITEMS * 3 / 4;
    return must_measure || (is_full && unacked > 0) ? 0 : (uint32_t)step;
}

uint64_t peering_pace_transfer_ms(const struct peering_pace *p)
{
    if (p->sent == p->acked)
        return 0;
    return (pace_frame(p, p->acked + 1)->size - pace_frame(p, p->acked)->size) /
           PACE_SLOWEST_BYTES_PER_MS;
}
