/* SPDX-License-Identifier: Apache-2.0 */
/* Cross-origin access (CORS) to UDS and service profiles, for the web client. Some resources
 * reveal users without a login, so only pages of the deployment may read them: those on the
 * requested host or on a node of this cluster, and those at the HTTPS origin of an OAuth
 * client's redirect URI.
 *
 * Threads: the loop of the request. */
#pragma once

#include "node/web/web_context.h"

/* Adds the CORS headers to the coming reply if the request's origin is allowed. */
void uds_cors_allow(struct httpd_request *request, const struct web_context *context);
