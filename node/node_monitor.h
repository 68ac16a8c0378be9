/* SPDX-License-Identifier: Apache-2.0 */
/* Node monitor: handles signals, watches certificate files and the age of ticket keys, and
 * checks that every loop is making progress. systemd's watchdog is fed only while the node is
 * live.
 *
 * Threads: the main loop. */
#pragma once

#include <stddef.h>
#include <stdint.h>

struct atomic_cell;
struct loop;
struct node_monitor;
struct tls_context;
struct tls_context_ticket_key;

enum node_monitor_signal {
    NODE_MONITOR_STOP,   /* TERM, INT */
    NODE_MONITOR_RELOAD, /* HUP */
    NODE_MONITOR_DEBUG,  /* USR1 */
    NODE_MONITOR_DUMP,   /* USR2 */
};

struct node_monitor_events {
    void (*signalled)(enum node_monitor_signal signal, void *arg);
    void (*certificates_changed)(void *arg); /* on disk, since they were last loaded */
    void (*poll_files)(void *arg);           /* whenever those are checked */
    struct atomic_cell *stall_ms; /* set every second: the longest current loop stall */
    void *arg;
};

enum { NODE_MONITOR_LOOPS_MAX = 84, NODE_MONITOR_CONTEXTS_MAX = 8 };

/* Starts monitoring on the main loop. */
int node_monitor_open(struct loop *loop, const struct node_monitor_events *events,
                      struct node_monitor **ret_watch);

/* Adds a loop to check; it must outlive the monitor. At most NODE_MONITOR_LOOPS_MAX. */
void node_monitor_add_loop(struct node_monitor *watch, struct loop *loop);

/* The same for a loop that blocks only on data_dir. If it stalls for limit_s, the disk hangs.
 */
void node_monitor_add_writer(struct node_monitor *watch, struct loop *loop, unsigned limit_s);
/* Call before any of those loops is freed. */
void node_monitor_remove_writers(struct node_monitor *watch);

/* IMPAIRMENT_BIT()s for the stalled loops; only: NULL for all. */
uint32_t node_monitor_impairments(const struct node_monitor *watch, const struct loop *only);

/* Whether no loop is stalled. A stalled writer counts only while the node releases its clients:
 * otherwise a restart would end their sessions, and not repair the disk. */
bool node_monitor_is_live(const struct node_monitor *watch);
void node_monitor_set_releasing(struct node_monitor *watch, bool is_releasing);

/* Adds a TLS context, to watch its files and rotate its ticket keys. */
void node_monitor_add_context(struct node_monitor *watch, struct tls_context *ctx);

/* Installs the cluster's ticket keys in all contexts, permanently replacing the process's own
 * keys. previous may be NULL. */
void node_monitor_set_tickets(struct node_monitor *watch,
                              const struct tls_context_ticket_key *current,
                              const struct tls_context_ticket_key *previous);

/* Closes the handles and frees the monitor in a later loop iteration. Accepts NULL. */
void node_monitor_close(struct node_monitor *watch);
