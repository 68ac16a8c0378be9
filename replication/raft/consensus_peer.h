/* SPDX-License-Identifier: Apache-2.0 */
/* Incoming Raft messages: validates each field, trims what libraft mishandles and copies them
 * into memory that it may free. Part of consensus.c. */
#pragma once

#include "replication/raft/consensus_core.h"

/* Returns 0; ERR_PROTOCOL if the message was dropped without effect; or ERR_CORRUPT. */
int consensus_peer_received(struct consensus *c, const struct consensus_message *in);
