/* SPDX-License-Identifier: Apache-2.0 */
#include "node/web/edge/edge_service.h"

#include "admin/admin_server.h"
#include "admin/system/admin_health.h"
#include "base/event/loop.h"
#include "base/net/cidr.h"
#include "base/sys/token_bucket.h"
#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/config/public_url.h"
#include "cluster/services/directory/topology.h"
#include "cluster/services/edge/edge_policy.h"
#include "cluster/services/oauth/oauth_keys.h"
#include "node/web/edge/edge_home.h"
#include "node/web/oauth/oauth_call.h"
#include "proto/http/http_params.h"
#include "proto/xml/xml_builder.h"
#include "replication/replica.h"

#define EDGE_DISABLED_TEXT "Remote access is disabled: presencectl edge update --enabled"

enum {
    EDGE_BUCKETS = 1024, /* addresses share them by hash */
    EDGE_QUERY_COST = 1000,
    EDGE_QUERIES_PER_SECOND = 10,
    EDGE_QUERY_BURST = 100,
    EDGE_SERVICES_MAX = 16, /* names in one get_edge_config */
};

struct edge_service {
    struct web_context *web;
    struct token_bucket buckets[EDGE_BUCKETS];
};

/* ---- Requests from outside -------------------------------------------------------------- */

static enum httpd_proxy edge_on_accept(struct sockaddr_storage *peer, void *arg)
{
    const struct web_context *web = arg;
    if (edge_policy_accept(replica_view(web->replica), true, peer))
        return HTTPD_PROXY_HEADER;
    return edge_policy_has(peer, EDGE_FORWARDS) ? HTTPD_PROXY_SHARED : HTTPD_PROXY_NONE;
}

/* An allow-list, so that AXL and any future service are unreachable from outside. */
static const char *edge_on_request(struct httpd_request *request, void *arg)
{
    static const char *const allowed[] = {
        "/cucm-uds/",        "/EPASSoap/",     "/SP",          "/get_edge_",
        "/.well-known/",     "/ssosp/oauth/",  "/ssosp/saml/", "/ssosp/oidc/",
        "/ssosp/ws/public/", "/jabber-config", "/authorize",
    };
    const struct web_context *web = arg;
    edge_policy_apply(replica_view(web->replica), &request->message, request->prefix.size > 0,
                      &request->peer);
    if (!edge_policy_has(&request->peer, EDGE_OUTSIDE) ||
        edge_policy_is_health_check(request->message.path))
        return NULL;
    if (edge_policy_has(&request->peer, EDGE_DISABLED))
        return EDGE_DISABLED_TEXT;
    for (size_t i = 0; i < COUNT_OF(allowed); i++)
        if (span_has_prefix(request->message.path, span_text(allowed[i])))
            return NULL;
    return "This service is not available from outside";
}

const struct httpd_proxy_hooks edge_service_hooks = {
    .accepted = edge_on_accept, .failed = edge_policy_log_failure, .screen = edge_on_request};

/* ---- Requests for the public URL -------------------------------------------------------- */

static const char *edge_on_public_request(struct httpd_request *request, void *arg)
{
    const struct statedb_view *view = replica_view(((struct web_context *)arg)->replica);
    edge_policy_apply(view, &request->message, false, &request->peer);
    request->public_url = edge_policy_mark_public(view, &request->message, &request->peer);
    if (edge_policy_has(&request->peer, EDGE_DISABLED))
        return EDGE_DISABLED_TEXT;
    if (!request->prefix.size &&
        edge_policy_is_public_service(&request->peer, request->message.path))
        return NULL;
    return request->public_url ? "This service is not available at the public URL"
                               : EDGE_POLICY_OTHER_HOST_TEXT;
}

const struct httpd_proxy_hooks edge_service_public_hooks = {.accepted = edge_on_accept,
                                                            .failed = edge_policy_log_failure,
                                                            .screen = edge_on_public_request};

/* Anybody may ask, so it gives no reasons. A load balancer has one check for each server, so
 * every form includes readiness. */
static void edge_serve_health(struct httpd_request *request)
{
    const struct web_context *web = request->context;
    struct services_context *services = admin_server_services(web->admin);
    if (http_msg_has_query(&request->message, PUBLIC_URL_IDENTITY_QUERY)) {
        if (request->public_url)
            httpd_reply_text(
                request, 200,
                public_url_identity(replica_view(web->replica), &request->message.arena));
        else
            httpd_reply_text(request, 421, "This request is not for the public URL");
        return;
    }
    bool is_ready = admin_health_ready(services, SPAN_NONE, NULL);
    if (is_ready && span_is(request->message.path, EDGE_POLICY_RAFT_PATH))
        is_ready = admin_health_ready(services, SPAN("raft"), NULL);
    if (is_ready && http_msg_has_query(&request->message, "majority"))
        is_ready = !admin_health_is_in_minority(services);
    httpd_reply_text(request, is_ready ? 200 : 503, is_ready ? "ok" : "not ready");
}

