/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/web/web_discovery.h"

#include "base/util/cleanup.h"
#include "cluster/ha/redirect.h"
#include "cluster/services/config/public_url.h"
#include "cluster/services/edge/edge_policy.h"
#include "node/im/core/im.h"
#include "node/xmpp/c2s/c2s_state.h"
#include "node/xmpp/web/c2s_web.h"
#include "proto/xmpp/stream/host_meta.h"

static void web_discovery_uri(const struct c2s *c, const struct redirect_node *node,
                              const char *path, struct strbuf *out)
{
    const struct c2s_config *config = &c->service->config;
    CLEANUP(strbuf_done) struct strbuf host = {0};
    CLEANUP(arena_done) struct arena arena = {0};
    if (edge_policy_has(&c->peer, EDGE_OUTSIDE))
        strbuf_add_text(&host, edge_policy_read(im_view(config->im), &arena)->host);
    else if (node) /* the node's name in the output of `presencectl dns` */
        redirect_host(node->name, node->address, config->domain, &host);
    else
        strbuf_add_text(&host, config->domain);
    const bool is_websocket = strcmp(path, C2S_WEB_PATH) == 0;
    host_meta_uri(out, is_websocket ? "wss" : "https", strbuf_span(&host), config->web_port,
                  path);
}

static void discovery_add_nodes(const struct c2s *c, bool is_json, struct strbuf *out)
{
    const struct redirect *redirect = c->service->config.redirect;
    const struct redirect_node *nodes[PLACEMENT_NODES_MAX] = {NULL};
    const size_t known = redirect && !edge_policy_has(&c->peer, EDGE_OUTSIDE)
                             ? redirect_open(redirect, nodes)
                             : 0;
    const size_t count = known ? known : 1; /* without nodes, list the domain itself */
    struct strbuf uris[2 * PLACEMENT_NODES_MAX] = {{0}};
    struct host_meta_link links[2 * PLACEMENT_NODES_MAX];

    for (size_t i = 0; i < 2 * count; i++) { /* WebSocket links first, then BOSH */
        const bool is_bosh = i >= count;
        web_discovery_uri(c, nodes[i % count], is_bosh ? C2S_WEB_PATH_BOSH : C2S_WEB_PATH,
                          &uris[i]);
        links[i] = (struct host_meta_link){is_bosh ? HOST_META_BOSH : HOST_META_WEBSOCKET,
                                           strbuf_span(&uris[i])};
    }
    (is_json ? host_meta_json : host_meta_xrd)(out, links, 2 * count);
    for (size_t i = 0; i < 2 * count; i++)
        strbuf_done(&uris[i]);
}

static void discovery_add_public(const char *url, bool is_json, struct strbuf *out)
{
    CLEANUP(strbuf_done) struct strbuf socket = {0}, bosh = {0};
    strbuf_printf(&socket, "wss%s" C2S_WEB_PATH, strchr(url, ':'));
    strbuf_printf(&bosh, "%s" C2S_WEB_PATH_BOSH, url);
    const struct host_meta_link links[] = {{HOST_META_WEBSOCKET, strbuf_span(&socket)},
                                           {HOST_META_BOSH, strbuf_span(&bosh)}};
    (is_json ? host_meta_json : host_meta_xrd)(out, links, COUNT_OF(links));
}

void web_discovery_answer(const struct c2s *c, const struct sockaddr_storage *peer,
                          struct http_exchange *x, bool is_json)
{
    const struct http_msg_field fields[] = {
        {SPAN("access-control-allow-origin"), SPAN("*")},
        {SPAN("cache-control"), SPAN("max-age=60")},
        {SPAN("allow"), SPAN("GET, HEAD, OPTIONS")},
        {SPAN("content-type"),
         is_json ? SPAN("application/json") : SPAN("application/xrd+xml")},
    };
    const struct span method = x->request.method;
    const bool is_read = span_is(method, "GET") || span_is(method, "HEAD");
    CLEANUP(strbuf_done) struct strbuf body = {0};
    /* Clients ask https://DOMAIN, which is on port 443 too. */
    const char *url = public_url_read(im_view(c->service->config.im), &x->request.arena);
    const bool is_public = edge_policy_has(peer, EDGE_PUBLIC) ||
                           (url[0] && span_is(x->request.authority, c->service->config.domain));

    if (is_read && is_public)
        discovery_add_public(url, is_json, &body);
    else if (is_read)
        discovery_add_nodes(c, is_json, &body);
    http_msg_head(x,
                  is_read                      ? 200
                  : span_is(method, "OPTIONS") ? 204
                                               : 405,
                  fields, is_read ? 4 : 3);
    http_msg_body(x, strbuf_span(&body));
    http_msg_end(x, NULL, 0);
}
