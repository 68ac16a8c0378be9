/* SPDX-License-Identifier: Apache-2.0 */
/* Console login by single sign-on. The console is on another port, so it acts like an OAuth
 * client with PKCE: it sends the browser here with its origin and a code challenge, gets a
 * single-use code back in the URL's fragment, and redeems that with AuthService.Login.
 * Threads: the web services' loop. */
#pragma once

#include "node/web/sso/sso_login.h"

void sso_console_begin(struct httpd_request *request);
void sso_console_finish(struct sso_login *login);

/* Cisco's recovery URL: redirects to the console's password form. */
void sso_console_recover(struct httpd_request *request);
