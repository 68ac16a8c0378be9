/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/bench/load/load_world.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include "base/util/err.h"
#include "base/util/mem.h"

enum { SWEEP_US = 250000, TURN_MAX_US = 100000, PRINTED_MAX = 10 };

static void world_online(struct load_client *c)
{
    struct load_world *w = load_world_of(c);
    c->is_signing = false;
    w->signing--;
    w->online++;
    if (w->events->online)
        w->events->online(w, c);
}

static void world_gone(struct load_client *c, int rc)
{
    struct load_world *w = load_world_of(c);
    if (c->is_signing)
        w->signing--;
    else
        w->online--;
    c->is_signing = false;
    if (rc != 0 && w->failed++ < PRINTED_MAX)
        (void)fprintf(stderr, "xmpp_load: u%" PRIu32 " is gone: %s\n", c->account,
                      err_name(rc));
    if (w->events->gone)
        w->events->gone(w, c, rc);
}

static void world_stanza(struct load_client *c, struct span name, struct span stanza)
{
    struct load_world *w = load_world_of(c);
    w->stanzas++;
    if (span_is(name, "iq")) {
        const struct span id = load_scan_attribute(stanza, "id");
        if (span_is(id, "settle")) {
            w->settling--;
            return;
        }
        if (span_is(id, "carbons"))
            return;
    }
    if (w->events->stanza)
        w->events->stanza(w, c, name, stanza);
}

static void world_acked(struct load_client *c, uint64_t asked_us)
{
    struct load_world *w = load_world_of(c);
    if (w->begin_us > 0 && w->end_us == 0 && asked_us >= w->begin_us)
        load_histogram_add(&w->acks, load_hub_clock_us() - asked_us);
}

/* Line N of the file, counted from 0, is the access token of account uN. */
static int world_read_tokens(struct load_world *w, const char *path)
{
    FILE *file = fopen(path, "re");
    if (!file)
        return -errno;
    char *line = NULL;
    size_t capacity = 0;
    uint32_t next = 0;
    for (uint32_t account = 0; next < w->client_count && getline(&line, &capacity, file) > 0;
         account++)
        for (; next < w->client_count && w->clients[next].account == account; next++)
            w->clients[next].token = mem_text(line, strcspn(line, "\n"));
    free(line);
    (void)fclose(file);
    if (next == w->client_count)
        return 0;
    (void)fprintf(stderr, "xmpp_load: %s has no token for u%" PRIu32 "\n", path,
                  w->clients[next].account);
    return ERR_INVALID;
}

int load_world_init(struct load_world *w, const struct load_options *options,
                    uint32_t client_count, uint32_t resources,
                    const struct load_world_events *events)
{
    *w = (struct load_world){.options = options, .events = events, .fan = 1};
    w->crowd.online = world_online;
    w->crowd.gone = world_gone;
    w->crowd.stanza = world_stanza;
    w->crowd.acked = world_acked;
    w->extra = json_object();
    w->begun_us = load_hub_clock_us();
    w->limit_us = w->begun_us + options->limit_ms * 1000ULL;
    const int rc = load_client_crowd_init(&w->crowd, options);
    if (rc < 0)
        return rc;
    load_message_form_init(&w->form, w->crowd.run, options->bytes, options->hint);
    w->clients = mem_zeroed(client_count, sizeof(w->clients[0]));
    w->client_count = client_count;
    for (uint32_t i = 0; i < client_count; i++) {
        load_client_init(&w->clients[i], &w->crowd, options->first + i / resources,
                         i % resources);
        w->clients[i].index = i;
    }
    return options->tokens_file ? world_read_tokens(w, options->tokens_file) : 0;
}

void load_world_done(struct load_world *w)
{
    for (uint32_t i = 0; i < w->client_count; i++)
        load_client_done(&w->clients[i]);
    free(w->clients);
    free(w->scenario);
    load_tally_done(&w->tally);
    load_message_form_done(&w->form);
    load_client_crowd_done(&w->crowd);
    json_decref(w->extra);
}

/* ---- turning ---- */

int load_world_turn(struct load_world *w, uint64_t until_us)
{
    const uint64_t now_us = w->crowd.hub.now_us;
    const uint64_t latest_us = now_us + TURN_MAX_US;
    load_hub_turn(&w->crowd.hub, MIN(until_us, latest_us));
    if (w->options->has_sm && w->crowd.hub.now_us > w->sweep_us) {
        w->sweep_us = w->crowd.hub.now_us + SWEEP_US;
        for (uint32_t i = 0; i < w->client_count; i++)
            load_client_ask(&w->clients[i]);
    }
    return w->crowd.hub.now_us > w->limit_us ? ERR_TIMEOUT : 0;
}

int load_world_run(struct load_world *w, uint64_t until_us)
{
    while (w->crowd.hub.now_us < until_us) {
        const int rc = load_world_turn(w, until_us);
        if (rc < 0)
            return rc;
    }
    return 0;
}

void load_world_start(struct load_world *w, struct load_client *c)
{
    w->signing++;
    load_client_start(c);
}

