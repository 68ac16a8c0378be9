/* SPDX-License-Identifier: Apache-2.0 */
/* Relays receipts and chat markers without the log (rules.md: M24; tests/model/receipt.pml).
 *
 * A receipt for a local user travels like a transient stanza, behind all entries that the
 * sender's node has applied, and the recipient's client is asked to acknowledge it at once.
 * That confirmation makes the stanza effective. Until then it is DEFERRED (inbound_seq.h), and
 * transient stanzas to the same user wait behind it.
 *
 * It falls back to the log if no resumable, active client can take it, after
 * RECEIPT_RELAY_WAIT_MS, and as soon as a later stanza needs the log. All unconfirmed receipts
 * of the session then go there, in order. receipt_filter.h keeps a session from getting both
 * copies.
 *
 * Threads: the given worker, or the session's. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/span.h"
#include "node/im/session/session.h"
#include "presenced/live/v1/live.pb-c.h"

struct actor_msg;
struct im_worker;
struct packet;

enum { RECEIPT_RELAY_WAIT_MS = 250 }; /* beyond one and a half round trips between the nodes */

/* Names a relayed receipt. */
struct receipt_relay_origin {
    char session_id[SESSION_ID_SIZE];
    uint64_t node, epoch, n;
    uint32_t count; /* sessions that are asked to confirm it */
};

/* Takes the session's stanza n if it is a receipt that can be relayed. */
bool receipt_relay_send(struct session *s, uint64_t n, struct packet *p);
/* Makes the session's relayed receipts wait for the log, and returns whether it had any.
 * session_input_pump() proposes them. */
bool receipt_relay_fall_back(struct session *s);
/* The same, only if the session ends or a later stanza needs the log. */
void receipt_relay_yield(struct session *s);
/* Handle ACTOR_MSG_RECEIPT, ACTOR_MSG_CONFIRMED and ACTOR_MSG_DECLINED, and their notes. */
void receipt_relay_deliver(struct im_worker *w, const struct actor_msg *msg);
void receipt_relay_receive(struct im_worker *w, uint64_t from, const Live__Note *note);
/* Reports to the sender, a bare JID, whether a client has acknowledged the receipt. */
void receipt_relay_answer(struct im_worker *w, struct span sender,
                          const struct receipt_relay_origin *origin, bool is_confirmed);
