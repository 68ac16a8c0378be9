/* SPDX-License-Identifier: Apache-2.0 */
/* The User Data Services (UDS) on port 8443: resources, authentication and the rate limit. */
#pragma once

#include "node/web/web_context.h"

extern const struct web_service uds_routes_service;
