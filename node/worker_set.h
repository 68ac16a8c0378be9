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
struct httpd_relay;
struct im;
struct spool;
struct worker_set;
struct loop;
struct node_config;
struct pool;
struct replica;
struct strbuf;
struct tls_context;

enum { WORKER_SET_WORKERS_MAX = 64 };

struct worker_set_config { /* borrowed for the lifetime of the worker set */
    struct loop *main;
    const struct node_config *node;
    struct tls_context *const *tls; /* enum c2s_listener_kind */
    struct credentials *credentials;
    struct pool *pool;
    struct admin_server *admin; /* runs ad-hoc admin commands from clients */
    struct httpd_relay *relay;  /* to the web services */
    struct replica *replica;
    struct cluster *cluster; /* NULL if there are never other nodes */
    /* Called once: rc 0 if all workers are serving, otherwise the error of one that failed. */
    void (*opened)(int rc, const char *why, void *arg);
    void (*closed)(void *arg);
    void *arg;
};

/* Creates the workers' loops without starting them. Returns 0 or a negative error. */
int worker_set_new(const struct worker_set_config *config, struct worker_set **ret_workers);

/* Starts the workers for a domain (copied). Returns 0, and opened() follows; or a negative
 * error, and the caller must still close what was started. */
int worker_set_open(struct worker_set *workers, const char *domain, struct strbuf *why);

/* Ends all sessions and connections. closed() follows, at once if nothing was started. */
void worker_set_close(struct worker_set *workers);

/* Call after closed(), or if worker_set_open() was never called. Free the replica first,
 * because it posts answers to the loops. Accepts NULL. */
void worker_set_free(struct worker_set *workers);

struct im *worker_set_im(const struct worker_set *workers); /* NULL before worker_set_open() */
unsigned worker_set_worker_count(const struct worker_set *workers);
struct loop *worker_set_loop(const struct worker_set *workers, unsigned index);
const char *
worker_set_domain(const struct worker_set *workers); /* NULL before worker_set_open() */

/* Counts this node's sessions; *ret_clients are connected. Any thread; may be slightly
 * stale. */
uint64_t worker_set_session_count(const struct worker_set *workers, uint64_t *ret_clients);

/* Admin queries about live sessions (admin/core/admin_hooks.h). Any thread, while the workers
 * are serving. Return 0, or a negative error if the query is not accepted. */
int worker_set_ask(struct worker_set *workers, struct admin_hooks_ask *ask);
int worker_set_trace(struct worker_set *workers, struct admin_hooks_trace *ask);

/* Borrowed; NULL before worker_set_open(). */
struct spool *worker_set_spool(const struct worker_set *workers);
