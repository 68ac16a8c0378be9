/* SPDX-License-Identifier: Apache-2.0 */
/* refuge: --users are there, in turn at the addresses, silent until --go-file appears. Then
 * for --seconds --rate messages a second go round, from all but those who began at the last
 * address: that node is to be killed meanwhile. Who loses the connection comes back at another
 * address at once, and again and again. An operation is somebody who is back, its latency the
 * time without a stream. Messages to the others are timed apart, those that were due while
 * somebody was away (`storm_`) and the rest (`calm_`). The phase file gets `back` when all
 * clients of the last address have reconnected. Removing --go-file ends the writing early. */
#include <unistd.h>

#include "base/util/err.h"
#include "base/util/mem.h"
#include "tests/bench/load/load_scenarios.h"
#include "tests/bench/load/load_status.h"

enum { AGAIN_US = 1000000, GRACE_US = 60000000, LOOK_US = 100000, RATE = 100 };

struct failover_target {
    uint64_t *broken_us; /* of each client; 0: it is there */
    uint64_t *again_us;  /* when it tries next; 0: it does not wait */
    uint32_t away, resumed, anew, tries;
    uint32_t expected;                /* clients of the last address */
    uint32_t cursor;                  /* where the search for waiting clients continues */
    uint64_t sent, storm_us, calm_us; /* first lost, last back */
    struct load_histogram storm, calm;
    struct load_status status;
    bool has_begun;
};

static bool refuge_is_homeless(const struct load_world *w, uint32_t client)
{
    return w->clients[client].account % w->options->place_count + 1 == w->options->place_count;
}

static void refuge_online(struct load_world *w, struct load_client *c)
{
    struct failover_target *s = w->scenario;
    if (!c->is_resumed)
        load_client_open_stream(c);
    if (s->broken_us[c->index] == 0)
        return;
    load_world_operation(w, s->broken_us[c->index]);
    s->resumed += c->is_resumed;
    s->anew += !c->is_resumed;
    s->broken_us[c->index] = 0;
    if (--s->away > 0)
        return;
    s->calm_us = w->crowd.hub.now_us;
    if (s->resumed + s->anew >= s->expected)
        load_report_phase(w, "back", s->calm_us);
}

/* Everyone goes to another one of the addresses that are left. */
static void refuge_move(const struct load_world *w, struct load_client *c)
{
    const uint32_t places = w->options->place_count;
    if (places > 1)
        c->place = (c->place + 1 + c->account / places % (places - 1)) % places;
}

static void refuge_gone(struct load_world *w, struct load_client *c, int rc)
{
    struct failover_target *s = w->scenario;
    if (rc == 0 || !s->has_begun)
        return;
    const uint64_t now_us = w->crowd.hub.now_us;
    const bool is_first = s->broken_us[c->index] == 0;
    w->failed--; /* that is what happens here; who stays away is counted at the end */
    s->tries++;
    s->again_us[c->index] = is_first ? now_us : now_us + AGAIN_US;
    refuge_move(w, c);
    if (!is_first)
        return;
    s->broken_us[c->index] = now_us;
    s->away++;
    if (s->storm_us == 0)
        s->storm_us = now_us;
}

static void refuge_stanza(struct load_world *w, struct load_client *c, struct span name,
                          struct span stanza)
{
    struct failover_target *s = w->scenario;
    struct load_message m;
    if (span_is(name, "presence"))
        load_status_presence(&s->status, c, stanza);
    if (load_world_received(w, name, stanza, 0, &m) != 0)
        return;
    if ((m.flow + 1) % w->client_count != c->index)
        w->failed++; /* it is not for this one */
    if (refuge_is_homeless(w, c->index))
        return;
    const bool is_storm =
        s->storm_us > 0 && m.due_us >= s->storm_us && (s->away > 0 || m.due_us <= s->calm_us);
    load_histogram_add(is_storm ? &s->storm : &s->calm, load_hub_clock_us() - m.due_us);
}

static const struct load_world_events refuge_events = {refuge_online, refuge_gone,
                                                       refuge_stanza};

static void refuge_return(struct load_world *w, struct failover_target *s)
{
    for (uint32_t seen = 0;
         seen < w->client_count && w->signing < s->away && w->signing < w->options->inflight;
         seen++) {
        const uint32_t i = s->cursor;
        s->cursor = (i + 1) % w->client_count;
        if (s->again_us[i] == 0 || s->again_us[i] > w->crowd.hub.now_us)
            continue;
        s->again_us[i] = 0;
        load_world_start(w, &w->clients[i]);
    }
}