static const struct httpd_route edge_health_routes[] = {
    {"GET", EDGE_POLICY_HEALTH_PATH, .handle = edge_serve_health},
    {"GET", EDGE_POLICY_RAFT_PATH, .handle = edge_serve_health},
    {0},
};

const struct web_service edge_service_health = {.name = "health", .routes = edge_health_routes};

/* ---- get_edge_sso ----------------------------------------------------------------------- */

static bool edge_is_remote_call(struct httpd_request *request)
{
    if (edge_policy_has(&request->peer, EDGE_OUTSIDE))
        return true;
    httpd_reply_text(request, 404, "This call needs the path prefix of an edge proxy");
    return false;
}

/* Answers with 429 if it returns false. */
static bool edge_allows_query(struct httpd_request *request)
{
    struct edge_service *service = request->context;
    uint8_t address[CIDR_ADDRESS_SIZE];
    cidr_address(&request->peer, address);
    cidr_client_network(address);
    struct token_bucket *bucket =
        &service->buckets[hashmap_hash(span_of(address, sizeof(address))) % EDGE_BUCKETS];
    if (token_bucket_charge(bucket, EDGE_QUERIES_PER_SECOND * EDGE_QUERY_COST,
                            EDGE_QUERY_BURST * EDGE_QUERY_COST, EDGE_QUERY_COST,
                            loop_now_ms(service->web->loop)) == 0)
        return true;
    bucket->left += EDGE_QUERY_COST; /* a refused request costs nothing */
    httpd_add_header(request, "retry-after", SPAN("1"));
    httpd_reply_text(request, 429, "Too many requests from this address");
    return false;
}

/* The answer reveals no more than UDS clusterUser: the home of a user of another cluster. */
static void edge_serve_sso(struct httpd_request *request)
{
    struct edge_service *service = request->context;
    const struct statedb_view *view = replica_view(service->web->replica);
    CLEANUP(xml_builder_done) struct xml_builder b = {0};
    if (!edge_is_remote_call(request) || !edge_allows_query(request))
        return;
    const char *home = edge_home_of_query(service->web, request);
    if (home)
        request->prefix = span_text(home);
    const Admin__RemoteAccess *config = edge_policy_read(view, &request->message.arena);
    const bool is_enabled = !edge_policy_has(&request->peer, EDGE_NO_TOKEN) &&
                            (!config->check_internal_authentication ||
                             oauth_keys_is_enabled(view) || oauth_keys_has_sources(view));
    xml_builder_declaration(&b);
    xml_builder_open(&b, "SSOResult");
    xml_builder_attr(&b, "version", SPAN("1.0"));
    xml_builder_open(&b, "Response");
    xml_builder_open(&b, "SingleSignOn");
    xml_builder_open(&b, "Status");
    xml_builder_attr(&b, "enabled", is_enabled ? SPAN("true") : SPAN("false"));
    xml_builder_close(&b);
    if (is_enabled) {
        xml_builder_leaf(&b, "Uri", oauth_call_url(request, OAUTH_CALL_AUTHORIZE_PATH));
        xml_builder_leaf_bool(&b, "AllowEmbeddedSafari", config->embedded_safari);
    }
    httpd_reply(request, 200, "application/xml", xml_builder_finish(&b));
}

/* Jabber asks an Expressway for a token at this path. Its home cluster issues it. */
static void edge_serve_authorize(struct httpd_request *request)
{
    const struct edge_service *service = request->context;
    CLEANUP(strbuf_done) struct strbuf location = {0};
    if (!edge_is_remote_call(request) || !edge_allows_query(request))
        return;
    const char *home = edge_home_of_query(service->web, request);
    if (home)
        request->prefix = span_text(home);
    strbuf_printf(&location, "%s?%.*s", oauth_call_url(request, OAUTH_CALL_AUTHORIZE_PATH),
                  SPAN_ARG(request->message.query));
    httpd_add_header(request, "location", strbuf_span(&location));
    httpd_reply(request, 302, NULL, SPAN(""));
}

/* ---- get_edge_config -------------------------------------------------------------------- */

/* Writes the data that an internal client would get from the SRV record. */
static void edge_write_service(struct xml_builder *b, struct span name,
                               const struct topology *topology, unsigned port)
{
    const bool is_known = span_is(name, "_cisco-uds");
    xml_builder_open(b, "service");
    xml_builder_leaf_span(b, "name", name);
    if (!is_known)
        xml_builder_leaf(b, "error", "NameError");
    for (size_t i = 0; is_known && i < topology->count; i++) {
        xml_builder_open(b, "server");
        xml_builder_leaf_number(b, "priority", topology->nodes[i].is_closed ? 20 : 10);
        xml_builder_leaf_number(b, "weight", 10);
        xml_builder_leaf_number(b, "port", port);
        xml_builder_leaf(b, "address", topology->nodes[i].address);
        xml_builder_close(b);
    }
    xml_builder_close(b);
}

