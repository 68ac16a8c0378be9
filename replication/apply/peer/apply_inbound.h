/* SPDX-License-Identifier: Apache-2.0 */
/* Durable items from a peer cluster. An item and the peer's new position are one log entry, so
 * each takes effect exactly once and in order, on whichever node it arrives.
 *
 * A peer may send only from the users and rooms that it is home to, and only to ours: nothing
 * is relayed. Other items are REFUSED with "not-home". */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct apply;

enum { APPLY_INBOUND_LATE_S = 2, APPLY_INBOUND_WAIT_MAX_S = 31 * 86400 };

/* When a durable message or subscription was sent, if it has waited between those bounds; else
 * 0. The time is the peer's, so it is only shown: it decides neither order nor retention. */
uint64_t apply_inbound_sent_us(const Peering__Item *item, uint64_t now_us);

void apply_inbound_receive(struct apply *a, const Store__PeerChange *c);

/* One item of the peer a->peer, without a position. */
void apply_inbound_item(struct apply *a, const Peering__Item *item,
                        const Store__PeerLimits *limits);
