/* SPDX-License-Identifier: Apache-2.0 */
/* Sending in degraded mode (outage.h). Without a leader nothing can be stored, so a session's
 * messages are sent as early copies and its other durable requests are refused.
 *
 * Threads: the user's worker. */
#pragma once

#include <stdint.h>

struct marks_mark;
struct session;

/* Called periodically, because a recipient that was offline may now accept a copy. */
void bridge_session(struct session *s);
/* Records that a recipient session was sent the early copy of stanza n. */
void bridge_taken(struct session *s, uint64_t n, const struct marks_mark *by);
