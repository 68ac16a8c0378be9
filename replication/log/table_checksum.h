/* SPDX-License-Identifier: Apache-2.0 */
/* Verifies the block checksums of one RocksDB table file. RocksDB's C API cannot, so this
 * module is in C++. Use it through rocks.h. Threads: any; blocks. */
#pragma once

#ifdef __cplusplus
extern "C" {
#endif

/* Returns NULL, or RocksDB's error text, which the caller frees. */
char *table_checksum_verify(const char *path);

#ifdef __cplusplus
}
#endif
