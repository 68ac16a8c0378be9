/* SPDX-License-Identifier: Apache-2.0 */
/* Stream channel between a client connection and its session.
 *
 * The connection (lower end) stays on the worker that accepted it; the session (upper end) runs
 * on its user's worker. Stanzas go up together with their arena, and bytes come down. Both
 * directions are ordered and asynchronous, even if both ends are on one thread.
 *
 * Lifecycle: the lower end creates the channel and posts it to the upper loop, which joins it
 * before anything else can arrive. Whichever side ends first, the lower end's last call is
 * stream_channel_gone(), after closing its socket. The upper end's last call is
 * stream_channel_release(), in response. The lower end then gets released() and the channel is
 * freed, so neither end ever calls into freed memory.
 *
 * Threads: "Lower" functions on the connection's loop, "Upper" functions on the session's. */
#pragma once

#include <stdint.h>

#include "base/util/arena.h"
#include "base/util/span.h"

struct stream_channel; /* opaque */
struct loop;
struct xml_node;

enum stream_channel_answer_kind {
    STREAM_CHANNEL_BOUND,
    STREAM_CHANNEL_BIND_REFUSED,
    STREAM_CHANNEL_RESUMED,
    STREAM_CHANNEL_RESUME_REFUSED
};

/* Inline features of a Bind 2 request (XEP-0386); a bit mask. */
enum stream_channel_option {
    STREAM_CHANNEL_OPTION_BIND2 = 1,     /* the client uses the archive, not the inbox */
    STREAM_CHANNEL_OPTION_ACKS = 2,      /* XEP-0198 acknowledgements */
    STREAM_CHANNEL_OPTION_RESUMABLE = 4, /* XEP-0198 resumption */
    STREAM_CHANNEL_OPTION_CARBONS = 8,
    STREAM_CHANNEL_OPTION_INACTIVE = 16,
};

/* The session's answer to a request to bind or resume. */
struct stream_channel_answer {
    enum stream_channel_answer_kind kind;
    int condition;       /* refusal: enum stanza_error_condition */
    bool has_h;          /* STREAM_CHANNEL_RESUME_REFUSED: h is known */
    uint32_t h;          /* for STREAM_CHANNEL_RESUMED, or if has_h */
    struct span address; /* the session's JID, if any; borrowed */
    struct span
        enabled; /* STREAM_CHANNEL_BOUND by Bind 2: the inline feature responses; borrowed */
};

/* Callbacks of the connection, called on its loop. */
struct stream_channel_lower {
    void (*answered)(void *arg, const struct stream_channel_answer *answer);
    /* Bytes to send, borrowed. seq: number of the last stanza in them, or 0. */
    void (*write)(void *arg, uint64_t seq, struct span bytes);
    void (*pause)(void *arg, bool is_paused); /* pause or resume reading stanzas */
    /* Sends `last`, ends the stream and closes. If empty, closes without ending the stream. */
    void (*shut)(void *arg, struct span last);
    void (*released)(void *arg); /* after stream_channel_gone(); the channel is now invalid */
};

/* Callbacks of the session, called on its loop. */
struct stream_channel_upper {
    /* Bind (an empty resource means any) and resume requests. Answer each with
     * stream_channel_answer(). Spans are borrowed. options: enum stream_channel_option. */
    void (*bind)(void *arg, struct span resource, unsigned options);
    void (*resume)(void *arg, struct span previd, uint32_t h);
    /* One top-level element. The callee takes ownership of *arena, which holds it. */
    void (*stanza)(void *arg, struct arena *arena, struct xml_node *node);
    void (*drained)(void *arg, uint64_t seq); /* TCP has acknowledged up to seq */
    void (*gone)(void *arg,
                 bool is_orderly); /* the connection ended; call stream_channel_release() */
};

/* ---- Lower ---- */
/* Creates a channel from the lower loop to the upper one. */
struct stream_channel *stream_channel_new(struct loop *lower_loop,
                                          const struct stream_channel_lower *lower,
                                          void *lower_arg, struct loop *upper_loop);

/* Frees a channel that was never passed to the upper loop. */
void stream_channel_free(struct stream_channel *channel);

/* Asks the session to bind or resume, one request at a time. options: enum
 * stream_channel_option.
 */
void stream_channel_bind(struct stream_channel *channel, struct span resource,
                         unsigned options);
void stream_channel_resume(struct stream_channel *channel, struct span previd, uint32_t h);

/* Sends a stanza up and takes ownership of the arena, leaving *arena empty. On ERR_FULL the
 * caller keeps both and should pause reading and retry. */
int stream_channel_stanza(struct stream_channel *channel, struct arena *arena,
                          struct xml_node *node);
void stream_channel_drained(struct stream_channel *channel, uint64_t seq);
void stream_channel_gone(struct stream_channel *channel, bool is_orderly);

/* ---- Upper. These never fail: the session's limits bound what they send. --------------- */
/* Must be called first, while handling the message that delivers the channel. */
void stream_channel_join(struct stream_channel *channel,
                         const struct stream_channel_upper *upper, void *upper_arg);
void stream_channel_answer(struct stream_channel *channel,
                           const struct stream_channel_answer *answer);
void stream_channel_write(struct stream_channel *channel, uint64_t seq, struct span bytes);
void stream_channel_pause(struct stream_channel *channel, bool is_paused);
void stream_channel_shut(struct stream_channel *channel, struct span last);
void stream_channel_release(struct stream_channel *channel);
