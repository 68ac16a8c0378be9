/* SPDX-License-Identifier: Apache-2.0 */
/* World: what every scenario stands on: its clients, their common sign-in, the measured
 * window and what was counted in it. A scenario is one function that turns the world until
 * it has seen what it wants, with callbacks for what comes in between.
 *
 * Single-threaded. */
#pragma once

#include <jansson.h>

#include "base/util/container_of.h"
#include "tests/bench/load/load_client.h"
#include "tests/bench/load/load_gauge.h"
#include "tests/bench/load/load_histogram.h"
#include "tests/bench/load/load_message.h"
#include "tests/bench/load/load_tally.h"

struct load_world;

/* What a scenario listens to; any may be NULL. */
struct load_world_events {
    void (*online)(struct load_world *w, struct load_client *c);
    void (*gone)(struct load_world *w, struct load_client *c, int rc);
    void (*stanza)(struct load_world *w, struct load_client *c, struct span name,
                   struct span stanza);
};

struct load_world {
    struct load_client_crowd crowd; /*  clients point to it */
    const struct load_options *options;
    const struct load_world_events *events;
    void *scenario; /* its state, from the heap; freed with the world */
    struct load_client *clients;
    uint32_t client_count;
    uint32_t signing, online; /* clients that are so now */
    uint32_t settling;        /* answers awaited by load_world_settle() */
    uint64_t stanzas;         /* received so far */
    uint64_t failed, refused; /* sign-ins, sessions and stanzas; error stanzas among them */
    uint64_t strange;         /* messages of another run */
    struct load_message_form form;
    struct load_tally tally;
    uint32_t fan; /* receivers of a message, at least 1 */
    /* the measured window: 0 while it has not begun, or not ended */
    uint64_t begin_us, end_us;
    uint64_t operations;
    struct load_histogram histogram;
    struct load_histogram acks; /* from <r/> to <a/>, within the window */
    struct load_gauge gauge_begin, gauge_end;
    uint64_t own_begin_us, own_end_us;
    uint64_t begun_us, limit_us, sweep_us;
    json_t *extra; /* the scenario's own fields of the report */
};

/* Room for clients, none of them signed in: client i is u<first + i / resources>/r<i %
 * resources>. Returns 0 or as load_client_crowd_init(). */
int load_world_init(struct load_world *w, const struct load_options *options,
                    uint32_t client_count, uint32_t resources,
                    const struct load_world_events *events);
void load_world_done(struct load_world *w);

/* One turn, until something happened or until_us. ERR_TIMEOUT: the run's limit is over. */
int load_world_turn(struct load_world *w, uint64_t until_us);

/* Turns until that moment. */
int load_world_run(struct load_world *w, uint64_t until_us);

/* Begins one sign-in; breaks one connection without a word. */
void load_world_start(struct load_world *w, struct load_client *c);
void load_world_drop(struct load_world *w, struct load_client *c);

/* Signs in clients [from, from + count), --inflight at once, and awaits them all.
 * ERR_DENIED: some failed. */
int load_world_sign_in(struct load_world *w, uint32_t from, uint32_t count);

/* Each of these clients sends a request and waits for the response, so the server has
 * processed everything that they sent before. */
int load_world_settle(struct load_world *w, uint32_t from, uint32_t count);

/* sign_in, then each is available, and settled. */
int load_world_appear(struct load_world *w, uint32_t from, uint32_t count);

/* No stanza has come for quiet_us; gives up, as if that were so, after max_us. */
int load_world_quiet(struct load_world *w, uint64_t quiet_us, uint64_t max_us);

/* Turns until the tally misses nothing, or nobody is there; at most max_us. */
int load_world_drain(struct load_world *w, uint64_t max_us);

/* All who are online say goodbye, and are gone. */
int load_world_leave(struct load_world *w);

/* The measured window. */
void load_world_begin(struct load_world *w);
void load_world_end(struct load_world *w);

/* An operation is done that was due then. Counted within the window; its latency when it
 * was due within the window. */
void load_world_operation(struct load_world *w, uint64_t due_us);

/* Sends the next message of a group of flows: those of one sender to its w->fan receivers.
 * Group g has the flows g * fan .. g * fan + fan - 1. */
void load_world_message(struct load_world *w, struct load_client *from, const char *to,
                        uint32_t group, uint64_t due_us);

/* The same without a stanza: what has to be sent by other means. */
struct load_message load_world_next(struct load_world *w, uint32_t group, uint64_t due_us);

/* What a received stanza is: 0 a numbered message of this run, for the first time, for the
 * receiver-th (below fan) of its group, which is ret_message->flow; 1 something else, counted
 * where it is a fault. */
int load_world_received(struct load_world *w, struct span name, struct span stanza,
                        uint32_t receiver, struct load_message *ret_message);

/* The same for a message that was found by other means. */
int load_world_arrived(struct load_world *w, const struct load_message *message,
                       uint32_t receiver);

static inline struct load_world *load_world_of(const struct load_client *client)
{
    return CONTAINER_OF(client->crowd, struct load_world, crowd);
}

/* "u17@domain", into the caller's buffer; returns it. */
enum { LOAD_WORLD_JID_MAX = 300 };
const char *load_world_jid(const struct load_world *w, uint32_t account, char *out);
