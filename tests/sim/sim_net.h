/* SPDX-License-Identifier: Apache-2.0 */
/* The network between simulated nodes. It delays, loses and duplicates messages, and partitions
 * nodes.
 *
 * As in a real cluster, two nodes have two connections: each node dials the other, and either
 * can send on both. Messages are ordered within a connection, but not across connections. A
 * message arrives whole or not at all.
 *
 * The network conditions ("weather") change in epochs of random length. Each epoch draws new
 * rates for every link, cuts some links in one direction, and sometimes partitions the nodes.
 * Between epochs, the fault injector may cut and heal links too.
 *
 * Everything is drawn from one seed and runs on the virtual clock. Single-threaded. */
#pragma once

#include "base/sys/prng.h"
#include "base/util/list.h"
#include "base/util/span.h"
#include "tests/sim/sim_clock.h"

enum {
    SIM_NET_NODES_MAX = 16,
    SIM_NET_ALWAYS = 1000, /* rates and chances are in thousandths */
};

enum sim_net_connection {
    SIM_NET_OWN,   /* the sender dialled it */
    SIM_NET_OTHER, /* the receiver did */
    SIM_NET_CONNECTIONS,
};

/* Bounds for the network conditions. Each epoch draws the actual values, so that each seed
 * meets different faults. */
struct sim_net_weather {
    uint64_t epoch_min_us, epoch_max_us; /* max 0: conditions never change */
    uint64_t delay_min_us, delay_max_us;
    uint32_t loss_max, doubling_max; /* message loss and duplication rates */
    uint32_t cut_chance;             /* for each link direction and epoch */
    uint32_t split_chance;           /* of a partition, for each epoch */
};

struct sim_net_link {
    uint64_t delay_max_us;
    uint32_t loss, doubling;
    bool is_cut;
    uint64_t last_due_us[SIM_NET_CONNECTIONS];
};

struct sim_net {
    struct sim_clock *clock;
    struct prng prng;
    struct sim_net_weather weather;
    struct sim_clock_event epoch;
    size_t node_count;
    struct sim_net_link links[SIM_NET_NODES_MAX][SIM_NET_NODES_MAX]; /* from, to */
    uint64_t lives[SIM_NET_NODES_MAX];
    LIST_HEAD(, sim_net_message) on_way;
    void (*arrived)(size_t from, size_t to, enum sim_net_connection connection,
                    struct span message, void *arg); /* may send; message: borrowed */
    void *arg;
};

/* Nodes are 0 .. node_count - 1. The clock is borrowed. */
void sim_net_init(struct sim_net *net, struct sim_clock *clock, uint64_t seed,
                  size_t node_count, const struct sim_net_weather *weather,
                  void (*arrived)(size_t from, size_t to, enum sim_net_connection connection,
                                  struct span message, void *arg),
                  void *arg);

/* Drops the messages in flight. Call it before sim_clock_done(). */
void sim_net_done(struct sim_net *net);

/* Copies the message. */
void sim_net_send(struct sim_net *net, size_t from, size_t to,
                  enum sim_net_connection connection, struct span message);

/* Cuts or restores one direction. Messages that arrive during a cut are lost. */
void sim_net_cut(struct sim_net *net, size_t from, size_t to, bool is_cut);

/* Partitions the nodes whose bit is set from the others, in both directions. Other cuts
 * remain. */
void sim_net_split(struct sim_net *net, uint32_t side);

/* Ends all cuts, loss and duplication. Delays remain, and epochs continue unless is_lasting. */
void sim_net_heal(struct sim_net *net, bool is_lasting);

/* The node crashed: drops the messages in flight to and from it. */
void sim_net_forget_node(struct sim_net *net, size_t node);
