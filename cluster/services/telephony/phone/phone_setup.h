/* SPDX-License-Identifier: Apache-2.0 */
/* Connects phone presence to a telephony cluster's object: one-step setup, ordering rules and
 * address changes. Threads: the admin loop; staging on any thread. */
#pragma once

#include "cluster/services/object/object_edit.h"
#include "presenced/admin/v1/phone.pb-c.h"
#include "proto/rpc/object/kinds_telephony.h"
#include "proto/rpc/rpc_call.h"

/* The cluster's gateway: one that refers to it or has its address. NULL if there is none. */
Admin__PresenceGateway *phone_setup_gateway(const struct statedb_view *view,
                                            const Admin__TelephonyCluster *cluster,
                                            struct arena *arena);

/* Refuses to remove a telephony cluster, or to change its address, while it has a gateway. */
bool phone_setup_check_order(struct object_edit *edit);

/* Call after staging the cluster's own operation. Adds its gateway, incoming ACL, TLS peer
 * subject and the subject's entry in the TLS context, where missing. On failure the batch must
 * be dropped. */
bool phone_setup_stage(struct object_edit *edit);

/* For a cluster that is removed: stages the removal of the incoming ACL and the TLS peer
 * subject with exactly its address, which would keep it a trusted SIP peer, and names them in
 * the notice. */
bool phone_setup_stage_removal(struct object_edit *edit);

/* PhonePresenceService/Readdress. */
void phone_setup_readdress(struct rpc_call *call, const Admin__ReaddressRequest *request);
