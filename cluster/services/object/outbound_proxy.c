/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/object/outbound_proxy.h"

#include "base/util/arena.h"
#include "cluster/services/object/object_store.h"
#include "proto/rpc/object/kinds_proxy.h"
#include "proto/rpc/object/object_rules.h"

const Admin__OutboundProxy *outbound_proxy_read(const struct statedb_view *view,
                                                struct arena *arena)
{
    Admin__OutboundProxy *proxy = NULL;
    const int rc = OBJECT_READ(view, kinds_proxy, SPAN(""), arena, &proxy);

    if (rc < 0) {
        proxy = OBJECT_NEW(kinds_proxy, arena);
        proxy->host = arena_text(arena, SPAN("unreadable.invalid")); /* RFC 6761, 6.4 */
    }
    return rc != 0 && proxy->host[0] ? proxy : NULL;
}
