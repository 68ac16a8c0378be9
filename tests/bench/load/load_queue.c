/* SPDX-License-Identifier: Apache-2.0 */
/* queue: --messages for each of --users, who are away, from the next ten accounts; then all
 * of them sign in at once. An operation is a queued message that has come; its latency runs
 * from its receiver's connect(). */
#include "base/util/err.h"
#include "base/util/mem.h"
#include "tests/bench/load/load_scenarios.h"

enum { SENDERS = 10, BATCH = 20, TIMEOUT_US = 60000000, REST_US = 500000 };

static void queue_online(struct load_world *w, struct load_client *c)
{
    if (c->index < w->options->users)
        load_client_send(c, "<presence/>");
}

static void queue_stanza(struct load_world *w, struct load_client *c, struct span name,
                         struct span stanza)
{
    struct load_message m;
    if (load_world_received(w, name, stanza, 0, &m) != 0)
        return;
    if (m.flow / SENDERS != c->index)
        w->failed++; /* it is not for this one */
    load_world_operation(w, c->begun_us);
}

static const struct load_world_events queue_events = {queue_online, NULL, queue_stanza};

/* All messages, in rounds: what a round has brought is settled before the next. */
static int queue_fill(struct load_world *w)
{
    const uint32_t users = w->options->users;
    const uint64_t total = (uint64_t)users * w->options->messages;
    char to[LOAD_WORLD_JID_MAX];
    for (uint64_t i = 0; i < total;) {
        for (uint32_t k = 0; k < SENDERS * BATCH && i < total; k++, i++) {
            const uint32_t user = (uint32_t)(i % users);
            const uint32_t sender = (uint32_t)((i / users + user) % SENDERS);
            load_world_message(w, &w->clients[users + sender],
                               load_world_jid(w, w->clients[user].account, to),
                               user * SENDERS + sender, load_hub_clock_us());
        }
        const int rc = load_world_settle(w, users, SENDERS);
        if (rc < 0)
            return rc;
    }
    return 0;
}

static int queue_fill_measured(struct load_world *w)
{
    load_world_begin(w);
    int rc = queue_fill(w);
    if (rc < 0)
        return rc;
    const double elapsed_s = (double)(load_hub_clock_us() - w->begin_us) / 1e6;
    rc = load_world_run(w, w->crowd.hub.now_us + REST_US); /* what the server does later */
    if (rc < 0)
        return rc;
    load_world_end(w);
    const double cpu_us = (double)w->gauge_end.cpu_us - (double)w->gauge_begin.cpu_us;
    const double sent = (double)w->tally.sent;
    load_report_number(w, "queue_rate", load_report_each(sent, elapsed_s));
    load_report_number(w, "queue_cpu_us", load_report_each(cpu_us, sent));
    return 0;
}

int load_queue_run(struct load_world *w, const struct load_options *o)
{
    int rc = load_world_init(w, o, o->users + SENDERS, 1, &queue_events);
    if (rc < 0)
        return rc;
    load_tally_init(&w->tally, (size_t)o->users * SENDERS);
    rc = load_world_appear(w, o->users, SENDERS);
    if (rc < 0)
        return rc;
    rc = queue_fill_measured(w);
    if (rc < 0)
        return rc;
    load_world_begin(w);
    rc = load_world_sign_in(w, 0, o->users);
    if (rc < 0)
        return rc;
    rc = load_world_drain(w, TIMEOUT_US);
    if (rc < 0)
        return rc;
    load_world_end(w);
    const double drain_s = (double)(w->end_us - w->begin_us) / 1e6;
    load_report_number(w, "drain_s", drain_s);
    load_report_number(w, "drain_rate", load_report_each((double)w->tally.received, drain_s));
    load_report_number(w, "sessions", w->online);
    return load_world_leave(w);
}
