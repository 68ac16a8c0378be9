/* SPDX-License-Identifier: Apache-2.0 */
/* Tells a failed read of the Raft log from damage. A read error may be transient, and a log
 * that counts as lost is discarded permanently. So the first one is an ordinary storage error,
 * recorded in the database's file UNREADABLE. It is damage if a later process fails on the same
 * file.
 *
 * Threads: any; blocks on the disk. */
#pragma once

#include "replication/log/rocks.h"

/* Whether the error text is a read error that no earlier process has met. Records it. */
bool raftdb_error_is_first(const char *directory, const char *text);

/* rocks_error(), but ERR_STORAGE for such an error. */
int raftdb_error(const struct rocks *r, char *error, struct strbuf *why);

/* Explains the index of raftdb_mark_diverged() in why. Returns ERR_REMOVED for a node that is
 * no longer a member, and otherwise ERR_CORRUPT. */
int raftdb_error_of_mark(uint64_t index, struct strbuf *why);
