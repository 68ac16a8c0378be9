/* SPDX-License-Identifier: Apache-2.0 */
/* The AXL endpoint on port 8443: authenticates an application user and runs one operation. */
#pragma once

#include "node/web/web_context.h"

extern const struct web_service axl_routes_service;
