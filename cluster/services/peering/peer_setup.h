/* SPDX-License-Identifier: Apache-2.0 */
/* `peer token` and `peer add`: mutual trust from one token. The token holds the fingerprint of
 * the issuer's peering CA and a secret. The other cluster checks the fingerprint before it
 * sends the secret and its own CA.
 *
 * Threads: the admin loop. */
#pragma once

#include "presenced/admin/v1/peering_admin.pb-c.h"
#include "proto/rpc/rpc_call.h"

void peer_setup_token(struct rpc_call *call, const Admin__CreatePeerTokenRequest *request);
void peer_setup_add(struct rpc_call *call, const Admin__AddPeerRequest *request);

/* The error message for a refused ADD step. */
const char *peer_setup_refusal(const char *reason);
