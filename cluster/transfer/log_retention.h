/* SPDX-License-Identifier: Apache-2.0 */
/* Decides how much of the Raft log this node keeps for members that are behind.
 *
 * Every node decides alike from the members' reports, because any may become the leader. For a
 * member that is receiving a snapshot or catching up, the log is kept while the disk has room,
 * so that one snapshot is enough. For an absent one it is kept until the retention time is
 * over, a snapshot would be smaller, or the disk gets short.
 *
 * Plain data of the cluster thread; zeroed is ready. */
#pragma once

#include <stdint.h>

#include "cluster/link/cluster_types.h"

struct node_view;
struct replica;

enum {
    LOG_RETENTION_STALLED_MS = 600000, /* without progress, a member counts as absent */
    LOG_RETENTION_LINK_MS = 10000,     /* for the first link to a member to come up */
    /* Required free disk space, in percent of the reserve below which writes are refused. */
    LOG_RETENTION_ABSENT_PERCENT = 200,
    LOG_RETENTION_ACTIVE_PERCENT = 125,
};

enum log_retention_verdict {
    LOG_RETENTION_KEEP,
    LOG_RETENTION_COMPACTED, /* what it needs is already gone */
    LOG_RETENTION_EXPIRED,
    LOG_RETENTION_TOO_LARGE, /* a snapshot is smaller */
    LOG_RETENTION_NO_SPACE,
};

/* What is known about one member. */
struct log_retention_facts {
    bool is_linked, is_receiving;
    bool is_compacted;   /* it is known to need entries that are gone */
    bool is_log_smaller; /* than a snapshot */
    uint64_t stalled_ms; /* since its last sign of progress */
    uint64_t away_ms, retention_ms;
    uint64_t disk_free, disk_reserve; /* of this node, bytes */
};

enum log_retention_verdict log_retention_judge(const struct log_retention_facts *facts);

struct log_retention_member {
    uint64_t id;
    uint64_t applied_index; /* at the last look */
    uint64_t moved_ms;      /* last sign of progress */
    bool is_linked, was_linked, is_compacted;
    enum log_retention_verdict verdict;
};

struct log_retention {
    struct log_retention_member members[CLUSTER_NODES_MAX];
    size_t count;
};

/* Judges all members and calls replica_retain(). now_us is the wall clock. */
void log_retention_look(struct log_retention *r, const struct node_view *view,
                        struct replica *replica, uint64_t retention_ms, uint64_t now_ms,
                        uint64_t now_us);
