/* SPDX-License-Identifier: Apache-2.0 */
/* One run of the whole service, determined by a seed. The nodes run the real node/im over the
 * real replication and cluster/live_mesh. Devices chat, disconnect and resume elsewhere while
 * faults are injected. After the faults end, every device must have all its messages, once and
 * in order, and the current presence of the others. service_judge.c checks that. */
#pragma once

#include <stdint.h>

#include "tests/sim/sim_program.h"

enum service_fault {
    SERVICE_FAULT_CRASHES = 1 << 0,     /* processes crash and restart */
    SERVICE_FAULT_POWER_CUTS = 1 << 1,  /* unsynced data is lost too */
    SERVICE_FAULT_CUTS = 1 << 2,        /* network partitions */
    SERVICE_FAULT_PAUSES = 1 << 3,      /* processes pause for a while */
    SERVICE_FAULT_DISKS = 1 << 4,       /* slow disks */
    SERVICE_FAULT_TRANSFERS = 1 << 5,   /* leadership transfers */
    SERVICE_FAULT_SMALL_LOGS = 1 << 6,  /* lagging nodes need a snapshot */
    SERVICE_FAULT_STREAMS = 1 << 7,     /* clients lose their connections */
    SERVICE_FAULT_HANGS = 1 << 8,       /* the replication or cluster thread hangs */
    SERVICE_FAULT_INBOXES = 1 << 9,     /* small inboxes, which fill up */
    SERVICE_FAULT_BLOCKS = 1 << 10,     /* users block each other for a while */
    SERVICE_FAULT_HUNG_DISKS = 1 << 11, /* writes do not complete for many seconds */
    SERVICE_FAULT_MOVES = 1 << 12,      /* clients change nodes as the quorum returns */
    SERVICE_FAULT_STOPS = 1 << 13,      /* a pair's nodes stop, and hand over their votes */
    SERVICE_FAULT_ALL = (1 << 14) - 1,
    /* Only on request: proposals often lose their results, as they rarely do in a snapshot. */
    SERVICE_FAULT_LOST_RESULTS = 1 << 14,
    /* The faults that make nodes lag. */
    SERVICE_FAULT_ROUGH = ((1 << 5) - 1) | SERVICE_FAULT_HUNG_DISKS | SERVICE_FAULT_STOPS,
};

struct service_report {
    struct sim_trace trace;
    uint64_t messages, received, sign_ins, resumes, moves, failed_resumes, unknown_resumes;
    uint64_t crashes, takeovers, handovers, fetched;
    uint64_t handed_resumes; /* that the checker required after a handover */
    uint64_t early_copies;   /* that devices got */
    uint64_t doubts;         /* service_doubt.c */
    uint64_t settled_ms;     /* the longest recovery time */
};

/* Returns 0, or ERR_CORRUPT with a message in why. */
int service_life_run(const struct sim_config *config, struct service_report *ret_report,
                     struct strbuf *why);
