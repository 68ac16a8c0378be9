/* SPDX-License-Identifier: Apache-2.0 */
/* bursts: the clients of `workday` act all at once. Each line of stdin names a burst of the
 * table below, and is answered by a line of JSON. A burst has ended when every client has all
 * its answers and messages, and knows the true status of its contacts and its rooms' occupants.
 */
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#include "base/sys/prng.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/macros.h"
#include "tests/bench/load/load_scenarios.h"
#include "tests/bench/load/load_views.h"

enum {
    BURSTS_TURN_US = 5000,
    BURSTS_QUIET_US = 300000,
    BURSTS_STALL_US = 60000000, /* without a stanza; then a burst fails */
    BURSTS_SLOW_US = 2000000,   /* a slow reader reads nothing for so long after its login */
};

struct bursts_client {
    uint16_t last_status;
    int32_t owed;         /* answers and room messages that it still waits for */
    uint32_t event_count; /* PEP events of this session */
    uint64_t paused_us;
    uint32_t arrival; /* the client that logs in at this position */
};

struct bursts {
    struct load_views views;
    uint32_t operation_count, resumed_count, viewer_count;
    uint32_t next_paused; /* the slow readers before this position read again */
    bool is_slow, counts_messages;
    struct prng prng;
    struct bursts_client clients[];
};

static struct bursts *bursts_of(const struct load_world *w)
{
    return (struct bursts *)((struct load_day *)w->scenario + 1);
}

static const struct load_views_room *bursts_room(const struct bursts *b,
                                                 const struct load_client *c, uint32_t layer)
{
    return &b->views.rooms[b->views.clients[c->index].rooms[layer]];
}

/* ---- What one client does ---- */

static void bursts_show_status(struct load_world *w, struct load_client *c, bool is_login)
{
    struct bursts *b = bursts_of(w);
    struct load_day *d = w->scenario;
    const uint16_t status = b->views.clients[c->index].status =
        ++b->clients[c->index].last_status;
    (void)snprintf(d->marker, sizeof(d->marker), "s%u, at my desk", status);
    load_day_presence(c, NULL, false);
    if (is_login)
        load_client_send(
            c,
            "<iq type='set' id='owed'><query xmlns='urn:xmpp:mam:2'><set "
            "xmlns='http://jabber.org/protocol/rsm'><max>20</max><before/></set></query></iq>");
    for (uint32_t layer = 0; layer < w->options->rooms; layer++)
        load_day_presence(c, bursts_room(b, c, layer)->name, is_login);
}

static void bursts_write_to_room(struct load_world *w, struct load_client *c)
{
    struct bursts *b = bursts_of(w);
    const struct load_views_room *room = bursts_room(b, c, c->index % LOAD_DAY_ROOMS);
    load_client_send(c,
                     "<message type='groupchat' to='%s@conference.%s' id='g%u.%u'><body>The "
                     "meeting begins in five minutes.</body></message>",
                     room->name, w->options->domain, b->clients[c->index].last_status, c->sent);
    for (uint32_t i = 0; i < room->count && b->counts_messages; i++)
        b->clients[room->members[i]].owed +=
            load_client_is_online(&w->clients[room->members[i]]);
}

static void bursts_leave(struct load_world *w, struct load_client *c)
{
    bursts_of(w)->views.clients[c->index].status = 0;
    load_client_leave(c);
}

static void bursts_pause(struct load_client *c, bool is_paused)
{
    c->line.is_paused = is_paused;
    load_hub_watch(&c->crowd->hub, &c->line, false, c->line.wants_out);
}

static void bursts_online(struct load_world *w, struct load_client *c)
{
    struct bursts *b = bursts_of(w);
    struct bursts_client *own = &b->clients[c->index];
    b->resumed_count += c->is_resumed;
    if (c->is_resumed)
        return;
    load_views_forget(&b->views, c->index);
    own->owed = 2;
    own->event_count = 0;
    own->paused_us = w->crowd.hub.now_us;
    load_client_send(c, "<iq type='get' id='owed'><query xmlns='jabber:iq:roster'/></iq>");
    bursts_show_status(w, c, true);
    if (b->is_slow)
        bursts_pause(c, true);
}

