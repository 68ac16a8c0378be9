/* SPDX-License-Identifier: Apache-2.0 */
/* Duplicate detection. After a failed resumption a client resends its unacknowledged stanzas
 * with new sequence numbers. The original is identified by sender, recipient, origin id and,
 * from level 5 on, content (origin_ids). An ID alone proves nothing, because it may be unique
 * only within a stream (RFC 6120, 8.1.3).
 *
 * Resumption rarely fails, so a message in the sender's archive gets its row only then, from
 * the archive. Other messages get theirs at once, because they may be delivered and deleted
 * before the resumption fails.
 *
 * Without a quorum, the copy goes to a spool, and can be committed before its original, which
 * waits on the node that the client has left. Then the original is the duplicate. */
#pragma once

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct apply;

enum {
    /* Archive rows scanned after a failed resumption, over all devices and both directions.
     * More than a session can send in its burst (1 MiB). Takes about 10 ms, during which later
     * commands wait. */
    APPLY_DEDUPE_LOOKS_MAX = 4096,
    /* Before level 5: IDs in a session's row. With more, the stanza number alone decides. */
    APPLY_DEDUPE_SPOOLED_MAX = 256,
};

/* Whether the message is a duplicate. If so, it is reassigned to the requesting session, whose
 * resumption may fail too. */
bool apply_dedupe_is_copy(struct apply *a, const Store__MessagePut *c);

/* Records the origin id of the entry's message, which is not in its sender's archive. */
void apply_dedupe_remember(struct apply *a, const Store__MessagePut *c);

/* Records a stored message before a tombstone replaces its content. Its client may resend it
 * with the retraction, and the text must not come back. */
void apply_dedupe_remember_retracted(struct apply *a, const Store__MessageRow *m,
                                     uint64_t index);

/* Records the entry's spooled message, which its client may have resent. Level 3. */
void apply_dedupe_remember_resent(struct apply *a, const Store__MessagePut *c);
/* The log index of such a copy of the session's message, or 0. session may be NULL. */
uint64_t apply_dedupe_resent_as(struct apply *a, const Store__SessionRow *session,
                                const Store__MessagePut *c);

/* Records that a message of the session was stored from a spool. Its client may still resume
 * and resend it, or send a new message under its number. session may be NULL. */
void apply_dedupe_remember_spooled(struct apply *a, Store__SessionRow *session,
                                   const Store__MessagePut *c);
/* Whether the requesting session resends such a message. */
bool apply_dedupe_was_spooled(struct apply *a, const Store__MessagePut *c);

/* For a message from the server itself: whether one with its recipient, origin id and content
 * was stored recently, and records that this one was. */
bool apply_dedupe_server_has_sent(struct apply *a, const Store__MessagePut *c);
void apply_dedupe_server_sent(struct apply *a, const Store__MessagePut *c);

/* On the session's first failed resumption: records the origin ids of the messages it sent that
 * are in the user's archive. */
void apply_dedupe_resume_failed(struct apply *a, const Store__SessionRow *session);

/* A client that closes its stream has resent all that it will. If no other session can have
 * followed a refusal, later sessions' messages are new, even with the same ID and text. */
void apply_dedupe_session_closed(struct apply *a, const Store__SessionRow *closed);

/* Removes the origin ids of a user's sent messages. */
void apply_dedupe_forget(struct apply *a, struct span user);
