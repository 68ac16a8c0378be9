/* SPDX-License-Identifier: Apache-2.0 */
/* The order of waiting logins. Each expensive step, a TLS handshake or a password check, is
 * bulk work, and the worker's scheduler decides when the next one begins.
 *
 * Later steps have priority over earlier ones, and within a step IP addresses are served
 * round-robin. FAST token logins need no password check and never wait for one; nor do resumes,
 * unless they use PLAIN. The recent rate of steps predicts a newcomer's wait.
 *
 * Pure: plain data, initialized by login_limit_init(). Times are the worker's loop time. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/list.h"

enum {
    LOGIN_LIMIT_RATE = 400,      /* steps a second, until it is measured */
    LOGIN_LIMIT_RATE_MIN = 50,   /* so that a short stall refuses nobody */
    LOGIN_LIMIT_LOOK_MS = 500,   /* between two measurements */
    LOGIN_LIMIT_JOBS = 32,       /* queued pool jobs; beyond it logins wait here */
    LOGIN_LIMIT_WAIT_MS = 10000, /* longer waits are refused with a request to retry */
    LOGIN_LIMIT_SLOTS = 256,     /* address hash slots */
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
    uint64_t rate;      /* steps a second */
    uint64_t looked_ms; /* the last measurement, or when the queues were last empty */
    uint64_t taken;     /* steps since then */
};

void login_limit_init(struct login_limit *p);

/* Queues place until login_limit_next() returns it or login_limit_leave() removes it.
 * address: hash of the source address. */
void login_limit_join(struct login_limit *p, struct login_limit_place *place,
                      enum login_limit_step step, uint64_t address, uint64_t now_ms);

/* Dequeues the next entry, or returns NULL. */
struct login_limit_place *login_limit_next(struct login_limit *p, uint64_t now_ms);

/* Removes an entry from its queue, if it is in one. */
void login_limit_leave(struct login_limit *p, struct login_limit_place *place);

/* How long a new connection from the address would wait for its handshake. */
uint64_t login_limit_wait_ms(const struct login_limit *p, uint64_t address);

/* Whether the queue is so long that accepting should pause. */
bool login_limit_is_full(const struct login_limit *p);

bool login_limit_is_idle(const struct login_limit *p); /* the queues are empty */
