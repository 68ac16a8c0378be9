/* SPDX-License-Identifier: Apache-2.0 */
/* The daemon: starts and connects all components in this order, and stops them in reverse:
 *
 *   pool -> replica -> admin server -> (cluster known, replica ready) -> workers
 *
 * Until its cluster is initialised, a node runs without workers. It offers the admin socket for
 * `presencectl cluster init` and starts serving once that is applied.
 *
 * Signals: TERM and INT stop it gracefully, and a second one at once. HUP reloads certificates
 * and log settings. USR1 enables debug logging for 10 minutes. systemd is notified when the
 * node is ready, and its watchdog is fed only while every loop makes progress (sd_notify(3)).
 *
 * Threads: presence_node_run() on the main thread. */
#pragma once

enum presence_node_exit { /* exit statuses of presenced(8) */
                          PRESENCE_NODE_EXIT_STOPPED = 0,
                          PRESENCE_NODE_EXIT_CANNOT_START = 1,
                          PRESENCE_NODE_EXIT_CONFIG = 2,
                          PRESENCE_NODE_EXIT_STORE_DAMAGED = 3,
                          PRESENCE_NODE_EXIT_STORE_FAILED = 4,
};

struct node_config;

/* Runs the node until a signal or a failure ends it; returns the exit status. The
 * configuration is borrowed. */
int presence_node_run(const struct node_config *config, const char *version);
