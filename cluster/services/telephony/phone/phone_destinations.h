/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the trunks of a telephony cluster pointed at the nodes of this central cluster. Only a
 * trunk's destinations get the details of calls, so each full node must be one, and a removed
 * node must not.
 *
 * A trunk is this cluster's if one of its destinations is an address of a node. Missing nodes
 * are appended, and the order and other destinations stay.
 *
 * Threads: the admin loop. */
#pragma once

#include "presenced/store/v1/store.pb-c.h"
#include "proto/rpc/object/kinds_telephony.h"

struct http_client;
struct services_context;
struct xml_builder;

/* Starts the AXL requests; the cluster is copied. A failure is logged. *client is read for each
 * request, and is NULL once the node is stopping. */
void phone_destinations_update(struct services_context *services,
                               struct http_client *const *client,
                               const Admin__TelephonyCluster *cluster);

/* The host by which a trunk reaches the node; NULL if the node is removed or serves no SIP. */
const char *phone_destinations_host(const Store__NodeRow *node);

/* Adds an AXL `destination`. An empty port is the transport's default. */
void phone_destinations_add(struct xml_builder *tags, const char *host, const char *port,
                            size_t order);
