/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/axl/axl_server.h"

#include <strings.h>

#include "base/util/decimal.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/directory/directory_domain.h"
#include "node/soap/axl/axl_object.h"
#include "proto/rpc/object/kinds_directory.h"
#include "proto/rpc/object/object_value.h"
#include "proto/rpc/rpc_message.h"

static const struct topology_node axl_enterprise_node = {
    .name = "EnterpriseWideData", .address = "", .group = ""};

static const char *axl_node_uuid(struct arena *arena, const struct topology_node *node)
{
    return axl_call_derive_uuid(arena, "node", node->name);
}

static bool axl_is_central(const struct axl_call *call)
{
    return call->context->node->kind == NODE_CONFIG_CENTRAL;
}

struct axl_servers *axl_server_load(struct axl_call *call)
{
    struct axl_servers *servers = arena_zeroed(call->arena, sizeof(*servers));
    int rc = topology_read(axl_call_view(call), call->arena, &servers->topology);
    if (rc == 0)
        rc = placement_read(axl_call_view(call), &servers->placement);
    if (rc < 0) {
        axl_call_fail_store(call, rc);
        return NULL;
    }
    call->state = servers;
    return servers;
}

static const struct topology_node *axl_find_node(struct axl_call *call, const char *target)
{
    const struct axl_servers *servers = call->state;
    for (size_t i = 0; i < servers->topology.count; i++) {
        const struct topology_node *node = &servers->topology.nodes[i];
        if (axl_call_is_target(target, node->name, axl_node_uuid(call->arena, node)) ||
            strcmp(target, node->address) == 0)
            return node;
    }
    (void)axl_call_fail(call, AXL_NOT_FOUND, "Item not valid: the server %.100s was not found",
                        target);
    return NULL;
}

const struct topology_node *axl_server_resolve(struct axl_call *call,
                                               const struct xml_node *tag)
{
    return axl_find_node(call, axl_call_reference(call, tag));
}

void axl_server_add_reference(struct arena *arena, struct xml_node *record, const char *tag,
                              const struct topology_node *node)
{
    axl_record_add_reference(arena, record, tag, node ? node->name : "",
                             node ? axl_node_uuid(arena, node) : NULL);
}

/* Loads the nodes and begins a list reply. NULL after failing the call. */
static struct axl_servers *axl_begin_server_list(struct axl_call *call)
{
    struct axl_servers *servers = axl_server_load(call);
    struct axl_list *list = servers ? axl_record_list_begin(call) : NULL;
    if (!list)
        return NULL;
    servers->list = list;
    return servers;
}

static void axl_finish_server_list(struct axl_call *call)
{
    const struct axl_servers *servers = call->state;
    axl_record_list_finish(servers->list);
}

/* ---- Users ------------------------------------------------------------------------------ */

static bool axl_is_presence_user(const struct axl_call *call, const Admin__EndUser *user)
{
    return axl_is_central(call) && user->home_cluster && user->im_enabled;
}

/* NULL: the user is not assigned. */
static const struct topology_node *axl_home_of(const struct axl_call *call,
                                               const Admin__EndUser *user)
{
    const struct axl_servers *servers = call->state;
    if (!axl_is_presence_user(call, user))
        return NULL;
    const struct placement_home home = placement_find_assigned(
        &servers->placement, span_text(user->address), user->presence_server);
    return topology_find(&servers->topology, home.home);
}

static bool axl_count_user(struct axl_call *call, const void *user, struct arena *scratch)
{
    struct axl_servers *servers = call->state;
    const struct topology_node *home = axl_home_of(call, user);
    (void)scratch;
    if (home)
        servers->user_counts[home - servers->topology.nodes]++;
    return true;
}

void axl_server_count_users(struct axl_call *call, void (*done)(struct axl_call *call))
{
    axl_object_walk(call, &kinds_directory_user, axl_count_user, done);
}

static bool axl_add_assigned_user(struct axl_call *call, const void *object,
                                  struct arena *scratch)
{
    const struct axl_servers *servers = call->state;
    const Admin__EndUser *user = object;
    const struct topology_node *home = axl_home_of(call, user);
    if (!home)
        return true;
    struct xml_node *record = axl_record_new(scratch, "assignedPresenceUsers", user->uuid);
    (void)axl_record_add(scratch, record, "userid", user->name);
    axl_server_add_reference(scratch, record, "server", home);
    (void)axl_record_add(scratch, record, "presenceRedundancyGroup", home->group);
    return axl_record_list_add(servers->list, record);
}

static bool axl_add_unassigned_user(struct axl_call *call, const void *object,
                                    struct arena *scratch)
{
    const struct axl_servers *servers = call->state;
    const Admin__EndUser *user = object;
    if (!axl_is_presence_user(call, user) || axl_home_of(call, user))
        return true;
    struct xml_node *record = axl_record_new(scratch, "unassignedPresenceUsers", user->uuid);
    (void)axl_record_add(scratch, record, "userid", user->name);
    return axl_record_list_add(servers->list, record);
}

