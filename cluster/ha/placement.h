/* SPDX-License-Identifier: Apache-2.0 */
/* Assigns each user a home node and a backup node. This is a preference: any node can serve any
 * user. All nodes compute the same result from the same tables, and adding or removing a node
 * moves only its own users.
 *
 * A hash selects the user's redundancy group, and the group's assignment mode selects the node.
 * Without groups, all full nodes form one. The backup is in another site than the home node if
 * the group has one.
 *
 * An administrator may assign a user to a node instead (EndUser.presence_server). */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/span.h"
#include "cluster/ha/failover.h"

struct statedb_view;

enum { PLACEMENT_NODES_MAX = 64 };

#define PLACEMENT_UNASSIGNED "none" /* in place of a node name: the user has no home */

struct placement_node {
    uint64_t id;
    uint64_t first_id; /* its id before it joined again, which is the one hashed; or 0 */
    uint64_t name;     /* hash of the node's name */
    uint64_t site;     /* hash of its site's name */
    enum failover_state state;
    uint64_t group;         /* hash of its name; 0: in none */
    bool is_first;          /* first in its group: the active node */
    bool is_active_standby; /* its group's mode */
    bool is_by_hand;        /* its group gets no automatic assignments */
};

struct placement {
    struct placement_node nodes[PLACEMENT_NODES_MAX];
    size_t count;
    bool has_groups;
    const struct statedb_view *view; /* for users' assignments; NULL: there are none */
};

struct placement_home {
    uint64_t home, backup; /* ids; 0: there is none */
    uint64_t serving;      /* the one to use now, or else any serving node; 0: none */
};

/* Reads the tables; returns 0 or an error. Repeat it after a NODE feed row. */
int placement_read(const struct statedb_view *view, struct placement *ret_placement);

/* user: a normalized bare JID. */
struct placement_home placement_find(const struct placement *p, struct span user);

/* The node that a group's mode selects for the user; 0 if the group has no nodes. Pure. */
uint64_t placement_in_group(const struct placement *p, struct span user, uint64_t group);

/* placement_find() for a known assignment: a node name, PLACEMENT_UNASSIGNED, or "". An
 * assignment to a node that is not in the cluster counts as "". Pure. */
struct placement_home placement_find_assigned(const struct placement *p, struct span user,
                                              const char *assignment);
