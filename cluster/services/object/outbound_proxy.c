/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/object/outbound_proxy.h"

#include "cluster/services/object/object_store.h"
#include "proto/rpc/object/kinds_proxy.h"

const Admin__OutboundProxy *outbound_proxy_read(const struct statedb_view *view,
                                                struct arena *arena)
{
    const Admin__OutboundProxy *proxy = NULL;

    if (OBJECT_READ(view, kinds_proxy, SPAN(""), arena, &proxy) != 1 || !proxy->host[0])
        return NULL;
    return proxy;
}
