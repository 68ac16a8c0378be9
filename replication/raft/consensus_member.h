/* SPDX-License-Identifier: Apache-2.0 */
/* Membership changes on the leader. Private to consensus.c. */
#pragma once

#include "replication/raft/consensus_core.h"

/* CONSENSUS_MEMBER_SET and CONSENSUS_MEMBER_REMOVED. */
int consensus_member_set(struct consensus *c, const struct consensus_event *in);

/* CONSENSUS_CATCH_UP. */
int consensus_member_catch_up(struct consensus *c, uint64_t member);
