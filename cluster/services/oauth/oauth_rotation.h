/* SPDX-License-Identifier: Apache-2.0 */
/* Creates this cluster's token keys: the first ones automatically on the leader, later ones on
 * request. Keys are generated on the pool. If the first ones cannot be stored, the same keys
 * are proposed again with exponential backoff.
 *
 * Threads: the admin loop. */
#pragma once

#include "cluster/services/core/services_context.h"
#include "presenced/admin/v1/oauth.pb-c.h"

/* The open and close members of the admin module. The state is released with free(). */
void *oauth_rotation_open(struct services_context *services);
void oauth_rotation_close(void *state);

/* Handlers of OauthService. */
void oauth_rotation_rotate(struct rpc_call *call, const Admin__RotateOauthKeysRequest *request);
void oauth_rotation_list(struct rpc_call *call, const Admin__ListOauthKeysRequest *request);
