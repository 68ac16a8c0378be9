/* SPDX-License-Identifier: Apache-2.0 */
/* Ties phone presence to a telephony cluster's object: the setup in one step, the order rules,
 * and the change of address. Threads: the admin loop; staging, any. */
#pragma once

#include "cluster/services/object/object_edit.h"
#include "proto/rpc/object/kinds_telephony.h"
#include "proto/rpc/rpc_call.h"

/* Refuses to remove a telephony cluster, or to change its address, while it has a gateway. */
bool phone_setup_check_order(struct object_edit *edit);

/* After the cluster's own operation: adds what is missing of its gateway, incoming ACL, TLS
 * peer subject and the subject's place in the TLS context. On failure the batch must be
 * dropped. */
bool phone_setup_stage(struct object_edit *edit);

/* PhonePresenceService/Readdress. */
void phone_setup_readdress(struct rpc_call *call, const ProtobufCMessage *request);
