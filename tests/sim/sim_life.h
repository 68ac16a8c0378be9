/* SPDX-License-Identifier: Apache-2.0 */
/* One run ("life") of a cluster, determined by a seed. The nodes form the cluster, and clients
 * read and write on all of them while faults are injected. Each seed enables its own subset of
 * the faults (swarm testing). After the faults end, the cluster must recover. sim_history.h
 * lists the invariants. */
#pragma once

#include <stdint.h>

#include "tests/sim/sim_program.h"

enum sim_life_fault {
    SIM_LIFE_CRASHES = 1 << 0,     /* processes crash and restart */
    SIM_LIFE_POWER_CUTS = 1 << 1,  /* some or all unsynced data is lost */
    SIM_LIFE_WEATHER = 1 << 2,     /* loss, duplication, delay and partitions */
    SIM_LIFE_LEADERS = 1 << 3,     /* the leader is cut off, alone or with one follower */
    SIM_LIFE_DISKS = 1 << 4,       /* slow disks and failing syncs */
    SIM_LIFE_CLOCKS = 1 << 5,      /* clocks jump and drift */
    SIM_LIFE_MEMBERS = 1 << 6,     /* nodes are removed and replaced */
    SIM_LIFE_TRANSFERS = 1 << 7,   /* leadership transfers */
    SIM_LIFE_SMALL_LOGS = 1 << 8,  /* frequent log compaction */
    SIM_LIFE_FULL_DISKS = 1 << 9,  /* no space for proposals, or for any write */
    SIM_LIFE_WITNESS = 1 << 10,    /* not a fault: one node has a log but no state */
    SIM_LIFE_DAMAGE = 1 << 11,     /* flipped bits and lost sectors in a state */
    SIM_LIFE_HUNG_DISKS = 1 << 12, /* writes do not complete for many seconds */
    SIM_LIFE_ONE_WAY = 1 << 13,    /* a node only sends, or only receives, for many seconds */
    SIM_LIFE_OLD_DATA = 1 << 14,   /* a data directory is set back to an old copy */
    SIM_LIFE_PAIR = 1 << 15,       /* two nodes, with handovers and takeovers */
    SIM_LIFE_USUAL = ((1 << 16) - 1) & ~SIM_LIFE_SMALL_LOGS,
};

struct sim_life_report {
    struct sim_trace trace;
    uint64_t committed, unknown, refused, reads, crashes;
    uint64_t fetched;          /* snapshots */
    uint64_t set_backs, stuck; /* old copies that were found; nodes that gave up on a leader */
    uint64_t repaired;         /* damaged states */
    uint64_t handovers, takeovers, refused_takeovers;
    uint64_t reverts, clones, kept_files, recoveries, divergences; /* in pairs */
};

/* Returns 0, or ERR_CORRUPT with a message in why. */
int sim_life_run(const struct sim_config *config, struct sim_life_report *ret_report,
                 struct strbuf *why);
