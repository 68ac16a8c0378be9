/* SPDX-License-Identifier: Apache-2.0 */
/* Hold queue for a session's transient stanzas that cannot yet be sent or counted as handled. A
 * transient stanza never overtakes an uncommitted message to the same JID (rules.md: M2). A
 * stanza that only changes memory counts as handled once another node has received the change
 * (M3).
 *
 * Threads: the user's worker. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/span.h"

struct actor_msg;
struct session;
struct im_worker;
struct pending_op;
struct send_marks_mark;

/* Whether the session has an uncommitted message to the bare JID. */
bool hold_queue_is_behind(const struct session *s, struct span bare);
/* Posts the actor message as soon as the session has no uncommitted message to its user. Takes
 * ownership. n is 0 if the session's end caused it. */
void hold_queue_put(struct session *s, uint64_t n, struct actor_msg *msg);
/* Whether a message must wait for earlier transient stanzas to the same JID. If so, the
 * session's messages are proposed when the wait ends. */
bool hold_queue_holds(struct pending_op *op);
/* A durable stanza waits for earlier stanzas (inbound_seq.h). After this time beyond the round
 * trip, the transient ones count as handled, and can then be lost with this node. If a
 * broadcast presence is lost so, the session cannot resume. */
enum { HOLD_QUEUE_EARLIER_MS = 250 };
void hold_queue_await_earlier(struct pending_op *op);
/* They count as handled at once if no other node can resume the session. */
void hold_queue_skip_earlier(struct session *s);
/* Sends an actor message that is no longer held. Takes ownership. */
void hold_queue_post(struct session *s, struct actor_msg *msg);
/* Message n has committed or finally failed. Releases the stanzas that waited for it, unless an
 * earlier message is still pending. */
void hold_queue_release(struct session *s, uint64_t n);
/* Invalidates presence that is already held for the JID. */
void hold_queue_outdate(struct session *s, struct span bare);

/* Stanza n takes effect when another node has received it, reported by
 * hold_queue_acknowledged(). */
void hold_queue_expect(struct session *s, uint64_t n);
void hold_queue_acknowledged(struct session *s, uint64_t n);
/* No node received it, and it will be resent. Returns false if nothing waits for it any
 * more. */
bool hold_queue_sent_later(struct session *s, uint64_t n);
/* The session ends: stops waiting for other nodes. */
void hold_queue_stop_sending(struct session *s);

/* Whether a stanza up to n waits for anything but another node's acknowledgement. */
bool hold_queue_has_held(const struct session *s, uint64_t n);

/* On a quiet worker, hold_queue_holds() also holds a message while its recipient's sessions
 * reserve their numbers (send_marks.h): until all have answered, or this long beyond the round
 * trip. Between sites, a worker is quiet with up to HOLD_QUEUE_FAR_MAX uncommitted messages. */
enum { HOLD_QUEUE_RESERVE_MS = 50, HOLD_QUEUE_FAR_MAX = 128 };
/* One of `count` answers for stanza n of a session; count is 0 if no session was asked. */
void hold_queue_reserved(struct im_worker *w, struct span session_id, uint64_t n, size_t count,
                         const struct send_marks_mark *by);
/* The message never entered the log: releases the numbers that were reserved for it. */
void hold_queue_unreserve(const struct pending_op *op);
