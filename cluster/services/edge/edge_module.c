/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/edge/edge_module.h"

#include "base/net/cidr.h"
#include "base/util/cleanup.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/edge/edge_policy.h"
#include "cluster/services/ils/ils_store.h"
#include "cluster/services/oauth/oauth_keys.h"
#include "cluster/services/object/object_edit.h"
#include "cluster/services/sso/sso_site.h"
#include "replication/replica.h"

static bool edge_check_networks(struct object_edit *edit, char *const *networks, size_t count)
{
    enum { IPV4_OFFSET_BITS = 96 };
    struct cidr network;
    for (size_t i = 0; i < count; i++) {
        if (cidr_parse(span_text(networks[i]), &network) < 0)
            return object_value_fail(&edit->error, RPC_STATUS_INVALID_ARGUMENT,
                                     "write 10.0.0.0/24 or 192.0.2.1",
                                     "\"%.100s\" is not an address or network", networks[i]);
        if (network.bits == (strchr(networks[i], ':') ? 0 : IPV4_OFFSET_BITS))
            return object_value_fail(&edit->error, RPC_STATUS_INVALID_ARGUMENT, NULL,
                                     "%.100s would let every client choose its own address",
                                     networks[i]);
    }
    return true;
}

static bool edge_stage(struct object_edit *edit)
{
    const Admin__RemoteAccess *c = edit->object;
    if (c && c->enabled && (!c->host[0] || c->n_proxies == 0))
        return object_value_fail(
            &edit->error, RPC_STATUS_FAILED_PRECONDITION,
            "presencectl edge update --host NAME --proxy ADDRESS --enabled",
            "remote access needs the edge proxy's host name and address");
    if (c && c->forwarded && c->forwarded_for)
        return object_value_fail(
            &edit->error, RPC_STATUS_INVALID_ARGUMENT,
            "turn off the one that the proxies do not set",
            "with both forwarded and forwarded_for, clients could forge one of the headers");
    return (!c || (edge_check_networks(edit, c->proxies, c->n_proxies) &&
                   edge_check_networks(edit, c->load_balancers, c->n_load_balancers))) &&
           object_edit_put(edit);
}

/* Returns the number of warnings. */
static size_t edge_check_ils(struct check_report *check, struct arena *arena)
{
    const struct ils_network network =
        ils_store_read(replica_view(check->services->replica), arena);
    size_t count = 0;

    for (size_t i = 0; i < network.count; i++) {
        if (network.rows[i] == network.own || !network.rows[i]->member->lacks_remote_access)
            continue;
        check_report_add(check, "edge.ils", CHECK_REPORT_WARN,
                         "run presencectl edge update there too, and add it to the proxy",
                         "the users of the ILS cluster %s cannot log in from outside",
                         network.rows[i]->member->cluster_id);
        count++;
    }
    return count;
}

static void edge_check_run(struct check_report *check)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct statedb_view *view = replica_view(check->services->replica);
    const Admin__RemoteAccess *c = edge_policy_read(view, &arena);
    const bool is_saml = strcmp(c->authentication_path, "saml") == 0;
    const bool is_ldap = strcmp(c->authentication_path, "ldap") == 0;
    const bool is_issuer = oauth_keys_is_enabled(view);
    const bool has_sso = sso_site_settings(view, &arena)->provider[0];
    const bool allows_oauth = c->oauth_refresh || c->oauth_token;
    const bool has_oauth = allows_oauth && (is_issuer || oauth_keys_has_sources(view));
    struct sockaddr_storage literal = {0};
    const struct {
        bool applies;
        const char *id, *text, *fix;
    } faults[] = {
        {!has_oauth && (!c->user_credentials || is_saml), "edge.login",
         "nobody outside can log in: OAuth is not in use there, and passwords are refused",
         "enable OAuth here and with --oauth-refresh, or allow --user-credentials"},
        {is_saml && is_issuer && !has_sso, "edge.path",
         "the authentication path is saml, but single sign-on is off",
         "presencectl sso update --provider NAME"},
        {is_ldap && is_issuer && has_sso, "edge.path",
         "the authentication path is ldap, but OAuth logins go to the identity provider",
         "presencectl edge update --authentication-path both"},
        {is_saml && c->user_credentials, "edge.user_credentials",
         "user credentials have no effect with the authentication path saml",
         "presencectl edge update --user-credentials off"},
        {is_ldap && c->oauth_token && c->oauth_refresh, "edge.oauth_token",
         "OAuth token adds nothing to OAuth with refresh on the path ldap",
         "presencectl edge update --oauth-token off"},
        {!allows_oauth && c->check_internal_authentication, "edge.check_internal",
         "the check of internal authentication has no effect without OAuth",
         "presencectl edge update --check-internal-authentication no"},
        {strcmp(c->proxy_protocol, "all") != 0 &&
             (!(c->forwarded_for || c->forwarded) || strcmp(c->proxy_protocol, "none") == 0),
         "edge.addresses", "clients outside share the proxy's address for login throttling",
         "presencectl edge update --proxy-protocol all"},
        {!strchr(c->host, '.') || proxy_header_parse_address(span_text(c->host), &literal) == 0,
         "edge.host", "the edge proxy has no fully qualified name, which the SRV record needs",
         "presencectl edge update --host NAME"},
    };
    size_t count = c->enabled ? edge_check_ils(check, &arena) : 0;
    for (size_t i = 0; c->enabled && i < COUNT_OF(faults); i++) {
        if (faults[i].applies)
            check_report_add(check, faults[i].id, CHECK_REPORT_WARN, faults[i].fix, "%s",
                             faults[i].text);
        count += faults[i].applies;
    }
    if (c->enabled && count == 0)
        check_report_add(check, "edge.login", CHECK_REPORT_PASS, NULL,
                         "clients outside can log in through %s", c->host);
}

static const struct object_hooks edge_hooks[] = {
    {.kind = &kinds_sso_edge, .stage = edge_stage}};

static const struct check_report_family edge_checks[] = {
    {.name = "edge", .run = edge_check_run}};

const struct services_module edge_module = {SERVICES_HOOKS(edge_hooks),
                                            SERVICES_CHECKS(edge_checks)};
