/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/blackbox/prober.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/event/loop.h"
#include "base/util/arena.h"
#include "base/util/decimal.h"
#include "base/util/mem.h"
#include "presenced/admin/v1/probe.pb-c.h"
#include "proto/rpc/rpc_message.h"
#include "tests/blackbox/probeline.h"

enum {
    KEYS = 8,         /* in use at a time: so few that clients meet */
    WRITES_MAX = 150, /* of a key, then another takes its place */
    ANSWER_MS = 3000, /* an operation without an answer by then stays open */
    LATE_MS = 500,    /* after which a node that does not even say so is not waited for */
};

enum prober_verb { PROBER_WRITE, PROBER_SWAP, PROBER_READ, PROBER_VERBS };

struct prober_key {
    char kind;       /* r, l or c */
    unsigned number; /* of the key */
    uint64_t writes; /* each writes the next number */
    uint64_t latest; /* what a client of ours has seen last: good to be swapped */
};

struct prober_caller {
    struct prober *prober;
    struct probeline *line;
    struct rpc_client *call;  /* NULL: it rests */
    struct wheel_timer timer; /* the end of the pause, or the timeout */
    struct prober_key *key;
    char kind; /* of the operation, and what follows; its key may be another one by now */
    unsigned number;
    enum prober_verb verb;
    uint64_t began, value, former;
    struct arena arena; /* of the answer */
    const Admin__ProbeState *answer;
};

struct prober {
    struct prober_config config;
    struct prober_key keys[KEYS];
    unsigned key_count; /* ever */
    uint64_t seed, now; /* now: a moment, counted */
    struct probeline *lines;
    struct prober_caller *callers;
    size_t caller_count;
    bool is_stopping;
};

static uint64_t prober_draw(struct prober *p, uint64_t below)
{
    p->seed = p->seed * 6364136223846793005U + 1442695040888963407U;
    return (p->seed >> 33) % below;
}

static void prober_renew(struct prober *p, struct prober_key *key)
{
    *key = (struct prober_key){.kind = "rrlc"[p->key_count % 4], .number = ++p->key_count};
}

/* ---- Writing down ----------------------------------------------------------------------- */

static uint64_t prober_number(ProtobufCBinaryData value)
{
    uint64_t number = 0;
    (void)decimal_u64(span_of(value.data, value.len), &number);
    return number;
}

/* What a client knows of its register now. */
static void prober_learn(const struct prober_caller *c)
{
    const bool has_value = c->verb == PROBER_READ || c->answer->is_refused;
    if (c->kind == 'r' && c->key->number == c->number)
        c->key->latest = has_value ? prober_number(c->answer->value) : c->value;
}

/* What the answer says beyond the operation itself. */
static void prober_write_answer(struct prober_caller *c)
{
    const Admin__ProbeState *answer = c->answer;
    FILE *out = c->prober->config.history;
    if (c->kind == 'l' && c->verb == PROBER_READ)
        for (size_t i = 0; i < answer->n_values; i++)
            (void)fprintf(out, " %" PRIu64, prober_number(answer->values[i]));
    else if (c->kind != 'r')
        (void)fprintf(out, " %" PRIu64, answer->number);
    else if (c->verb == PROBER_READ || answer->is_refused)
        (void)fprintf(out, " %" PRIu64, prober_number(answer->value));
}

/* outcome: as in ledger.h. */
static void prober_write(struct prober_caller *c, const char *outcome, bool is_open)
{
    static const char *const verbs[] = {"write", "swap", "read"};
    FILE *out = c->prober->config.history;
    (void)fprintf(out, "%c%u %s %" PRIu64 " %" PRIu64 " %s", c->kind, c->number, verbs[c->verb],
                  c->began, is_open ? 0 : ++c->prober->now, outcome);
    if (c->verb != PROBER_READ && c->kind != 'c')
        (void)fprintf(out, " %" PRIu64, c->value);
    if (c->verb == PROBER_SWAP)
        (void)fprintf(out, " %" PRIu64, c->former);
    if (c->answer)
        prober_write_answer(c);
    (void)fputc('\n', out);
}

/* ---- Operations ------------------------------------------------------------------------- */

static void prober_rest(struct prober_caller *c)
{
    struct prober *p = c->prober;
    const uint64_t pause_ms = prober_draw(p, 2ULL * p->config.pause_ms + 1);
    c->call = NULL;
    c->answer = NULL;
    arena_reset(&c->arena);
    if (!p->is_stopping)
        loop_timer_after(p->config.loop, &c->timer, pause_ms);
}

static void prober_received(struct span message, void *arg)
{
    struct prober_caller *c = arg;
    ProtobufCMessage *answer = NULL;
    if (rpc_message_unpack(&admin__probe_state__descriptor, message, &c->arena, &answer) == 0)
        c->answer = (const void *)answer;
}

