/* SPDX-License-Identifier: Apache-2.0 */
/* The network between simulated nodes: it delays, loses and doubles messages, and cuts nodes
 * off from each other.
 *
 * Between two nodes there are as many connections as there are between real ones: each node
 * dials the other, and either sends on both. Messages of one connection arrive in the order
 * they were sent, those of two in any. A message is whole or not there.
 *
 * The weather changes in epochs of random length: each draws new rates for every link, cuts
 * some in one direction and now and then splits the nodes. Between epochs the simulator's own
 * nemesis may cut and heal as it likes.
 *
 * All is drawn from one seed, and happens on the clock. Single-threaded. */
#pragma once

#include "base/sys/prng.h"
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

/* The worst there may be; a simulation draws its own, so that each seed meets other faults. */
struct sim_net_weather {
    uint64_t epoch_min_us, epoch_max_us; /* max 0: the weather stays */
    uint64_t delay_min_us, delay_max_us;
    uint32_t loss_max, doubling_max; /* of messages */
    uint32_t cut_chance;             /* of each direction of a link, an epoch */
    uint32_t split_chance;           /* an epoch */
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
    struct sim_net_message *on_way;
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

/* What is on its way is lost. Before the clock's own end. */
void sim_net_done(struct sim_net *net);

/* Copies the message. */
void sim_net_send(struct sim_net *net, size_t from, size_t to,
                  enum sim_net_connection connection, struct span message);

/* One direction; what is on its way through a cut is lost. */
void sim_net_cut(struct sim_net *net, size_t from, size_t to, bool is_cut);

/* Both directions between the nodes whose bit is set and the others; other cuts stay. */
void sim_net_split(struct sim_net *net, uint32_t side);

/* Nothing is cut, lost or doubled; delays stay, and so do epochs unless is_lasting. */
void sim_net_heal(struct sim_net *net, bool is_lasting);

/* The node crashed: what is on its way from and to it is lost. */
void sim_net_forget_node(struct sim_net *net, size_t node);
