/* SPDX-License-Identifier: Apache-2.0 */
/* Sending in degraded mode (degraded_mode.h). Without a leader nothing can be stored, so a
 * session's messages are sent as early copies and its other durable requests are refused.
 *
 * Threads: the user's worker. */
#pragma once

#include <stdint.h>

struct sendmarks_mark;
struct session;

/* Called periodically, because a recipient that was offline may now accept a copy. */
void degraded_send_session(struct session *s);
/* Records that a recipient session was sent the early copy of stanza n. */
void degraded_send_taken(struct session *s, uint64_t n, const struct sendmarks_mark *by);
