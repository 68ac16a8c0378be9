/* SPDX-License-Identifier: Apache-2.0 */
/* Stream management acknowledgements (XEP-0198) in both directions, and the liveness check of
 * idle clients.
 *
 * A client's <r/> is answered as soon as all its stanzas have taken effect, or after
 * XMPP_SM_ANSWER_MS with the current h; later commits are then acknowledged unsolicited. The
 * server sends <r/> XMPP_SM_ASK_MS after a stanza that needs it (session_needs_ack()), and
 * within SESSION_ACK_DELAY_MS after any other, or sooner if many accumulate. Without an answer
 * within xmpp.answer_within, the stream is considered dead and the session is detached.
 *
 * Without stream management, TCP's acknowledgement confirms a stanza. But it may come from a
 * proxy. So a ping follows each stored message with content, and takes the place of <r/>. The
 * client's answer, or the end of its stream, confirms the message. A backlog has a ping after
 * every few messages, and each answer renews the deadline, so a slow reader stays connected.
 *
 * Threads: the user's worker. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

struct packet;
struct xmpp_session;

enum {
    XMPP_SM_ANSWER_MS = 250,
    XMPP_SM_ASK_MS = 1000,
    XMPP_SM_JITTER_MS = 8000, /* a late <r/> comes up to this much earlier */
    XMPP_SM_ASK_COUNT = 32,   /* unacknowledged stanzas that trigger <r/> at once */
    XMPP_SM_PING_COUNT = 8,   /* messages that get a ping while earlier ones are unanswered */
};

/* Call once the stream channel is joined. */
void xmpp_sm_open(struct xmpp_session *f);

/* Stops all timers. */
void xmpp_sm_stop(struct xmpp_session *f);

/* Enables acknowledgements, with h client stanzas already counted. */
void xmpp_sm_start(struct xmpp_session *f, bool is_resumable, uint64_t h);

void xmpp_sm_input_received(struct xmpp_session *f); /* any element was received */
void xmpp_sm_counted(struct xmpp_session *f);        /* a stanza was received */
void xmpp_sm_wrote(struct xmpp_session *f);          /* a stanza was sent */
void xmpp_sm_safe_moved(struct xmpp_session *f);     /* the safe count advanced */
void xmpp_sm_requested(struct xmpp_session *f);      /* <r/> */
/* Sends `<r/>` at once (frontend.h). */
void xmpp_sm_request_ack(void *arg);
/* An `<r/>` is queued behind other stanzas. It is answered in time even if they take longer. */
void xmpp_sm_request_queued(struct xmpp_session *f);
void xmpp_sm_acked(struct xmpp_session *f, uint32_t h); /* <a h='…'/> */

/* Without stream management. */
void xmpp_sm_will_write(struct xmpp_session *f, const struct packet *p);
void xmpp_sm_drained(struct xmpp_session *f, uint64_t seq);    /* TCP has acknowledged it */
void xmpp_sm_answered(struct xmpp_session *f, struct span id); /* an IQ result or error */
void xmpp_sm_closed(struct xmpp_session *f); /* the client has ended its stream */
