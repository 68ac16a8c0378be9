/* SPDX-License-Identifier: Apache-2.0 */
/* XMPP federation (RFC 6120, server to server), while the setting federation.enabled is on.
 *
 * To the IM core and the state machine, all remote domains together are one peer cluster
 * (ROUTING_FEDERATION). One worker of each node runs the service. It accepts incoming streams
 * (federation_server.h), and on the leader it sends (federation_outbox.h).
 *
 * Threads: that worker; federation_service_free() after its loop has ended. */
#pragma once

struct cluster_settings;
struct federation_service; /* opaque */
struct im;
struct node_config;

/* NULL on the other workers. */
struct federation_service *federation_service_open(struct im *im, unsigned worker_index,
                                                   const struct node_config *node,
                                                   const struct cluster_settings *settings);
void federation_service_refresh(struct federation_service *s,
                                const struct cluster_settings *settings);
void federation_service_close(struct federation_service *s, void (*closed)(void *arg),
                              void *arg);
void federation_service_free(struct federation_service *s); /* accepts NULL */
