/* SPDX-License-Identifier: Apache-2.0 */
/* The node's Raft id: generated at random for a new data directory and stored in it. A wiped
 * directory gets a new id, because a replica that has lost entries it acknowledged must not
 * pass for its former self (replication/replica.h). */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"

/* Creates data_dir (mode 0700) if necessary, and reads or generates the id. On failure appends
 * a message to why and returns ERR_CORRUPT (no valid id in the file) or the system error.
 * Blocks on the disk. */
int node_identity_load(const char *data_dir, uint64_t *ret_node_id, struct strbuf *why);

/* A new random id. */
uint64_t node_identity_make(void);

/* Replaces the stored id, atomically. Errors as above. */
int node_identity_save(const char *data_dir, uint64_t node_id, struct strbuf *why);
