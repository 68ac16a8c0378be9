/* SPDX-License-Identifier: Apache-2.0 */
#include "base/event/work_window.h"

#include "base/util/macros.h"

/* More work is under way while a probe travels farther. */
static uint64_t window_scaled(const struct work_window *w, uint64_t size)
{
    return size + size * w->round_trip_ms / 25;
}

void work_window_advance(struct work_window *w, uint64_t now_ms, uint64_t round_trip_ms)
{
    const bool is_idle =
        w->size == 0 || now_ms - w->resized_ms > WORK_WINDOW_IDLE_MS + 4 * round_trip_ms;
    w->begun -= MIN(w->begun, (now_ms - w->now_ms) *
                                  (is_idle ? WORK_WINDOW_EXPIRY_IDLE : WORK_WINDOW_EXPIRY));
    w->now_ms = now_ms;
    w->round_trip_ms = round_trip_ms;
    if (is_idle)
        w->size = window_scaled(w, WORK_WINDOW_INITIAL);
}

bool work_window_is_open(const struct work_window *w, bool needs_log)
{
    const bool is_stalled =
        w->now_ms - w->committed_ms > WORK_WINDOW_STALL_MS + 2 * w->round_trip_ms;
    return w->begun + (is_stalled && !needs_log ? 0 : w->held) < w->size;
}

void work_window_hold(struct work_window *w, uint64_t cost)
{
    if (w->held == 0)
        w->committed_ms = w->now_ms;
    w->held += cost;
}

void work_window_committed(struct work_window *w, uint64_t cost)
{
    w->committed_ms = w->now_ms;
    w->held -= cost;
    w->begun += cost;
}

void work_window_probed(struct work_window *w, uint64_t cost, uint64_t took_us)
{
    w->begun -= MIN(w->begun, cost);
    if (took_us > WORK_WINDOW_DELAY_US + w->round_trip_ms * 1250)
        w->size = MAX(w->size - w->size / 4, window_scaled(w, WORK_WINDOW_MIN));
    else if (w->now_ms - w->resized_ms >= WORK_WINDOW_DELAY_US / 2000)
        w->size = MIN(w->size + w->size / 4, window_scaled(w, WORK_WINDOW_MAX));
    else
        return; /* the last increase may not have had its effect yet */
    w->resized_ms = w->now_ms;
}
