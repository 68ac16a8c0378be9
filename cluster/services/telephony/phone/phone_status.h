/* SPDX-License-Identifier: Apache-2.0 */
/* The state of presence gateways. It is stored, so every node reports the same: the leader
 * writes what its probes find, and any node the outcome of its back-end subscriptions. A status
 * belongs to one version of the gateway. Threads: any. */
#pragma once

#include "cluster/services/object/object_edit.h"
#include "proto/rpc/object/kinds_phone.h"

struct replica;
struct services_context;

enum phone_status_part { PHONE_STATUS_PROBE, PHONE_STATUS_SUBSCRIBE };

/* Returns true if the store has this status; otherwise adds it to the batch. */
bool phone_status_stage(struct replica *replica, struct object_batch *batch,
                        const Admin__PresenceGateway *gateway, enum phone_status_part part,
                        bool is_up, const char *error);

/* The complete hook of the gateway kind: sets status and last_error. */
void phone_status_complete(struct services_context *services, void *object,
                           struct arena *arena);

/* Adds the removal of a gateway's status to the edit. */
void phone_status_delete(struct object_edit *edit, const Admin__PresenceGateway *gateway);
