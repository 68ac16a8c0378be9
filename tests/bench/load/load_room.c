/* SPDX-License-Identifier: Apache-2.0 */
/* room: --users fill one room, --inflight at once, with or without presence --broadcast. Then
 * --count messages go to all of them, one at a time. */
#include "tests/bench/load/load_day.h"
#include "tests/bench/load/load_scenarios.h"

static int room_fill(struct load_world *w, const char *name)
{
    load_day_open_window(w);
    int rc = load_day_create(w, &w->clients[0], name, w->options->has_broadcast);
    for (uint32_t i = 1; i < w->client_count && rc == 0; i++)
        rc = load_day_enter(w, &w->clients[i], name);
    if (rc == 0)
        rc = load_day_await_entering(w, 0);
    load_report_number(w, "fill_s", (double)(load_hub_clock_us() - w->begin_us) / 1e6);
    if (rc == 0)
        rc = load_day_close_window(w);
    load_day_report(w, "fill", 1);
    return rc;
}

int load_room_run(struct load_world *w, const struct load_options *o)
{
    char name[16];
    int rc = load_day_init(w, o, 0);
    struct load_day *d = w->scenario;
    (void)snprintf(name, sizeof(name), "r%08x", w->crowd.run);
    if (rc == 0)
        rc = load_day_appear(w, false);
    if (rc == 0)
        rc = room_fill(w, name);
    if (rc == 0)
        load_day_open_window(w);
    for (uint32_t n = 0; n < o->count && rc == 0; n++) {
        const uint64_t begun_us = load_hub_clock_us();
        load_day_next(w, NULL);
        load_client_send(&w->clients[n % w->client_count],
                         "<message type='groupchat' to='%s@conference.%s' id='%s'><body>The "
                         "meeting begins in five minutes.</body></message>",
                         name, o->domain, d->marker);
        d->marked = w->client_count;
        rc = load_day_finish(w, begun_us);
        if (rc == 0)
            rc = load_world_run(w, begun_us + 1000000 / MAX(o->rate, 1));
    }
    if (rc == 0)
        rc = load_day_close_window(w);
    load_day_report(w, "message", o->count);
    return rc < 0 || o->is_dropping ? rc : load_world_leave(w);
}
