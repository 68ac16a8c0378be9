/* SPDX-License-Identifier: Apache-2.0 */
/* The revocation endpoints. Both write to the store, so they need a quorum. */
#pragma once

#include "cluster/services/http/httpd.h"

/* RFC 7009: a client revokes one of its tokens, and with it the whole grant. */
void oauth_revoke_token(struct httpd_request *request);

/* Cisco's extension: an application user with the role axl revokes a user's tokens. */
void oauth_revoke_user(struct httpd_request *request);
