/* SPDX-License-Identifier: Apache-2.0 */
/* What the files sim_life*.c share; nobody else includes it. */
#pragma once

#include <stdio.h>

#include "base/util/arena.h"
#include "cluster/ha/voterplan.h"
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

/* A machine, and the node that lives on it. */
struct sim_life_machine {
    struct sim_node *node;
    bool is_witness; /* it has no clients */
    char dir[SIM_LIFE_PATH_SIZE];
    struct sim_life_op *open; /* what its clients wait for */
    size_t open_count;
    uint64_t last_answer; /* log index of this process's last answer to a proposal */
    uint64_t term;        /* highest that was seen here */
    uint64_t led_term;    /* the last in which it led, ... */
    uint64_t led_from;    /* ... and what was committed when that began */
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

    /* What clients do, and what must hold. */
    struct sim_clock_event work;
    struct sim_history history;
    struct strbuf entry; /* of a log, while it is looked at */
    struct arena arena;  /* the same for a message */
    struct judge registers[SIM_LIFE_REGISTERS];
    uint64_t moment; /* counts beginnings and ends of operations */
    size_t message_count, setup_done;

    struct sim_clock_event nemesis, relapse, reunion;
    size_t relapsing; /* the machine that is struck then */

    /* The table of nodes, as an administrator has it, and the plan the leader makes of it. */
    struct sim_clock_event plan;
    struct voterplan_node table[SIM_LIFE_NODES_MAX]; /* by machine */
    uint64_t removed_term, removed_index; /* the leader has no removed node in its log then */
    uint64_t wanted[SIM_LIFE_NODES_MAX];  /* by machine: what its node must have for a vote */
};

#define SIM_LIFE_TELL(l, ...)                                                                  \
    do {                                                                                       \
        if ((l)->config->is_told) {                                                            \
            (void)printf("%9.3f ms  ", (double)(l)->clock.now_us / SIM_CLOCK_MS);              \
            (void)printf(__VA_ARGS__);                                                         \
            (void)printf("\n");                                                                \
        }                                                                                      \
    } while (0)

/* ---- sim_life.c ------------------------------------------------------------------------- */

uint64_t sim_life_below(struct sim_life *l, uint64_t bound);
/* Whether this life has such faults, now. */
bool sim_life_may(const struct sim_life *l, enum sim_life_fault fault);
void sim_life_start(struct sim_life *l, size_t machine);
void sim_life_crash(struct sim_life *l, size_t machine, bool is_power_cut);
/* The machine gets a blank disk and a node of a new id. */
void sim_life_replace(struct sim_life *l, size_t machine);
/* Whose node leads in the highest term; machine_count: nobody's. */
size_t sim_life_leader(const struct sim_life *l);

/* ---- sim_life_client.c ------------------------------------------------------------------ */

void sim_life_client_begin(struct sim_life *l);
void sim_life_client_answered(struct proposal *p, void *arg);
void sim_life_client_read_ready(struct readindex_read *read, void *arg);
/* The clients of a machine will never know. */
void sim_life_client_forget(struct sim_life *l, size_t machine);
/* Looks at all that was written, on every node. */
void sim_life_client_check(struct sim_life *l);

/* ---- sim_life_fault.c ------------------------------------------------------------------- */

void sim_life_fault_begin(struct sim_life *l);
/* The machine's node is in a new term. */
void sim_life_fault_elected(struct sim_life *l, size_t machine);

/* ---- sim_life_plan.c -------------------------------------------------------------------- */

void sim_life_plan_begin(struct sim_life *l);
/* A node is to leave for good; its machine comes back as another. */
void sim_life_plan_remove(struct sim_life *l, size_t machine);
/* Nobody is on the way out or in. */
bool sim_life_plan_is_settled(const struct sim_life *l);
/* All nodes count the same members, whatever changes were begun and lost. */
void sim_life_plan_check_members(struct sim_life *l);