static void bursts_stanza(struct load_world *w, struct load_client *c, struct span name,
                          struct span stanza)
{
    struct bursts *b = bursts_of(w);
    struct bursts_client *own = &b->clients[c->index];
    const struct span type = load_scan_attribute(stanza, "type");
    if (span_is(name, "presence") && !span_is(type, "error"))
        w->failed += !load_views_note(&b->views, c->index, stanza);
    else if (span_is(type, "headline"))
        own->event_count++;
    else if (span_is(type, "groupchat"))
        own->owed -= b->counts_messages;
    else if (span_is(type, "result"))
        own->owed -= span_is(load_scan_attribute(stanza, "id"), "owed");
    else
        load_day_stanza(w, c, name, stanza);
}

static const struct load_world_events bursts_events = {bursts_online, NULL, bursts_stanza};

/* ---- Waiting ---- */

static int bursts_turn(struct load_world *w)
{
    struct bursts *b = bursts_of(w);
    for (; b->is_slow && b->next_paused < w->client_count; b->next_paused++) {
        const uint32_t i = b->clients[b->next_paused].arrival;
        if (!w->clients[i].line.is_paused ||
            w->crowd.hub.now_us < b->clients[i].paused_us + BURSTS_SLOW_US)
            break;
        bursts_pause(&w->clients[i], false);
    }
    return load_world_turn(w, w->crowd.hub.now_us + BURSTS_TURN_US);
}

static bool bursts_is_settled(const struct load_world *w, uint32_t client)
{
    const struct bursts *b = bursts_of(w);
    const struct load_client *c = &w->clients[client];
    if (!load_client_is_online(c))
        return c->stage == LOAD_CLIENT_GONE;
    return b->clients[client].owed == 0 && load_views_wrong(&b->views, client) == 0;
}

static bool bursts_has_items(const struct load_world *w, uint32_t client)
{
    return !load_client_is_online(&w->clients[client]) ||
           bursts_of(w)->clients[client].event_count >= LOAD_DAY_PEP_NODES * w->options->group;
}

/* Returns when each client has met the condition once, or nothing arrives any more. */
static int bursts_await(struct load_world *w,
                        bool (*is_met)(const struct load_world *w, uint32_t client))
{
    uint64_t heard_us = w->crowd.hub.now_us;
    int rc = 0;
    for (uint32_t i = 0; i < w->client_count; i++)
        while (rc == 0 && (w->signing || !is_met(w, i)) &&
               w->crowd.hub.now_us < heard_us + BURSTS_STALL_US) {
            const uint64_t before = w->stanzas;
            rc = bursts_turn(w);
            heard_us = w->stanzas == before ? heard_us : w->crowd.hub.now_us;
        }
    return rc;
}

/* ---- The bursts ---- */

/* Publishes the PEP items and creates the rooms, once for a cluster. */
static int bursts_prepare(struct load_world *w, uint32_t unused)
{
    static const struct load_world_events events = {NULL, NULL, load_day_stanza};
    const struct bursts *b = bursts_of(w);
    (void)unused;
    w->events = &events;
    ((struct load_day *)w->scenario)->keeps_rooms = true;
    int rc = load_world_sign_in(w, 0, w->client_count);
    if (rc == 0)
        rc = load_day_publish(w);
    for (uint32_t i = 0; i < w->client_count; i++)
        for (uint32_t layer = 0; layer < w->options->rooms && rc == 0; layer++)
            if (b->views.clients[i].seats[layer] == 0)
                rc = load_day_create(w, &w->clients[i],
                                     bursts_room(b, &w->clients[i], layer)->name, true);
    if (rc == 0)
        rc = load_day_await_entering(w, 0);
    if (rc == 0)
        rc = load_world_leave(w);
    w->events = &bursts_events;
    return rc;
}

/* All who are offline log in or resume, in random order and --inflight at a time. With is_slow,
 * nobody may be online. */
static int bursts_log_in(struct load_world *w, uint32_t is_slow)
{
    struct bursts *b = bursts_of(w);
    int rc = 0;
    b->is_slow = is_slow;
    for (uint32_t i = 0; i < w->client_count && rc == 0; i++) {
        struct load_client *c = &w->clients[b->clients[i].arrival];
        if (c->stage != LOAD_CLIENT_GONE)
            continue;
        load_world_start(w, c);
        b->operation_count++;
        while (rc == 0 && w->signing >= w->options->inflight)
            rc = bursts_turn(w);
    }
    return rc;
}

