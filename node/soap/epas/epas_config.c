/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/epas/epas_config.h"

#include <stdio.h>

#include "base/util/decimal.h"
#include "cluster/cluster.h"
#include "cluster/ha/redirect.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/directory/directory_domain.h"
#include "node/soap/epas/epas_preferences.h"
#include "proto/auth/address.h"
#include "replication/replica.h"

enum { CONFIG_SERVERS_MAX = 3, CONFIG_NAME_SIZE = 64 };

static void config_add_property(struct epas_call *call, const char *name, struct span value)
{
    xml_builder_open(&call->out, "epas:property");
    xml_builder_attr(&call->out, "name", span_text(name));
    xml_builder_text(&call->out, value);
    xml_builder_close(&call->out);
}

/* ---- The user's servers ----------------------------------------------------------------- */

struct config_servers {
    const struct redirect_node *nodes[CONFIG_SERVERS_MAX];
    size_t count;
};

static void config_add_server(struct config_servers *servers, const struct redirect_node *node)
{
    for (size_t i = 0; i < servers->count; i++)
        if (servers->nodes[i] == node)
            return;
    if (servers->count < CONFIG_SERVERS_MAX)
        servers->nodes[servers->count++] = node;
}

/* Whether this node has a link to that node. A lost link shows a crash seconds before the log
 * does. */
static bool config_is_linked(const struct cluster_nodes *known, uint64_t id)
{
    for (size_t i = 0; known && i < known->count; i++)
        if (known->nodes[i].id == id)
            return known->nodes[i].is_up;
    return true;
}

/* The user's home node and its backup, then the others; nodes that serve now come first. */
static struct config_servers config_choose_servers(struct epas_call *call)
{
    struct redirect *redirect = arena_zeroed(call->arena, sizeof(*redirect));
    const struct redirect_node *ranked[2 + PLACEMENT_NODES_MAX], *serving[PLACEMENT_NODES_MAX];
    struct config_servers servers = {0};
    struct replica_status status;
    replica_status(call->web->replica, &status);
    if (redirect_read(call->view, status.node_id, redirect) < 0)
        return servers;
    size_t count = redirect_homes(redirect, span_text(call->user), ranked);
    for (size_t i = 0; i < redirect->count; i++)
        ranked[count++] = &redirect->nodes[i];
    const size_t serving_count = redirect_open(redirect, serving);
    struct cluster_nodes *known = call->web->cluster ? cluster_nodes(call->web->cluster) : NULL;
    for (size_t i = 0; i < count; i++)
        for (size_t k = 0; k < serving_count; k++)
            if (ranked[i] == serving[k] && config_is_linked(known, ranked[i]->id))
                config_add_server(&servers, ranked[i]);
    if (known)
        shared_ref_unref(&known->value);
    for (size_t i = 0; i < count; i++)
        config_add_server(&servers, ranked[i]);
    return servers;
}

static void config_write_server(struct epas_call *call, const char *rank, const char *address,
                                unsigned port)
{
    char name[CONFIG_NAME_SIZE];
    (void)snprintf(name, sizeof(name), "Presence.%s.Address", rank);
    config_add_property(call, name, span_text(address));
    (void)snprintf(name, sizeof(name), "Presence.%s.Port", rank);
    config_add_property(call, name, decimal_text(call->arena, port));
    (void)snprintf(name, sizeof(name), "Presence.%s.Protocol", rank);
    config_add_property(call, name, SPAN("TLS"));
}

/* ---- The sections ----------------------------------------------------------------------- */

static struct span config_boolean(bool value)
{
    return value ? SPAN("true") : SPAN("false");
}

static void config_write_client_policy(struct epas_call *call)
{
    const struct cluster_settings *s = &call->settings;
    const uint64_t relogin_max_ms =
        MAX(s->soap_relogin_lower_limit_ms, s->soap_relogin_upper_limit_ms);
    config_add_property(call, "AdhocSubscriptions.Enabled",
                        config_boolean(s->has_temporary_presence));
    config_add_property(call, "AdhocSubscriptions.MaxNum",
                        decimal_text(call->arena, s->temporary_max));
    config_add_property(call, "AdhocSubscriptions.TTL",
                        decimal_text(call->arena, s->temporary_lifetime_ms / 1000));
    config_add_property(call, "CUP.SRM.LowerFailoverLoginRetryLimit",
                        decimal_text(call->arena, s->soap_relogin_lower_limit_ms / 1000));
    config_add_property(call, "CUP.SRM.UpperFailoverLoginRetryLimit",
                        decimal_text(call->arena, relogin_max_ms / 1000));
    config_add_property(call, "IM.AllowCutAndPaste", SPAN("true"));
    config_add_property(call, "IM.AllowLocalTranscript", SPAN("true"));
    /* A call or a meeting does not turn on Do Not Disturb. */
    config_add_property(call, "PhoneDND.enable", SPAN("false"));
    config_add_property(call, "MeetingDND.enable", SPAN("false"));
}