void load_world_drop(struct load_world *w, struct load_client *c)
{
    load_client_drop(c);
    w->online--;
}

int load_world_sign_in(struct load_world *w, uint32_t from, uint32_t count)
{
    const uint64_t failed = w->failed;
    uint32_t next = 0;
    while (next < count || w->signing > 0) {
        for (; next < count && w->signing < w->options->inflight; next++)
            load_world_start(w, &w->clients[from + next]);
        const int rc = load_world_turn(w, UINT64_MAX);
        if (rc < 0)
            return rc;
    }
    return w->failed == failed ? 0 : ERR_DENIED;
}

int load_world_settle(struct load_world *w, uint32_t from, uint32_t count)
{
    const uint64_t failed = w->failed;
    for (uint32_t i = 0; i < count; i++)
        if (!load_client_is_online(&w->clients[from + i]))
            return ERR_CLOSED;
    w->settling += count;
    for (uint32_t i = 0; i < count; i++)
        load_client_send(
            &w->clients[from + i],
            "<iq type='get' id='settle' to='%s'><ping xmlns='urn:xmpp:ping'/></iq>",
            load_options_domain(w->options, w->clients[from + i].account));
    while (w->settling > 0) {
        const int rc = load_world_turn(w, UINT64_MAX);
        if (rc < 0)
            return rc;
        if (w->failed != failed)
            return ERR_CLOSED;
    }
    return 0;
}

int load_world_appear(struct load_world *w, uint32_t from, uint32_t count)
{
    const int rc = load_world_sign_in(w, from, count);
    if (rc < 0)
        return rc;
    for (uint32_t i = 0; i < count; i++)
        load_client_send(&w->clients[from + i], "<presence/>");
    return load_world_settle(w, from, count);
}

int load_world_quiet(struct load_world *w, uint64_t quiet_us, uint64_t max_us)
{
    const uint64_t latest_us = w->crowd.hub.now_us + max_us;
    uint64_t stanzas, since_us;
    do {
        stanzas = w->stanzas;
        since_us = w->crowd.hub.now_us;
        const int rc = load_world_run(w, since_us + quiet_us);
        if (rc < 0)
            return rc;
    } while (stanzas != w->stanzas && since_us < latest_us);
    return 0;
}

int load_world_drain(struct load_world *w, uint64_t max_us)
{
    const uint64_t latest_us = w->crowd.hub.now_us + max_us;
    while (load_tally_missing(&w->tally) > 0 && w->crowd.hub.now_us < latest_us &&
           w->online + w->signing > 0) {
        const int rc = load_world_turn(w, latest_us);
        if (rc < 0)
            return rc;
    }
    return 0;
}

int load_world_leave(struct load_world *w)
{
    for (uint32_t i = 0; i < w->client_count; i++)
        if (load_client_is_online(&w->clients[i]))
            load_client_leave(&w->clients[i]);
    while (w->online > 0) {
        const int rc = load_world_turn(w, UINT64_MAX);
        if (rc < 0)
            return rc;
    }
    return 0;
}

/* ---- messages ---- */

const char *load_world_jid(const struct load_world *w, uint32_t account, char *out)
{
    (void)snprintf(out, LOAD_WORLD_JID_MAX, "u%" PRIu32 "@%s", account,
                   load_options_domain(w->options, account));
    return out;
}

struct load_message load_world_next(struct load_world *w, uint32_t group, uint64_t due_us)
{
    uint32_t number = 0;
    for (uint32_t i = 0; i < w->fan; i++) /* the same in each */
        number = load_tally_sent(&w->tally, (size_t)group * w->fan + i);
    return (struct load_message){group, number, due_us};
}

void load_world_message(struct load_world *w, struct load_client *from, const char *to,
                        uint32_t group, uint64_t due_us)
{
    const struct load_message m = load_world_next(w, group, due_us);
    load_message_add(&w->form, load_client_out(from), to, m);
    load_client_sent(from);
}

int load_world_arrived(struct load_world *w, const struct load_message *message,
                       uint32_t receiver)
{
    const size_t flow = (size_t)message->flow * w->fan + receiver;
    const int rc = load_tally_received(&w->tally, flow, message->number);
    if (rc < 0)
        w->failed++; /* somebody made it up */
    return rc == 0 ? 0 : 1;
}

int load_world_received(struct load_world *w, struct span name, struct span stanza,
                        uint32_t receiver, struct load_message *ret_message)
{
    struct load_message m;
    if (!span_is(name, "message"))
        return 1;
    if (span_is(load_scan_attribute(stanza, "type"), "error")) {
        if (w->refused++ < PRINTED_MAX)
            (void)fprintf(stderr, "refused: %.*s\n", SPAN_ARG(span_first(stanza, 500)));
        w->failed++;
        return 1;
    }
    const struct span body = load_scan_inner(stanza, "body");
    if (span_is_none(body))
        return 1; /* a mark or a state; not ours to count */
    if (load_message_parse(&w->form, load_scan_text(body), &m) != 0) {
        w->strange++;
        return 1;
    }
    if (load_world_arrived(w, &m, receiver) != 0)
        return 1;
    *ret_message = m;
    return 0;
}
