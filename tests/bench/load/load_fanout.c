/* SPDX-License-Identifier: Apache-2.0 */
/* fanout: u<first> is there with --resources; the next --senders accounts write to its bare
 * address. An operation is a delivery to one resource: every one of them gets each message. */
#include "base/util/mem.h"
#include "tests/bench/load/load_pace.h"
#include "tests/bench/load/load_scenarios.h"

struct fanout {
    struct load_pace pace;
    char to[LOAD_WORLD_JID_MAX];
};

static void fanout_send(struct load_world *w, uint32_t sender, uint64_t due_us)
{
    const struct fanout *s = w->scenario;
    load_world_message(w, &w->clients[w->fan + sender], s->to, sender, due_us);
}

static void fanout_stanza(struct load_world *w, struct load_client *c, struct span name,
                          struct span stanza)
{
    struct fanout *s = w->scenario;
    struct load_message m;
    /* A sender gets no message; one that came to it would be a number nobody sent it. */
    const uint32_t receiver = c->index < w->fan ? c->index : UINT32_MAX;
    if (load_world_received(w, name, stanza, receiver, &m) != 0)
        return;
    load_world_operation(w, m.due_us);
    load_pace_delivered(w, &s->pace, m.flow);
}

static const struct load_world_events fanout_events = {NULL, NULL, fanout_stanza};

int load_fanout_run(struct load_world *w, const struct load_options *o)
{
    struct fanout *s = mem_zeroed(1, sizeof(*s));
    const uint32_t count = o->resources + o->senders;
    int rc = load_world_init(w, o, count, o->resources, &fanout_events);
    w->scenario = s;
    if (rc < 0)
        return rc;
    w->fan = o->resources;
    for (uint32_t i = 0; i < o->senders; i++) {
        w->clients[w->fan + i].account = o->first + 1 + i;
        w->clients[w->fan + i].resource = 0;
    }
    load_tally_init(&w->tally, (size_t)o->senders * w->fan);
    (void)load_world_jid(w, o->first, s->to);
    rc = load_world_appear(w, 0, count);
    if (rc < 0)
        return rc;
    load_pace_init(&s->pace, o, o->senders, fanout_send);
    rc = load_pace_measure(w, &s->pace);
    load_pace_done(&s->pace);
    if (rc < 0)
        return rc;
    const double cpu_us = (double)w->gauge_end.cpu_us - (double)w->gauge_begin.cpu_us;
    load_report_number(w, "sessions", w->online);
    load_report_number(w, "deliveries_expected", (double)w->tally.sent);
    load_report_number(w, "deliveries", (double)w->tally.received);
    load_report_number(w, "cpu_message_us",
                       load_report_each(cpu_us * w->fan, (double)w->operations));
    return load_world_leave(w);
}
