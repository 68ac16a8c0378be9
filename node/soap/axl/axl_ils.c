/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/axl/axl_ils.h"

#include <strings.h>

#include "base/util/utc_time.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/ils/ils_status.h"
#include "cluster/services/object/object_store.h"
#include "node/soap/axl/axl_object.h"
#include "node/soap/axl/axl_record.h"
#include "presenced/admin/v1/object.pb-c.h"
#include "proto/rpc/rpc_message.h"

/* Pairs of our name and AXL's. */
static const char *const axl_ils_roles[][2] = {
    {"hub", "Hub Cluster"}, {"spoke", "Spoke Cluster"}, {"standalone", "Stand Alone Cluster"}};

static const char *axl_ils_role(const char *text, size_t to)
{
    for (size_t i = 0; i < COUNT_OF(axl_ils_roles); i++)
        if (strcasecmp(axl_ils_roles[i][1 - to], text) == 0)
            return axl_ils_roles[i][to];
    return text;
}

static const Admin__IlsClusterList *axl_ils_clusters(const struct statedb_view *view,
                                                     struct arena *arena)
{
    const struct ils_network network = ils_store_read(view, arena);
    return ils_status_list(&network, arena);
}

/* ---- The configuration ------------------------------------------------------------------ */

static const char *axl_ils_time(struct arena *arena, uint64_t us)
{
    return us > 0 ? utc_time_format(us, UTC_TIME_RFC3339, arena_zeroed(arena, UTC_TIME_SIZE))
                  : "";
}

static void axl_ils_finish_config(struct axl_call *call, const Admin__IlsClusterStatus *cluster)
{
    struct arena *arena = call->arena;
    struct xml_node *record = axl_record_new(arena, "ilsConfig", NULL);

    (void)axl_record_add(arena, record, "clusterId", cluster->cluster_id);
    (void)axl_record_add(arena, record, "lastContactTime",
                         axl_ils_time(arena, cluster->last_contact_us));
    (void)axl_record_add(arena, record, "clusterUriString",
                         cluster->n_addresses ? cluster->addresses[0] : "");
    (void)axl_record_add(arena, record, "role", axl_ils_role(cluster->role, 1));
    /* The schema has these spellings. */
    (void)axl_record_add(arena, record, "lastDataRecieved",
                         axl_ils_time(arena, cluster->last_data_us));
    (void)axl_record_add(arena, record, "syncronizationStatus", cluster->status);
    axl_record_finish(call, record);
}

static void axl_ils_get_config(struct axl_call *call)
{
    const Admin__IlsClusterList *list = axl_ils_clusters(axl_call_view(call), call->arena);
    Admin__IlsClusterStatus own = ADMIN__ILS_CLUSTER_STATUS__INIT;
    const char *id = axl_call_child_text(call->arguments, "clusterId");
    struct cluster_settings settings;

    for (size_t i = 0; i < list->n_clusters; i++)
        if (!id[0] || ils_store_is_same(list->clusters[i]->cluster_id, id)) {
            axl_ils_finish_config(call, list->clusters[i]);
            return;
        }
    cluster_settings_get(&settings, axl_call_view(call));
    own.cluster_id = settings.cluster_id;
    own.role = arena_text(call->arena, SPAN("standalone"));
    if (!id[0] || ils_store_is_same(own.cluster_id, id))
        axl_ils_finish_config(call, &own);
    else
        (void)axl_call_fail(call, AXL_NOT_FOUND, "the ILS cluster %.64s was not found", id);
}

/* Copies the tags that are given and not empty: rows of a tag and its field. */
static bool axl_ils_read_tags(struct axl_input *in, const char *const (*tags)[2])
{
    for (; (*tags)[0]; tags++) {
        const char *text = axl_call_child_text(in->parent, (*tags)[0]);
        if (text[0] && !axl_entity_set(in, (*tags)[0], (*tags)[1], text))
            return false;
    }
    return true;
}

