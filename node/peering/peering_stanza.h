/* SPDX-License-Identifier: Apache-2.0 */
/* Transient stanzas from a peer cluster that one node handles: IQs, chat states, bounces and
 * requests for last PEP items. The server answers IQs to accounts and rooms as for local users.
 *
 * Threads: the given worker. */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct im_worker;

/* The item is valid and its sender is the peer's. after_index: the log entry that must take
 * effect first. */
void peering_stanza_take(struct im_worker *w, const Peering__Item *item, uint64_t after_index);

/* Sends the errors for a refused item that the state machine does not queue: for a room join,
 * and for a federated room's message to a session that has ended. */
void peering_stanza_refused(struct im_worker *w, const Peering__Item *item,
                            const Store__Result *result);

/* Whether a transient item must be in the compliance record before it is delivered. */
bool peering_stanza_needs_record(const struct im_worker *w, const Peering__Item *item);
/* Whether it may be delivered after this result of its proposal. If not, it may bounce. */
bool peering_stanza_is_recorded(struct im_worker *w, const Peering__Item *item,
                                const Store__Result *result);
