/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the node's check of itself (cluster/ha/self_check.h), and publishes the verdict through
 * replica_status(), the metrics and the log.
 *
 * A thread of its own measures the disk and syncs a block every two seconds, so a hung disk is
 * found on an idle node too, and no thread that reports it touches the disk.
 *
 * Threads: the main loop. */
#pragma once

struct cluster;
struct loop;
struct node_health;
struct node_monitor;
struct replica;

enum {
    NODE_HEALTH_SYNC_S = 5
}; /* a synced write that takes longer means that the disk hangs */

/* All borrowed until node_health_free(). */
struct node_health_config {
    struct loop *main;
    struct node_monitor *monitor;
    struct replica *replica;
    struct cluster *cluster; /* may be NULL */
    const char *data_dir;
    bool (*is_serving)(void *arg);
    void (*changed)(void *arg); /* the reason has */
    void *arg;
};

int node_health_open(const struct node_health_config *config, struct node_health **ret_health);

/* Ends the checks; the last verdict stays. Call before the replica closes. */
void node_health_close(struct node_health *h);

/* Blocks until the thread has ended. Accepts NULL. */
void node_health_free(struct node_health *h);
