/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/telephony/phone/phone_check.h"

#include <stdio.h>
#include <strings.h>

#include "base/util/cleanup.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_index.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/telephony/phone/phone_host.h"
#include "cluster/services/telephony/phone/phone_line.h"
#include "cluster/services/telephony/phone/phone_module.h"
#include "cluster/services/telephony/phone/phone_resolver.h"
#include "cluster/services/telephony/phone/phone_status.h"
#include "cluster/services/telephony/telephony_check.h"
#include "replication/replica.h"

enum { PHONE_FIX_SIZE = 600 };

/* ---- Gateways --------------------------------------------------------------------------- */

static bool phone_acl_covers(const struct statedb_view *view, const char *host,
                             struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf admitted = {0}, own = {0};
    Admin__IncomingAcl **acls = NULL;
    size_t count = 0;

    (void)OBJECT_ALL(view, kinds_phone_acl, arena, &acls, &count);
    for (size_t i = 0; i < count; i++)
        phone_host_networks(view, acls[i]->address, &admitted);
    phone_host_networks(view, host, &own);
    const struct cidr *networks = (const void *)admitted.data, *wanted = (const void *)own.data;
    for (size_t i = 0; i < own.size / sizeof(*wanted); i++) {
        bool is_covered = false;
        for (size_t k = 0; k < admitted.size / sizeof(*networks); k++)
            is_covered |=
                networks[k].bits <= wanted[i].bits && cidr_has(&networks[k], wanted[i].bytes);
        if (!is_covered)
            return false;
    }
    return true;
}

/* Reports the first problem that prevents the gateway's admission. */
static bool phone_check_gateway_tls(struct check_report *c, const struct statedb_view *view,
                                    const Admin__PresenceGateway *gateway, struct arena *arena)
{
    const char *name = gateway->tls_context[0] ? gateway->tls_context : OBJECT_SINGLETON_NAME;
    const Admin__TlsContext *context = NULL;
    char fix[PHONE_FIX_SIZE];
    Admin__TlsPeerSubject *subject = NULL;
    bool is_selected = false;

    if (OBJECT_EDIT_READ(view, kinds_phone_context, span_text(name), arena, &context) != 1)
        return true;
    for (size_t i = 0; i < context->n_peer_subjects; i++)
        is_selected |= strcasecmp(context->peer_subjects[i], gateway->address) == 0;
    const bool has_subject = OBJECT_READ(view, kinds_phone_subject, span_text(gateway->address),
                                         arena, &subject) == 1;
    /* The name in its certificate may differ from its address. */
    if (is_selected || (!has_subject && context->n_peer_subjects > 0))
        return true;
    if (has_subject)
        (void)snprintf(fix, sizeof(fix), "presencectl tlscontext update %s --peer-subject %s",
                       name, gateway->address);
    else
        (void)snprintf(fix, sizeof(fix), "presencectl tlspeer add %s --ca-certificate FILE",
                       gateway->address);
    check_report_add(c, "phone.tls", CHECK_REPORT_WARN, fix, "presence gateway %s: %s",
                     gateway->name,
                     has_subject ? "the TLS context does not select its peer subject"
                                 : "it has no TLS peer subject");
    return false;
}

static void phone_check_gateway(struct check_report *c, const struct statedb_view *view,
                                const Admin__PresenceGateway *gateway, struct arena *arena)
{
    char fix[PHONE_FIX_SIZE];
    bool is_good = strcmp(gateway->transport, "tls") != 0 ||
                   phone_check_gateway_tls(c, view, gateway, arena);

    for (size_t i = 0; i <= gateway->n_other_addresses; i++) {
        const char *host = i == 0 ? gateway->address : gateway->other_addresses[i - 1];
        if (phone_acl_covers(view, host, arena))
            continue;
        is_good = false;
        (void)snprintf(fix, sizeof(fix), "presencectl acl add %s", host);
        check_report_add(c, "phone.acl", CHECK_REPORT_WARN, fix,
                         "presence gateway %s: no incoming ACL admits %s", gateway->name, host);
    }
    if (is_good)
        check_report_add(c, "phone.gateway", CHECK_REPORT_PASS, NULL,
                         "presence gateway %s is admitted over %s", gateway->name,
                         gateway->transport);
}

static void phone_check_status(struct check_report *c, Admin__PresenceGateway *gateway,
                               struct arena *arena)
{
    phone_status_complete(c->services, gateway, arena);
    if (gateway->last_error[0])
        check_report_add(c, "phone.status", CHECK_REPORT_WARN,
                         strcmp(gateway->status, "Down") == 0
                             ? "check that it runs, and its address, port, transport and CA"
                             : "check its username, password and event",
                         "presence gateway %s is %s: %s", gateway->name, gateway->status,
                         gateway->last_error);
}

/* ---- SIP without TLS ----------------------------------------------------------------------
 */

