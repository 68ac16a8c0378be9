/* SPDX-License-Identifier: Apache-2.0 */
/* Private header of the files sim_life*.c. */
#pragma once

#include <stdio.h>

#include "base/util/arena.h"
#include "cluster/ha/state_repair.h"
#include "cluster/ha/voter_plan.h"
#include "tests/blackbox/judge.h"
#include "tests/sim/sim_history.h"
#include "tests/sim/sim_life.h"
#include "tests/sim/sim_node.h"

enum {
    SIM_LIFE_NODES_MAX = 7,
    SIM_LIFE_REGISTERS = 3,
    SIM_LIFE_SETUPS = 3, /* commands before clients may begin */
    SIM_LIFE_PATH_SIZE = 256,
};

#define SIM_LIFE_SECOND_US (1000ULL * SIM_CLOCK_MS)

struct sim_life_op;

/* A machine, and the node that runs on it. */
struct sim_life_machine {
    struct sim_node *node;
    bool is_witness; /* it has no clients */
    char dir[SIM_LIFE_PATH_SIZE];
    struct sim_life_op *open; /* its clients' pending operations */
    size_t open_count;
    uint64_t last_answer; /* log index of this process's last completed proposal */
    uint64_t term;        /* highest term seen on this node */
    uint64_t led_term;    /* the last term in which it was leader */
    uint64_t waiting_us,
        seen_answer; /* since when it is ready but gets no answer; the last one */
    bool was_stuck;
    uint64_t led_from; /* its commit index when it became leader */
    uint64_t stop_us;  /* its process is stopping, and ends by then; or 0 */
    /* In a pair. */
    uint64_t joined_id; /* of the last node that has had the cluster on this disk */
    uint64_t copy_id;   /* of the node on the copy of its disk; 0: there is none */
    bool has_lost_log;  /* its node has found that it was set back, and must join again */
};

/* An old copy of a machine's data directory. */
struct sim_life_copy {
    enum {
        SIM_LIFE_COPY_NONE,
        SIM_LIFE_COPY_TAKEN,
        SIM_LIFE_COPY_RESTORED,
        SIM_LIFE_COPY_FOUND
    } stage;
    size_t machine;
    uint64_t id, term, last_index;
};

/* sim_life_revert.c */
struct sim_life_revert {
    bool is_formed;          /* both nodes have been up */
    size_t clone;            /* the machine on which a clone runs */
    uint64_t clone_until_us; /* 0: none runs */
    uint64_t original_id;
    /* The messages that a revert has erased, or that are in kept files or on a clone. */
    struct strbuf elsewhere;
};

struct sim_life {
    const struct sim_config *config;
    struct sim_life_report *report;
    struct prng prng;
    struct sim_clock clock;
    struct sim_net net;
    uint32_t faults;
    bool is_healing;

    size_t machine_count;
    struct sim_life_machine machines[SIM_LIFE_NODES_MAX];
    uint64_t ids[SIM_LIFE_NODES_MAX]; /* of the node on each machine */
    uint64_t last_id;

    /* The workload and the invariants. */
    struct sim_clock_event work;
    struct sim_history history;
    struct strbuf entry; /* buffer for reading a log entry */
    struct arena arena;  /* memory for parsing a message */
    struct judge registers[SIM_LIFE_REGISTERS];
    uint64_t moment; /* logical time: counts starts and ends of operations */
    size_t message_count, setup_done;

    struct sim_clock_event nemesis, restart, rejoin;
    struct sim_clock_event pair;
    uint64_t excluded_id; /* by the last takeover */
    bool is_careful;      /* the operator takes over only when the status says so */
    uint64_t idle_looks;
    struct sim_life_revert revert;
    struct sim_clock_event grey;
    struct sim_life_copy copy;
    size_t one_way; /* the machine that is cut off in one direction */
    bool is_one_way_inbound;
    uint64_t one_way_until_us;
    struct sim_clock_event step;
    size_t stepped; /* the machine whose clock may be wrong */
    int64_t step_count;
    struct sim_clock_event damage;
    bool has_damage; /* on one machine at a time, so that an intact copy exists */
    size_t damaged;
    bool was_damage_found, is_damage_hidden;
    struct state_repair repair; /* of that machine */
    size_t restarting;          /* the machine that `restart` will restart */

    /* The node table as an administrator keeps it, from which the leader plans membership
     * changes. */
    struct sim_clock_event plan;
    struct voter_plan_node table[SIM_LIFE_NODES_MAX]; /* by machine */
    uint64_t removed_term, removed_index; /* when the leader's log lost the member */
    uint64_t wanted[SIM_LIFE_NODES_MAX];  /* by machine: the index it needs to vote */
};

