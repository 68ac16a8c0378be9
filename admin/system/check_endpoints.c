/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/check_endpoints.h"

#include <stdio.h>

#include "admin/system/admin_dns.h"
#include "admin/system/check_reach.h"
#include "base/net/dns_lookup.h"
#include "base/net/uds_srv_check.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/ha/redirect.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_domain.h"
#include "cluster/services/directory/topology.h"
#include "cluster/services/edge/edge_policy.h"
#include "cluster/services/sso/sso_site.h"
#include "cluster/services/telephony/service_profile.h"
#include "proto/auth/sso/saml_metadata.h"
#include "proto/auth/turn_server.h"
#include "proto/http/url_place.h"
#include "replication/replica.h"

enum { ENDPOINTS_SRV_MS = 5000 /* for all SRV lookups */, ENDPOINTS_SIP_PORT = 5060 };

#define ENDPOINTS_NODE_FIX                                                                     \
    "start the node, open the port, or add what presencectl dns prints to the zone"

struct endpoints {
    struct check_report *report;
    const struct node_config *node;
    const struct statedb_view *view;
    struct arena *arena;
    struct cluster_settings settings;
    struct directory_domain_list domains;
    bool is_central;
    unsigned group_count;
    struct check_report_endpoint next; /* id, fix, transport and group of those being added */
};

static void endpoints_begin(struct endpoints *e, const char *id, const char *fix)
{
    e->next = (struct check_report_endpoint){.id = id, .fix = fix};
}

static void endpoints_add(struct endpoints *e, const char *use, const char *host, uint32_t port)
{
    struct check_report_endpoint endpoint = e->next;
    endpoint.use = use;
    endpoint.host = host;
    endpoint.port = (uint16_t)port;
    if (host && host[0] && port != 0)
        check_report_add_endpoint(e->report, endpoint);
}

static void endpoints_add_url(struct endpoints *e, const char *use, const char *url,
                              uint16_t port)
{
    struct url_place place;
    if (url_place_parse(span_text(url), port, &place))
        endpoints_add(e, use, arena_text(e->arena, place.host), place.port);
    else if (url[0])
        check_report_add(e->report, e->next.id, CHECK_REPORT_WARN, e->next.fix,
                         "%s: \"%s\" was not tried: it names no server", use, url);
}

/* "" if the URL names no server. */
static const char *endpoints_host(struct endpoints *e, const char *url)
{
    struct url_place place;
    return url_place_parse(span_text(url), 0, &place) ? arena_text(e->arena, place.host) : "";
}

static uint32_t endpoints_port(const struct node_config_listener *listener)
{
    return listener->is_enabled ? listener->port : 0;
}

/* Whether the node runs, and has closed its XMPP ports for a drain. */
static bool endpoints_is_drained(const struct topology *topology, uint64_t id)
{
    for (size_t i = 0; i < topology->count; i++)
        if (topology->nodes[i].id == id)
            return topology->nodes[i].is_closed && !topology->nodes[i].is_down;
    return false;
}

/* Clients are given this node's web ports with the addresses of all nodes. */
static void endpoints_of_nodes(struct endpoints *e)
{
    const struct node_config *node = e->node;
    const uint32_t web_port = e->is_central ? endpoints_port(&node->listeners.web) : 0;
    struct redirect redirect = {0};
    struct topology topology = {0};

    endpoints_begin(e, "endpoints.node", ENDPOINTS_NODE_FIX);
    if (redirect_read(e->view, 0, &redirect) < 0 ||
        topology_read(e->view, e->arena, &topology) < 0)
        check_report_add(e->report, e->next.id, CHECK_REPORT_WARN, "presencectl check raft",
                         "the nodes were not tried: their list cannot be read");
    for (size_t i = 0; e->is_central && i < redirect.count; i++) {
        const struct redirect_node *n = &redirect.nodes[i];
        if (endpoints_is_drained(&topology, n->id))
            continue;
        CLEANUP(strbuf_done) struct strbuf host = {0};
        redirect_host(n->name, n->address, e->domains.names[0], &host);
        endpoints_add(e, "XMPP redirects", n->address, n->port);
        endpoints_add(e, "XMPP redirects", n->address, n->tls_port);
        endpoints_add(e, "WebSocket and BOSH in host-meta", host.data, web_port);
    }
    for (size_t i = 0; i < topology.count; i++) {
        const char *address = topology.nodes[i].address;
        if (e->settings.public_url[0] && address[0] &&
            strcmp(endpoints_host(e, e->settings.public_url), address) != 0 &&
            strcmp(endpoints_host(e, e->settings.upload_url), address) == 0)
            check_report_add(e->report, "endpoints.upload", CHECK_REPORT_WARN,
                             "presencectl setting set upload.url --default",
                             "file links name the node %s, not the public URL", address);
        endpoints_add(e, "the server lists of UDS and SOAP", address,
                      endpoints_port(&node->listeners.services));
        endpoints_add(e, "service profile files", address,
                      endpoints_port(&node->listeners.profiles));
    }
    if (!web_port || e->settings.upload_max == 0 || e->settings.upload_day_max == 0 ||
        ((e->settings.public_url[0] || e->settings.has_node_links) &&
         !e->settings.upload_url[0]))
        return;
    CLEANUP(strbuf_done) struct strbuf upload = {0};
    strbuf_printf(&upload, "upload.%s", e->domains.names[0]);
    endpoints_begin(
        e, "endpoints.upload",
        "add what presencectl dns prints to the zone, or correct the setting upload.url");
    endpoints_add_url(e, "file uploads",
                      e->settings.upload_url[0] ? e->settings.upload_url : upload.data,
                      (uint16_t)web_port);
}

