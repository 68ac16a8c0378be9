/* SPDX-License-Identifier: Apache-2.0 */
/* workday: every client has the others of its --group as contacts, three PEP items that they
 * follow, and 8 rooms of 30. Five kinds of operation are measured, --count of each and one at a
 * time; the two kinds of message are measured five times as often. With --count 0 the window
 * spans the preparation, which gives the clients' memory. */
#include "base/util/err.h"
#include "tests/bench/load/load_day.h"
#include "tests/bench/load/load_scenarios.h"

enum {
    WORKDAY_AWAY = 10, /* one in so many clients logs out and in again at a time */
    WORKDAY_MESSAGES = 5,
    WORKDAY_NAME_SIZE = 40,
    WORKDAY_ROOMS_SPREAD_US = 1000000,
    WORKDAY_QUIET_MAX_US = 60000000,
};

#define WORKDAY_TEXT "Could you look at the figures of the third quarter before we meet?"

static const char *workday_name(const struct load_world *w, uint32_t client, uint32_t layer,
                                char name[WORKDAY_NAME_SIZE])
{
    (void)snprintf(name, WORKDAY_NAME_SIZE, "r%08x-%u-%u", w->crowd.run, layer,
                   load_day_room(w, client, layer));
    return name;
}

/* The number of occupants of that room, kept behind the load_day. */
static uint32_t *workday_occupants(const struct load_world *w, uint32_t client, uint32_t layer)
{
    uint32_t *all = (uint32_t *)((struct load_day *)w->scenario + 1);
    return &all[load_day_room(w, client, layer) * LOAD_DAY_ROOMS + layer];
}

static uint32_t workday_contacts_online(const struct load_world *w, uint32_t client)
{
    const uint32_t group = w->options->group, first = client / group * group;
    uint32_t count = 0;
    for (uint32_t i = first; i < first + group; i++)
        count += i != client && load_client_is_online(&w->clients[i]);
    return count;
}

/* A room's first client creates it, and the others enter in a second pass. */
static int workday_fill(struct load_world *w, uint32_t layer, bool is_creating)
{
    char name[WORKDAY_NAME_SIZE];
    int rc = 0;
    for (uint32_t i = 0; i < w->client_count; i++)
        *workday_occupants(w, i, layer) = 0;
    for (uint32_t i = 0; i < w->client_count && rc == 0; i++) {
        const bool is_first = (*workday_occupants(w, i, layer))++ == 0;
        (void)workday_name(w, i, layer, name);
        if (is_first == is_creating)
            rc = is_first ? load_day_create(w, &w->clients[i], name, true)
                          : load_day_enter(w, &w->clients[i], name);
    }
    return rc;
}

static int workday_prepare(struct load_world *w)
{
    int rc = load_day_appear(w, true);
    for (uint32_t layer = 0; layer < LOAD_DAY_ROOMS && rc == 0; layer++)
        rc = workday_fill(w, layer, true);
    /* An ejabberd node that has not yet heard of a room would create it again. */
    if (rc == 0)
        rc = load_world_quiet(w, WORKDAY_ROOMS_SPREAD_US, WORKDAY_QUIET_MAX_US);
    for (uint32_t layer = 0; layer < LOAD_DAY_ROOMS && rc == 0; layer++)
        rc = workday_fill(w, layer, false);
    return rc < 0 ? rc : load_day_await_entering(w, 0);
}

/* ---- The operations ---- */

static int workday_log_in(struct load_world *w, struct load_client *c)
{
    struct load_day *d = w->scenario;
    c->resource++; /* a server may still be ending the previous session */
    const int rc = load_world_sign_in(w, c->index, 1);
    if (rc < 0)
        return rc;
    load_client_send(c, "<iq type='get' id='%s'><query xmlns='jabber:iq:roster'/></iq>",
                     d->marker);
    load_day_presence(c, NULL, false);
    load_client_send(
        c,
        "<iq type='set' id='%s'><query xmlns='urn:xmpp:mam:2'><set "
        "xmlns='http://jabber.org/protocol/rsm'><max>20</max><before/></set></query></iq>",
        d->marker);
    d->presences = workday_contacts_online(w, c->index);
    d->marked = d->presences + 3;
    d->events = LOAD_DAY_PEP_NODES * w->options->group;
    return 0;
}

static int workday_join(struct load_world *w, struct load_client *c)
{
    struct load_day *d = w->scenario;
    char name[WORKDAY_NAME_SIZE];
    for (uint32_t layer = 0; layer < LOAD_DAY_ROOMS; layer++) {
        load_day_presence(c, workday_name(w, c->index, layer, name), true);
        d->presences += (*workday_occupants(w, c->index, layer))++;
    }
    d->marked = d->presences + LOAD_DAY_ROOMS;
    return 0;
}

static int workday_change_status(struct load_world *w, struct load_client *c)
{
    struct load_day *d = w->scenario;
    char name[WORKDAY_NAME_SIZE];
    load_day_presence(c, NULL, false);
    d->marked = workday_contacts_online(w, c->index) + 1;
    for (uint32_t layer = 0; layer < LOAD_DAY_ROOMS; layer++) {
        load_day_presence(c, workday_name(w, c->index, layer, name), false);
        d->marked += *workday_occupants(w, c->index, layer);
    }
    return 0;
}

