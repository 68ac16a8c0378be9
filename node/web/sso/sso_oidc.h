/* SPDX-License-Identifier: Apache-2.0 */
/* A login at an OpenID Connect provider: the authorization code flow with PKCE. The discovery
 * document and the keys are cached for ten minutes; the keys are fetched again when they do not
 * verify a token. Threads: the web services' loop. */
#pragma once

#include "node/web/sso/sso_login.h"

void sso_oidc_begin(struct sso_login *login);

/* The redirection endpoint. */
void sso_oidc_callback(struct httpd_request *request);

/* OpenID Connect Back-Channel Logout 1.0: revokes the logins that a logout token names. */
void sso_oidc_logout(struct httpd_request *request);
