/* SPDX-License-Identifier: Apache-2.0 */
/* Stream channel between a client connection and its session.
 *
 * The connection (lower end) stays on the worker that accepted it; the session (upper end) runs
 * on its user's worker. Stanzas go up together with their arena, and bytes come down. Both
 * directions are ordered and asynchronous, even if both ends are on one thread.
 *
 * Lifecycle: the lower end creates the channel and posts it to the upper loop, which joins it
 * before anything else can arrive. Whichever side ends first, the lower end's last call is
 * line_gone(), after closing its socket. The upper end's last call is line_release(), in
 * response. The lower end then gets released() and the channel is freed, so neither end ever
 * calls into freed memory.
 *
 * Threads: "Lower" functions on the connection's loop, "Upper" functions on the session's. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/util/arena.h"
#include "base/util/span.h"

struct line; /* opaque */
struct loop;
struct xml_node;

enum line_answer_kind { LINE_BOUND, LINE_BIND_REFUSED, LINE_RESUMED, LINE_RESUME_REFUSED };

/* Inline features of a Bind 2 request (XEP-0386); a bit mask. */
enum line_wish {
    LINE_WISH_BIND2 = 1,     /* the client uses the archive, not the inbox */
    LINE_WISH_ACKS = 2,      /* XEP-0198 acknowledgements */
    LINE_WISH_RESUMABLE = 4, /* XEP-0198 resumption */
    LINE_WISH_CARBONS = 8,
    LINE_WISH_INACTIVE = 16,
};

/* The session's answer to a request to bind or resume. */
struct line_answer {
    enum line_answer_kind kind;
    int condition;       /* refusal: enum stanza_error_condition */
    bool has_h;          /* LINE_RESUME_REFUSED: h is known */
    uint32_t h;          /* for LINE_RESUMED, or if has_h */
    struct span address; /* the session's JID, if any; borrowed */
    struct span enabled; /* LINE_BOUND by Bind 2: the inline feature responses; borrowed */
};

/* Callbacks of the connection, called on its loop. */
struct line_lower {
    void (*answered)(void *arg, const struct line_answer *answer);
    /* Bytes to send, borrowed. seq: number of the last stanza in them, or 0. */
    void (*write)(void *arg, uint64_t seq, struct span bytes);
    void (*pause)(void *arg, bool is_paused); /* pause or resume reading stanzas */
    /* Sends `last`, ends the stream and closes. If empty, closes without ending the stream. */
    void (*shut)(void *arg, struct span last);
    void (*released)(void *arg); /* after line_gone(); the channel is now invalid */
};

/* Callbacks of the session, called on its loop. */
struct line_upper {
    /* Bind (an empty resource means any) and resume requests. Answer each with line_answer().
     * Spans are borrowed. wishes: enum line_wish. */
    void (*bind)(void *arg, struct span resource, unsigned wishes);
    void (*resume)(void *arg, struct span previd, uint32_t h);
    /* One top-level element. The callee takes ownership of *arena, which holds it. */
    void (*stanza)(void *arg, struct arena *arena, struct xml_node *node);
    void (*drained)(void *arg, uint64_t seq); /* TCP has acknowledged up to seq */
    void (*gone)(void *arg, bool is_orderly); /* the connection ended; call line_release() */
};

/* ---- Lower ---- */
/* Creates a channel from the lower loop to the upper one. */
struct line *line_new(struct loop *lower_loop, const struct line_lower *lower, void *lower_arg,
                      struct loop *upper_loop);

/* Frees a channel that was never passed to the upper loop. */
void line_free(struct line *line);

/* Asks the session to bind or resume, one request at a time. wishes: enum line_wish. */
void line_bind(struct line *line, struct span resource, unsigned wishes);
void line_resume(struct line *line, struct span previd, uint32_t h);

/* Sends a stanza up and takes ownership of the arena, leaving *arena empty. On ERR_FULL the
 * caller keeps both and should pause reading and retry. */
int line_stanza(struct line *line, struct arena *arena, struct xml_node *node);
void line_drained(struct line *line, uint64_t seq);
void line_gone(struct line *line, bool is_orderly);

/* ---- Upper. These never fail: the session's limits bound what they send. --------------- */
/* Must be called first, while handling the message that delivers the channel. */
void line_join(struct line *line, const struct line_upper *upper, void *upper_arg);
void line_answer(struct line *line, const struct line_answer *answer);
void line_write(struct line *line, uint64_t seq, struct span bytes);
void line_pause(struct line *line, bool is_paused);
void line_shut(struct line *line, struct span last);
void line_release(struct line *line);
