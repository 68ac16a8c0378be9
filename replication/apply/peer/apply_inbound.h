/* SPDX-License-Identifier: Apache-2.0 */
/* Durable items from a peer cluster. An item and the peer's new position are one log entry, so
 * each takes effect exactly once and in order, on whichever node it arrives.
 *
 * A peer may send only from the users and rooms that it is home to, and only to ours. The one
 * exception is a stanza of another XMPP server (PeerLimits.relay). Other items are REFUSED with
 * "not-home". */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct apply;

enum { APPLY_INBOUND_LATE_S = 2, APPLY_INBOUND_WAIT_MAX_S = 31 * 86400 };

/* When a durable message or subscription was sent, if it has waited between those bounds; else
 * 0. The time is the peer's, so it is only shown: it decides neither order nor retention. */
uint64_t apply_inbound_sent_us(const Peering__Item *item, uint64_t now_us);

void apply_inbound_receive(struct apply *a, const Store__PeerChange *c);

/* Applies the item of another XMPP server, which came directly or through a peer, unless digest
 * and arrival show that it was resent (apply_federation.h). A relayed stanza is queued for its
 * home, but never one that came through a peer. c has limits. */
void apply_inbound_federated(struct apply *a, const Store__PeerChange *c, uint64_t digest,
                             uint64_t arrival);
