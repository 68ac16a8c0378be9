/* SPDX-License-Identifier: Apache-2.0 */
/* The command PeerChange: trust, membership and link state of peer clusters
 * (peering_store.proto). */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct apply;

enum { APPLY_PEER_TOKENS_MAX = 100 };

void apply_peer_change(struct apply *a, const Store__PeerChange *c);

/* A setting that directory entries show has changed. Peers search their copies of the entries,
 * so each peer compares them. */
void apply_peer_policy_changed(struct apply *a);
