/* SPDX-License-Identifier: Apache-2.0 */
/* Port 7400 of a telephony node: the connections of IlsService (ils_methods.h).
 *
 * A connection that has not authenticated with Hello is short-lived.
 *
 * Threads: the admin loop, which connections and calls hold open. */
#pragma once

#include "cluster/link/rpc_conn.h"
#include "cluster/services/peering/peer_info.h"

struct services_context;
struct ils_server;

/* Reached through rpc_call.caller.line; valid as long as the call has its exchange. */
struct ils_conn {
    struct rpc_conn rpc;
    char cluster[PEER_INFO_NAME_MAX + 1]; /* the caller, once it has authenticated */
    bool has_sent_hello, is_hub;
    struct rpc_call *watch;  /* the pending Watch call */
    uint64_t watch_until_ms; /* its deadline */
    uint64_t watch_version;  /* of the clusters, when they were last compared */
};

/* Creates the server, which does not listen yet. The calls' host has the services_context as
 * its `arg`. */
struct ils_server *ils_server_new(struct services_context *services);

/* Opens the port if needed, and loads a renewed certificate. On failure returns false and
 * appends the reason to why. */
bool ils_server_listen(struct ils_server *s, struct strbuf *why);

/* Answers the Watch calls that are due. Call several times a second. */
void ils_server_tick(struct ils_server *s);

/* Both close all connections, which must then authenticate again. The second also closes the
 * port. */
void ils_server_disconnect(struct ils_server *s);
void ils_server_stop(struct ils_server *s);

/* Call after the loop has ended. */
void ils_server_free(struct ils_server *s);
