/* SPDX-License-Identifier: Apache-2.0 */
/* One direction of a live message stream: ordered, without loss or duplicates within a run.
 * Both ends are pure state machines.
 *
 * Positions count the message bytes of a run. Links keep the order and lose only a suffix, so
 * nothing is retransmitted: a gap ends the run, and the next run resends the full state.
 * Acknowledgements limit the data in flight to a window, so a large initial transfer does not
 * fill the link's queue, and tell a sender that another node has its post.
 *
 * Plain data of the cluster thread; zeroed is ready. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/util/strbuf.h"
#include "cluster/live/liveframe.h"
#include "cluster/live/livepost.h"

enum {
    LIVESTREAM_FRAME_SIZE = 64 * 1024,       /* message bytes per frame, unless one is larger */
    LIVESTREAM_WINDOW = 1024 * 1024,         /* bytes in flight */
    LIVESTREAM_RELAYED_WINDOW = 256 * 1024,  /* a relay's queue is shared */
    LIVESTREAM_QUEUE_MAX = 64 * 1024 * 1024, /* bytes queued for a node */
};

/* ---- Sender ---------------------------------------------------------------------------- */

struct livestream_entry;

struct livestream {
    uint64_t run;
    uint64_t said, taken; /* positions sent and acknowledged */
    size_t window;
    size_t queued;                            /* unsent bytes of broadcast posts */
    struct livestream_entry *first, *last;    /* unsent */
    struct livestream_entry *oldest, *newest; /* sent, awaiting acknowledgement */
};

/* Starts a run and drops the data of the previous one. */
void livestream_begin(struct livestream *s, uint64_t run, size_t window);
void livestream_end(struct livestream *s);

/* Returns 0; or ERR_FULL: the receiver fell behind, start a new run. Posts for this node alone
 * do not count, because their sender waits for them. */
int livestream_add(struct livestream *s, struct livepost *post);

/* Appends the messages that may be sent next to out; false: none. */
bool livestream_next(const struct livestream *s, struct strbuf *out);
/* Records that size bytes were sent. */
void livestream_went(struct livestream *s, size_t size);

/* The receiver acknowledged everything before position. */
void livestream_was_taken(struct livestream *s, uint64_t position);

/* ---- Receiver -------------------------------------------------------------------------- */

struct livestream_receiver {
    uint64_t epoch, run; /* of the sender */
    uint64_t position;
    bool is_lost; /* there was a gap: the rest of this run is ignored */
};

enum livestream_news {
    LIVESTREAM_OLD,   /* late or duplicate: skip it */
    LIVESTREAM_BEGAN, /* a new run, whose first messages these are */
    LIVESTREAM_NEXT,  /* take the messages */
    LIVESTREAM_LOST,  /* there is a gap before these: skip them */
};

/* Classifies a frame that has a run. On return its messages count as received. */
enum livestream_news livestream_receive(struct livestream_receiver *h,
                                        const struct liveframe *frame);
