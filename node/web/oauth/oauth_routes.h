/* SPDX-License-Identifier: Apache-2.0 */
/* The OAuth endpoints on port 8443. */
#pragma once

#include "node/web/web_context.h"

extern const struct web_service oauth_routes_service;
