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

#include <stddef.h>
#include <stdint.h>

#include "base/util/strbuf.h"
#include "cluster/live/live_frame.h"
#include "cluster/live/live_post.h"

enum {
    LIVE_STREAM_FRAME_SIZE = 64 * 1024,      /* message bytes per frame, unless one is larger */
    LIVE_STREAM_WINDOW = 1024 * 1024,        /* bytes in flight */
    LIVE_STREAM_RELAYED_WINDOW = 256 * 1024, /* a relay's queue is shared */
    LIVE_STREAM_QUEUE_MAX = 64 * 1024 * 1024, /* bytes queued for a node */
};

/* ---- Sender ---------------------------------------------------------------------------- */

struct live_stream_entry;

struct live_stream {
    uint64_t run;
    uint64_t sent, taken; /* positions sent and acknowledged */
    size_t window;
    size_t queued;                             /* unsent bytes of broadcast posts */
    struct live_stream_entry *first, *last;    /* unsent */
    struct live_stream_entry *oldest, *newest; /* sent, awaiting acknowledgement */
};

/* Starts a run and drops the data of the previous one. */
void live_stream_begin(struct live_stream *s, uint64_t run, size_t window);
void live_stream_end(struct live_stream *s);

/* Returns 0; or ERR_FULL: the receiver fell behind, start a new run. Posts for this node alone
 * do not count, because their sender waits for them. */
int live_stream_add(struct live_stream *s, struct live_post *post);

/* Appends the messages that may be sent next to out; false: none. */
bool live_stream_next(const struct live_stream *s, struct strbuf *out);
/* Records that size bytes were sent. */
void live_stream_went(struct live_stream *s, size_t size);

/* The receiver acknowledged everything before position. */
void live_stream_was_taken(struct live_stream *s, uint64_t position);

/* ---- Receiver -------------------------------------------------------------------------- */

struct live_stream_receiver {
    uint64_t epoch, run; /* of the sender */
    uint64_t position;
    bool is_lost; /* there was a gap: the rest of this run is ignored */
};

enum live_stream_news {
    LIVE_STREAM_OLD,   /* late or duplicate: skip it */
    LIVE_STREAM_BEGAN, /* a new run, whose first messages these are */
    LIVE_STREAM_NEXT,  /* take the messages */
    LIVE_STREAM_LOST,  /* there is a gap before these: skip them */
};

/* Classifies a frame that has a run. On return its messages count as received. */
enum live_stream_news live_stream_receive(struct live_stream_receiver *h,
                                          const struct live_frame *frame);
