/* SPDX-License-Identifier: Apache-2.0 */
/* The scopes to which an OAuth client can be limited. Each is one of the interfaces that accept
 * tokens. The limit is a claim of the token, so every cluster that accepts the token enforces
 * it.
 *
 * Threads: any. */
#pragma once

#include "base/util/arena.h"
#include "cluster/services/login/login_event.h"
#include "presenced/admin/v1/oauth.pb-c.h"

/* The client's scopes, separated by spaces; "" if it is not limited. */
const char *oauth_scope_of(const Admin__OauthClient *client, struct arena *arena);

/* Whether a token with this limit opens the interface. SASL has LOGIN_EVENT_NONE. */
bool oauth_scope_allows(const char *limit, enum login_event_protocol protocol);
