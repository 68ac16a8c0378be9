/* SPDX-License-Identifier: Apache-2.0 */
/* One outgoing ILS connection: TLS, authentication and Hello, then one call at a time.
 *
 * Threads: the admin loop, which the connection holds open. */
#pragma once

#include "cluster/services/ils/ils_store.h"

struct services_context;
struct ils_client;

/* After a failure, answer is NULL, `why` has the reason and the client is invalid. Both
 * arguments are borrowed. Never called synchronously. */
typedef void (*ils_client_fn)(void *answer, const char *why, void *arg);

/* Copied by ils_client_open(). */
struct ils_client_config {
    const Admin__IlsConfig *config;
    const Peering__IlsMember *own;
    const Peering__Endpoint *to;
    bool is_join;
};

/* done gets the other side's valid IlsHello, and later the answer of each call or the failure
 * of the idle connection. */
struct ils_client *ils_client_open(struct services_context *services,
                                   const struct ils_client_config *config, ils_client_fn done,
                                   void *arg);

/* path is static. The answer is not validated. */
void ils_client_call(struct ils_client *c, const char *path, const void *request,
                     const ProtobufCMessageDescriptor *answer, uint32_t deadline_ms);

/* done is not called after this. Accepts NULL. */
void ils_client_close(struct ils_client *c);
