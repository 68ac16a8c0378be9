/* SPDX-License-Identifier: Apache-2.0 */
/* Internal state of a session, shared by the modules of the IM core that operate on it:
 * binding, resumption, takeover, input, output, teardown, availability and inbox.
 *
 * Threads: one worker, no locks. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/event/wheel.h"
#include "node/im/core/front.h"
#include "node/im/core/live.h"
#include "node/im/message/early.h"
#include "node/im/presence/eventing.h"
#include "node/im/session/session.h"
#include "node/im/stream/inbound.h"
#include "node/im/stream/outbound.h"
#include "node/im/stream/passage.h"
#include "node/im/stream/reach.h"
#include "replication/raft/proposal.h"

struct attendance;
struct work;
struct user;

struct session {
    struct im_worker *worker;
    struct user *user;                             /* outlives the session */
    struct session *next;                          /* in the user's list */
    struct session *leaving_next, **leaving_where; /* in the worker's list of ended sessions */
    struct live live;                              /* the part that other nodes mirror */

    const struct front *front; /* NULL while detached */
    void *arg;
    uint64_t front_ms; /* loop time when this front end attached */

    /* From the client. */
    struct inbound inbound;
    struct work *works, *works_tail; /* pending operations, ordered by n */
    struct passage_log said;
    uint64_t safe_told;
    /* advertised resume window; a shorter setting does not reduce it */
    uint32_t window_told_ms;
    struct reach reach;

    /* To the client. */
    struct outbound outbound;
    struct early early;
    struct eventing eventing;
    struct attendance *attendances; /* its room occupancies */
    uint64_t flushed_to;            /* inbox rows up to here were flushed; 0: not flushed */
    uint64_t queried_to;            /* it may have seen archive rows up to here; 0: no query */

    /* Progress not yet written to the store. */
    struct session *progress_next;
    uint64_t safe_stored, acked_stored;
    uint64_t safe_applied; /* stored safe count, visible to any node that resumes it */
    uint64_t *confirmed;   /* inbox rows that the client has confirmed */
    size_t confirmed_count, confirmed_capacity;

    struct wheel_timer timer;       /* resume window, or grace period of a replaced resource */
    struct session_request *resume; /* waits until all input has taken effect */
    struct message doom;            /* scheduled close, after the current callback */
    struct proposal farewell;       /* its SessionEnd */
    struct wheel_timer farewell_retry;
    enum session_end end;
    unsigned claim_count; /* claims in flight; not freed until they finish */

    bool is_window_closed;
    bool is_pumping;
    bool is_in_progress; /* in the worker's list */
    bool is_resumable, is_resumable_stored;
    bool is_resuming; /* its claim is in flight; nothing else is proposed meanwhile */
    bool is_ending;   /* no further input or output */
    bool is_doomed;
    bool is_orderly; /* closed by its client, so the last count is final */
    bool is_fenced;  /* the store rejects its commands */
    bool is_dropped; /* ending, and input not in the log is discarded: see intake_drop() */
    bool is_farewell_sent;
};
