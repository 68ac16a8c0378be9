/* SPDX-License-Identifier: Apache-2.0 */
/* Port 7400 of a telephony node: the connections of IlsService (ils_methods.h).
 *
 * A connection that has not authenticated with Hello is short-lived.
 *
 * Threads: the admin loop, which connections and calls hold open. */
#pragma once

#include "cluster/link/httpio.h"
#include "cluster/services/peering/peer_info.h"
#include "proto/rpc/rpc_call.h"

struct services_context;
struct ils_server;

/* rpc_call.caller.line, as long as the call has its exchange. */
struct ils_conn {
    struct ils_server *server;
    struct ils_conn *next, **where;
    struct httpio io;
    struct rpc_caller caller;
    struct wheel_timer deadline;
    char cluster[PEER_INFO_NAME_MAX + 1]; /* the caller, once it has authenticated */
    bool has_greeted, is_hub;
    struct rpc_call *watch;  /* that waits for a change */
    uint64_t watch_until_ms; /* it is answered then */
    uint64_t watch_version;  /* of the clusters, when they were last compared */
};

/* It does not listen yet. The calls' host has the services_context as its `arg`. */
struct ils_server *ils_server_new(struct services_context *services);

/* Opens the port unless it is open, and takes a renewed certificate. false: why says why not.
 */
bool ils_server_listen(struct ils_server *s, struct strbuf *why);

/* Answers the Watch calls that are due. Call several times a second. */
void ils_server_tick(struct ils_server *s);

/* Ends all connections, which have to authenticate again; the second also closes the port. */
void ils_server_disconnect(struct ils_server *s);
void ils_server_stop(struct ils_server *s);

/* After the loop has ended. */
void ils_server_free(struct ils_server *s);
