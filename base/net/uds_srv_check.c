/* SPDX-License-Identifier: Apache-2.0 */
#include "base/net/uds_srv_check.h"

#include <arpa/inet.h>
#include <stdarg.h>
#include <stdio.h>

#include "base/net/dns_lookup.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/strbuf.h"

enum { SRV_TARGETS_MAX = 8 }; /* targets resolved; each may take DNS_LOOKUP_WAIT_MS */

struct srv_run {
    const struct uds_srv_check *check;
    int fault_count;
    struct strbuf reached; /* " ADDRESS " for each address that a record leads to */
};

static void srv_fault(struct srv_run *run, const char *fix, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

static void srv_fault(struct srv_run *run, const char *fix, const char *format, ...)
{
    char text[400];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    run->check->found(text, fix, run->check->arg);
    run->fault_count++;
}

static const char *srv_service(const struct uds_srv_check *check)
{
    return check->edge_port ? UDS_SRV_CHECK_EDGE : UDS_SRV_CHECK_SERVICE;
}

static void srv_check_record(struct srv_run *run, const struct dns_lookup_srv *record)
{
    const struct uds_srv_check *check = run->check;
    struct dns_lookup_addresses addresses;
    struct in6_addr literal;

    if (record->port != (check->edge_port ? check->edge_port : UDS_SRV_CHECK_PORT))
        srv_fault(run,
                  check->edge_port ? "use the edge proxy's HTTPS port"
                                   : "clients expect port 8443",
                  "%s.%s names port %u", srv_service(check), check->domain, record->port);
    const bool is_address = inet_pton(AF_INET, record->target, &literal) == 1 ||
                            inet_pton(AF_INET6, record->target, &literal) == 1;
    if (is_address || !strchr(record->target, '.'))
        srv_fault(run, "an SRV target must be a fully qualified host name (RFC 2782)",
                  "%s.%s has the target \"%s\"%s", srv_service(check), check->domain,
                  record->target, is_address ? ", an IP address" : "");
    else if (dns_lookup_host(check->servers, record->target, &addresses) < 0)
        srv_fault(run, "add an A or AAAA record for it",
                  "%s, a target of %s.%s, has no address", record->target, srv_service(check),
                  check->domain);
    else
        for (size_t i = 0; i < addresses.count; i++)
            strbuf_printf(&run->reached, " %s ", addresses.texts[i]);
}

static bool srv_reaches_host(const struct srv_run *run)
{
    for (size_t i = 0; i < run->check->host_count && i < DNS_LOOKUP_RECORDS_MAX; i++) {
        struct dns_lookup_addresses addresses;
        (void)dns_lookup_host(run->check->servers, run->check->hosts[i], &addresses);
        for (size_t k = 0; k < addresses.count; k++) {
            char word[DNS_LOOKUP_ADDRESS_SIZE + 2];
            (void)snprintf(word, sizeof(word), " %s ", addresses.texts[k]);
            if (strstr(run->reached.data, word))
                return true;
        }
    }
    return run->check->host_count == 0;
}

static void srv_report_order(const struct uds_srv_check *check,
                             const struct dns_lookup_services *found)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};

    strbuf_printf(&text, "%s.%s:", srv_service(check), check->domain);
    for (size_t i = 0; i < found->count; i++) {
        const struct dns_lookup_srv *r = &found->records[i];
        const char *joint =
            i > 0 && r->priority == found->records[i - 1].priority ? " or" : ", then";
        strbuf_printf(&text, "%s %s (priority %u, weight %u)", i > 0 ? joint : "", r->target,
                      r->priority, r->weight);
    }
    check->found(text.data, NULL, check->arg);
}

int uds_srv_check_run(const struct uds_srv_check *check)
{
    struct dns_lookup_services found, misspelt;
    struct srv_run run = {.check = check};
    const int rc =
        dns_lookup_service(check->servers, srv_service(check), check->domain, &found);

    if (rc < 0 && rc != ERR_NOT_FOUND)
        return rc;
    if (rc == ERR_NOT_FOUND && check->is_inside) {
        check->found("the internal DNS has no " UDS_SRV_CHECK_EDGE " record, and needs none; "
                     "presencectl dns check --edge --server checks the public zone",
                     NULL, check->arg);
        return 0;
    }
    if (!check->edge_port &&
        dns_lookup_service(check->servers, "_cisco_uds._tcp", check->domain, &misspelt) == 0)
        srv_fault(&run, "the name is _cisco-uds, with a hyphen",
                  "_cisco_uds._tcp.%s exists, but no client asks for it", check->domain);
    if (rc == ERR_NOT_FOUND)
        srv_fault(&run,
                  check->edge_port ? "add what presencectl dns prints to the public zone"
                                   : "add what presencectl dns prints to the zone",
                  "%s.%s does not exist", srv_service(check), check->domain);
    for (size_t i = 0; i < found.count && i < SRV_TARGETS_MAX; i++)
        srv_check_record(&run, &found.records[i]);
    if (run.reached.size > 0 && !srv_reaches_host(&run))
        srv_fault(&run, "presencectl dns prints the right targets",
                  "%s.%s leads to %s, which is not %s", srv_service(check), check->domain,
                  found.records[0].target, check->hosts_title);
    if (run.fault_count == 0)
        srv_report_order(check, &found);
    strbuf_done(&run.reached);
    return run.fault_count;
}
