/* SPDX-License-Identifier: Apache-2.0 */
/* Why a running node cannot serve. Any part of the node raises and clears a reason with
 * replica_status_impair(); cluster/ha/self_check.h decides what follows. Pure. */
#pragma once

#include <stdint.h>

/* The numbers are those of NodeReport.impairment in link.proto. Of several reasons, the one
 * with the lowest number is reported. */
enum impairment {
    IMPAIRMENT_NONE,
    IMPAIRMENT_DUPLICATE,     /* another process runs under this node's id */
    IMPAIRMENT_DISK_HUNG,     /* a write to data_dir does not return */
    IMPAIRMENT_STATE_DAMAGED, /* a checksum of the state database has failed */
    IMPAIRMENT_STALLED,       /* a thread makes no progress */
    IMPAIRMENT_UNREACHABLE,   /* it reaches other nodes, but none reaches it */
    IMPAIRMENT_DISK_RESERVE,  /* free space is below the reserve */
    IMPAIRMENT_NO_PROGRESS,   /* it cannot commit or apply, while others do */
    IMPAIRMENT_OLD_LEVEL,     /* the command level is below LEVEL_FLOOR (level.h) */
    IMPAIRMENTS
};

#define IMPAIRMENT_BIT(reason) (UINT32_C(1) << (reason))

/* Begins the reported trouble of IMPAIRMENT_OLD_LEVEL. The members' names follow. */
#define IMPAIRMENT_HELD_BACK_TEXT                                                              \
    "it takes no clients, because the command level is held back by "

/* The node's judgement of itself. */
struct impairment_verdict {
    enum impairment reason;
    bool is_releasing;         /* it sends its clients to the nodes that can serve them */
    bool has_quorum_elsewhere; /* another node can serve, and commits */
    bool is_stalled;           /* a thread or the disk hangs now */
    bool is_replica_stalled;   /* the replication thread does, so its status is out of date */
};

struct impairment_text {
    const char *name; /* for metrics and the log */
    const char *trouble, *hint;
};

/* Empty strings for IMPAIRMENT_NONE. */
const struct impairment_text *impairment_text(enum impairment reason);

/* Whether a node with this reason is lost to the quorum. */
bool impairment_stops_voting(enum impairment reason);
