/* SPDX-License-Identifier: Apache-2.0 */
/* churn: --rate connections a second break without a word, in turn over half of the --users
 * (those with odd numbers), and come back soon with <resume/>; the other half writes to them
 * all the while, --message-rate a second. An operation is a resumption. Who is refused one
 * has a new session: that is a failure. */
#include "base/util/err.h"
#include "base/util/mem.h"
#include "tests/bench/load/load_scenarios.h"

enum { AWAY_US = 50000, DRAIN_US = 10000000, RATE = 20 };

struct churn {
    uint64_t start_us, dropped, sent; /* of the two schedules, and since when */
    uint64_t skipped;                 /* due to break, but not back yet */
    uint64_t resumed, refused;
    uint32_t away_begin, away_count; /* a ring of those who are away, first gone first */
    uint32_t *away;
    uint64_t *away_us;
    bool is_breaking;
};

static void churn_online(struct load_world *w, struct load_client *c)
{
    struct churn *s = w->scenario;
    if (!s->start_us)
        return; /* the first time */
    if (c->is_resumed) {
        s->resumed++;
        load_world_operation(w, c->begun_us);
        return;
    }
    s->refused++;
    w->failed++;
    load_client_send(c, "<presence/>");
}

static void churn_stanza(struct load_world *w, struct load_client *c, struct span name,
                         struct span stanza)
{
    struct load_message m;
    if (load_world_received(w, name, stanza, 0, &m) == 0 && m.flow * 2 + 1 != c->index)
        w->failed++; /* it is not for this one */
}

static const struct load_world_events churn_events = {churn_online, NULL, churn_stanza};

static void churn_break(struct load_world *w, struct churn *s)
{
    const uint32_t half = w->client_count / 2;
    struct load_client *c = &w->clients[2 * (s->dropped++ % half) + 1];
    if (!load_client_is_online(c)) {
        s->skipped++;
        return;
    }
    load_world_drop(w, c);
    const uint32_t place = (s->away_begin + s->away_count++) % half;
    s->away[place] = c->index;
    s->away_us[place] = w->crowd.hub.now_us;
}

static void churn_return(struct load_world *w, struct churn *s)
{
    const uint32_t half = w->client_count / 2;
    while (s->away_count > 0 && s->away_us[s->away_begin] + AWAY_US <= w->crowd.hub.now_us) {
        load_world_start(w, &w->clients[s->away[s->away_begin]]);
        s->away_begin = (s->away_begin + 1) % half;
        s->away_count--;
    }
}

static void churn_write(struct load_world *w, struct churn *s, uint64_t due_us)
{
    char to[LOAD_WORLD_JID_MAX];
    const uint32_t pair = (uint32_t)(s->sent++ % (w->client_count / 2));
    load_world_message(w, &w->clients[(size_t)pair * 2],
                       load_world_jid(w, w->clients[pair * 2 + 1].account, to), pair, due_us);
}

static uint64_t churn_due(const struct churn *s, uint64_t count, uint32_t rate)
{
    return s->start_us + count * 1000000 / rate;
}

static uint64_t churn_sooner(uint64_t a, uint64_t b)
{
    return MIN(a, b);
}

static int churn_until(struct load_world *w, struct churn *s, uint64_t until_us)
{
    const uint32_t rate = w->options->rate ? w->options->rate : RATE;
    const uint32_t message_rate = w->options->message_rate;
    while (w->crowd.hub.now_us < until_us) {
        const uint64_t now_us = w->crowd.hub.now_us;
        while (churn_due(s, s->sent, message_rate) <= now_us)
            churn_write(w, s, churn_due(s, s->sent, message_rate));
        while (s->is_breaking && churn_due(s, s->dropped, rate) <= now_us)
            churn_break(w, s);
        churn_return(w, s);
        uint64_t wake_us = churn_sooner(until_us, churn_due(s, s->sent, message_rate));
        if (s->is_breaking)
            wake_us = churn_sooner(wake_us, churn_due(s, s->dropped, rate));
        if (s->away_count > 0)
            wake_us = churn_sooner(wake_us, s->away_us[s->away_begin] + AWAY_US);
        const int rc = load_world_turn(w, wake_us);
        if (rc < 0)
            return rc;
    }
    return 0;
}

/* All who are away come back, and get what they miss. */
static int churn_gather(struct load_world *w, struct churn *s)
{
    const uint64_t latest_us = w->crowd.hub.now_us + DRAIN_US;
    while ((s->away_count > 0 || w->signing > 0) && w->crowd.hub.now_us < latest_us) {
        churn_return(w, s);
        const int rc = load_world_turn(w, w->crowd.hub.now_us + AWAY_US);
        if (rc < 0)
            return rc;
    }
    return load_world_drain(w, DRAIN_US);
}

static int churn_measure(struct load_world *w, struct churn *s)
{
    s->start_us = load_hub_clock_us();
    int rc = churn_until(w, s, s->start_us + w->options->warmup_ms * 1000ULL);
    if (rc < 0)
        return rc;
    load_world_begin(w);
    s->is_breaking = true;
    s->dropped = 0;
    s->start_us = w->begin_us;
    s->sent = 0;
    rc = churn_until(w, s, w->begin_us + w->options->seconds_ms * 1000ULL);
    if (rc < 0)
        return rc;
    load_world_end(w);
    s->is_breaking = false;
    return churn_gather(w, s);
}

int load_churn_run(struct load_world *w, const struct load_options *o)
{
    struct churn *s = mem_zeroed(1, sizeof(*s));
    int rc = load_world_init(w, o, (o->users + 1) / 2 * 2, 1, &churn_events);
    w->scenario = s;
    if (rc < 0)
        return rc;
    load_tally_init(&w->tally, w->client_count / 2);
    rc = load_world_appear(w, 0, w->client_count);
    if (rc < 0)
        return rc;
    s->away = mem_zeroed(w->client_count, sizeof(s->away[0]));
    s->away_us = mem_zeroed(w->client_count, sizeof(s->away_us[0]));
    rc = churn_measure(w, s);
    free(s->away);
    free(s->away_us);
    if (rc < 0)
        return rc;
    load_report_number(w, "sessions", w->online);
    load_report_number(w, "messages", (double)w->tally.sent);
    load_report_number(w, "resumed", (double)s->resumed);
    load_report_number(w, "resume_failed", (double)s->refused);
    load_report_number(w, "skipped", (double)s->skipped);
    return load_world_leave(w);
}
