/* SPDX-License-Identifier: Apache-2.0 */
/* befriend: in each group of --group accounts everyone gets everyone else as a contact, both
 * ways. Whoever is a contact already is left alone. An operation is a contact in one roster. */
#include <inttypes.h>
#include <stdio.h>

#include "base/util/err.h"
#include "base/util/mem.h"
#include "tests/bench/load/load_scenarios.h"

enum { UNDER_WAY_MAX = 256, TIMEOUT_US = 5000000, TRIES_MAX = 10 };

struct befriend {
    uint8_t *has; /* [client][place in the group]: the subscription is both */
    uint32_t group, missing, under_way, rosters;
    uint64_t progress_us;
};

static uint32_t befriend_mate(const struct befriend *s, uint32_t client, uint32_t place)
{
    return client / s->group * s->group + place;
}

/* The client with an address of ours, of the same group; UINT32_MAX: none. */
static uint32_t befriend_client(const struct load_world *w, const struct befriend *s,
                                uint32_t near, struct span jid)
{
    char text[32] = "";
    const struct span local = span_first(jid, span_index(jid, '@'));
    if (local.size < 2 || local.size >= sizeof(text))
        return UINT32_MAX;
    memcpy(text, local.ptr + 1, local.size - 1);
    const unsigned long account = strtoul(text, NULL, 10);
    const unsigned long client = account - w->options->first;
    const bool is_mate = account >= w->options->first && client < w->client_count &&
                         client / s->group == near / s->group;
    return is_mate ? (uint32_t)client : UINT32_MAX;
}

static void befriend_ask(struct load_world *w, uint32_t asking, uint32_t asked)
{
    char jid[LOAD_WORLD_JID_MAX];
    load_client_send(&w->clients[asking], "<presence type='subscribe' to='%s'/>",
                     load_world_jid(w, w->clients[asked].account, jid));
}

/* Each <item/> of a roster or a push. */
static void befriend_items(struct load_world *w, struct load_client *c, struct span stanza)
{
    struct befriend *s = w->scenario;
    struct span item = load_scan_inner(stanza, "item");
    for (; !span_is_none(item); item = load_scan_inner(item, "item")) {
        const uint32_t mate = befriend_client(w, s, c->index, load_scan_attribute(item, "jid"));
        if (mate == UINT32_MAX || !span_is(load_scan_attribute(item, "subscription"), "both"))
            continue;
        uint8_t *has = &s->has[(size_t)c->index * s->group + mate % s->group];
        if (*has)
            continue;
        *has = 1;
        s->missing--;
        s->under_way -= s->under_way > 0;
        s->progress_us = w->crowd.hub.now_us;
        load_world_operation(w, w->begin_us);
    }
}

static void befriend_stanza(struct load_world *w, struct load_client *c, struct span name,
                            struct span stanza)
{
    struct befriend *s = w->scenario;
    if (span_is(name, "iq")) {
        s->rosters += span_is(load_scan_attribute(stanza, "id"), "roster");
        befriend_items(w, c, stanza);
        return;
    }
    if (!span_is(name, "presence") ||
        !span_is(load_scan_attribute(stanza, "type"), "subscribe"))
        return;
    const struct span from = load_scan_attribute(stanza, "from");
    if (befriend_client(w, s, c->index, from) != UINT32_MAX)
        load_client_send(c, "<presence type='subscribed' to='%.*s'/>", SPAN_ARG(from));
}

static const struct load_world_events befriend_events = {NULL, NULL, befriend_stanza};

/* Everybody's roster, so that pushes come, and what is there already is known. */
static int befriend_rosters(struct load_world *w, struct befriend *s)
{
    for (uint32_t i = 0; i < w->client_count; i++)
        load_client_send(&w->clients[i],
                         "<iq type='get' id='roster'><query xmlns='jabber:iq:roster'/></iq>");
    while (s->rosters < w->client_count) {
        const int rc = load_world_turn(w, UINT64_MAX);
        if (rc < 0)
            return rc;
    }
    return 0;
}

/* Asks for what is missing, a few at a time; returns when no answer comes, or all are there. */
static int befriend_round(struct load_world *w, struct befriend *s)
{
    const uint64_t pairs = (uint64_t)w->client_count * s->group;
    uint64_t next = 0;
    s->under_way = 0;
    s->progress_us = w->crowd.hub.now_us;
    while (s->missing > 0 && w->crowd.hub.now_us < s->progress_us + TIMEOUT_US) {
        for (; next < pairs && s->under_way < UNDER_WAY_MAX; next++) {
            const uint32_t client = (uint32_t)(next / s->group);
            const uint32_t mate = befriend_mate(s, client, (uint32_t)(next % s->group));
            if (mate <= client ||
                (s->has[next] && s->has[(size_t)mate * s->group + client % s->group]))
                continue;
            befriend_ask(w, client, mate);
            befriend_ask(w, mate, client);
            s->under_way += 2;
        }
        const int rc = load_world_turn(w, s->progress_us + TIMEOUT_US);
        if (rc < 0)
            return rc;
    }
    return 0;
}

int load_befriend_run(struct load_world *w, const struct load_options *o)
{
    struct befriend *s = mem_zeroed(1, sizeof(*s));
    const uint32_t count = o->users / o->group * o->group; /* whole groups */
    int rc = load_world_init(w, o, count, 1, &befriend_events);
    w->scenario = s;
    if (rc < 0 || count == 0)
        return rc < 0 ? rc : ERR_INVALID;
    s->group = o->group;
    s->missing = count * (o->group - 1);
    s->has = mem_zeroed((size_t)count * o->group + 1, 1);
    rc = load_world_sign_in(w, 0, count);
    load_world_begin(w);
    if (rc == 0)
        rc = befriend_rosters(w, s);
    for (uint32_t i = 0; i < count && rc == 0; i++)
        load_client_send(&w->clients[i], "<presence/>");
    for (int i = 0; i < TRIES_MAX && rc == 0 && s->missing > 0; i++)
        rc = befriend_round(w, s);
    load_world_end(w);
    free(s->has);
    s->has = NULL;
    if (rc < 0)
        return rc;
    w->failed += s->missing;
    load_report_number(w, "sessions", w->online);
    return load_world_leave(w);
}