/* The other node with the fewest clients. A node may lack the open files for more than half. */
static uint32_t bursts_emptiest(const uint32_t *clients, uint32_t count, uint32_t failed)
{
    uint32_t best = (failed + 1) % count;
    for (uint32_t place = 0; place < count; place++)
        if (place != failed && clients[place] < clients[best])
            best = place;
    return best;
}

/* The clients of a node, which the caller has frozen, move to the other nodes. */
static int bursts_resume(struct load_world *w, uint32_t place)
{
    const uint32_t count = w->options->place_count;
    uint32_t clients[LOAD_OPTIONS_PLACES_MAX] = {0};
    if (count < 2)
        return ERR_INVALID;
    for (uint32_t i = 0; i < w->client_count; i++)
        clients[w->clients[i].place]++;
    for (uint32_t i = 0; i < w->client_count; i++)
        if (w->clients[i].place == place) {
            if (load_client_is_online(&w->clients[i]))
                load_world_drop(w, &w->clients[i]);
            w->clients[i].place = bursts_emptiest(clients, count, place);
            clients[w->clients[i].place]++;
        }
    (void)puts("{}"); /* the caller now kills the node */
    (void)fflush(stdout);
    return getchar() == '\n' ? bursts_log_in(w, false) : ERR_CLOSED;
}

static int bursts_log_in_anew(struct load_world *w, uint32_t place)
{
    for (uint32_t i = 0; i < w->client_count; i++)
        if (w->clients[i].place == place)
            free(STEAL(w->clients[i].resume_id));
    return bursts_resume(w, place);
}

static void bursts_change_status(struct load_world *w, struct load_client *c)
{
    bursts_show_status(w, c, false);
}

/* For --seconds, --rate clients a second log in or out, change their status, or write. */
static int bursts_mix(struct load_world *w, uint32_t unused)
{
    static void (*const actions[])(struct load_world *w, struct load_client *c) = {
        bursts_leave, bursts_change_status, bursts_change_status, bursts_write_to_room,
        bursts_write_to_room};
    struct bursts *b = bursts_of(w);
    const struct load_options *o = w->options;
    const uint64_t begun_us = w->crowd.hub.now_us;
    int rc = 0;
    (void)unused;
    for (; rc == 0 && b->operation_count < o->seconds_ms / 1000 * o->rate;
         b->operation_count++) {
        struct load_client *c = &w->clients[prng_next(&b->prng) % w->client_count];
        if (c->stage == LOAD_CLIENT_GONE)
            load_world_start(w, c);
        else if (load_client_is_online(c))
            actions[b->operation_count % COUNT_OF(actions)](w, c);
        rc = load_world_run(w, begun_us + b->operation_count * 1000000ULL / o->rate);
    }
    return rc;
}

/* For --seconds, a random client changes its status at this interval. All are online. */
static int bursts_pace(struct load_world *w, uint32_t interval_ms)
{
    struct bursts *b = bursts_of(w);
    const uint64_t begun_us = w->crowd.hub.now_us;
    int rc = interval_ms ? 0 : ERR_INVALID;
    while (rc == 0 && b->operation_count < w->options->seconds_ms / interval_ms) {
        const uint32_t i = (uint32_t)(prng_next(&b->prng) % w->client_count);
        b->views.clients[i].changed_us = load_hub_clock_us();
        b->viewer_count += load_views_count_viewers(&b->views, i);
        bursts_change_status(w, &w->clients[i]);
        rc = load_world_run(w, begun_us + ++b->operation_count * 1000ULL * interval_ms);
    }
    return rc;
}

/* So that the server's late requests do not fall into the next burst. */
static void bursts_acknowledge(struct load_world *w, struct load_client *c)
{
    (void)w;
    load_client_acknowledge(c);
}

/* A line is the name and a number. With `each`, one in so many clients acts. */
static const struct bursts_kind {
    const char *name;
    int (*all)(struct load_world *w, uint32_t number);
    void (*each)(struct load_world *w, struct load_client *c);
} bursts_kinds[] = {
    {"prepare", bursts_prepare, NULL},    {"login", bursts_log_in, NULL},
    {"resume", bursts_resume, NULL},      {"relogin", bursts_log_in_anew, NULL},
    {"mixed", bursts_mix, NULL},          {"status", NULL, bursts_change_status},
    {"room", NULL, bursts_write_to_room}, {"logout", NULL, bursts_leave},
    {"paced", bursts_pace, NULL},         {"settle", NULL, bursts_acknowledge},
};