static void axl_ils_update_config(struct axl_call *call)
{
    static const char *const tags[][2] = {
        {"synchronizeClustersEvery", "sync_minutes"}, {"useTls", "use_tls"},
        {"enableUsePassword", "use_password"},        {"usePassword", "password"},
        {"caCertificate", "ca_certificate"},          {0}};
    const struct xml_node *parent = call->arguments;
    const struct xml_node *server = xml_node_child(parent, "registrationServer", NULL);
    struct axl_input in = {.call = call,
                           .object = rpc_message_new(call->arena, kinds_ils_config.type),
                           .parent = parent};
    const char *role = axl_call_require(call, "role");

    if (!role)
        return;
    if (object_value_boolean(span_text(axl_call_child_text(parent, "activateIls"))) == 0)
        role = "standalone";
    /* Schemas before 11.5 have no enableUsePassword. */
    if (!xml_node_child(parent, "enableUsePassword", NULL) &&
        axl_call_child_text(parent, "usePassword")[0])
        (void)axl_entity_set(&in, "usePassword", "use_password", "true");
    if (axl_entity_set(&in, "role", "role", axl_ils_role(role, 0)) &&
        (!server || axl_entity_set(&in, "registrationServer", "registration_server",
                                   axl_call_text(server))) &&
        axl_ils_read_tags(&in, tags))
        axl_object_save(&in, &kinds_ils_config, OBJECT_SINGLETON_NAME, axl_object_finish_uuid);
}

/* ---- Remote clusters -------------------------------------------------------------------- */

struct axl_ils_remotes axl_ils_remotes(const struct statedb_view *view, struct arena *arena)
{
    const Admin__IlsClusterList *list = axl_ils_clusters(view, arena);
    struct axl_ils_remotes added = {0}, remotes = {0};

    (void)OBJECT_ALL(view, kinds_ils_remote, arena, &added.all, &added.count);
    remotes.all = arena_zeroed(arena, (added.count + list->n_clusters + 1) * sizeof(void *));
    for (size_t i = 0; i < added.count; i++)
        remotes.all[remotes.count++] = added.all[i];
    for (size_t i = 1; i < list->n_clusters; i++) {
        Admin__RemoteCluster *remote = rpc_message_new(arena, kinds_ils_remote.type);
        remote->name = list->clusters[i]->cluster_id;
        remote->uuid =
            arena_text(arena, span_text(axl_call_derive_uuid(arena, "ils", remote->name)));
        remote->description = arena_text(arena, SPAN("Learned through ILS"));
        if (list->clusters[i]->n_addresses > 0)
            remote->address = list->clusters[i]->addresses[0];
        remote->uds = true;
        remotes.all[remotes.count++] = remote;
    }
    return remotes;
}

/* NULL after failing the call. */
static const Admin__RemoteCluster *axl_ils_target(struct axl_call *call)
{
    const struct axl_ils_remotes remotes = axl_ils_remotes(axl_call_view(call), call->arena);
    const char *target = axl_call_target(call, "clusterId");

    for (size_t i = 0; target && i < remotes.count; i++)
        if (axl_call_is_target(target, remotes.all[i]->name, remotes.all[i]->uuid))
            return remotes.all[i];
    if (target)
        (void)axl_call_fail(call, AXL_NOT_FOUND, "the remote cluster %.64s was not found",
                            target);
    return NULL;
}

static struct xml_node *axl_ils_record(struct arena *arena, const Admin__RemoteCluster *remote)
{
    struct xml_node *record = axl_record_new(arena, "remoteCluster", remote->uuid);

    (void)axl_record_add(arena, record, "clusterId", remote->name);
    (void)axl_record_add(arena, record, "description", remote->description);
    (void)axl_record_add(arena, record, "fullyQualifiedName", remote->address);
    (void)axl_record_add(arena, axl_record_add(arena, record, "uds", NULL), "enabled",
                         remote->uds ? "true" : "false");
    return record;
}

static void axl_ils_list_remotes(struct axl_call *call)
{
    const struct axl_ils_remotes remotes = axl_ils_remotes(axl_call_view(call), call->arena);
    struct axl_list *list = axl_record_list_begin(call);

    if (!list)
        return;
    for (size_t i = 0; i < remotes.count; i++)
        if (!axl_record_list_add(list, axl_ils_record(call->arena, remotes.all[i])))
            break;
    axl_record_list_finish(list);
}

static void axl_ils_get_remote(struct axl_call *call)
{
    const Admin__RemoteCluster *remote = axl_ils_target(call);
    if (remote)
        axl_record_finish(call, axl_ils_record(call->arena, remote));
}

