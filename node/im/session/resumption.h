/* SPDX-License-Identifier: Apache-2.0 */
/* Stream resumption (XEP-0198), on any node. The steps depend on where the session is:
 *
 *   this node:  freeze, end the old stream -> claim (compare-and-set) -> applied ->
 *               renumber from the client's count -> all input takes effect -> resumed()
 *   other node: claim -> applied -> the mirror becomes a session (takeover.h) -> resumed()
 *   gone:       SessionEnd reports what was received -> resumed(FAILED)
 *
 * A request with the h of the previous claim may be a delayed one that the client has
 * abandoned. The client then counts the stanzas of another stream, and its next h would
 * acknowledge messages that it never received. After such a claim, no send mark is stored and
 * no stanza is sent until the client has answered <r/>. A front end without request_ack() does
 * not wait. */
#pragma once

#include <stdint.h>

#include "node/im/session/session.h"

/* Implements session_resume(). */
void resumption_start(struct im_worker *w, struct span user, struct span session_id,
                      uint32_t client_h, const struct frontend *frontend, void *arg,
                      session_resumed_fn resumed, struct session_request **ret_request);

/* Answers the resume once the claimed session has no stanza in progress. */
void resumption_continue(struct session *s);
/* The client has acknowledged, so it has not abandoned the stream. */
void resumption_acked(struct session *s);
/* The session ended while a resume was waiting for it. */
void resumption_failed(struct session *s);