/* The message follows when the typing notice has arrived, and its recipient confirms it. */
static int workday_chat(struct load_world *w, struct load_client *c)
{
    struct load_day *d = w->scenario;
    const uint32_t group = w->options->group;
    const uint32_t step = 1 + d->operation_count % (group - 1);
    char to[LOAD_WORLD_JID_MAX];
    (void)load_world_jid(
        w, w->clients[c->index / group * group + (c->index + step) % group].account, to);
    load_client_send(c,
                     "<message type='chat' to='%s' id='t%s'><composing "
                     "xmlns='http://jabber.org/protocol/chatstates'/></message>",
                     to, d->marker);
    int rc = 0;
    for (d->marked = 4; rc == 0 && d->marked == 4;)
        rc = w->failed ? ERR_DENIED : load_world_turn(w, UINT64_MAX);
    load_client_send(c,
                     "<message type='chat' to='%s' id='%s'><body>" WORKDAY_TEXT "</body>"
                     "<active xmlns='http://jabber.org/protocol/chatstates'/>"
                     "<request xmlns='urn:xmpp:receipts'/>"
                     "<markable xmlns='urn:xmpp:chat-markers:0'/></message>",
                     to, d->marker);
    return rc;
}

static int workday_write_to_room(struct load_world *w, struct load_client *c)
{
    struct load_day *d = w->scenario;
    const uint32_t layer = d->operation_count % LOAD_DAY_ROOMS;
    char name[WORKDAY_NAME_SIZE];
    load_client_send(
        c,
        "<message type='groupchat' to='%s@conference.%s' id='%s'><body>" WORKDAY_TEXT
        "</body></message>",
        workday_name(w, c->index, layer, name), w->options->domain, d->marker);
    d->marked = *workday_occupants(w, c->index, layer);
    return 0;
}

/* ---- The phases ---- */

typedef int (*workday_fn)(struct load_world *w, struct load_client *c);

/* One window, with the clients first, first + step and so on. */
static int workday_window(struct load_world *w, workday_fn begin, uint32_t first,
                          uint32_t count, uint32_t step)
{
    int rc = 0;
    load_day_open_window(w);
    for (uint32_t n = 0; n < count && rc == 0; n++) {
        struct load_client *c = &w->clients[(first + n * step) % w->client_count];
        const uint64_t begun_us = load_hub_clock_us();
        load_day_next(w, c);
        rc = begin(w, c);
        if (rc == 0)
            rc = load_day_finish(w, begun_us);
    }
    return rc < 0 ? rc : load_day_close_window(w);
}

static int workday_log_out(struct load_world *w, uint32_t first, uint32_t count)
{
    int rc = 0;
    for (uint32_t i = first; i < first + count * WORKDAY_AWAY; i += WORKDAY_AWAY) {
        load_client_leave(&w->clients[i]);
        for (uint32_t layer = 0; layer < LOAD_DAY_ROOMS; layer++)
            --*workday_occupants(w, i, layer);
    }
    while (rc == 0 && w->online > w->client_count - count)
        rc = load_world_turn(w, UINT64_MAX);
    return rc;
}

static int workday_mornings(struct load_world *w, uint32_t count)
{
    struct load_day *d = w->scenario;
    struct load_day_phase logins = {0}, joins = {0};
    int rc = 0;
    for (uint32_t done = 0, round = 0; done < count && rc == 0; round++) {
        const uint32_t first = round % WORKDAY_AWAY;
        const uint32_t size = MIN(w->client_count / WORKDAY_AWAY, count - done);
        rc = workday_log_out(w, first, size);
        d->phase = logins;
        if (rc == 0)
            rc = workday_window(w, workday_log_in, first, size, WORKDAY_AWAY);
        logins = d->phase;
        d->phase = joins;
        if (rc == 0)
            rc = workday_window(w, workday_join, first, size, WORKDAY_AWAY);
        joins = d->phase;
        done += size;
    }
    load_day_report(w, "joins", count);
    d->phase = logins;
    load_day_report(w, "login", count);
    return rc;
}

int load_workday_run(struct load_world *w, const struct load_options *o)
{
    static const struct {
        const char *name;
        workday_fn begin;
        uint32_t factor;
    } phases[] = {{"status", workday_change_status, 1},
                  {"chat", workday_chat, WORKDAY_MESSAGES},
                  {"room", workday_write_to_room, WORKDAY_MESSAGES}};
    int rc = load_day_init(
        w, o, sizeof(uint32_t) * LOAD_DAY_ROOMS * (o->users / LOAD_DAY_ROOM_SIZE + 1));
    if (rc < 0 || o->users % o->group != 0 || o->users < WORKDAY_AWAY)
        return rc < 0 ? rc : ERR_INVALID;
    for (uint32_t i = 0; i < w->client_count; i++)
        w->clients[i].resource = w->crowd.run;
    load_day_open_window(w);
    rc = workday_prepare(w);
    if (rc == 0)
        rc = load_day_close_window(w);
    load_day_report(w, "preparation", o->users);
    if (rc == 0 && o->count > 0)
        rc = workday_mornings(w, o->count);
    for (size_t i = 0; i < COUNT_OF(phases) && rc == 0 && o->count > 0; i++) {
        rc = workday_window(w, phases[i].begin, 0, o->count * phases[i].factor, 7);
        load_day_report(w, phases[i].name, (uint64_t)o->count * phases[i].factor);
    }
    return rc < 0 || o->is_dropping ? rc : load_world_leave(w);
}
