/* SPDX-License-Identifier: Apache-2.0 */
#include "node/peering/peering_pace.h"

#include "base/util/macros.h"
#include "node/peering/peering_context.h"

enum {
    PACE_WINDOW_MIN = 2 * PEERING_PACE_STEP_MIN,
    PACE_WINDOW_FIRST = 1 << 10,
    PACE_WINDOW_MAX = PEERING_CONTEXT_WINDOW_SIZE / 2,
    PACE_STEPS = 4, /* per window */
    PACE_SECOND_US = 1000000,
    PACE_QUEUEING_US = 5000, /* what bulk data may add, besides a quarter of the idle delay */
    PACE_QUIET_QUEUEING_US = 50000, /* without chat, and then the idle delay too */
    PACE_QUIET_US = 10 * PACE_SECOND_US,
    PACE_MEASURE_US = 10 * PACE_SECOND_US, /* how long a measured idle delay is valid */
    PACE_PAUSE_US = PACE_SECOND_US,        /* after such a pause, a transfer begins anew */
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
    frame.unacked_bulk = frame.bulk_size - pace_frame(p, p->acked)->bulk_size;
    p->frames[++p->sent % PEERING_PACE_FRAMES_MAX] = frame;
    p->chat_us = frame.has_chat ? frame.sent_us : p->chat_us;
}

static uint64_t pace_queueing_us(const struct peering_pace *p, uint64_t now_us)
{
    return p->idle_delay_us / 4 + (now_us - p->chat_us < PACE_QUIET_US
                                       ? PACE_QUEUEING_US
                                       : PACE_QUIET_QUEUEING_US + p->idle_delay_us);
}

/* The frame and those before it have crossed the link within its delay. A busy node makes some
 * delays longer, and the highest rate disregards those. */
static void pace_measure(struct peering_pace *p, const struct peering_pace_frame *frame,
                         uint64_t now_us)
{
    const uint64_t delay_us = now_us - frame->sent_us + 1;

    if (p->idle_delay_us == 0)
        p->measured_us = now_us;
    p->idle_delay_us = p->idle_delay_us ? MIN(p->idle_delay_us, delay_us) : delay_us;
    if (now_us - p->rates_us > PACE_SECOND_US + PACE_STEPS * p->idle_delay_us) {
        p->rates[1] = p->rates[0];
        p->rates[0] = 0;
        p->rates_us = now_us;
    }
    p->rates[0] = MAX(p->rates[0], frame->unacked_bulk * PACE_SECOND_US / delay_us);
    if (delay_us - p->idle_delay_us > pace_queueing_us(p, now_us) / 2)
        p->first_window = 0;
    else if (p->first_window)
        p->first_window = MAX(p->first_window, 2 * frame->unacked_bulk);
    p->bulk_acked_us = now_us;
}

/* Only frames with bulk data are timed: a heartbeat's delay does not include a commit. */
void peering_pace_acked(struct peering_pace *p, uint64_t frames, uint64_t now_us)
{
    uint64_t timed = frames;

    while (timed > p->acked &&
           pace_frame(p, timed)->bulk_size == pace_frame(p, timed - 1)->bulk_size)
        timed--;
    if (timed > p->acked)
        pace_measure(p, pace_frame(p, timed), now_us);
    p->acked = frames;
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
    const uint64_t items = pace_frame(p, p->sent)->items - pace_frame(p, p->acked)->items;

    if (unacked == 0 && now_us - p->bulk_acked_us > PACE_PAUSE_US) {
        p->rates[0] = p->rates[1] = p->idle_delay_us = 0;
        p->first_window = PACE_WINDOW_FIRST;
    }
    if (p->idle_delay_us == 0 || now_us - p->measured_us > PACE_MEASURE_US) {
        if (unacked > 0)
            return 0;
        p->idle_delay_us = 0;
        return PEERING_PACE_STEP_MIN;
    }
    const uint64_t rate = MAX(p->rates[0], p->rates[1]);
    const uint64_t carried =
        rate * (p->idle_delay_us + pace_queueing_us(p, now_us)) / PACE_SECOND_US;
    const uint64_t wanted = MAX(carried, p->first_window);
    const uint64_t window = MIN(MAX(wanted, PACE_WINDOW_MIN), PACE_WINDOW_MAX);
    const uint64_t least =
        MIN(MAX(window / PACE_STEPS, PEERING_PACE_STEP_MIN), PEERING_PACE_STEP_MAX);

    /* Chat needs some of the items that may be unacknowledged. */
    if (unacked > 0 &&
        (unacked + least > window || items > (uint64_t)PEERING_CONTEXT_WINDOW_ITEMS * 3 / 4))
        return 0;
    /* A step must keep the link busy until the next one is committed. */
    const uint64_t step = MIN(2 * rate * p->commit_us / PACE_SECOND_US, window - unacked);
    return (uint32_t)MIN(MAX(step, least), PEERING_PACE_STEP_MAX);
}

uint64_t peering_pace_transfer_ms(const struct peering_pace *p)
{
    if (p->sent == p->acked)
        return 0;
    return (pace_frame(p, p->acked + 1)->size - pace_frame(p, p->acked)->size) /
           PACE_SLOWEST_BYTES_PER_MS;
}
