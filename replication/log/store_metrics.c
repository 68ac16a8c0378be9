/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/log/store_metrics.h"

#include "base/sys/metric.h"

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
