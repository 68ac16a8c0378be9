/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/edge/edge_policy.h"

#include <uv.h>

#include "base/net/cidr.h"
#include "base/sys/failed_read.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/services/config/public_url.h"
#include "cluster/services/object/object_store.h"
#include "proto/http/http_msg.h"
#include "proto/rpc/object/kinds_scim.h"
#include "proto/rpc/object/kinds_sso.h"
#include "proto/rpc/object/kinds_webhook.h"
#include "proto/rpc/object/object_rules.h"

typedef Admin__RemoteAccess edge_config;

const edge_config *edge_policy_read(const struct statedb_view *view, struct arena *arena)
{
    edge_config *config = NULL;
    return OBJECT_READ(view, kinds_sso_edge, SPAN(OBJECT_SINGLETON_NAME), arena, &config) == 1
               ? config
               : OBJECT_NEW(kinds_sso_edge, arena);
}

static bool edge_is_listed(char *const *networks, size_t count,
                           const struct sockaddr_storage *peer)
{
    uint8_t address[CIDR_ADDRESS_SIZE];
    struct cidr network;
    cidr_address(peer, address);
    for (size_t i = 0; i < count; i++)
        if (cidr_parse(span_text(networks[i]), &network) == 0 && cidr_has(&network, address))
            return true;
    return false;
}

static unsigned edge_outside_flags(const edge_config *config)
{
    const bool is_saml_only = strcmp(config->authentication_path, "saml") == 0;
    return EDGE_OUTSIDE | (config->enabled ? 0U : EDGE_DISABLED) |
           (config->user_credentials && !is_saml_only ? 0U : EDGE_NO_PASSWORD) |
           (is_saml_only ? EDGE_NO_FORM : 0U) |
           (config->oauth_refresh || config->oauth_token ? 0U : EDGE_NO_TOKEN) |
           (config->oauth_refresh ? 0U : EDGE_NO_REFRESH);
}

bool edge_policy_accept(const struct statedb_view *view, bool is_http,
                        struct sockaddr_storage *peer)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const uint64_t mark = failed_read_mark();
    const edge_config *config =
        object_store_version(view, &kinds_sso_edge) ? edge_policy_read(view, &arena) : NULL;
    if (failed_read_since(mark)) {
        proxy_header_set_flags(peer, EDGE_OUTSIDE | EDGE_DISABLED | EDGE_NO_PASSWORD |
                                         EDGE_NO_FORM | EDGE_NO_TOKEN | EDGE_NO_REFRESH);
        return false;
    }
    if (!config)
        return false;
    const bool is_edge = edge_is_listed(config->proxies, config->n_proxies, peer);
    if (!is_edge && !edge_is_listed(config->load_balancers, config->n_load_balancers, peer))
        return false;
    const bool has_header = strcmp(config->proxy_protocol, "all") == 0 ||
                            (strcmp(config->proxy_protocol, "xmpp") == 0 && !is_http);
    const bool forwards =
        is_http && !has_header && (config->forwarded_for || config->forwarded);
    proxy_header_set_flags(peer, (is_edge ? edge_outside_flags(config) : 0U) |
                                     (forwards ? EDGE_FORWARDS : 0U));
    return has_header;
}

void edge_policy_log_failure(int rc, const struct sockaddr_storage *proxy)
{
    char address[INET6_ADDRSTRLEN] = "";
    (void)uv_ip_name((const struct sockaddr *)proxy, address, sizeof(address));
    if (rc != ERR_CLOSED) /* a health check */
        log_warn("edge: closed a proxy's connection that has no valid PROXY header",
                 LOG_STR("proxy", address), LOG_RC(rc));
}

static struct span edge_take_forwarded_for(struct span *list)
{
    const char *comma = memrchr(list->ptr, ',', list->size);
    const size_t before = comma ? (size_t)(comma - list->ptr) : 0;
    struct span item = span_from(*list, before);
    list->size = before;
    return cidr_next(&item);
}

/* Each proxy appends its own peer to the header, so the list is read backwards up to the
 * first address that is not a proxy. Earlier entries come from the client and are not trusted.
 * Returns whether the request passed through an edge proxy. */
static bool edge_follow_forwarded(const edge_config *config, const struct http_msg *request,
                                  struct sockaddr_storage *peer)
{
    const char *name = config->forwarded ? "forwarded" : "x-forwarded-for";
    bool has_edge = false;
    for (size_t i = request->field_count; i-- > 0;) {
        struct span list = request->fields[i].value;
        while (span_is(request->fields[i].name, name) && list.size > 0) {
            const struct span item = config->forwarded ? proxy_header_take_forwarded(&list)
                                                       : edge_take_forwarded_for(&list);
            if (proxy_header_parse_address(item, peer) < 0)
                return has_edge;
            const bool is_edge = edge_is_listed(config->proxies, config->n_proxies, peer);
            if (!is_edge &&
                !edge_is_listed(config->load_balancers, config->n_load_balancers, peer))
                return has_edge;
            has_edge |= is_edge;
        }
    }
    return has_edge;
}

void edge_policy_apply(const struct statedb_view *view, const struct http_msg *request,
                       bool has_prefix, struct sockaddr_storage *peer)
{
    CLEANUP(arena_done) struct arena arena = {0};
    if (!has_prefix && !proxy_header_flags(peer))
        return;
    const edge_config *config = edge_policy_read(view, &arena);
    const bool has_edge =
        edge_policy_has(peer, EDGE_FORWARDS) && edge_follow_forwarded(config, request, peer);
    const bool is_outside = has_edge || has_prefix || edge_policy_has(peer, EDGE_OUTSIDE);
    proxy_header_set_flags(peer, is_outside ? edge_outside_flags(config) : 0U);
}

const char *edge_policy_mark_public(const struct statedb_view *view, struct http_msg *request,
                                    struct sockaddr_storage *peer)
{
    const char *url = public_url_match(view, request->authority, &request->arena);
    if (url)
        proxy_header_set_flags(peer, proxy_header_flags(peer) | (unsigned)EDGE_PUBLIC);
    return url;
}

/* An allow-list, so that AXL and any future service are unreachable there. */
bool edge_policy_is_public_service(const struct sockaddr_storage *peer, struct span path)
{
    static const char *const allowed[] = {
        "/cucm-uds/",        "/SP",
        "/jabber-config",    "/ssosp/oauth/",
        "/ssosp/saml/",      "/ssosp/oidc/",
        "/ssosp/ws/public/", "/.well-known/oauth-authorization-server",
        KINDS_WEBHOOK_PATH,  (KINDS_SCIM_PATH "/"),
    };
    for (size_t i = 0; edge_policy_has(peer, EDGE_PUBLIC) && i < COUNT_OF(allowed); i++)
        if (span_has_prefix(path, span_text(allowed[i])))
            return true;
    return edge_policy_is_health_check(path) ||
           span_has_prefix(path, SPAN(EDGE_POLICY_GUEST_PATH));
}

bool edge_policy_is_health_check(struct span path)
{
    return span_is(path, EDGE_POLICY_HEALTH_PATH) || span_is(path, EDGE_POLICY_RAFT_PATH);
}
