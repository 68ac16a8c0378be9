/* SPDX-License-Identifier: Apache-2.0 */
/* Scans one column family in key order.
 *
 * A scan reads in chunks. Each chunk is consistent, but a later one may show newer commits.
 * Threads: any, for a scan of statedb_view(). */
#pragma once

#include "base/util/span.h"
#include "replication/state/statedb.h"

struct statedb_scan;

/* Scans lower <= key < upper in key order, or from the highest down. An upper of SPAN_NONE
 * means to the end of the column family. The bounds are copied. The batch of the view must
 * not be written to while the scan is open. */
int statedb_scan_open(const struct statedb_view *view, enum keyspace_cf cf, struct span lower,
                      struct span upper, bool is_reverse, struct statedb_scan **ret_scan);

/* The next row, borrowed until the next call; false at the end or on an error. */
bool statedb_scan_next(struct statedb_scan *scan, struct span *ret_key, struct span *ret_value);

/* Returns 0, or the error that ended the scan. NULL is fine. */
int statedb_scan_close(struct statedb_scan *scan);
