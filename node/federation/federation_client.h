/* SPDX-License-Identifier: Apache-2.0 */
/* An outgoing stream from one of our domains to a remote one.
 *
 * It tries the domain's servers in turn, requires TLS and verifies the server's certificate.
 * Then it proves our domain with SASL EXTERNAL, or with dialback if the other server does not
 * accept that. Alternatively it only asks the server whether a dialback key is its own.
 *
 * Threads: the service's worker. */
#pragma once

#include "node/federation/federation_context.h"

struct federation_client; /* opaque */

enum federation_client_outcome {
    FEDERATION_CLIENT_FAILED,
    FEDERATION_CLIENT_NO_SUCH_DOMAIN,
    FEDERATION_CLIENT_CLOSED, /* after it was ready */
    FEDERATION_CLIENT_KEY_VALID,
};

struct federation_client_config {
    struct span local, remote;
    struct span key, stream_id; /* to verify; SPAN_NONE for a stream that sends stanzas */
    /* authentication: how the server was verified, "certificate" or "dialback" (static). */
    void (*ready)(const char *authentication, void *arg);
    /* The server has ended a ready stream; federation_client_unsent() is still valid. */
    void (*ending)(void *arg);
    /* The last event. The client is invalid afterwards. */
    void (*ended)(enum federation_client_outcome outcome, const char *why, void *arg);
    void *arg;
};

/* NULL: too many lookups are running. These functions never call an event handler
 * synchronously. */
struct federation_client *
federation_client_start(struct federation_context *c,
                        const struct federation_client_config *config);
/* No event follows. Accepts NULL. */
void federation_client_close(struct federation_client *client);

void federation_client_write(struct federation_client *client, struct span stanzas);

/* At least the number of written bytes that the server's TCP has not acknowledged. SIZE_MAX
 * while the connection is closing. */
size_t federation_client_unsent(const struct federation_client *client);
