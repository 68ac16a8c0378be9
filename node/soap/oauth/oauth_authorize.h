/* SPDX-License-Identifier: Apache-2.0 */
/* The authorization endpoint of the code grant (RFC 6749, 4.1.1) with PKCE (RFC 7636). The user
 * logs in with a form or with HTTP Basic. */
#pragma once

#include "cluster/web/httpd.h"

void oauth_authorize_handle(struct httpd_request *request);