static int bursts_measure(struct load_world *w, const struct bursts_kind *kind, uint32_t number)
{
    struct bursts *b = bursts_of(w);
    const uint64_t begun_us = load_hub_clock_us(), stanzas = w->stanzas, failed = w->failed;
    const uint64_t writes = w->crowd.hub.record_count;
    uint32_t wrong = 0, without_items = 0;

    b->operation_count = b->resumed_count = b->viewer_count = b->next_paused = 0;
    b->views.latency = (struct load_histogram){0};
    b->is_slow = false;
    b->counts_messages = kind->each == bursts_write_to_room;
    int rc = kind->all ? kind->all(w, number) : 0;
    for (uint32_t i = 0; kind->each && i < w->client_count; i += MAX(number, 1))
        if (load_client_is_online(&w->clients[i])) {
            kind->each(w, &w->clients[i]);
            b->operation_count++;
        }
    if (rc == 0)
        rc = bursts_await(w, bursts_is_settled);
    const uint64_t took_us = load_hub_clock_us() - begun_us;
    if (rc == 0) /* a busy node batches PEP events for longer than BURSTS_QUIET_US */
        rc = bursts_await(w, bursts_has_items);
    if (rc == 0)
        rc = load_world_quiet(w, BURSTS_QUIET_US, BURSTS_STALL_US);
    for (uint32_t i = 0; i < w->client_count; i++) {
        b->views.clients[i].changed_us = 0;
        wrong += !bursts_is_settled(w, i);
        without_items += !bursts_has_items(w, i);
        /* The next burst neither awaits nor counts the missing items again. */
        b->clients[i].event_count = LOAD_DAY_PEP_NODES * w->options->group;
    }
    (void)printf("{\"operations\": %u, \"resumed\": %u, \"seconds\": %.3f, \"stanzas\": %llu, "
                 "\"wrong\": %u, \"without_items\": %u, \"failed\": %llu, \"writes\": %llu, "
                 "\"viewers\": %u, \"status_p50_ms\": %.3f, \"status_p99_ms\": %.3f}\n",
                 b->operation_count, b->resumed_count, (double)took_us / 1e6,
                 (unsigned long long)(w->stanzas - stanzas), wrong, without_items,
                 (unsigned long long)(w->failed - failed) + (rc < 0),
                 (unsigned long long)(w->crowd.hub.record_count - writes), b->viewer_count,
                 (double)load_histogram_at(&b->views.latency, 0.5) / 1e3,
                 (double)load_histogram_at(&b->views.latency, 0.99) / 1e3);
    (void)fflush(stdout);
    return rc;
}

static int bursts_obey(struct load_world *w, const char *line)
{
    const struct span name = span_of(line, strcspn(line, " \n"));
    for (size_t i = 0; i < COUNT_OF(bursts_kinds); i++)
        if (span_is(name, bursts_kinds[i].name))
            return bursts_measure(w, &bursts_kinds[i],
                                  (uint32_t)strtoul(line + name.size, NULL, 10));
    return ERR_INVALID;
}

/* The order is the same in each run. */
static void bursts_shuffle(struct bursts *b, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        const uint32_t k = (uint32_t)(prng_next(&b->prng) % (i + 1));
        b->clients[i].arrival = b->clients[k].arrival;
        b->clients[k].arrival = i;
    }
}

int load_bursts_run(struct load_world *w, const struct load_options *o)
{
    char line[64];
    int rc =
        load_day_init(w, o, sizeof(struct bursts) + o->users * sizeof(struct bursts_client));
    if (rc < 0 || o->users % o->group != 0)
        return rc < 0 ? rc : ERR_INVALID;
    w->events = &bursts_events;
    load_views_init(&bursts_of(w)->views, w);
    prng_seed(&bursts_of(w)->prng, o->first);
    bursts_shuffle(bursts_of(w), o->users);
    (void)setvbuf(stdin, NULL, _IONBF, 0);
    while (rc == 0) {
        if (poll(&(struct pollfd){.fd = STDIN_FILENO, .events = POLLIN}, 1, 0) < 1)
            rc = bursts_turn(w);
        else if (fgets(line, sizeof(line), stdin))
            rc = bursts_obey(w, line);
        else
            break;
    }
    load_views_done(&bursts_of(w)->views);
    return rc;
}
