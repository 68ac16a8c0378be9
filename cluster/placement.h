/* SPDX-License-Identifier: Apache-2.0 */
/* Placement: which node is the home of a user, and which one stands in for it. A preference,
 * not a rule: every node serves everybody. Each node comes to the same answer from the same
 * tables, and when a node comes or goes only its own users get another home.
 *
 * A user belongs to a group, by a hash; within it to one of its nodes, as the group's
 * assignment says. As long as there is no group, all full nodes are one.
 *
 * An administrator may assign a user to a node instead (EndUser.presence_server). */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/span.h"
#include "cluster/failover.h"

struct statedb_view;

enum { PLACEMENT_NODES_MAX = 64 };

#define PLACEMENT_UNASSIGNED "none" /* in place of a node name: the user has no home */

struct placement_node {
    uint64_t id;
    uint64_t name; /* its hash */
    enum failover_state state;
    uint64_t group;         /* hash of its name; 0: in none */
    bool is_first;          /* of its group: the active one */
    bool is_active_standby; /* its group */
    bool is_by_hand;        /* nobody is assigned to its group by this */
};

struct placement {
    struct placement_node nodes[PLACEMENT_NODES_MAX];
    size_t count;
    bool has_groups;
    const struct statedb_view *view; /* for users' assignments; NULL: there are none */
};

struct placement_home {
    uint64_t home, backup; /* ids; 0: there is none */
    uint64_t serving;      /* the one of them to turn to now; else any that serves; 0: none */
};

/* Reads the tables; returns 0 or an error. Worth doing anew when the feed tells of a NODE. */
int placement_read(const struct statedb_view *view, struct placement *ret_placement);

/* user: bare address, prepared. */
struct placement_home placement_find(const struct placement *p, struct span user);

/* The same for a known assignment: a node name, PLACEMENT_UNASSIGNED, or "". An assignment to a
 * node that is not in the cluster counts as "". Pure. */
struct placement_home placement_find_assigned(const struct placement *p, struct span user,
                                              const char *assignment);
