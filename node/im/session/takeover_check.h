/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether a session's row and mirror have all that its client was promised. If they do
 * not, the session cannot resume on this node, and the client logs in again.
 *
 * Threads: the user's worker. */
#pragma once

#include <stdint.h>

#include "presenced/store/v1/row.pb-c.h"

struct im_worker;
struct live_session;

/* Expands h, which is modulo 2^32, using a count that the client has reached. */
uint64_t takeover_check_full_h(uint64_t known, uint32_t h);

/* Each node of a pair acknowledges stanzas without a quorum. Until they are committed, the log
 * and the mirror have a lower count than the client, and a takeover would renumber its
 * stanzas. */
bool takeover_check_is_in_pair(const struct im_worker *w);
/* Whether stanzas that were acknowledged without a quorum have yet to take effect, or the
 * client has yet to confirm what it got as a provisional session. */
bool takeover_check_has_pending(const Store__SessionRow *row, const struct live_session *copy);
/* Whether the other node of a pair must confirm that it has no such stanzas. It has done so in
 * advance for a session that it has handed over. An ended session can be refused without an
 * answer. copy may be NULL. */
bool takeover_check_must_ask(const struct im_worker *w, const Store__SessionRow *row,
                             const struct live_session *copy);
/* Whether the row and the mirror cover all that the owner has acknowledged without a quorum. If
 * not, a refusal must report no h. copy may be NULL. */
bool takeover_check_knows_count(const struct im_worker *w, const Store__SessionRow *row,
                                const struct live_session *copy);
/* Whether no count is known from which the session can continue. */
bool takeover_check_is_count_lost(const struct im_worker *w, const Store__SessionRow *row,
                                  const struct live_session *copy);

/* A durable stanza does not always wait for an earlier presence (inbound_seq.h). The row's safe
 * count then ends just before that presence. If the mirror has the presence, all stored stanzas
 * are safe. If it lacks the presence, no count is right. */
bool takeover_check_lacks_presence(const Store__SessionRow *row,
                                   const struct live_session *copy);
