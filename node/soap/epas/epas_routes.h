/* SPDX-License-Identifier: Apache-2.0 */
/* The EPASSoap endpoints on port 8443. */
#pragma once

#include "node/web/web_context.h"

extern const struct web_service epas_routes_service;
