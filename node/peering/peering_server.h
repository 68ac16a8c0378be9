/* SPDX-License-Identifier: Apache-2.0 */
/* Port 7400: the connections and methods of PeeringService.
 *
 * A caller is the peer whose CA signed its certificate. Any other caller can only Join, and its
 * connection is short-lived.
 *
 * Threads: the context's worker. */
#pragma once

#include "node/peering/peering_context.h"

struct peering_server;

enum {
    /* Unauthenticated connections; the oldest is closed. */
    PEERING_SERVER_UNAUTHENTICATED_MAX = 64,
    PEERING_SERVER_PER_PEER_MAX = 8, /* likewise, with a Deliver stream and without one */
    PEERING_SERVER_SILENT_MS = 30000,
};

/* Returns 0, or the error of the listener. */
int peering_server_open(struct peering_context *context, struct peering_server **ret_server);

/* Applies changes to the list of peers, and loads a renewed certificate. */
void peering_server_refresh(struct peering_server *s, bool is_renewed);

/* Ends all connections. Free it once the context has closed. Both accept NULL. */
void peering_server_close(struct peering_server *s);
void peering_server_free(struct peering_server *s);
