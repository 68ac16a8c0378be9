/* SPDX-License-Identifier: Apache-2.0 */
#include "node/web/uds/uds_cors.h"

#include "cluster/services/directory/topology.h"
#include "cluster/services/object/object_store.h"
#include "presenced/admin/v1/oauth.pb-c.h"
#include "proto/rpc/object/kinds_oauth.h"
#include "replication/replica.h"

#define CORS_SCHEME "https://"

struct cors_search {
    struct span origin;
    bool is_found;
};

static bool cors_look_at_client(const void *object, void *arg)
{
    const Admin__OauthClient *client = object;
    struct cors_search *search = arg;
    for (size_t i = 0; i < client->n_redirect_uris; i++) {
        const struct span uri = span_text(client->redirect_uris[i]);
        search->is_found |= span_has_prefix(uri, search->origin) &&
                            span_has_prefix(span_from(uri, search->origin.size), SPAN("/"));
    }
    return !search->is_found;
}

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
    struct cors_search search = {.origin = origin};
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
    (void)object_store_list(view, &kinds_oauth_client, SPAN(""), SPAN(""), cors_look_at_client,
                            &search);
    return search.is_found;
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
