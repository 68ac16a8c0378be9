/* SPDX-License-Identifier: Apache-2.0 */
/* The telephony clusters that a central cluster learns from an ILS hub.
 *
 * They are telephony cluster objects without AXL credentials, whose `learned_from` is the hub's
 * cluster ID. The hub's key sync adds, changes and removes them with their keys. An entry that
 * an administrator has made takes precedence. */
#pragma once

#include "cluster/services/object/object_batch.h"
#include "proto/rpc/object/kinds_telephony.h"

struct statedb_view;
struct xml_node;

/* Stages the differences from a hub's response to getTokenKeys; NULL removes everything learned
 * from that hub. Returns false if the batch is too full to be sure that it holds all changes,
 * including the revocations of oauth_sharing_stage_import(). Threads: any. */
bool telephony_learned_stage(const struct statedb_view *view,
                             const Admin__TelephonyCluster *hub, const struct xml_node *answer,
                             struct object_batch *batch);

/* The entry whose sync brings a cluster's keys: its hub's, or its own if it is not learned.
 * NULL: the hub's entry is gone. Threads: any. */
Admin__TelephonyCluster *telephony_learned_hub(const struct statedb_view *view,
                                               const Admin__TelephonyCluster *cluster,
                                               struct arena *arena);

/* Takes a cluster's nodes and public URL from its element in such a response. Malformed ones
 * are left out. Threads: any. */
void telephony_learned_read_servers(const struct xml_node *element,
                                    Admin__TelephonyCluster *cluster, struct arena *arena);

/* On a telephony cluster: adds its nodes, public URL and ILS role and, on a hub, the other
 * clusters. Threads: any. */
void telephony_learned_export(const struct statedb_view *view, Admin__TokenKeyExport *answer,
                              struct arena *arena);
