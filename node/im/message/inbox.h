/* SPDX-License-Identifier: Apache-2.0 */
/* Offline message delivery (rules.md: M5, M6). Waiting messages go to the session that logs in,
 * and those left by an ended session go to the remaining sessions.
 *
 * Rows up to the worker's change feed position are sent from here; later rows arrive through
 * the feed. A row in flight to another session is not sent again. */
#pragma once

#include <stdint.h>

struct session;
struct user;

/* Call on the session's first presence with a non-negative priority. A session whose claim is
 * not committed gets nothing, unless no other node can have a quorum and deliver the same rows.
 */
void inbox_flush(struct session *s);

/* Sends rows that no session holds to all sessions that accept messages. A row that is
 * addressed to a session on another node is left to that session. */
void inbox_spread(struct user *u);
/* The same after a session of another node has ended. It skips the rows to the bare JID, which
 * the sessions here were already offered. */
void inbox_spread_addressed(struct user *u);

/* Sends a row that a session has refused, and no other holds, to the other sessions that accept
 * messages. Those without presence get it only with to_receivers. */
void inbox_pass_on(const struct session *refuser, uint64_t index, bool to_receivers);

/* A session that held rows resumed on another node: delivers here the rows not meant for it. */
void inbox_route(struct user *u);