/* The default of a UC service, by its type and protocol. */
static uint32_t endpoints_usual_port(const char *type, const char *protocol)
{
    const bool is_tls = strcmp(protocol, "TLS") == 0 || strcmp(protocol, "SSL") == 0;
    if (strcmp(type, kinds_telephony_sections[0].type) == 0)
        return UDS_SRV_CHECK_PORT;
    if (strcmp(type, "Directory") == 0)
        return is_tls ? 636 : 389;
    if (strcmp(type, "MailStore") == 0)
        return strcmp(protocol, "SSL") == 0 ? 993 : 143;
    return strcmp(type, "CTI") == 0 ? 2748 : strcmp(protocol, "HTTP") == 0 ? 80 : 443;
}

/* profile: NULL for the users who have none. */
static int endpoints_of_profile(struct endpoints *e, const Admin__ServiceProfile *profile)
{
    int rc = 0;
    for (const struct kinds_telephony_section *s = kinds_telephony_sections; s->type && rc >= 0;
         s++) {
        CLEANUP(strbuf_done) struct strbuf use = {0};
        const bool is_im = s == kinds_telephony_sections;
        struct service_profile_servers servers = {0};
        rc = is_im ? service_profile_im_servers(e->view, profile, false, e->arena, &servers)
                   : service_profile_section(e->view, profile, s, e->arena, &servers);
        strbuf_printf(&use, "%s in the service profile %s", s->type,
                      profile ? profile->name : "of the central cluster");
        e->next.group = is_im ? ++e->group_count : 0;
        for (size_t i = 0; i < servers.count; i++) {
            const char *protocol = servers.at[i].protocol;
            e->next.transport = strcmp(protocol, "UDP") ? CHECK_REPORT_TCP : CHECK_REPORT_UDP;
            endpoints_add(e, use.data, servers.at[i].host,
                          servers.at[i].port ? servers.at[i].port
                                             : endpoints_usual_port(s->type, protocol));
        }
    }
    return rc;
}

static void endpoints_of_profiles(struct endpoints *e)
{
    Admin__ServiceProfile **all = NULL;
    size_t count = 0;
    bool has_default = false;
    int rc = OBJECT_ALL(e->view, kinds_telephony_profile, e->arena, &all, &count);

    endpoints_begin(
        e, "endpoints.profile",
        "start the server, or presencectl ucservice update NAME --host HOST --port PORT");
    for (size_t i = 0; i < count && rc >= 0; i++) {
        rc = endpoints_of_profile(e, all[i]);
        has_default |= all[i]->is_default;
    }
    if (rc >= 0 && !has_default)
        rc = endpoints_of_profile(e, NULL);
    if (rc < 0)
        check_report_add(e->report, e->next.id, CHECK_REPORT_WARN, "presencectl check raft",
                         "the service profiles were not tried: %s", err_name(rc));
}