#define SIM_LIFE_TRACE(l, ...)                                                                 \
    do {                                                                                       \
        if ((l)->config->is_traced) {                                                          \
            (void)printf("%9.3f ms  ", (double)(l)->clock.now_us / (double)SIM_CLOCK_MS);      \
            (void)printf(__VA_ARGS__);                                                         \
            (void)printf("\n");                                                                \
        }                                                                                      \
    } while (0)

/* ---- sim_life.c ------------------------------------------------------------------------- */

uint64_t sim_life_below(struct sim_life *l, uint64_t bound);
/* Whether this kind of fault is enabled now. */
bool sim_life_may(const struct sim_life *l, enum sim_life_fault fault);
void sim_life_start(struct sim_life *l, size_t machine);
void sim_life_crash(struct sim_life *l, size_t machine, bool is_power_cut);
/* Gives the machine an empty disk and a node with a new id. */
void sim_life_replace(struct sim_life *l, size_t machine);
/* Returns the machine of the leader of the highest term, or machine_count if there is none. */
size_t sim_life_leader(const struct sim_life *l);

/* ---- sim_life_client.c ------------------------------------------------------------------ */

void sim_life_client_begin(struct sim_life *l);
void sim_life_client_answered(struct proposal *p, void *arg);
void sim_life_client_read_ready(struct read_index_read *read, void *arg);
/* Drops the machine's pending operations. Their outcome stays unknown. */
void sim_life_client_forget(struct sim_life *l, size_t machine);
/* Checks the stored messages on every node, and the history of every register. */
void sim_life_client_check(struct sim_life *l);

/* ---- sim_life_fault.c ------------------------------------------------------------------- */

void sim_life_fault_begin(struct sim_life *l);
/* Called when the machine's node enters a new term. */
void sim_life_fault_elected(struct sim_life *l, size_t machine);

/* ---- sim_life_damage.c ------------------------------------------------------------------ */

void sim_life_damage_begin(struct sim_life *l);
/* Checks that no state has damage. */
void sim_life_damage_check(struct sim_life *l);

/* ---- sim_life_grey.c -------------------------------------------------------------------- */

void sim_life_grey_begin(struct sim_life *l);
/* Whether a machine was set back, and has not joined again yet. */
bool sim_life_grey_is_pending(const struct sim_life *l);
/* The machine's node has stopped, because it found that it was set back. */
void sim_life_grey_found(struct sim_life *l, size_t machine);

/* ---- sim_life_pair.c -------------------------------------------------------------------- */

void sim_life_pair_begin(struct sim_life *l);
/* Whether the partner of this machine's node leads without it, so that it must join again. */
bool sim_life_pair_is_replaceable(const struct sim_life *l, size_t machine);
/* Whether both nodes run, and report that. */
bool sim_life_pair_has_diverged(const struct sim_life *l);

/* ---- sim_life_revert.c ------------------------------------------------------------------ */

void sim_life_revert_look(struct sim_life *l);
bool sim_life_revert_is_clone(const struct sim_life *l, size_t machine);
/* Stops a node that will join again, and notes the files that it keeps. */
void sim_life_revert_leave(struct sim_life *l, size_t machine);
void sim_life_revert_check(struct sim_life *l);

/* ---- sim_life_time.c -------------------------------------------------------------------- */

void sim_life_time_begin(struct sim_life *l);
/* Checks the timestamp of an entry that has just been committed. */
void sim_life_time_check(struct sim_life *l, uint64_t stamp_us);
void sim_life_time_updated(const struct replica_time *time, uint64_t steady_us, void *arg);

/* ---- sim_life_plan.c -------------------------------------------------------------------- */

void sim_life_plan_begin(struct sim_life *l);
/* Starts removing a node. Its machine then rejoins with a new id. */
void sim_life_plan_remove(struct sim_life *l, size_t machine);
/* Whether no node is joining or being removed. */
bool sim_life_plan_is_settled(const struct sim_life *l);
/* Checks that all nodes have the same configuration, whatever changes were begun and lost. */
void sim_life_plan_check_members(struct sim_life *l);

/* With a witness and short logs, one node's state may be the only copy of a compacted entry. */
static inline bool sim_life_may_have_last_copy(const struct sim_life *l)
{
    return (l->faults & SIM_LIFE_WITNESS) && (l->faults & SIM_LIFE_SMALL_LOGS);
}
