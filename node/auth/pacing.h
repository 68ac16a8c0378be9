/* SPDX-License-Identifier: Apache-2.0 */
/* Adaptive login rate limit, which keeps a login storm from slowing established sessions. Each
 * expensive step, a TLS handshake or a password check, takes a token from a per-worker bucket.
 * The rate rises while there is demand, and falls when the loop is too busy, its iterations get
 * long or password jobs queue for the pool. It needs no configuration.
 *
 * Without a token a connection waits. Later steps have priority over earlier ones, and within a
 * step IP addresses are served round-robin. FAST token logins need no password check and never
 * wait for one; nor do resumes, unless they use PLAIN.
 *
 * Pure: plain data, initialized by pacing_init(). Times are the worker's loop time. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    PACING_RATE = 400,       /* initial tokens per second */
    PACING_RATE_MIN = 50,    /* floor, since the load may have other causes */
    PACING_RATE_MAX = 50000, /* effectively unlimited */
    PACING_BURST_MS = 20,    /* bucket size, as time at the current rate */
    PACING_LOOK_MS = 100,    /* interval between rate changes */
    PACING_TURN_US = 20000,  /* work per loop iteration that users would notice */
    PACING_BUSY = 75,        /* target limit for loop utilization, percent */
    PACING_JOBS = 32,        /* queued pool jobs; beyond it logins wait here */
    PACING_WAIT_MS = 10000,  /* longer waits are refused with a request to retry */
    PACING_SLOTS = 256,      /* address hash slots */
};

enum pacing_step { PACING_PASSWORD, PACING_HANDSHAKE, PACING_STEPS };

/* A queue entry; embed it. A zeroed entry is not queued. */
struct pacing_place {
    struct pacing_place *next, *former; /* ordered by turn */
    uint64_t turn;
    enum pacing_step step;
    bool is_waiting;
};

struct pacing_queue {
    struct pacing_place *first, *last;
    size_t count;
    uint64_t turn;                /* of the entry served last */
    uint64_t turns[PACING_SLOTS]; /* last turn assigned, by address hash */
};

struct pacing {
    struct pacing_queue queues[PACING_STEPS];
    uint64_t rate;      /* tokens per second */
    uint64_t tokens;    /* in thousandths */
    uint64_t filled_ms; /* time of the last refill */
    uint64_t looked_ms; /* time of the last rate change */
    uint64_t worked_us; /* work since looked_ms */
    uint64_t taken;     /* tokens taken since looked_ms */
    bool has_waited;    /* a connection waited since looked_ms */
    bool is_strained;   /* overloaded since looked_ms */
};

void pacing_init(struct pacing *p, uint64_t now_ms);

/* Requests a token for a step. address: hash of the source address. Returns true to proceed
 * now. Otherwise place is queued until pacing_next() returns it or pacing_leave() removes
 * it. */
bool pacing_join(struct pacing *p, struct pacing_place *place, enum pacing_step step,
                 uint64_t address, uint64_t now_ms);

/* Dequeues the next entry that may proceed, or returns NULL. */
struct pacing_place *pacing_next(struct pacing *p, uint64_t now_ms);

/* Removes an entry from its queue, if it is in one. */
void pacing_leave(struct pacing *p, struct pacing_place *place);

/* How long a new connection from the address would wait for its handshake. */
uint64_t pacing_wait_ms(const struct pacing *p, uint64_t address);

/* Whether the queue is so long that accepting should pause. */
bool pacing_is_full(const struct pacing *p);

/* Reports the worker's load: CPU time since the last call, which excludes other processes, and
 * the number of queued pool jobs. Call about once per loop iteration during logins. */
void pacing_measure(struct pacing *p, uint64_t turn_us, size_t job_count, uint64_t now_ms);

bool pacing_is_idle(const struct pacing *p); /* the queues are empty */
