/* SPDX-License-Identifier: Apache-2.0 */
/* Shows a guest's invitation to the holder of its link, and accepts it (guest_plan.h). The
 * secret is in the body of a POST, so a program that opens the link spends nothing.
 *
 * Threads: the loop of the web services. */
#pragma once

#include "node/web/web_context.h"

extern const struct web_service guest_routes_service;