#define PHONE_PLAIN_FIX                                                                        \
    "use TLS, or set listeners.sip.enabled to true in each node file and restart"

static void phone_check_transport(struct check_report *c, const char *kind, const char *name,
                                  const char *transport)
{
    if (!c->services->node->listeners.sip.is_enabled && strcmp(transport, "tls") != 0)
        check_report_add(c, "phone.plain_sip", CHECK_REPORT_FAIL, PHONE_PLAIN_FIX,
                         "%s %s uses %s, but SIP without TLS is off", kind, name, transport);
}

/* A node file from before 0.7.0 had the port open without saying so. */
static void phone_check_plain_clients(struct check_report *c, const struct statedb_view *view,
                                      struct arena *arena)
{
    Admin__IncomingAcl **acls = NULL;
    struct directory_index_query query = {.without = DIRECTORY_INDEX_REMOTE |
                                                     DIRECTORY_INDEX_NO_SIP_PASSWORD};
    struct directory_index_result users;
    size_t acl_count = 0;

    if (c->services->node->listeners.names_sip)
        return;
    (void)OBJECT_ALL(view, kinds_phone_acl, arena, &acls, &acl_count);
    directory_terms_want_all(query.clauses, arena);
    (void)directory_index_search(view, &query, arena, &users);
    const size_t user_count = users.total;
    if (acl_count + user_count > 0)
        check_report_add(
            c, "phone.plain_sip", CHECK_REPORT_WARN,
            "set listeners.sip.enabled in each node file: true opens the port, and "
            "false ends this warning",
            "SIP without TLS is off, which may cut off users with a SIP password "
            "(%zu) and the peers of incoming ACLs (%zu)",
            user_count, acl_count);
}

/* ---- The trunk -------------------------------------------------------------------------- */

static bool phone_check_lacks_line(const struct directory_index_facts *users, void *arg)
{
    (void)arg;
    return users->flags & DIRECTORY_INDEX_NO_LINE;
}

static void phone_check_trunk(struct check_report *c, const struct statedb_view *view,
                              struct arena *arena)
{
    const struct directory_index_query published = {.without = DIRECTORY_INDEX_NOT_PUBLISHED},
                                       lineless = {.accepts = phone_check_lacks_line};
    struct telephony_check_tally publishing = {0}, without_line = {0};
    Admin__SipTrunk *trunk = NULL;

    if (telephony_check_select(view, &published, &publishing) < 0 ||
        telephony_check_select(view, &lineless, &without_line) < 0)
        return;
    (void)telephony_check_report(c, "phone.lines", &without_line, "this telephony cluster",
                                 "with publish_phone_presence but without a line",
                                 "presencectl line add NUMBER --user USER");
    if (OBJECT_FIND(view, kinds_phone_trunk, "is_publish_trunk", SPAN("true"), arena, &trunk) !=
        1) {
        if (publishing.count > 0)
            check_report_add(
                c, "phone.trunk", CHECK_REPORT_WARN,
                "presencectl trunk add NAME --destination NODE --publish",
                "users have publish_phone_presence, but there is no publish trunk");
        return;
    }
    if (strcmp(trunk->transport, "udp") == 0) /* it needs no listener to open a connection */
        phone_check_transport(c, "publish trunk", trunk->name, trunk->transport);
    phone_module_complete_trunk(c->services, trunk, arena);
    const bool is_down = strcmp(trunk->status, "Down") == 0;
    check_report_add(c, "phone.trunk", is_down ? CHECK_REPORT_WARN : CHECK_REPORT_PASS,
                     is_down ? "run presencectl check on the central cluster" : NULL,
                     "publish trunk %s is %s: %s", trunk->name, trunk->status, trunk->reason);
}

void phone_check_run(struct check_report *c)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct services_context *services = c->services;
    const struct statedb_view *view = replica_view(services->replica);
    const struct phone_resolver_names names = phone_resolver_names(view, &arena);
    Admin__PresenceGateway **gateways = NULL;
    size_t count = 0;

    for (size_t i = 0; i < names.count; i++)
        if (phone_host_addresses(view, names.at[i], &arena).count == 0)
            check_report_add(c, "phone.dns", CHECK_REPORT_WARN,
                             "add it to DNS, or use an IP address",
                             "%s has no address, so it matches no SIP peer", names.at[i]);
    (void)OBJECT_ALL(view, kinds_phone_gateway, &arena, &gateways, &count);
    for (size_t i = 0; i < count; i++) {
        phone_check_gateway(c, view, gateways[i], &arena);
        phone_check_status(c, gateways[i], &arena);
        phone_check_transport(c, "presence gateway", gateways[i]->name, gateways[i]->transport);
    }
    phone_check_plain_clients(c, view, &arena);
    if (services->node->kind == NODE_CONFIG_TELEPHONY)
        phone_check_trunk(c, view, &arena);
}
