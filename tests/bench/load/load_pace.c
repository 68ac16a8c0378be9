/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/bench/load/load_pace.h"

#include <assert.h>
#include <unistd.h>

#include "base/util/mem.h"
#include "tests/bench/load/load_report.h"

enum { DRAIN_US = 10000000 };

void load_pace_init(struct load_pace *p, const struct load_options *options,
                    uint32_t sender_count, load_pace_fn send)
{
    *p = (struct load_pace){.send = send,
                            .rate = options->rate,
                            .window = options->window ? options->window : 1,
                            .sender_count = sender_count,
                            .group_size = 1,
                            .pending = mem_zeroed(sender_count, sizeof(uint64_t))};
}

void load_pace_done(struct load_pace *p)
{
    free(p->pending);
    p->pending = NULL;
}

static void pace_send(struct load_world *w, struct load_pace *p, uint32_t sender,
                      uint64_t due_us)
{
    p->pending[sender] += w->fan;
    p->send(w, sender, due_us);
}

static uint64_t pace_due(const struct load_pace *p)
{
    return p->start_us + (p->rate ? p->sent * 1000000 / p->rate : 0);
}

/* Takes the groups in turn, and another member of each. Members in a row would send the same
 * recipients a burst, which a server can batch. Each sender comes once in a round. */
static uint32_t pace_next_sender(const struct load_pace *p)
{
    const uint32_t group_count = p->sender_count / p->group_size;
    const uint32_t position = (uint32_t)(p->sent % p->sender_count);
    const uint32_t group = position % group_count;
    return group * p->group_size + (position / group_count + group) % p->group_size;
}

static void pace_send_next(struct load_world *w, struct load_pace *p, uint64_t due_us)
{
    pace_send(w, p, pace_next_sender(p), due_us);
    p->sent++;
}

void load_pace_delivered(struct load_world *w, struct load_pace *p, uint32_t sender)
{
    p->pending[sender]--;
    if (p->rate > 0 || !p->is_sending)
        return;
    if (w->options->total == 0 && p->pending[sender] <= (uint64_t)(p->window - 1) * w->fan)
        pace_send(w, p, sender, load_hub_clock_us());
    else if (w->options->total > 0 && p->pending[sender] % w->fan == 0)
        pace_send_next(w, p, load_hub_clock_us());
}

/* Turns until that moment; in the open loop it sends what has become due. */
static int pace_until(struct load_world *w, struct load_pace *p, uint64_t until_us)
{
    assert(p->sender_count > 0);
    while (w->crowd.hub.now_us < until_us) {
        uint64_t wake_us = until_us;
        if (w->options->go_file && access(w->options->go_file, F_OK) != 0)
            break;
        if (p->rate > 0) {
            const uint64_t now_us = load_hub_clock_us();
            while (pace_due(p) <= now_us && pace_due(p) < until_us)
                pace_send_next(w, p, pace_due(p));
            wake_us = MIN(pace_due(p), until_us);
        }
        const int rc = load_world_turn(w, wake_us);
        if (rc < 0)
            return rc;
    }
    return 0;
}

int load_pace_measure(struct load_world *w, struct load_pace *p)
{
    const struct load_options *o = w->options;
    p->is_sending = true;
    p->start_us = w->crowd.hub.now_us = load_hub_clock_us();
    for (uint32_t i = 0; i < o->total; i++)
        pace_send_next(w, p, load_hub_clock_us());
    for (uint32_t i = 0; i < p->sender_count && p->rate == 0 && o->total == 0; i++)
        for (uint32_t k = 0; k < p->window; k++)
            pace_send(w, p, i, load_hub_clock_us());
    int rc = pace_until(w, p, p->start_us + o->warmup_ms * 1000ULL);
    if (rc < 0)
        return rc;
    load_world_begin(w);
    rc = pace_until(w, p, w->begin_us + o->seconds_ms * 1000ULL);
    if (rc < 0)
        return rc;
    load_world_end(w);
    p->is_sending = false;
    (void)json_object_set_new(w->extra, "mode", json_string(p->rate ? "open" : "closed"));
    return load_world_drain(w, DRAIN_US);
}