static void axl_list_assigned_users(struct axl_call *call)
{
    if (axl_begin_server_list(call))
        axl_object_walk(call, &kinds_directory_user, axl_add_assigned_user,
                        axl_finish_server_list);
}

static void axl_list_unassigned_users(struct axl_call *call)
{
    if (axl_begin_server_list(call))
        axl_object_walk(call, &kinds_directory_user, axl_add_unassigned_user,
                        axl_finish_server_list);
}

/* call->entity: the name of the server. */
static void axl_assign_found_user(struct axl_call *call, const void *object)
{
    const Admin__EndUser *user = object;
    struct axl_input in = {.call = call,
                           .object = rpc_message_new(call->arena, kinds_directory_user.type)};
    if (!axl_is_presence_user(call, user))
        (void)axl_call_fail(call, AXL_INVALID_VALUE,
                            "user %s is not enabled for IM and presence in this cluster",
                            user->name);
    else if (axl_entity_set(&in, "server", "presence_server", call->entity))
        axl_object_save(&in, &kinds_directory_user, user->address, axl_object_finish_uuid);
}

static void axl_assign_to(struct axl_call *call, const char *server)
{
    const char *user = axl_call_require(call, "userid");
    if (!user)
        return;
    call->entity = server;
    axl_object_ask(call, &kinds_directory_user, "Get", user, axl_assign_found_user);
}

static void axl_assign_user(struct axl_call *call)
{
    const char *server = axl_call_require(call, "server");
    const struct topology_node *node =
        server && axl_server_load(call) ? axl_find_node(call, server) : NULL;
    if (node)
        axl_assign_to(call, node->name);
}

static void axl_unassign_user(struct axl_call *call)
{
    axl_assign_to(call, PLACEMENT_UNASSIGNED);
}

/* ---- Nodes ------------------------------------------------------------------------------ */

static struct xml_node *axl_node_record(struct axl_call *call, const char *element,
                                        const struct topology_node *node)
{
    const struct axl_servers *servers = call->state;
    struct arena *arena = call->arena;
    struct xml_node *record = axl_record_new(arena, element, axl_node_uuid(arena, node));
    (void)axl_record_add(arena, record, "name", node->name);
    (void)axl_record_add(arena, record, "description", node->address);
    (void)axl_record_add(arena, record, "nodeUsage",
                         node == servers->topology.nodes ? "Publisher" : "Subscriber");
    return record;
}

static struct xml_node *axl_process_node_record(struct axl_call *call,
                                                const struct topology_node *node)
{
    struct xml_node *record = axl_node_record(call, "processNode", node);
    const bool serves_im = axl_is_central(call) && node != &axl_enterprise_node;
    (void)axl_record_add(call->arena, record, "processNodeRole",
                         serves_im ? "CUCM IM and Presence" : "CUCM Voice/Video");
    return record;
}

static void axl_list_process_nodes(struct axl_call *call)
{
    const struct axl_servers *servers = axl_begin_server_list(call);
    if (!servers)
        return;
    (void)axl_record_list_add(servers->list,
                              axl_process_node_record(call, &axl_enterprise_node));
    for (size_t i = 0; i < servers->topology.count; i++)
        (void)axl_record_list_add(servers->list,
                                  axl_process_node_record(call, &servers->topology.nodes[i]));
    axl_finish_server_list(call);
}

static void axl_get_process_node(struct axl_call *call)
{
    const char *target = axl_call_target(call, "name");
    const struct topology_node *node = &axl_enterprise_node;
    if (!target || !axl_server_load(call))
        return;
    if (!axl_call_is_target(target, node->name, axl_node_uuid(call->arena, node)))
        node = axl_find_node(call, target);
    if (!node)
        return;
    struct xml_node *record = axl_process_node_record(call, node);
    if (axl_is_central(call))
        (void)axl_record_add(call->arena, record, "cupDomain",
                             directory_domain_default(axl_call_view(call), call->arena));
    axl_record_finish(call, record);
}

/* A server is assigned when it is in a redundancy group. */
static void axl_add_assigned_servers(struct axl_call *call)
{
    const struct axl_servers *servers = call->state;
    for (size_t i = 0; axl_is_central(call) && i < servers->topology.count; i++) {
        const struct topology_node *node = &servers->topology.nodes[i];
        struct xml_node *record = axl_node_record(call, "assignedPresenceServers", node);
        (void)axl_record_add(call->arena, record, "numUsers",
                             decimal_text(call->arena, servers->user_counts[i]).ptr);
        if (node->group[0])
            (void)axl_record_list_add(servers->list, record);
    }
    axl_finish_server_list(call);
}

