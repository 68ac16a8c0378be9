/* SPDX-License-Identifier: Apache-2.0 */
/* The command PeerChange: trust, membership and link state of peer clusters
 * (peering_store.proto). */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct apply;

enum { APPLY_PEER_TOKENS_MAX = 100 };

void apply_peer_change(struct apply *a, const Store__PeerChange *c);
