/* SPDX-License-Identifier: Apache-2.0 */
/* Incoming streams from other XMPP servers, with STARTTLS or direct TLS.
 *
 * A stream proves a domain with a certificate, or by dialback where the settings allow that. A
 * stanza from any other domain ends the stream. Every node accepts streams.
 *
 * Threads: the service's worker. */
#pragma once

#include "base/util/list.h"
#include "node/federation/federation_inbox.h"

struct federation_peer;
struct listener;
struct node_config;

enum {
    FEDERATION_SERVER_STREAMS_MAX = 4096,
    FEDERATION_SERVER_DOMAINS_MAX = 32, /* per stream */
};

/* Initialize context and inbox; zero the rest. */
struct federation_server {
    struct federation_context *context;
    struct federation_inbox *inbox;
    struct federation_port {
        struct federation_server *server;
        struct listener *listener;
        bool is_direct_tls, has_warned;
    } ports[2];
    LIST_HEAD(, federation_peer) peers;
    size_t count;
};

/* Opens the ports that are not open yet. Ends streams that the settings no longer permit. */
void federation_server_refresh(struct federation_server *server,
                               const struct node_config *node);

/* Closes the ports and ends all streams. It can be refreshed again afterwards. */
void federation_server_stop(struct federation_server *server);

/* The inbox has room again. */
void federation_server_resume(void *server);