static void axl_list_assigned_servers(struct axl_call *call)
{
    if (axl_begin_server_list(call))
        axl_server_count_users(call, axl_add_assigned_servers);
}

static void axl_list_unassigned_servers(struct axl_call *call)
{
    const struct axl_servers *servers = axl_begin_server_list(call);
    if (!servers)
        return;
    for (size_t i = 0; axl_is_central(call) && i < servers->topology.count; i++) {
        const struct topology_node *node = &servers->topology.nodes[i];
        if (!node->group[0])
            (void)axl_record_list_add(servers->list,
                                      axl_node_record(call, "unassignedPresenceServers", node));
    }
    axl_finish_server_list(call);
}

/* ---- Services --------------------------------------------------------------------------- */

/* One process does the work of these services of Cisco's. Returns NULL after the last. */
static struct xml_node *axl_service_record(struct axl_call *call,
                                           const struct topology_node *node,
                                           const struct cluster_settings *settings, size_t n)
{
    enum { ON_TELEPHONY = 3 }; /* the first ones */
    const struct {
        const char *name;
        bool is_active;
    } services[] = {
        {"Cisco AXL Web Service", true},
        {"Cisco User Data Services", true},
        {"Cisco DirSync", true},
        {"Cisco Client Profile Agent", true},
        {"Cisco Presence Engine", true},
        {"Cisco XCP Router", true},
        {"Cisco XCP Connection Manager", true},
        {"Cisco XCP Authentication Service", true},
        {"Cisco XCP Text Conference Manager", settings->has_rooms},
        {"Cisco XCP Message Archiver", settings->has_archive},
        {"Cisco XCP XMPP Federation Connection Manager", settings->federation.is_enabled},
    };
    struct arena *arena = call->arena;

    if (n >= (axl_is_central(call) ? COUNT_OF(services) : ON_TELEPHONY))
        return NULL;
    struct xml_node *record = axl_record_new(
        arena, "processNodeService", axl_call_derive_uuid(arena, services[n].name, node->name));
    axl_server_add_reference(arena, record, "processNodeName", node);
    (void)axl_record_add(arena, record, "service", services[n].name);
    (void)axl_record_add(arena, record, "isActive",
                         services[n].is_active && !node->is_down ? "true" : "false");
    return record;
}

static void axl_list_services(struct axl_call *call)
{
    const struct axl_servers *servers = axl_begin_server_list(call);
    const struct xml_node *record = NULL;
    struct cluster_settings settings;
    if (!servers)
        return;
    cluster_settings_get(&settings, axl_call_view(call));
    for (size_t i = 0; i < servers->topology.count; i++)
        for (size_t n = 0;
             (record = axl_service_record(call, &servers->topology.nodes[i], &settings, n));
             n++)
            (void)axl_record_list_add(servers->list, record);
    axl_finish_server_list(call);
}

static void axl_get_service(struct axl_call *call)
{
    const char *target = axl_call_target(call, "service");
    const struct axl_servers *servers = target ? axl_server_load(call) : NULL;
    const struct xml_node *record = NULL;
    struct cluster_settings settings;
    if (!servers)
        return;
    const struct topology_node *only = NULL;
    if (target[0] != '{') {
        only =
            axl_server_resolve(call, xml_node_child(call->arguments, "processNodeName", NULL));
        if (!only)
            return;
    }
    cluster_settings_get(&settings, axl_call_view(call));
    for (size_t i = 0; i < servers->topology.count; i++) {
        const struct topology_node *node = &servers->topology.nodes[i];
        for (size_t n = 0; (record = axl_service_record(call, node, &settings, n)); n++)
            if (only ? node == only &&
                           strcasecmp(target, axl_call_child_text(record, "service")) == 0
                     : strcasecmp(target, xml_node_attr(record, "uuid").ptr) == 0) {
                axl_record_finish(call, record);
                return;
            }
    }
    (void)axl_call_fail(call, AXL_NOT_FOUND, "Item not valid: the service %.100s was not found",
                        target);
}

const struct axl_operation axl_server_operations[] = {
    {"listProcessNodeService", axl_list_services},
    {"getProcessNodeService", axl_get_service},
    {"listProcessNode", axl_list_process_nodes},
    {"getProcessNode", axl_get_process_node},
    {"assignPresenceUser", axl_assign_user},
    {"unassignPresenceUser", axl_unassign_user},
    {"listAssignedPresenceUsers", axl_list_assigned_users},
    {"listUnassignedPresenceUsers", axl_list_unassigned_users},
    {"listAssignedPresenceServers", axl_list_assigned_servers},
    {"listUnassignedPresenceServers", axl_list_unassigned_servers},
    {0},
};
