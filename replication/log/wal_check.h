/* SPDX-License-Identifier: Apache-2.0 */
/* Detects corruption of synced data in a RocksDB write-ahead log. Run it before opening the
 * database, which would silently drop everything after the damage.
 *
 * Valid only if each write is synced before the next starts. A crash then tears at most the
 * last write, so a write after a damaged one proves that acknowledged data is lost. Damage to
 * the last write is indistinguishable from a torn write.
 *
 * The format is LevelDB's, which RocksDB uses while it recycles no logs: blocks of 32 KiB;
 * records of le32 masked CRC-32C (type and bytes), le16 size, u8 type, bytes. */
#pragma once

#include "base/util/strbuf.h"

/* Returns 0, also if there is no log; -errno on a read error; or ERR_CORRUPT and a sentence in
 * why. Blocks while it reads the whole log. */
int wal_check_directory(const char *path, struct strbuf *why);
