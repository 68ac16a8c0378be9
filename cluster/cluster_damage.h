/* SPDX-License-Identifier: Apache-2.0 */
/* What the other nodes report about their states. It needs no node table, so it also works on a
 * node that has no state yet.
 *
 * Threads: the cluster thread. */
#pragma once

struct cluster;

enum cluster_damage {
    CLUSTER_DAMAGE_NONE,
    CLUSTER_DAMAGE_SOME, /* a state is damaged, and another is intact */
    CLUSTER_DAMAGE_ALL,  /* a state is damaged, and no other is known to be intact */
};

enum cluster_damage cluster_damage_of_others(const struct cluster *c);
