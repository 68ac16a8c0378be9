/* SPDX-License-Identifier: Apache-2.0 */
/* Reports the node's status to systemd and to the log.
 *
 * Threads: the main thread. */
#pragma once

#include "cluster/services/config/node_config.h"

struct worker_set;
struct replica;
struct tls_context;

/* The status last sent to systemd. A zeroed struct is valid. */
struct node_report {
    char status[NODE_CONFIG_DOMAIN_SIZE + 64];
};

/* Sends READY=1 and a STATUS, if that has changed. For systemd a node is ready once it can be
 * administered, because a cluster or a quorum may need an administrator first. domain: the
 * domain that the node serves, or NULL. is_voting: it has started as a witness. */
void node_report_status(struct node_report *report, const struct node_config *config,
                        struct replica *replica, const char *domain, bool is_voting);

/* Sets level and format of the log. replica NULL: node.yaml alone decides. */
void node_report_configure_log(const struct node_config *config, struct replica *replica);

/* Logs the node's state, for SIGUSR2. */
void node_report_dump(struct replica *replica, const struct worker_set *workers, int phase);

/* Logs a warning if the certificate that a context serves has expired. */
void node_report_expiry(const struct node_config *config, struct tls_context *tls);
