/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the outbound proxy for http_client_request.proxy. Threads: any. */
#pragma once

#include "presenced/admin/v1/proxy.pb-c.h"

struct arena;
struct statedb_view;

/* NULL if none is set. It has its password, so the caller wipes the arena. After a
 * failed read it is a proxy that cannot be reached, so that no request bypasses the real one.
 */
const Admin__OutboundProxy *outbound_proxy_read(const struct statedb_view *view,
                                                struct arena *arena);