/* The other services (EMCC, TFTP, ...) do not exist here; their tags are dropped. */
static bool axl_ils_read_uds(struct axl_input *in)
{
    const char *text = axl_call_child_text(xml_node_child(in->parent, "uds", NULL), "enabled");
    return !text[0] || axl_entity_set(in, "uds", "uds", text);
}

static void axl_ils_add_remote(struct axl_call *call)
{
    static const char *const tags[][2] = {{"clusterId", "name"},
                                          {"description", "description"},
                                          {"fullyQualifiedName", "address"},
                                          {"caCertificate", "ca_certificate"},
                                          {0}};
    struct axl_input in = {.call = call,
                           .object = rpc_message_new(call->arena, kinds_ils_remote.type),
                           .parent = xml_node_child(call->arguments, "remoteCluster", NULL)};

    if (!axl_call_child_text(in.parent, "clusterId")[0])
        (void)axl_call_fail(call, AXL_INVALID_VALUE, "remoteCluster/clusterId is required");
    else if (axl_ils_read_tags(&in, tags) && axl_ils_read_uds(&in))
        axl_object_save(&in, &kinds_ils_remote, NULL, axl_object_finish_uuid);
}

static void axl_ils_update_remote(struct axl_call *call)
{
    const Admin__RemoteCluster *remote = axl_ils_target(call);
    struct axl_input in = {.call = call,
                           .object = rpc_message_new(call->arena, kinds_ils_remote.type),
                           .parent = call->arguments};

    if (!remote || !axl_ils_read_uds(&in))
        return;
    if (in.field_count == 0)
        axl_object_finish_uuid(call, remote);
    else if (remote->version == 0)
        (void)axl_call_fail(call, AXL_INVALID_VALUE,
                            "%s is learned through ILS and cannot be changed", remote->name);
    else
        axl_object_save(&in, &kinds_ils_remote, remote->name, axl_object_finish_uuid);
}

static void axl_ils_removed(struct axl_call *call, const void *reply)
{
    (void)reply;
    axl_object_finish_uuid(call, call->entity);
}

static void axl_ils_remove_remote(struct axl_call *call)
{
    const Admin__RemoteCluster *remote = axl_ils_target(call);
    Admin__ObjectRequest request = ADMIN__OBJECT_REQUEST__INIT;

    if (!remote)
        return;
    call->entity = remote;
    request.name = remote->name;
    if (remote->version > 0)
        axl_object_ask(call, &kinds_ils_remote, "Delete", remote->name, axl_ils_removed);
    else
        axl_call_ask(call, "IlsClusterService", "Remove", &request,
                     &admin__ils_cluster_status__descriptor, axl_ils_removed);
}

/* The schema has `value` in place of `return`. */
static void axl_ils_refreshed(struct axl_call *call, const void *reply)
{
    (void)reply;
    axl_call_begin_with(call, "value");
    xml_builder_text(&call->out, SPAN("true"));
    axl_call_finish(call);
}

/* No data is cached for a manually added cluster, so there is nothing to refresh. */
static void axl_ils_refresh_remote(struct axl_call *call)
{
    const Admin__ListIlsClustersRequest request = ADMIN__LIST_ILS_CLUSTERS_REQUEST__INIT;
    const Admin__RemoteCluster *remote = axl_ils_target(call);

    if (remote && remote->version > 0)
        axl_ils_refreshed(call, NULL);
    else if (remote)
        axl_call_ask(call, "IlsClusterService", "Sync", &request,
                     &admin__ils_cluster_list__descriptor, axl_ils_refreshed);
}

const struct axl_operation axl_ils_operations[] = {
    {"getIlsConfig", axl_ils_get_config},
    {"updateIlsConfig", axl_ils_update_config},
    {"addRemoteCluster", axl_ils_add_remote},
    {"getRemoteCluster", axl_ils_get_remote},
    {"listRemoteCluster", axl_ils_list_remotes},
    {"updateRemoteCluster", axl_ils_update_remote},
    {"removeRemoteCluster", axl_ils_remove_remote},
    {"doUpdateRemoteCluster", axl_ils_refresh_remote},
    {0},
};
