/* SPDX-License-Identifier: Apache-2.0 */
/* Ledger: what the databases held after each write, and when. A write to a log is a promise as
 * soon as the call has returned: what it holds may have been told to others. Of a state each
 * write may be lost, but not be half there.
 *
 * The linker leads rocks_open(), rocks_close() and rocksdb_write() through here (--wrap), so
 * the code under test has no trace of it. Single-threaded. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/util/strbuf.h"

void crash_ledger_begin(void);
void crash_ledger_end(void); /* what follows is not noted */

/* A log as a power cut at this place of the journal has left it; digest: of its rows. False,
 * with a sentence why: a promise is broken, or something is there that nobody wrote. */
bool crash_ledger_check_log(uint32_t machine, size_t at, uint64_t digest, struct strbuf *why);

/* The same for a state. */
bool crash_ledger_check_state(uint64_t digest, struct strbuf *why);

/* Of all rows of an open database; path: as it was opened. */
uint64_t crash_ledger_digest(const char *path);