static void prober_ended(const struct rpc_client_outcome *outcome, void *arg)
{
    struct prober_caller *c = arg;
    wheel_cancel(loop_wheel(c->prober->config.loop), &c->timer);
    if (outcome->status == RPC_STATUS_OK && c->answer) {
        prober_learn(c);
        prober_write(c, c->answer->is_refused ? "other" : "done", false);
    } else {
        /* A refusal says what to do next; a connection that ended does not. */
        const bool is_refused = outcome->status != RPC_STATUS_UNKNOWN &&
                                outcome->status != RPC_STATUS_DEADLINE_EXCEEDED &&
                                !span_is_none(outcome->hint);
        c->answer = NULL;
        prober_write(c, is_refused ? "refused" : "open", !is_refused);
    }
    prober_rest(c);
}

static const struct rpc_client_events prober_events = {.received = prober_received,
                                                       .ended = prober_ended};

static void prober_choose(struct prober_caller *c)
{
    struct prober *p = c->prober;
    const uint64_t chance = prober_draw(p, 10);
    c->key = &p->keys[prober_draw(p, KEYS)];
    if (c->key->writes == WRITES_MAX)
        prober_renew(p, c->key);
    c->kind = c->key->kind;
    c->number = c->key->number;
    c->verb = chance < 5                     ? PROBER_READ
              : chance < 8 || c->kind != 'r' ? PROBER_WRITE
                                             : PROBER_SWAP;
    c->former = c->key->latest;
    c->value = c->verb == PROBER_READ ? 0 : c->key->writes + 1;
}

static void prober_begin(struct prober_caller *c)
{
    static const char *const methods[PROBER_VERBS][3] = {
        {"Put", "Append", "Add"}, {"Swap"}, {"Get", "List", "Count"}};
    struct prober *p = c->prober;
    char key[16], value[DECIMAL_SIZE], former[DECIMAL_SIZE];
    Admin__ProbeRequest request = ADMIN__PROBE_REQUEST__INIT;
    prober_choose(c);
    const struct span written = decimal_write(c->value, value);
    const struct span expected = c->former ? decimal_write(c->former, former) : SPAN("");
    (void)snprintf(key, sizeof(key), "%u", c->number);
    request.key = key;
    request.amount = 1;
    request.value = (ProtobufCBinaryData){written.size, UNCONST(written.ptr)};
    request.expected = (ProtobufCBinaryData){expected.size, UNCONST(expected.ptr)};
    const char *method = methods[c->verb][c->kind == 'r' ? 0 : c->kind == 'l' ? 1 : 2];
    c->began = ++p->now;
    c->call = probeline_call(c->line, method, ANSWER_MS, &request.base, &prober_events, c);
    if (!c->call) {
        loop_timer_after(p->config.loop, &c->timer, PROBELINE_AGAIN_MS);
        return;
    }
    c->key->writes += c->verb != PROBER_READ;
    loop_timer_after(p->config.loop, &c->timer, ANSWER_MS + LATE_MS);
}

static void prober_timer_expired(struct wheel_timer *timer, void *arg)
{
    struct prober_caller *c = arg;
    (void)timer;
    if (c->call)
        rpc_client_expire(c->call);
    else
        prober_begin(c);
}

/* ---- Life ------------------------------------------------------------------------------- */

struct prober *prober_start(const struct prober_config *config)
{
    struct prober *p = mem_zeroed(1, sizeof(*p));
    p->config = *config;
    p->seed = config->seed;
    p->caller_count = config->socket_count * config->clients;
    p->lines = mem_zeroed(config->socket_count, sizeof(*p->lines));
    p->callers = mem_zeroed(p->caller_count, sizeof(*p->callers));
    for (size_t i = 0; i < KEYS; i++)
        prober_renew(p, &p->keys[i]);
    for (size_t i = 0; i < config->socket_count; i++)
        probeline_open(&p->lines[i], config->loop, config->sockets[i]);
    for (size_t i = 0; i < p->caller_count; i++) {
        struct prober_caller *c = &p->callers[i];
        c->prober = p;
        c->line = &p->lines[i / config->clients];
        c->timer = (struct wheel_timer){.expired = prober_timer_expired, .arg = c};
        prober_rest(c);
    }
    return p;
}

void prober_stop(struct prober *p)
{
    p->is_stopping = true;
    for (size_t i = 0; i < p->caller_count; i++)
        if (!p->callers[i].call)
            wheel_cancel(loop_wheel(p->config.loop), &p->callers[i].timer);
    for (size_t i = 0; i < p->config.socket_count; i++)
        probeline_close(&p->lines[i]); /* calls end as open ones */
}

void prober_free(struct prober *p)
{
    for (size_t i = 0; i < p->caller_count; i++)
        arena_done(&p->callers[i].arena);
    free(p->callers);
    free(p->lines);
    free(p);
}
