/* SPDX-License-Identifier: Apache-2.0 */
/* The authorization endpoint of the code grant (RFC 6749, 4.1.1) with PKCE (RFC 7636). The user
 * logs in with a form or with HTTP Basic. */
#pragma once

#include "cluster/services/http/httpd.h"

struct sso_login;

void oauth_authorize_handle(struct httpd_request *request);

/* Answers the authorization request in the login's call->form for a user whom the identity
 * provider has authenticated. The request is checked again, because its client may have
 * changed. */
void oauth_authorize_finish(const struct sso_login *login);