/* service_name may be repeated. */
static void edge_write_services(struct xml_builder *b, struct http_msg *m,
                                const struct topology *topology, unsigned port)
{
    size_t count = 0;
    xml_builder_open(b, "serviceConfig");
    for (struct span rest = m->query, name; rest.size > 0 && count < EDGE_SERVICES_MAX;
         rest = span_from(rest, span_index(rest, '&') + 1)) {
        if (http_params_find(span_first(rest, span_index(rest, '&')), "service_name", &m->arena,
                             &name) != 1)
            continue;
        edge_write_service(b, name, topology, port);
        count++;
    }
    if (count == 0)
        edge_write_service(b, SPAN("_cisco-uds"), topology, port);
    xml_builder_close(b);
}

static void edge_write_server(struct xml_builder *b, const char *role, const char *address,
                              unsigned port)
{
    xml_builder_open(b, role);
    xml_builder_open(b, "server");
    xml_builder_leaf(b, "address", address);
    xml_builder_leaf_number(b, "tlsPort", port);
    xml_builder_close(b);
    xml_builder_close(b);
}

static void edge_config_checked(const struct auth_result *result, void *arg)
{
    struct httpd_request *request = arg;
    const struct web_context *web = ((struct edge_service *)request->context)->web;
    const struct statedb_view *view = replica_view(web->replica);
    struct arena *arena = &request->message.arena;
    const unsigned port = web->node->listeners.services.port;
    const int status = (int)auth_service_http_status(result->verdict);
    CLEANUP(xml_builder_done) struct xml_builder b = {0};
    struct topology topology;
    if (status == 401 && !edge_policy_has(&request->peer, EDGE_NO_PASSWORD))
        httpd_add_header(request, "www-authenticate",
                         SPAN("Basic realm=\"edge\", charset=\"UTF-8\""));
    if (status == 401 && !edge_policy_has(&request->peer, EDGE_NO_TOKEN))
        httpd_add_header(request, "www-authenticate", SPAN("Bearer realm=\"edge\""));
    if (status != 200 || topology_read(view, arena, &topology) < 0) {
        httpd_reply_text(request, status == 200 ? 503 : status,
                         status == 200 ? "The store cannot be read" : result->reason);
        return;
    }
    const Admin__RemoteAccess *config = edge_policy_read(view, arena);
    const char *own = request->local_address;
    for (size_t i = 0; i < topology.count; i++)
        if (strcmp(topology.nodes[i].name, web->node->name) == 0)
            own = topology.nodes[i].address;
    xml_builder_declaration(&b);
    xml_builder_open(&b, "getEdgeConfigResponse");
    xml_builder_attr(&b, "version", SPAN("1.0"));
    edge_write_services(&b, &request->message, &topology, port);
    xml_builder_open(&b, "edgeConfig");
    edge_write_server(&b, "xmppEdgeServer", config->host, config->xmpp_port);
    edge_write_server(&b, "httpEdgeServer", config->host, config->https_port);
    edge_write_server(&b, "userUdsServer", own, port);
    httpd_reply(request, 200, "application/xml", xml_builder_finish(&b));
}

/* A redirect lets the home see the client's address, which it needs to throttle failures. */
static bool edge_redirects(const struct web_context *web, struct httpd_request *request)
{
    CLEANUP(strbuf_done) struct strbuf location = {0};
    const struct http_msg *m = &request->message;
    const char *home = edge_home_of_credentials(web, request);
    if (!home)
        return false;
    request->prefix = span_text(home);
    strbuf_add_text(&location, oauth_call_url(request, request->route->path));
    if (m->query.size > 0)
        strbuf_printf(&location, "?%.*s", SPAN_ARG(m->query));
    httpd_add_header(request, "location", strbuf_span(&location));
    httpd_reply_text(request, 307, "The user has another home cluster");
    return true;
}

static void edge_serve_config(struct httpd_request *request)
{
    const struct edge_service *service = request->context;
    const struct auth_request check = {
        .method = AUTH_PASSWORD, .peer = &request->peer, .protocol = LOGIN_EVENT_REMOTE_ACCESS};
    /* A redirect tells anybody that a name exists, so it has the rate of get_edge_sso. */
    if (!edge_is_remote_call(request) ||
        (edge_home_applies(service->web, request) && !edge_allows_query(request)))
        return;
    if (!edge_redirects(service->web, request))
        (void)auth_service_check_header(service->web->auth, &check,
                                        http_msg_find(&request->message, "authorization"),
                                        edge_config_checked, request);
}

static void *edge_open(struct web_context *context)
{
    struct edge_service *service = mem_zeroed(1, sizeof(*service));
    service->web = context;
    return service;
}

static const struct httpd_route edge_routes[] = {
    {"GET", "/get_edge_sso", .handle = edge_serve_sso},
    {"GET", "/get_edge_sso/", .handle = edge_serve_sso},
    {"GET", "/authorize", .handle = edge_serve_authorize},
    {"GET", "/get_edge_config", .handle = edge_serve_config},
    {"GET", "/get_edge_config/", .handle = edge_serve_config},
    {0},
};

const struct web_service edge_service_routes = {
    .name = "edge", .routes = edge_routes, .open = edge_open, .close = free};
