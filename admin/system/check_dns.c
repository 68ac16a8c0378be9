/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/check_dns.h"

#include "admin/system/admin_dns.h"
#include "admin/system/check_reach.h"
#include "base/net/dns_lookup.h"
#include "base/net/egress.h"
#include "base/net/uds_srv_check.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/ha/redirect.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_domain.h"
#include "cluster/services/edge/edge_policy.h"
#include "replication/replica.h"

enum { CHECK_DOMAINS_MAX = 16 }; /* further domains are a warning */

static int check_dns_xmpp(struct check_report *c, const char *servers, const char *domain,
                          size_t nodes, bool is_balanced)
{
    struct dns_lookup_services found;
    const int rc = dns_lookup_service(servers, "_xmpp-client._tcp", domain, &found);

    if (rc < 0 && rc != ERR_NOT_FOUND)
        return rc;
    if (is_balanced)
        check_report_add(c, "dns.clients", found.count ? CHECK_REPORT_PASS : CHECK_REPORT_WARN,
                         "add an SRV record that names the load balancer",
                         "_xmpp-client._tcp.%s %s", domain,
                         found.count ? "exists" : "does not exist");
    else
        check_report_add(c, "dns.clients",
                         found.count < nodes ? CHECK_REPORT_WARN : CHECK_REPORT_PASS,
                         "add what presencectl dns prints to the zone",
                         "_xmpp-client._tcp.%s names %zu of %zu nodes", domain,
                         MIN(found.count, nodes), nodes);
    return 0;
}

static void check_dns_uds_found(const char *text, const char *fix, void *arg)
{
    check_report_add(arg, "dns.uds", fix ? CHECK_REPORT_WARN : CHECK_REPORT_PASS, fix, "%s",
                     text);
}

static void check_dns_edge_found(const char *text, const char *fix, void *arg)
{
    check_report_add(arg, "dns.edge", fix ? CHECK_REPORT_WARN : CHECK_REPORT_PASS, fix, "%s",
                     text);
}

static int check_dns_edge(struct check_report *c, const char *servers, const char *domain,
                          const Admin__RemoteAccess *edge)
{
    const char *host = edge->host;
    return edge->enabled ? uds_srv_check_run(&(struct uds_srv_check){
                               servers, domain, &host, 1, "the edge proxy",
                               check_dns_edge_found, c, (uint16_t)edge->https_port, true})
                         : 0;
}

static void check_dns_failed(struct check_report *c, const char *servers, int rc)
{
    if (egress_refusal(EGRESS_LOOKUP))
        check_report_add(c, "dns.clients", CHECK_REPORT_WARN,
                         "presencectl cluster restore-status",
                         "the records were not looked up: %s", egress_refusal(EGRESS_LOOKUP));
    else if (servers[0])
        check_report_add(c, "dns.clients", CHECK_REPORT_WARN, "see the setting dns.servers",
                         rc == ERR_INVALID ? "\"%s\" is not a list of DNS servers"
                                           : "%s does not answer",
                         servers);
    else
        check_report_add(c, "dns.clients", CHECK_REPORT_WARN,
                         "repair the system's resolver, or set dns.servers",
                         "the records were not looked up: no DNS server answers");
}

void check_dns_run(struct check_report *c)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct services_context *services = c->services;
    const struct statedb_view *view = replica_view(services->replica);
    const struct directory_domain_list domains = directory_domain_all(view, &arena);
    const struct admin_dns_uds uds = admin_dns_uds_hosts(services, &arena);
    const Admin__RemoteAccess *edge = edge_policy_read(view, &arena);
    struct cluster_settings settings;
    struct redirect nodes = {0};
    int rc = 0;

    cluster_settings_get(&settings, view);
    (void)redirect_read(view, 0, &nodes);
    /* With a single node, XMPP clients need no SRV records. Hidden nodes may serve only
     * browsers. */
    const bool needs_xmpp =
        nodes.count > 1 && settings.names_nodes && services->node->kind == NODE_CONFIG_CENTRAL;
    const char *servers = settings.dns_servers;
    if (!needs_xmpp && uds.count == 0 && !edge->enabled)
        return;
    for (size_t i = 0, tried = 0; i < domains.count && rc >= 0; i++) {
        const char *domain = domains.names[i];
        if (check_reach_is_listed("localhost", domain) ||
            check_reach_is_listed(settings.check_ignored_hosts, domain))
            continue;
        if (tried++ == CHECK_DOMAINS_MAX) {
            check_report_add(c, "dns.clients", CHECK_REPORT_WARN,
                             "run presencectl dns check DOMAIN, and add the domains to the "
                             "setting check.ignored_hosts",
                             "%s and later domains were not looked up: the limit is %d", domain,
                             CHECK_DOMAINS_MAX);
            break;
        }
        if (!servers[0] && check_reach_is_reserved(domain)) {
            check_report_add(c, "dns.clients", CHECK_REPORT_WARN, CHECK_REACH_RESERVED_FIX,
                             "the records of %s were not looked up: the domain is reserved",
                             domain);
            continue;
        }
        if (uds.count > 0)
            rc = uds_srv_check_run(&(struct uds_srv_check){
                servers, domain, uds.hosts, uds.count,
                uds.is_remote ? "a telephony cluster" : "a node of this cluster",
                check_dns_uds_found, c, 0, false});
        if (rc >= 0)
            rc = check_dns_edge(c, servers, domain, edge);
        if (needs_xmpp && rc >= 0)
            rc = check_dns_xmpp(c, servers, domain, nodes.count, edge->n_load_balancers > 0);
    }
    if (rc < 0)
        check_dns_failed(c, servers, rc);
}
