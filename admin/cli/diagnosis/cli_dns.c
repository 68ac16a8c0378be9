/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/cli/diagnosis/cli_dns.h"

#include <stdio.h>

#include "base/net/dns_lookup.h"
#include "base/net/uds_srv_check.h"
#include "base/util/err.h"
#include "presenced/admin/v1/admin.rpc.h"

static const struct cli_flag cli_dns_flags[] = {
    {"server", "ADDRESS[:PORT]", "The DNS server to ask; default: this machine's.", NULL},
    {"expect", "HOST", "The UDS server that a record must lead to. May be repeated.", NULL},
    {"edge", NULL, "Check as a client outside: _collab-edge, and that _cisco-uds is absent.",
     NULL},
    {0},
};

static int dns_print_zone(struct cli_command *command)
{
    const Admin__ListDnsRequest request = ADMIN__LIST_DNS_REQUEST__INIT;
    Admin__ListDnsResponse *answer = CLI_CALL(command, NodeService_ListDns, &request);
    if (!answer || cli_command_print(command, answer))
        return command->exit_code;
    for (size_t i = 0; i < answer->n_records; i++)
        (void)printf("%s 3600 IN %s %s\n", answer->records[i]->name, answer->records[i]->type,
                     answer->records[i]->value);
    return CLI_EXIT_OK;
}

static void dns_add_finding(const char *text, const char *fix, void *findings)
{
    (void)json_array_append_new(findings, json_pack("{s:s,s:s,s:s,s:s}", "id", "dns.uds",
                                                    "state", fix ? "WARN" : "PASS", "seen",
                                                    text, "fix", fix ? fix : ""));
}

static void dns_print_finding(const char *text, const char *fix, void *arg)
{
    (void)arg;
    (void)printf("%-6s %s\n", fix ? "WARN" : "ok", text);
    if (fix)
        (void)printf("       fix: %s\n", fix);
}

/* A client that resolves _cisco-uds assumes that it is on the internal network and never looks
 * up the proxy. */
static int dns_check_outside(struct uds_srv_check *check)
{
    struct dns_lookup_services inside;
    check->edge_port = UDS_SRV_CHECK_PORT;
    const int faults = uds_srv_check_run(check);
    if (faults < 0 ||
        dns_lookup_service(check->servers, UDS_SRV_CHECK_SERVICE, check->domain, &inside) < 0)
        return faults;
    check->found(UDS_SRV_CHECK_SERVICE " is visible here, so clients do not use the edge proxy",
                 "remove it from the public zone", check->arg);
    return faults + 1;
}

static int dns_check_here(struct cli_command *command)
{
    const char *hosts[CLI_GIVEN_MAX], *servers = cli_command_flag(command, "server");
    const bool is_text = command->format == CLI_TABLE || command->format == CLI_WIDE;
    json_t *findings = json_array();
    struct uds_srv_check check = {.servers = servers ? servers : "",
                                  .domain = command->args[1],
                                  .hosts = hosts,
                                  .hosts_title = "an expected server",
                                  .found = is_text ? dns_print_finding : dns_add_finding,
                                  .arg = findings};

    for (size_t i = 0; i < command->given_count; i++)
        if (strcmp(command->given[i].flag->name, "expect") == 0)
            hosts[check.host_count++] = command->given[i].value;
    const int faults = cli_command_flag(command, "edge") ? dns_check_outside(&check)
                                                         : uds_srv_check_run(&check);
    if (faults >= 0 && !is_text)
        cli_output_json(json_pack("{s:O}", "findings", findings), command->format);
    json_decref(findings);
    if (faults < 0) {
        cli_output_error(NULL, faults == ERR_INVALID ? "the domain or --server is malformed"
                                                     : "no DNS server answers");
        return faults == ERR_INVALID ? CLI_EXIT_USAGE : CLI_EXIT_UNREACHABLE;
    }
    if (is_text)
        (void)puts(
            "A good record has port 8443 and a host name with an address as its target. "
            "Clients try\n"
            "the lowest priority first; weight only shares the load within one priority.");
    return faults > 0 ? CLI_EXIT_DEGRADED : CLI_EXIT_OK;
}

static int cli_dns_run(struct cli_command *command)
{
    if (command->arg_count == 0 && command->given_count == 0)
        return dns_print_zone(command);
    if (command->arg_count == 2 && strcmp(command->args[0], "check") == 0)
        return dns_check_here(command);
    cli_output_error(NULL, "usage: presencectl dns %s", command->verb->usage);
    return CLI_EXIT_USAGE;
}

static const struct cli_verb dns_verbs[] = {
    {"dns", "", "[check DOMAIN]",
     "Print the DNS records for clients, or check them from this host.",
     CLI_OPTION_OFFLINE_WITH_ARGS, 0, 2, cli_dns_run, .flags = cli_dns_flags},
};

const struct cli_verb_table cli_dns_verbs = CLI_VERBS(dns_verbs);
