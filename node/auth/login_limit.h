/* SPDX-License-Identifier: Apache-2.0 */
/* Adaptive login rate limit, which keeps a login storm from slowing established sessions. Each
 * expensive step, a TLS handshake or a password check, takes a token from a per-worker bucket.
 * The rate rises while there is demand, and falls when the loop is too busy, its iterations get
 * long or password jobs queue for the pool. It needs no configuration.
 *
 * A busy machine delays each thread on a message's path, although no single one is busy. So a
 * worker also has a budget for the time that it waits for a core. While that is spent, tokens
 * arrive only at a minimal rate. The budget is ignored if the worker has few sessions or none
 * is chatting: hardly anybody would gain, and other programs' load would only slow the logins.
 *
 * Without a token a connection waits. Later steps have priority over earlier ones, and within a
 * step IP addresses are served round-robin. FAST token logins need no password check and never
 * wait for one; nor do resumes, unless they use PLAIN.
 *
 * Pure: plain data, initialized by login_limit_init(). Times are the worker's loop time. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/util/list.h"

enum {
    LOGIN_LIMIT_RATE = 400,       /* initial tokens per second */
    LOGIN_LIMIT_RATE_MIN = 50,    /* minimum, since the load may have other causes */
    LOGIN_LIMIT_RATE_MAX = 50000, /* effectively unlimited */
    LOGIN_LIMIT_BURST_MS = 20,    /* bucket size, as time at the current rate */
    LOGIN_LIMIT_LOOK_MS = 100,    /* interval between rate changes */
    LOGIN_LIMIT_TURN_US = 20000,  /* work per loop iteration that users would notice */
    LOGIN_LIMIT_BUSY = 75,        /* target limit for loop utilization, percent */
    LOGIN_LIMIT_SESSIONS = 500,   /* established ones, from which the delay budget applies */
    LOGIN_LIMIT_DELAY = 50,       /* the budget: run-queue delay, percent of the time */
    LOGIN_LIMIT_DELAY_FREE_US = 4000, /* delay beyond the budget that is tolerated */
    LOGIN_LIMIT_DELAY_MAX_US = 40000, /* limit, so that one stall is soon forgotten */
    LOGIN_LIMIT_RATE_DELAYED = 20,    /* tokens per second while the budget is spent */
    LOGIN_LIMIT_JOBS = 32,            /* queued pool jobs; beyond it logins wait here */
    LOGIN_LIMIT_WAIT_MS = 10000,      /* longer waits are refused with a request to retry */
    LOGIN_LIMIT_SLOTS = 256,          /* address hash slots */
};

enum login_limit_step { LOGIN_LIMIT_PASSWORD, LOGIN_LIMIT_HANDSHAKE, LOGIN_LIMIT_STEPS };

/* A queue entry; embed it. A zeroed entry is not queued. */
struct login_limit_place {
    TAILQ_ENTRY(login_limit_place) entry; /* ordered by `turn`, the round-robin round */
    uint64_t turn;
    enum login_limit_step step;
    bool is_waiting;
};

struct login_limit_queue {
    TAILQ_HEAD(, login_limit_place) places;
    size_t count;
    uint64_t turn;                     /* of the entry served last */
    uint64_t turns[LOGIN_LIMIT_SLOTS]; /* last round assigned, by address hash */
};

struct login_limit {
    struct login_limit_queue queues[LOGIN_LIMIT_STEPS];
    uint64_t rate;        /* tokens per second */
    uint64_t tokens;      /* in thousandths */
    uint64_t filled_ms;   /* time of the last refill */
    uint64_t looked_ms;   /* time of the last rate change */
    uint64_t worked_us;   /* work since looked_ms */
    uint64_t taken;       /* tokens taken since looked_ms */
    uint64_t measured_ms; /* time of the last login_limit_measure() */
    uint64_t delay_us;    /* run-queue delay beyond the budget */
    bool was_delayed;     /* the budget was spent at some time since looked_ms */
    bool has_waited;      /* a connection waited since looked_ms */
    bool is_strained;     /* overloaded since looked_ms */
};

/* A worker's load. Times are those since the last report. */
struct login_limit_load {
    uint64_t worked_us;   /* CPU time */
    uint64_t delayed_us;  /* run-queue delay */
    size_t job_count;     /* queued pool jobs */
    size_t session_count; /* connections that have completed their login */
    bool has_chat;        /* one of them has recently sent a message */
};

void login_limit_init(struct login_limit *p, uint64_t now_ms);

/* Requests a token for a step. address: hash of the source address. Returns true to proceed
 * now. Otherwise place is queued until login_limit_next() returns it or login_limit_leave()
 * removes it. */
bool login_limit_join(struct login_limit *p, struct login_limit_place *place,
                      enum login_limit_step step, uint64_t address, uint64_t now_ms);

/* Dequeues the next entry that may proceed, or returns NULL. */
struct login_limit_place *login_limit_next(struct login_limit *p, uint64_t now_ms);

/* Removes an entry from its queue, if it is in one. */
void login_limit_leave(struct login_limit *p, struct login_limit_place *place);

/* How long a new connection from the address would wait for its handshake. */
uint64_t login_limit_wait_ms(const struct login_limit *p, uint64_t address);

/* Whether the queue is so long that accepting should pause. */
bool login_limit_is_full(const struct login_limit *p);

/* Reports the worker's load. Call about once per loop iteration during logins. */
void login_limit_measure(struct login_limit *p, const struct login_limit_load *load,
                         uint64_t now_ms);

/* When to call login_limit_measure() and login_limit_next() again, in ms from now. */
uint64_t login_limit_tick_ms(const struct login_limit *p);

bool login_limit_is_idle(const struct login_limit *p); /* the queues are empty */
