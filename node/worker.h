/* SPDX-License-Identifier: Apache-2.0 */
/* Worker: a thread that serves clients. It owns its listeners (all workers share the ports with
 * SO_REUSEPORT), its connections, and the users that hash to it.
 *
 * Threads: worker_start() and worker_free() on the main thread, before and after the loop runs;
 * worker_close() from any thread. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"
#include "node/xmpp/c2s/c2s.h"

struct admin_server;
struct bosh_shared;
struct cluster;
struct credentials;
struct httpd_relay;
struct register_limit;
struct im;
struct loop;
struct node_config;
struct pool;
struct replica;
struct tls_context;
struct upload_config;
struct worker;
struct xmpp_metrics;

struct worker_config {     /* all borrowed for the worker's lifetime */
    unsigned index, count; /* count: the number of workers */
    struct loop *loop;
    struct im *im;
    const struct node_config *node;
    const char *domain;
    struct tls_context *const *tls; /* enum c2s_listener_kind */
    struct bosh_shared *bosh_shared;
    struct credentials *credentials;
    const struct xmpp_metrics *metrics;
    struct pool *pool;
    struct admin_server *admin;
    struct httpd_relay *relay;
    struct register_limit *register_limit; /* shared by the node's workers */
    const struct upload_config *uploads;   /* NULL disables uploads */
    struct replica *replica;
    struct cluster *cluster; /* may be NULL */
    /* Called once on the worker's loop: rc 0 if it is serving, otherwise why describes the
     * port's error. */
    void (*opened)(struct worker *worker, int rc, const char *why, void *arg);
    void (*closed)(struct worker *worker, void *arg);
    void *arg;
};

/* Creates a worker on a loop that is not yet running, and starts the loop. Its listeners and
 * its part of the IM core open on that thread. Returns 0, or the thread start error. */
int worker_start(const struct worker_config *config, struct worker **ret_worker);

/* Stops listening, ends all sessions and connections as their protocol requires, and flushes
 * their state. closed() follows. Any thread. */
void worker_close(struct worker *worker);

/* Reloads the settings after a change. Any thread. */
void worker_refresh(struct worker *worker);

unsigned worker_index(const struct worker *worker);

/* Call after closed(), once the loop has ended. Accepts NULL. */
void worker_free(struct worker *worker);