static void config_write_system(struct epas_call *call)
{
    static const char *const ranks[CONFIG_SERVERS_MAX] = {"Primary", "Backup", "Backup2"};
    const struct config_servers servers = config_choose_servers(call);
    for (size_t i = 0; i < CONFIG_SERVERS_MAX && servers.nodes[i]; i++)
        config_write_server(call, ranks[i], servers.nodes[i]->address, servers.nodes[i]->port);
    if (servers.count == 0)
        config_write_server(call, ranks[0], call->http->local_address,
                            call->web->node->listeners.xmpp.port);
    config_add_property(call, "Presence.Domain", address_domain_of(span_text(call->user)));
    config_add_property(call, "Presence.UserAddress", span_text(call->user));
    config_add_property(call, "Presence.enableGlobal", SPAN("true"));
    config_add_property(call, "IM.enable", config_boolean(call->settings.has_messages));
    config_add_property(call, "OfflineIM.suppress",
                        config_boolean(!call->settings.has_offline));
    config_write_client_policy(call);
}

static void config_write_domains(struct epas_call *call)
{
    const struct directory_domain_list domains = directory_domain_all(call->view, call->arena);
    for (size_t i = 0; i < domains.count; i++) {
        xml_builder_open(&call->out, "epas:domain");
        xml_builder_attr(&call->out, "name", span_text(domains.names[i]));
        xml_builder_text(&call->out, span_text(domains.names[i]));
        xml_builder_close(&call->out);
    }
}

static void config_write_policy(struct epas_call *call, const char *policy, const char *domains)
{
    const struct xml_node *request = call->envelope.operation;
    const struct xml_node *section = xml_node_child(request, "federated-domains", NULL);
    const char *wanted = epas_call_attribute(call, section ? section : request, "auth-policy");

    if (wanted[0] && strcmp(wanted, "all") != 0 && strcmp(wanted, policy) != 0)
        return;
    for (const char *c = domains + strspn(domains, " ,"); *c; c += strspn(c, " ,")) {
        const size_t size = strcspn(c, " ,");
        xml_builder_open(&call->out, "epas:domain");
        xml_builder_attr(&call->out, "name", span_of(c, size));
        xml_builder_attr(&call->out, "auth-policy", span_text(policy));
        xml_builder_close(&call->out);
        c += size;
    }
}

static void config_write_federated(struct epas_call *call)
{
    if (!call->settings.federation.is_enabled)
        return;
    config_write_policy(call, "allowed", call->settings.federation.allow);
    config_write_policy(call, "blocked", call->settings.federation.deny);
}

void epas_config_get_all(struct epas_call *call)
{
    static const struct {
        const char *request, *response;
        void (*write)(struct epas_call *call); /* NULL: this server has no such data */
    } sections[] = {
        {"system-config", "epas:get-system-config-resp", config_write_system},
        {"user-config", "epas:get-user-config-resp", epas_preferences_write},
        {"federated-domains", "epas:get-federated-domains-resp", config_write_federated},
        {"non-presence-aware-contacts", "epas:get-non-presence-aware-contacts-resp", NULL},
        {"contact-info", "epas:get-contact-info-resp", NULL},
        {"im-domains", "epas:get-im-domains-resp", config_write_domains},
    };
    const struct xml_node *request = call->envelope.operation;
    for (size_t i = 0; i < COUNT_OF(sections); i++) {
        if (xml_node_child_count(request) > 0 &&
            !xml_node_child(request, sections[i].request, NULL))
            continue;
        xml_builder_open(&call->out, sections[i].response);
        if (sections[i].write)
            sections[i].write(call);
        xml_builder_close(&call->out);
    }
    epas_call_reply(call);
}

void epas_config_get_system(struct epas_call *call)
{
    config_write_system(call);
    epas_call_reply(call);
}

void epas_config_get_user(struct epas_call *call)
{
    epas_preferences_write(call);
    epas_call_reply(call);
}

void epas_config_get_domains(struct epas_call *call)
{
    config_write_domains(call);
    epas_call_reply(call);
}

void epas_config_get_federated(struct epas_call *call)
{
    config_write_federated(call);
    epas_call_reply(call);
}

void epas_config_get_nothing(struct epas_call *call)
{
    epas_call_reply(call);
}
