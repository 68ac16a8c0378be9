/* SPDX-License-Identifier: Apache-2.0 */
/* signin: --users sign in, --inflight at once; an operation is a sign-in, from connect() to
 * the answer to bind (and <enabled/>). With --count beyond --users each leaves at once and
 * comes again, until there were so many sign-ins; else all stay until the last is in. With
 * --roster each also gets its roster and sends presence, and the measured window lasts until
 * the presence of contacts has stopped arriving. */
#include "base/util/mem.h"
#include "tests/bench/load/load_scenarios.h"

enum { SIGNIN_QUIET_US = 100000, SIGNIN_QUIET_MAX_US = 60000000 };

struct signin {
    uint32_t started, finished, wanted;
    bool is_round; /* leaves at once */
};

static void signin_depart(struct load_world *w, struct load_client *c)
{
    if (w->options->is_dropping) {
        load_world_drop(w, c);
        return;
    }
    load_client_leave(c);
}

static void signin_online(struct load_world *w, struct load_client *c)
{
    struct signin *s = w->scenario;
    s->finished++;
    load_world_operation(w, c->begun_us);
    if (w->options->has_roster)
        load_client_open_stream(c);
    if (s->is_round)
        signin_depart(w, c);
}

static void signin_gone(struct load_world *w, struct load_client *c, int rc)
{
    struct signin *s = w->scenario;
    (void)c;
    if (rc != 0 && c->stage == LOAD_CLIENT_GONE && s->finished < s->started)
        s->finished++;
}

static const struct load_world_events signin_events = {signin_online, signin_gone, NULL};

static void signin_fill(struct load_world *w, struct signin *s)
{
    while (s->started < s->wanted && w->signing < w->options->inflight) {
        struct load_client *c = &w->clients[s->started % w->options->users];
        if (c->stage != LOAD_CLIENT_GONE)
            return; /* its goodbye is under way */
        s->started++;
        load_world_start(w, c);
    }
}

int load_signin_run(struct load_world *w, const struct load_options *o)
{
    struct signin *s = mem_zeroed(1, sizeof(*s));
    s->is_round = o->count > o->users;
    s->wanted = s->is_round ? o->count : o->users;
    int rc = load_world_init(w, o, o->users, 1, &signin_events);
    w->scenario = s;
    if (rc < 0)
        return rc;
    load_world_begin(w);
    while (s->finished < s->wanted) {
        signin_fill(w, s);
        rc = load_world_turn(w, UINT64_MAX);
        if (rc < 0)
            return rc;
    }
    if (o->has_roster && !s->is_round) {
        rc = load_world_settle(w, 0, o->users);
        if (rc == 0)
            rc = load_world_quiet(w, SIGNIN_QUIET_US, SIGNIN_QUIET_MAX_US);
        if (rc < 0)
            return rc;
    }
    load_world_end(w);
    load_report_number(w, "stanzas", (double)w->stanzas);
    load_report_number(w, "sessions", w->online);
    for (uint32_t i = 0; i < o->users && o->is_dropping; i++)
        if (load_client_is_online(&w->clients[i]))
            signin_depart(w, &w->clients[i]);
    return load_world_leave(w);
}
