/* SPDX-License-Identifier: Apache-2.0 */
#include "node/web/uds/uds_routes.h"

#include "base/net/cidr.h"
#include "base/sys/metric.h"
#include "base/sys/token_bucket.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/directory/directory_sync.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/edge/edge_policy.h"
#include "node/auth/auth_service.h"
#include "node/web/uds/uds_cors.h"
#include "node/web/uds/uds_discovery.h"
#include "node/web/uds/uds_remote.h"
#include "node/web/uds/uds_search.h"
#include "node/web/uds/uds_user.h"
#include "proto/auth/jwt/jwt_token.h"
#include "replication/read/read_wall.h"

enum {
    UDS_LOOKUPS_PER_SECOND = 10, /* per IP address, without a login */
    UDS_LOOKUP_BURST = 200,
    UDS_LOOKUP_COST = 1000, /* so that the bucket refills every millisecond */
    UDS_BUCKETS = 4096,     /* addresses with the same hash share one */
    UDS_BODY_MAX = 256 << 10,
};

enum uds_access {
    UDS_OPEN,
    UDS_LOOKUP, /* reveals users: rate-limited */
    UDS_SEARCH, /* the same unless there is a login, which a setting can require */
    UDS_LOGIN,
};

static const struct uds_resource {
    const char *method, *path; /* a final '/' matches any rest */
    enum uds_access access;
    void (*run)(struct uds_call *call);
} uds_resources[] = {
    {"GET", "version", UDS_OPEN, uds_discovery_version},
    {"GET", "servers", UDS_OPEN, uds_discovery_servers},
    {"GET", "clusterUser", UDS_LOOKUP, uds_discovery_cluster_user},
    {"GET", "users", UDS_SEARCH, uds_search_users},
    {"POST", "private/users", UDS_LOGIN, uds_search_resolve},
    {"GET", "options", UDS_OPEN, uds_discovery_options},
    {"GET", "options/userPolicy", UDS_LOGIN, uds_user_policy},
    {"GET", "options/", UDS_OPEN, uds_discovery_option_list},
    {"GET", "phoneServices", UDS_OPEN, uds_discovery_phone_services},
    {"GET", "user/", UDS_LOGIN, uds_user_get},
    {"PUT", "user/", UDS_LOGIN, uds_user_put},
    {0},
};

struct uds_service {
    struct web_context *context;
    struct uds_remote *remote;
    struct metric *limited;
    struct token_bucket buckets[UDS_BUCKETS];
};

static bool uds_is_trusted(const struct cluster_settings *settings, const uint8_t *address)
{
    struct span list = span_text(settings->auth_trusted_networks);
    struct cidr network;
    for (struct span text = cidr_next(&list); !span_is_none(text); text = cidr_next(&list))
        if (cidr_parse(text, &network) == 0 && cidr_has(&network, address))
            return true;
    return false;
}

static bool uds_allows_lookup(struct uds_service *service,
                              const struct cluster_settings *settings,
                              const struct httpd_request *request)
{
    uint8_t address[CIDR_ADDRESS_SIZE];
    cidr_address(&request->peer, address);
    if (uds_is_trusted(settings, address))
        return true;
    cidr_client_network(address);
    struct token_bucket *bucket =
        &service->buckets[hashmap_hash(span_of(address, sizeof(address))) % UDS_BUCKETS];
    if (token_bucket_charge(bucket, UDS_LOOKUPS_PER_SECOND * UDS_LOOKUP_COST,
                            UDS_LOOKUP_BURST * UDS_LOOKUP_COST, UDS_LOOKUP_COST,
                            loop_now_ms(service->context->loop)) == 0)
        return true;
    bucket->left += UDS_LOOKUP_COST; /* a refused request costs nothing */
    metric_add(service->limited, 1);
    return false;
}

static void uds_authenticated(const struct auth_result *result, void *arg)
{
    struct uds_call *call = arg;
    if (result->verdict != AUTH_ACCEPTED) {
        uds_call_fail(call, (int)auth_service_http_status(result->verdict), result->reason);
        return;
    }
    call->login = arena_text(call->arena, span_text(result->user));
    call->caller = span_text(call->login);
    const bool is_sso = result->claims && span_text(result->claims->provider).size > 0;
    if (call->needs_role &&
        (directory_user_role(call->view, call->caller) == RPC_ROLE_UNSET ||
         (!is_sso && directory_sync_has_password(call->view, call->caller))))
        uds_call_fail(call, 403, "only administrators may search (search.allowed)");
    else
        call->run(call);
}

