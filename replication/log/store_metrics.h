/* SPDX-License-Identifier: Apache-2.0 */
/* Store metrics: proposal outcomes, commit latency and log sync latency. Initialized once; used
 * by the replication thread and the log writer. Also counts the accesses to the state. */
#pragma once

#include <stdint.h>

struct metric;

enum store_metrics_result {
    STORE_METRICS_COMMITTED,
    STORE_METRICS_REFUSED, /* never entered the log */
    STORE_METRICS_UNKNOWN, /* leadership or the store was lost meanwhile */
    STORE_METRICS_RESULTS
};

struct store_metrics {
    struct metric *proposals[STORE_METRICS_RESULTS];
    struct metric *commit_seconds; /* from arrival at the replication thread to applied */
    struct metric *fsync_seconds;
};

void store_metrics_init(struct store_metrics *m);

/* Counts proposals with this outcome. */
void store_metrics_note(const struct store_metrics *m, enum store_metrics_result result,
                        uint64_t count);

/* Records one duration, given monoclock_us() at its start and at its end. */
void store_metrics_took(struct metric *histogram, uint64_t from_us, uint64_t to_us);

enum store_metrics_access {
    STORE_METRICS_WRITE, /* a put or a delete */
    STORE_METRICS_GET,   /* in RocksDB, like the next */
    STORE_METRICS_SEEK,
    STORE_METRICS_DECODE,
    STORE_METRICS_ACCESSES
};

/* The first call must precede the start of other threads that use the state. */
void store_metrics_register_accesses(void);
/* Counts one access to the state. Any thread. */
void store_metrics_count(enum store_metrics_access access);
