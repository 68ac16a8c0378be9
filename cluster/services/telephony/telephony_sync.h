/* SPDX-License-Identifier: Apache-2.0 */
/* Key sync: fetches the token keys of telephony clusters and stores them with a status.
 *
 * The leader syncs every cluster once a minute. Any node syncs on an administrator's request,
 * and when it receives a token with an unknown key. Stored keys stay valid while a cluster
 * cannot be reached. A sync also updates the cluster's trunks (phone_destinations.h). Nothing
 * here blocks the loop.
 *
 * Threads: the admin loop, unless stated. */
#pragma once

#include "base/util/span.h"

struct services_context;
struct object_error;
struct http_client;

/* Requests a sync of the cluster with this uuid (empty: all clusters) as soon as the rate limit
 * allows. Any thread. */
void telephony_sync_request(struct services_context *services, struct span uuid);

/* error is NULL if the status of the cluster is stored, whatever that status is. */
typedef void (*telephony_sync_done_fn)(const struct object_error *error, void *arg);

/* Syncs one cluster now. done is called exactly once, possibly before this returns. */
void telephony_sync_run(struct services_context *services, const char *uuid,
                        telephony_sync_done_fn done, void *arg);

/* The module's HTTPS client; NULL once the node is stopping. */
struct http_client *telephony_sync_client(struct services_context *services);

/* The module's open, close and free. */
void *telephony_sync_open(struct services_context *services);
void telephony_sync_close(void *state);
void telephony_sync_free(void *state);
