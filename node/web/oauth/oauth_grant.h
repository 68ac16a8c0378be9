/* SPDX-License-Identifier: Apache-2.0 */
/* The token endpoint: the authorization code and refresh token grants (RFC 6749, 4.1.3 and 6).
 * Neither needs a quorum. */
#pragma once

#include "cluster/services/http/httpd.h"

void oauth_grant_handle(struct httpd_request *request);
