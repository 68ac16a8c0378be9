/* SPDX-License-Identifier: Apache-2.0 */
/* Periodic jobs of a serving node. Cluster-wide: archive retention (retention.h) and TLS ticket
 * key rotation (ticket_keys.h). Local: upload expiry (upload_expiry.h).
 *
 * Threads: the main loop. */
#pragma once

struct loop;
struct node_config;
struct node_jobs;
struct node_monitor;
struct replica;

/* All borrowed for the lifetime of the jobs. */
struct node_jobs *node_jobs_open(struct loop *loop, struct replica *replica,
                                 struct node_monitor *watch, const struct node_config *config);

/* Calls closed() once nothing is in progress and the jobs are freed; at once if jobs is
 * NULL. */
void node_jobs_close(struct node_jobs *jobs, void (*closed)(void *arg), void *arg);
