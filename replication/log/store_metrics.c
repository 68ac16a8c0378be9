/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/log/store_metrics.h"

#include "base/sys/metric.h"

static struct metric *accesses[STORE_METRICS_ACCESSES]; /* written once */

void store_metrics_init(struct store_metrics *m)
{
    static const char *const results[STORE_METRICS_RESULTS] = {
        [STORE_METRICS_COMMITTED] = "committed",
        [STORE_METRICS_REFUSED] = "refused",
        [STORE_METRICS_UNKNOWN] = "unknown",
    };
    for (int i = 0; i < STORE_METRICS_RESULTS; i++)
        m->proposals[i] = metric_counter("raft_proposals_total", "Proposals by outcome.",
                                         "result", results[i]);
    m->commit_seconds = metric_histogram("raft_commit_seconds",
                                         "Time from a proposal's arrival until it is applied.");
    m->fsync_seconds = metric_histogram("raft_fsync_seconds", "Synced writes of the log.");
}

void store_metrics_note(const struct store_metrics *m, enum store_metrics_result result,
                        uint64_t count)
{
    metric_add(m->proposals[result], (int64_t)count);
}

void store_metrics_took(struct metric *histogram, uint64_t from_us, uint64_t to_us)
{
    metric_observe(histogram, (double)(to_us - from_us) / 1e6);
}

void store_metrics_register_accesses(void)
{
    static const char reads[] = "Reads of the state database that reached RocksDB.";

    if (accesses[STORE_METRICS_WRITE])
        return;
    accesses[STORE_METRICS_WRITE] = metric_counter(
        "store_written_rows_total", "Rows of the state that log entries wrote or deleted.");
    accesses[STORE_METRICS_GET] = metric_counter("store_reads_total", reads, "kind", "get");
    accesses[STORE_METRICS_SEEK] = metric_counter("store_reads_total", reads, "kind", "seek");
    accesses[STORE_METRICS_DECODE] =
        metric_counter("store_decoded_rows_total", "Rows of the state that were decoded.");
}

void store_metrics_count(enum store_metrics_access access)
{
    if (accesses[access])
        metric_add(accesses[access], 1);
}
