/* SPDX-License-Identifier: Apache-2.0 */
/* The context of a node's web services (OAuth, EPASSoap, AXL, UDS, service profiles).
 *
 * All services of port 8443 run on one loop, the profile service on another. Handlers run once
 * the node belongs to a cluster, and also without a quorum.
 *
 * Threads: the context's loop. */
#pragma once

#include "cluster/services/http/httpd.h"

/* The release of Unified CM whose AXL and UDS interfaces are followed. Clients choose their
 * schema by it. */
#define WEB_CONTEXT_API_VERSION "14.0.1"

struct admin_server;
struct auth_service;
struct cluster;
struct credentials;
struct node_config;
struct pool;
struct replica;
struct sso_service;

/* All borrowed for the lifetime of the service. */
struct web_context {
    struct loop *loop;
    const struct node_config *node;
    struct replica *replica;
    struct cluster *cluster;    /* NULL: a node without links */
    struct admin_server *admin; /* for admin_local_call_ask() */
    struct pool *pool;          /* for work that would block the loop */
    struct credentials *credentials;
    struct auth_service *auth;
    struct sso_service *sso; /* on port 8443 */
};

struct web_service {
    const char *name; /* the `service` label of the metrics */
    const struct httpd_route *routes;
    bool is_central_only; /* not served by a telephony cluster */
    /* Returns the service's state, which handlers find in request->context. Called before the
     * loop runs. NULL: request->context is the struct web_context. */
    void *(*open)(struct web_context *context);
    /* Frees the state, on the loop, after the last request was replied to. May be NULL. */
    void (*close)(void *state);
};
