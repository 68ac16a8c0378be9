/* SPDX-License-Identifier: Apache-2.0 */
#include "node/web/uds/uds_cors.h"

#include "cluster/services/directory/topology.h"
#include "cluster/services/object/object_store.h"
#include "presenced/admin/v1/oauth.pb-c.h"
#include "proto/rpc/object/kinds_oauth.h"
#include "replication/replica.h"

#define CORS_SCHEME "https://"

/* The host of "HOST[:PORT]"; an IPv6 address loses its brackets. */
static struct span cors_host(struct span authority)
{
    if (span_has_prefix(authority, SPAN("[")))
        return span_from(span_first(authority, span_index(authority, ']')), 1);
    return span_first(authority, span_index(authority, ':'));
}

static bool cors_is_allowed(struct http_msg *m, const struct statedb_view *view,
                            struct span origin)
{
    struct topology topology;
    if (!span_has_prefix(origin, SPAN(CORS_SCHEME)))
        return false;
    const struct span host = cors_host(span_from(origin, sizeof(CORS_SCHEME) - 1));
    if (span_equal(host, cors_host(m->authority)))
        return true;
    if (topology_read(view, &m->arena, &topology) < 0)
        return false;
    for (size_t i = 0; i < topology.count; i++)
        if (span_is(host, topology.nodes[i].address))
            return true;
    OBJECT_EACH (kinds_oauth_client, client, view, NULL) {
        for (size_t i = 0; i < client->n_redirect_uris; i++) {
            const struct span uri = span_text(client->redirect_uris[i]);
            if (span_has_prefix(uri, origin) &&
                span_has_prefix(span_from(uri, origin.size), SPAN("/")))
                return true;
        }
    }
    return false;
}

void uds_cors_allow(struct httpd_request *request, const struct web_context *context)
{
    const struct span origin = http_msg_find(&request->message, "origin");
    if (!cors_is_allowed(&request->message, replica_view(context->replica), origin))
        return;
    httpd_add_header(request, "access-control-allow-origin", origin);
    if (!span_is(request->message.method, "OPTIONS"))
        return;
    httpd_add_header(request, "access-control-allow-methods", SPAN("GET, PUT, POST"));
    httpd_add_header(request, "access-control-allow-headers",
                     SPAN("authorization, content-type"));
    httpd_add_header(request, "access-control-max-age", SPAN("600"));
}
