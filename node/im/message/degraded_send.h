/* SPDX-License-Identifier: Apache-2.0 */
/* A session's durable stanzas in degraded mode (degraded_mode.h), and while the spool empties
 * afterwards: messages go to the spool, presence to rooms is set aside (set_aside.h), and the
 * others are refused.
 *
 * Threads: the user's worker. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

struct im_worker;
struct packet;
struct pending_op;
struct session;

enum { DEGRADED_SEND_RESEND_MS = 30000 }; /* time after a login in which a client may resend */

/* Whether a transient message must go to the spool, so that the compliance record can take it
 * later. A node without a quorum does not learn of new holds, so while anybody is recorded,
 * this is true for all users. */
bool degraded_send_spools_transient(const struct im_worker *w, const struct packet *p);

/* Spools or refuses the stanzas that cannot go to the log now. Does nothing in normal
 * operation. */
void degraded_send_divert(struct session *s);
/* Whether the session's XEP-0198 count must not be stored until its spooled messages are
 * committed. Otherwise a client that resumed on another node would not resend them, and its
 * next messages would overtake them. Always false in a two-node cluster, which acknowledges
 * them early. */
bool degraded_send_awaits_commit(const struct session *s);
/* Whether a stanza must wait until the session's spooled messages are committed. */
bool degraded_send_holds(const struct pending_op *op);
/* Whether the session's count may be acknowledged before the log has it, because no other node
 * can resume the session with a lower one. */
bool degraded_send_is_acknowledged(const struct session *s);

/* Called periodically in degraded mode. */
void degraded_send_session(struct session *s);

/* Whether the log may still lack stanzas, or counts of the user's sessions, that this node
 * accepted without a quorum. */
bool degraded_send_has_pending(struct im_worker *w, struct span user);