static void endpoints_of_settings(struct endpoints *e)
{
    const Admin__RemoteAccess *edge = edge_policy_read(e->view, e->arena);
    const struct admin_dns_uds uds = admin_dns_uds_hosts(e->report->services, e->arena);

    endpoints_begin(e, "endpoints.public_url",
                    "start the load balancer or enable listeners.public_web; if only clients "
                    "reach the URL, add its host to the setting check.ignored_hosts");
    e->next.transport = CHECK_REPORT_PUBLIC_URL;
    /* In a container, localhost is not the machine that publishes the port. */
    if (strcmp(endpoints_host(e, e->settings.public_url), "localhost") != 0)
        endpoints_add_url(e, "the public URL", e->settings.public_url, 0);
    endpoints_begin(e, "endpoints.uds", "presencectl telephony list");
    for (size_t i = 0; uds.is_remote && i < uds.count; i++)
        endpoints_add(e, "UDS of a telephony cluster", uds.hosts[i], UDS_SRV_CHECK_PORT);
    endpoints_begin(e, "endpoints.edge",
                    "start the proxy; if only clients outside reach it, add it to the setting "
                    "check.ignored_hosts");
    if (edge->enabled) {
        endpoints_add(e, "the edge proxy", edge->host, edge->https_port);
        endpoints_add(e, "the edge proxy", edge->host, edge->xmpp_port);
    }
    endpoints_begin(e, "endpoints.sip", "correct the setting sip.contact_host");
    endpoints_add_url(e, "the Contact of SIP dialogs", e->settings.sip_contact_host,
                      ENDPOINTS_SIP_PORT);
    endpoints_begin(e, "endpoints.calls",
                    "start the server, or correct the setting calls.services");
    for (struct span rest = span_text(e->settings.calls_services); rest.size > 0;) {
        const struct span uri = span_first(rest, span_index(rest, ' '));
        struct turn_server server;
        rest = span_from(rest, uri.size + 1);
        if (turn_server_parse(uri, &server) < 0)
            continue;
        const bool is_dtls = server.type.ptr[server.type.size - 1] == 's';
        e->next.transport = !span_is(server.transport, "udp") ? CHECK_REPORT_TCP
                            : is_dtls                         ? CHECK_REPORT_UDP
                                                              : CHECK_REPORT_STUN;
        endpoints_add(e, arena_text(e->arena, uri), arena_text(e->arena, server.host),
                      server.port);
    }
}

/* Discovery, a check of the family "sso", contacts an OpenID Connect provider. */
static void endpoints_of_saml(struct endpoints *e)
{
    const char *name = sso_site_settings(e->view, e->arena)->provider;
    Admin__IdentityProvider *provider = NULL;
    struct saml_metadata metadata = {0};

    if (!name[0] ||
        OBJECT_READ(e->view, kinds_sso_provider, span_text(name), e->arena, &provider) != 1 ||
        !provider->metadata[0])
        return;
    (void)saml_metadata_parse(span_text(provider->metadata), e->arena, &metadata);
    endpoints_begin(e, "endpoints.sso",
                    "import the provider's current metadata; if only clients reach it, add it "
                    "to the setting check.ignored_hosts");
    if (metadata.login_url)
        endpoints_add_url(e, "the login page of the identity provider", metadata.login_url, 0);
}

/* A record that is missing, or in a reserved domain, is a finding of the family "dns". */
static void endpoints_of_records(struct endpoints *e)
{
    static const char *const services[] = {"_xmpp-client._tcp",   "_xmpps-client._tcp",
                                           UDS_SRV_CHECK_SERVICE, UDS_SRV_CHECK_EDGE,
                                           "_sip._tcp",           "_sips._tcp"};
    const uint64_t deadline_ms = monoclock_ms() + ENDPOINTS_SRV_MS;
    const char *servers = e->settings.dns_servers;

    endpoints_begin(e, "endpoints.srv",
                    "start the server, or replace the record by what presencectl dns prints");
    for (size_t i = 0; i < e->domains.count * COUNT_OF(services); i++) {
        const char *domain = e->domains.names[i / COUNT_OF(services)],
                   *service = services[i % COUNT_OF(services)];
        CLEANUP(strbuf_done) struct strbuf use = {0};
        struct dns_lookup_services found = {0};
        if ((!servers[0] && check_reach_is_reserved(domain)) ||
            check_reach_is_listed("localhost", domain) ||
            check_reach_is_listed(e->settings.check_ignored_hosts, domain))
            continue;
        const bool is_late = monoclock_ms() >= deadline_ms;
        const int rc =
            is_late ? ERR_TIMEOUT : dns_lookup_service(servers, service, domain, &found);
        strbuf_printf(&use, "%s.%s", service, domain);
        if (rc < 0 && rc != ERR_NOT_FOUND) {
            check_report_add(e->report, e->next.id, CHECK_REPORT_WARN, "presencectl check dns",
                             "the targets of %s and later records were not tried: %s", use.data,
                             is_late ? "the time ran out" : "the lookup failed");
            return;
        }
        for (size_t k = 0; k < found.count; k++)
            endpoints_add(e, use.data, found.records[k].target, found.records[k].port);
    }
}

void check_endpoints_run(struct check_report *report)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    const struct node_config *node = report->services->node;
    struct endpoints e = {.report = report,
                          .node = node,
                          .view = replica_view(report->services->replica),
                          .arena = &arena,
                          .is_central = node->kind == NODE_CONFIG_CENTRAL};

    e.domains = directory_domain_all(e.view, &arena);
    if (node->role != NODE_CONFIG_FULL || e.domains.count == 0)
        return;
    cluster_settings_get(&e.settings, e.view);
    endpoints_of_profiles(&e);
    endpoints_of_nodes(&e);
    endpoints_of_settings(&e);
    endpoints_of_saml(&e);
    endpoints_of_records(&e);
}
