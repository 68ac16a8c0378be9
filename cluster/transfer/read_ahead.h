/* SPDX-License-Identifier: Apache-2.0 */
/* A sliding window of requests for the chunks of one byte stream, so that a copy keeps a
 * distant link full. Answers may arrive in any order; the owner takes them in the stream's
 * order.
 *
 * The window is the least of: size_max; what `rate` needs over a few of the shortest round
 * trips seen, which on a LAN is about one chunk; and what the link delivers in about
 * READ_AHEAD_SLOW_MS, so that no request times out in the queue of a slow link.
 *
 * Threads: the loop's own thread only. */
#pragma once

#include <stdint.h>

#include "cluster/link/node_call.h"

enum {
    READ_AHEAD_SIZE_MIN = 1 << 20, /* bytes; also the first window */
    READ_AHEAD_SIZE_MAX = 16 << 20,
    READ_AHEAD_SLOW_MS = 1000,
    READ_AHEAD_TRIPS = 6,
};

struct read_ahead_chunk;

/* The owner fills in the first group of fields and zeroes the rest. */
struct read_ahead {
    struct loop *loop;
    /* Requests a chunk; done is called exactly once. The answer may be shorter or longer. */
    void (*send)(struct read_ahead *r, uint64_t offset, uint32_t size, node_call_done_fn done,
                 void *arg);
    node_call_done_fn received; /* gets the struct read_ahead */
    uint64_t rate;              /* bytes per second; may change, like the next */
    uint64_t size_max;          /* bytes requested and not taken; one chunk is always allowed */

    struct read_ahead_chunk *chunks; /* by offset */
    uint64_t offset;                 /* of the chunk that the owner needs next */
    bool is_awaited;
    uint64_t size;    /* of the window that the link allows; 0: no answer yet */
    uint64_t trip_ms; /* the shortest */
};

uint64_t read_ahead_window(const struct read_ahead *r); /* bytes */

/* Sets the offset that is needed next, and forgets the chunks that begin before it. */
void read_ahead_seek(struct read_ahead *r, uint64_t offset);

/* Requests the next chunk that begins before `end`. Returns its size, or 0 if there is none or
 * the window is full. */
uint32_t read_ahead_request(struct read_ahead *r, uint32_t size, uint64_t end);

/* Calls received() once with the answer for the offset, synchronously if it is here. */
void read_ahead_take(struct read_ahead *r);

/* Forgets all requests and measurements. Call it before the struct is freed. */
void read_ahead_reset(struct read_ahead *r);
