/* SPDX-License-Identifier: Apache-2.0 */
/* Worker set: a node's worker threads and the IM core that they share.
 *
 * The loops are created at node start. The workers start serving once the cluster's domain is
 * known, and shut down together.
 *
 * Threads: the main thread; callbacks run on the main loop. */
#pragma once

#include <stdint.h>

struct admin_hooks_ask;
struct admin_hooks_trace;
struct admin_server;
struct credentials;
struct crew;
struct loop;
struct node_config;
struct pool;
struct replica;
struct tlsctx;

enum { CREW_WORKERS_MAX = 64 };

struct crew_config { /* borrowed for the life of the worker set */
    struct loop *main;
    const struct node_config *node;
    struct tlsctx *const *tls; /* enum c2s_door */
    struct credentials *credentials;
    struct pool *pool;
    struct admin_server *admin; /* runs ad-hoc admin commands from clients */
    struct replica *replica;
    struct cluster *cluster; /* NULL if there are never other nodes */
    /* Called once: rc 0 if all workers are serving, otherwise the error of one that failed. */
    void (*opened)(int rc, const char *why, void *arg);
    void (*closed)(void *arg);
    void *arg;
};

/* Creates the workers' loops without starting them. Returns 0 or a negative error. */
int crew_new(const struct crew_config *config, struct crew **ret_crew);

/* Starts the workers for a domain (copied). Returns 0, and opened() follows; or a negative
 * error, and the caller must still close what was started. */
int crew_open(struct crew *crew, const char *domain);

/* Ends all sessions and connections. closed() follows, at once if nothing was started. */
void crew_close(struct crew *crew);

/* Call after closed(), or if crew_open() was never called. Free the replica first, because it
 * posts answers to the loops. Accepts NULL. */
void crew_free(struct crew *crew);

unsigned crew_worker_count(const struct crew *crew);
struct loop *crew_loop(const struct crew *crew, unsigned index);
const char *crew_domain(const struct crew *crew); /* NULL before crew_open() */

/* Counts this node's sessions; *ret_clients are connected. Any thread; may be slightly
 * stale. */
uint64_t crew_session_count(const struct crew *crew, uint64_t *ret_clients);

/* Admin queries about live sessions (admin/core/admin_hooks.h). Any thread, while the workers
 * are serving. Return 0, or a negative error if the query is not accepted. */
int crew_ask(struct crew *crew, struct admin_hooks_ask *ask);
int crew_trace(struct crew *crew, struct admin_hooks_trace *ask);
