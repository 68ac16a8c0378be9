/* SPDX-License-Identifier: Apache-2.0 */
/* Reloads the node file's log settings and the certificates of a running node.
 *
 * Threads: the main thread. */
#pragma once

struct presence_node;
struct wheel_timer;

/* For SIGHUP. */
void node_reload(struct presence_node *node);

/* In both, arg is the node. */
void node_reload_certificates(void *arg);
void node_reload_log_level(struct wheel_timer *timer, void *arg);

/* Reads formation.secret_file again. arg: the node. */
void node_reload_secret(void *arg);
