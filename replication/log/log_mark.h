/* SPDX-License-Identifier: Apache-2.0 */
/* Detects that the Raft log has lost synced writes, as when its write-ahead log was deleted or
 * truncated. RocksDB does not notice that for its current file.
 *
 * The file SEQUENCE in the log's directory holds RocksDB's sequence number after a synced
 * write. It is not synced itself, so it may be behind the log, but it is never ahead. A release
 * that ignores the file only leaves it further behind. A missing or damaged file proves
 * nothing.
 *
 * Threads: one at a time. Blocks on the disk. */
#pragma once

#include "base/util/strbuf.h"

struct raftdb;

/* Returns a descriptor for log_mark_write(), or -errno. */
int log_mark_open(const struct raftdb *db);

/* Records the log's present end. A failure only leaves the mark behind. */
void log_mark_write(int fd, const struct raftdb *db);

/* Accepts the log as it is, or marks it as incomplete. Synced. Returns 0 or ERR_STORAGE. */
int log_mark_reset(const struct raftdb *db, bool is_lost);

/* Returns 0; or ERR_CORRUPT, with a sentence in why, and the log counts as lost. */
int log_mark_check(const struct raftdb *db, struct strbuf *why);
