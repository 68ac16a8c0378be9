/* SPDX-License-Identifier: Apache-2.0 */
/* Hold queue for a session's transient stanzas that cannot yet be sent or counted as handled. A
 * transient stanza never overtakes an uncommitted message to the same JID (rules.md: M2). A
 * stanza that only changes memory counts as handled once another node has received the change
 * (M3).
 *
 * Threads: the user's worker. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/util/span.h"

struct note;
struct session;
struct work;

/* Whether the session has an uncommitted message to the bare JID. */
bool held_is_behind(const struct session *s, struct span bare);
/* Posts the note as soon as no message to its user is uncommitted. Takes ownership. n is 0 for
 * a note caused by the session's end. */
void held_put(struct session *s, uint64_t n, struct note *note);
/* Whether a message must wait for earlier transient stanzas to the same JID. If so, the
 * session's messages are proposed when the wait ends. */
bool held_holds(struct work *work);
/* Sends a note that is no longer held. Takes ownership. */
void held_post(struct session *s, struct note *note);
/* Message n has committed or finally failed. Releases what waited for it, unless an earlier
 * message is still pending. */
void held_release(struct session *s, uint64_t n);
/* Invalidates presence that is already held for the JID. */
void held_outdate(struct session *s, struct span bare);

/* Stanza n takes effect when another node has received it, reported by held_heard(). */
void held_expect(struct session *s, uint64_t n);
void held_heard(struct session *s, uint64_t n);
/* No node received it, and it will be resent. Returns false if nothing waits for it any
 * more. */
bool held_told_later(struct session *s, uint64_t n);
/* The session ends: stops waiting for other nodes. */
void held_stop_telling(struct session *s);
