/* SPDX-License-Identifier: Apache-2.0 */
/* Node monitor: handles signals, watches certificate files and the age of ticket keys, and
 * checks that every loop is making progress. systemd's watchdog is fed only while all are.
 *
 * Threads: the main loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

struct cell;
struct loop;
struct node_watch;
struct tlsctx;
struct tlsctx_ticket_key;

enum node_watch_signal {
    NODE_WATCH_STOP,   /* TERM, INT */
    NODE_WATCH_RELOAD, /* HUP */
    NODE_WATCH_DEBUG,  /* USR1 */
    NODE_WATCH_DUMP,   /* USR2 */
};

struct node_watch_events {
    void (*signalled)(enum node_watch_signal signal, void *arg);
    void (*certificates_changed)(void *arg); /* on disk, since they were last loaded */
    struct cell *still_ms; /* set every second: the longest current loop stall */
    void *arg;
};

enum { NODE_WATCH_LOOPS_MAX = 80, NODE_WATCH_CONTEXTS_MAX = 8 };

/* Starts monitoring on the main loop. */
int node_watch_open(struct loop *loop, const struct node_watch_events *events,
                    struct node_watch **ret_watch);

/* Adds a loop to check; it must outlive the monitor. At most NODE_WATCH_LOOPS_MAX. */
void node_watch_add_loop(struct node_watch *watch, struct loop *loop);

/* Adds a TLS context, to watch its files and rotate its ticket keys. */
void node_watch_add_context(struct node_watch *watch, struct tlsctx *ctx);

/* Installs the cluster's ticket keys in all contexts, permanently replacing the process's own
 * keys. previous may be NULL. */
void node_watch_set_tickets(struct node_watch *watch, const struct tlsctx_ticket_key *current,
                            const struct tlsctx_ticket_key *previous);

/* Closes the handles and frees the monitor in a later loop iteration. Accepts NULL. */
void node_watch_close(struct node_watch *watch);
