/* SPDX-License-Identifier: Apache-2.0 */
/* Records what each database held after each write, and when. A write to a Raft log must
 * survive once the call has returned, because the node may have acknowledged it. A write to the
 * state database may be lost, but only as a whole.
 *
 * The linker redirects rocks_open(), rocks_close() and rocksdb_write() here (--wrap), so the
 * code under test needs no hooks. Single-threaded. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/strbuf.h"

void crash_ledger_begin(void);
void crash_ledger_end(void); /* stops recording */

/* Checks a log after a power cut at journal position `at`. digest: of its rows. Returns false,
 * with a message in why, if a completed write is missing or the log holds something that was
 * never written. */
bool crash_ledger_check_log(uint32_t machine, size_t at, uint64_t digest, struct strbuf *why);

/* Checks that a state database matches some state that was recorded. */
bool crash_ledger_check_state(uint64_t digest, struct strbuf *why);

/* The digest of all rows of an open database. path: as given when it was opened. */
uint64_t crash_ledger_digest(const char *path);