static void uds_admit(struct uds_service *service, struct uds_call *call,
                      enum uds_access access)
{
    const struct span header = http_msg_find(&call->request->message, "authorization");
    const struct auth_request check = {
        .method = AUTH_PASSWORD, .peer = &call->request->peer, .protocol = LOGIN_EVENT_UDS};
    struct cluster_settings settings;
    uint8_t address[CIDR_ADDRESS_SIZE];
    if (cluster_settings_load(&settings, call->view) < 0) {
        uds_call_fail_store(call);
        return;
    }
    cidr_address(&call->request->peer, address);
    cidr_client_network(address);
    call->caller = arena_copy(call->arena, span_of(address, sizeof(address)));
    const bool is_for_admins = settings.search_allowed == CLUSTER_SETTINGS_SEARCH_ADMINS;
    call->needs_role = access == UDS_SEARCH && is_for_admins;
    call->search_needs_login = settings.uds_requires_authentication || is_for_admins ||
                               read_wall_exists(call->view) || call->request->public_url ||
                               edge_policy_has(&call->request->peer, EDGE_OUTSIDE);
    if (access == UDS_SEARCH && !is_for_admins &&
        settings.search_allowed != CLUSTER_SETTINGS_SEARCH_ALL)
        uds_call_fail(call, 403, "the directory search is turned off (search.allowed)");
    else if (access == UDS_LOGIN ||
             (access == UDS_SEARCH && (header.size > 0 || call->search_needs_login)))
        (void)auth_service_check_header(call->context->auth, &check, header, uds_authenticated,
                                        call);
    else if (access == UDS_OPEN || uds_allows_lookup(service, &settings, call->request))
        call->run(call);
    else
        uds_call_fail(call, 429, "too many lookups from this address");
}

static void uds_handle(struct httpd_request *request)
{
    struct uds_service *service = request->context;
    struct uds_call *call = uds_call_new(request, service->context);
    const char *allowed = NULL;
    call->remote = service->remote;
    uds_cors_allow(request, service->context);
    if (request->rest.size > 0 && request->rest.ptr[request->rest.size - 1] == '/')
        request->rest.size--;
    for (const struct uds_resource *r = uds_resources; r->method; r++) {
        const struct span path = span_of(r->path, strlen(r->path));
        if (path.ptr[path.size - 1] == '/' ? !span_has_prefix(request->rest, path)
                                           : !span_equal(request->rest, path))
            continue;
        allowed = r->method;
        if (strcmp(r->method, request->route->method) != 0)
            continue;
        call->run = r->run;
        uds_admit(service, call, r->access);
        return;
    }
    if (allowed)
        httpd_add_header(request, "allow",
                         strcmp(allowed, "PUT") == 0 ? SPAN("GET, PUT") : span_text(allowed));
    uds_call_fail(call, allowed ? 405 : 404,
                  allowed ? "this method is not allowed" : "there is no such resource");
}

static void uds_handle_preflight(struct httpd_request *request)
{
    const struct uds_service *service = request->context;
    uds_cors_allow(request, service->context);
    httpd_reply(request, 204, NULL, SPAN(""));
}

static void *uds_open(struct web_context *context)
{
    struct uds_service *service = mem_zeroed(1, sizeof(*service));
    service->context = context;
    service->remote = uds_remote_new(context->loop);
    service->limited = metric_counter("uds_lookups_limited_total",
                                      "UDS lookups without a login refused by the rate limit.");
    return service;
}

static void uds_close(void *state)
{
    struct uds_service *service = state;
    uds_remote_free(service->remote);
    free(service);
}

static const struct httpd_route uds_route_table[] = {
    {.method = "GET", .path = UDS_CALL_ROOT "*", .handle = uds_handle},
    {.method = "PUT", .path = UDS_CALL_ROOT "*", .handle = uds_handle},
    {.method = "POST",
     .path = UDS_CALL_ROOT "*",
     .handle = uds_handle,
     .body_max = UDS_BODY_MAX},
    {.method = "OPTIONS", .path = UDS_CALL_ROOT "*", .handle = uds_handle_preflight},
    {0},
};

const struct web_service uds_routes_service = {
    .name = "uds", .routes = uds_route_table, .open = uds_open, .close = uds_close};
