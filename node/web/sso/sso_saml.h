/* SPDX-License-Identifier: Apache-2.0 */
/* A login at a SAML identity provider: the request by HTTP-Redirect, the response by HTTP-POST.
 * Threads: the web services' loop. */
#pragma once

#include "node/web/sso/sso_login.h"

void sso_saml_begin(struct sso_login *login);

/* The assertion consumer service. */
void sso_saml_consume(struct httpd_request *request);
