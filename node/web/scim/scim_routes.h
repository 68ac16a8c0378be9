/* SPDX-License-Identifier: Apache-2.0 */
/* Serves SCIM under /scim/v2 on port 8443 and at the public URL. It checks the token, passes
 * the request to the admin loop (scim_service.h), and answers when the audit record of a change
 * is safe. Threads: the web loop. */
#pragma once

#include "node/web/web_context.h"

extern const struct web_service scim_routes_service;
