/* SPDX-License-Identifier: Apache-2.0 */
/* idle: --users are signed in, available, and then silent for --hold seconds. Memory is read
 * before the first connection and at the end; an operation is a session held. The latency is
 * that of a ping from some of the sessions afterwards, one at a time. */
#include "tests/bench/load/load_scenarios.h"

enum { IDLE_PINGS_MAX = 500 };

static const struct load_world_events idle_events = {NULL, NULL, NULL};

int load_idle_run(struct load_world *w, const struct load_options *o)
{
    int rc = load_world_init(w, o, o->users, 1, &idle_events);
    if (rc < 0)
        return rc;
    struct load_gauge before;
    load_gauge_read(o->pids, o->pid_count, &before);
    rc = load_world_appear(w, 0, o->users);
    if (rc < 0)
        return rc;
    load_world_begin(w); /* CPU of the idle hold alone */
    rc = load_world_run(w, w->begin_us + o->hold_ms * 1000ULL);
    if (rc < 0)
        return rc;
    load_world_end(w);
    w->operations = w->online;
    w->gauge_begin.pss_kb = before.pss_kb;
    load_report_number(w, "sessions", w->online);
    load_report_number(
        w, "pss_per_session_kb",
        load_report_each((double)w->gauge_end.pss_kb - (double)before.pss_kb, w->online));
    for (uint32_t i = 0; i < o->users && i < IDLE_PINGS_MAX; i++) {
        const uint64_t sent_us = load_hub_clock_us();
        rc = load_world_settle(w, i, 1);
        if (rc < 0)
            return rc;
        load_histogram_add(&w->histogram, load_hub_clock_us() - sent_us);
    }
    return load_world_leave(w);
}