static void refuge_write(struct load_world *w, struct failover_target *s, uint64_t due_us)
{
    char to[LOAD_WORLD_JID_MAX];
    uint32_t sender = (uint32_t)(s->sent++ % w->client_count);
    while (refuge_is_homeless(w, sender))
        sender = (uint32_t)(s->sent++ % w->client_count);
    const struct load_client *next = &w->clients[(sender + 1) % w->client_count];
    load_world_message(w, &w->clients[sender], load_world_jid(w, next->account, to), sender,
                       due_us);
}

static bool refuge_may_write(const struct load_world *w)
{
    return !w->options->go_file || access(w->options->go_file, F_OK) == 0;
}

/* Writes for --seconds; then until all are back, at the longest GRACE_US. */
static int refuge_measure(struct load_world *w, struct failover_target *s)
{
    const uint64_t rate = w->options->rate ? w->options->rate : RATE;
    uint64_t until_us = w->begin_us + w->options->seconds_ms * 1000ULL;
    uint64_t due_us = w->begin_us, checked_us = w->begin_us;
    uint64_t written = 0;
    while (w->crowd.hub.now_us < until_us ||
           (s->away > 0 && w->crowd.hub.now_us < until_us + GRACE_US)) {
        if (w->crowd.hub.now_us > checked_us + LOOK_US && w->crowd.hub.now_us < until_us) {
            checked_us = w->crowd.hub.now_us;
            until_us = refuge_may_write(w) ? until_us : checked_us;
        }
        for (; due_us <= w->crowd.hub.now_us && due_us < until_us;
             due_us = w->begin_us + ++written * 1000000 / rate)
            refuge_write(w, s, due_us);
        refuge_return(w, s);
        const uint64_t look_us = w->crowd.hub.now_us + LOOK_US;
        const int rc =
            load_world_turn(w, due_us < look_us && due_us < until_us ? due_us : look_us);
        if (rc < 0)
            return rc;
    }
    load_world_end(w);
    return load_world_drain(w, GRACE_US);
}

static int refuge_wait(struct load_world *w)
{
    while (!refuge_may_write(w)) {
        const int rc = load_world_turn(w, w->crowd.hub.now_us + LOOK_US);
        if (rc < 0)
            return rc;
    }
    return 0;
}

static void refuge_report(struct load_world *w, const struct failover_target *s)
{
    load_report_number(w, "sessions", w->online);
    load_report_number(w, "messages", (double)w->tally.sent);
    load_report_number(w, "resumed", s->resumed);
    load_report_number(w, "anew", s->anew);
    load_report_number(w, "away", s->away);
    load_report_number(w, "tries", s->tries);
    load_report_latency(w->extra, "storm_", &s->storm);
    load_report_latency(w->extra, "calm_", &s->calm);
    load_report_number(w, "storm_messages", (double)s->storm.count);
    if (w->options->status)
        load_report_number(w, "status_seen", (double)s->status.seen);
    w->failed += s->away;
}

int load_refuge_run(struct load_world *w, const struct load_options *o)
{
    struct failover_target *s = mem_zeroed(1, sizeof(*s));
    int rc = load_world_init(w, o, o->users, 1, &refuge_events);
    w->scenario = s;
    if (rc < 0)
        return rc;
    if (o->place_count < 2)
        return ERR_INVALID; /* nowhere to go */
    load_tally_init(&w->tally, w->client_count);
    load_status_init(&s->status, w);
    s->broken_us = mem_zeroed(w->client_count, sizeof(s->broken_us[0]));
    s->again_us = mem_zeroed(w->client_count, sizeof(s->again_us[0]));
    for (uint32_t i = 0; i < w->client_count; i++)
        s->expected += refuge_is_homeless(w, i);
    rc = load_world_sign_in(w, 0, w->client_count);
    if (rc == 0)
        rc = load_world_settle(w, 0, w->client_count);
    if (rc == 0) {
        load_report_phase(w, "ready", load_hub_clock_us());
        rc = refuge_wait(w);
    }
    if (rc == 0) {
        load_world_begin(w);
        s->has_begun = true;
        rc = refuge_measure(w, s);
        refuge_report(w, s);
        s->has_begun = false;
    }
    if (rc == 0 && !o->is_dropping)
        rc = load_world_leave(w);
    free(s->broken_us);
    free(s->again_us);
    load_status_done(&s->status);
    return rc;
}
