/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ils/ils_module.h"

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "cluster/pki/pem.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/ils/ils_service.h"
#include "cluster/services/ils/ils_setup.h"
#include "cluster/services/ils/ils_status.h"
#include "cluster/services/object/object_edit.h"
#include "cluster/services/object/object_rpc.h"
#include "presenced/admin/v1/ils_admin.rpc.h"
#include "presenced/admin/v1/object.pb-c.h"
#include "replication/replica.h"

static void ils_module_list(struct rpc_call *call, const Admin__ListIlsClustersRequest *request)
{
    const struct services_context *services = services_context_of(call);
    const struct statedb_view *view = replica_view(services->replica);
    (void)request;

    if (!services_context_has_directory(call))
        return;
    const struct ils_network network = ils_store_read(view, &call->arena);
    Admin__IlsClusterList *list = ils_status_list(&network, &call->arena);
    if (!network.own) {
        const char *obstacle = ils_setup_obstacle(services->node, view);
        list->notice = arena_text(
            &call->arena, span_text(obstacle ? obstacle : "this cluster's role is standalone"));
    }
    rpc_call_finish(call, &list->base);
}

/* Fails the call while ILS is off. */
static bool ils_module_read(struct rpc_call *call, struct ils_network *ret_network)
{
    if (!services_context_has_directory(call))
        return false;
    *ret_network =
        ils_store_read(replica_view(services_context_of(call)->replica), &call->arena);
    if (!ret_network->own)
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "presencectl ils status",
                      "ILS is not active on this cluster");
    return ret_network->own != NULL;
}

/* A change that conflicted with a newer row is retried. */
static void ils_module_stored(struct rpc_call *call, const Store__Result *result)
{
    if (result->outcome != STORE__RESULT__OUTCOME__DONE)
        call->method->handle(call, call->request);
    else if (call->user)
        rpc_call_finish(call, call->user);
    else
        ils_module_list(call, NULL);
}

static void ils_module_sync(struct rpc_call *call, const Admin__ListIlsClustersRequest *request)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    struct ils_network network;
    (void)request;

    if (!ils_module_read(call, &network))
        return;
    network.own->contact_us = monoclock_wall_us();
    ils_store_stage(&batch, network.own, NULL, 0);
    services_propose(call, object_batch_command(&batch), ils_module_stored);
}

static void ils_module_remove(struct rpc_call *call, const Admin__ObjectRequest *request)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    const char *id = request->name;
    struct ils_network network;

    if (!ils_module_read(call, &network))
        return;
    const Peering__IlsCluster *row = ils_store_find(&network, id);
    if (!row) {
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "presencectl ils status",
                      "there is no ILS cluster %.64s", id);
    } else if (ils_status_of(&network, row) != ILS_STATUS_UNREACHABLE) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "on that cluster: presencectl ils update --role standalone",
                      "%s is reachable, and would register again", id);
    } else if (!ils_store_is_hub(network.own->member)) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "run this on a hub, or register this spoke at another hub",
                      "a spoke cannot remove clusters");
    } else if (strcmp(row->via, row->name) != 0) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "run this there",
                      "%s is learned from the hub %s", id, row->via);
    } else {
        call->user = ils_status_describe(&network, row, &call->arena);
        ils_store_stage_drop(&batch, row);
        services_propose(call, object_batch_command(&batch), ils_module_stored);
    }
}

static void ils_module_configured(struct rpc_call *call, const struct object_edit *edit)
{
    ils_service_refresh(services_context_of(call));
    object_rpc_reply(call, edit);
}

static bool ils_module_stage_remote(struct object_edit *edit)
{
    const Admin__RemoteCluster *remote = edit->object;

    if (!remote)
        return object_edit_put(edit);
    CLEANUP(pem_release_certificate)
    X509 *ca = pem_read_certificate(span_text(remote->ca_certificate));
    if (edit->node && edit->node->kind != NODE_CONFIG_TELEPHONY)
        return object_value_fail(&edit->error, RPC_STATUS_FAILED_PRECONDITION,
                                 "a central cluster has presencectl telephony add",
                                 "only a telephony cluster can have remote clusters");
    if (remote->ca_certificate[0] && (!ca || strstr(remote->ca_certificate, "PRIVATE KEY")))
        return object_value_fail(&edit->error, RPC_STATUS_INVALID_ARGUMENT, NULL,
                                 "ca_certificate must hold PEM certificates and no key");
    return object_edit_put(edit);
}

static const struct rpc_method ils_module_methods[] = {
    ADMIN_METHOD(IlsClusterService_List, VIEWER, ils_module_list),
    ADMIN_METHOD(IlsClusterService_Sync, OPERATOR, ils_module_sync),
    ADMIN_METHOD(IlsClusterService_Remove, ADMIN, ils_module_remove),
};

static const struct object_hooks ils_module_hooks[] = {
    {&kinds_ils_config, .stage = ils_setup_stage, .approve = ils_setup_approve,
     .committed = ils_module_configured},
    {&kinds_ils_remote, .stage = ils_module_stage_remote},
};

static const struct check_report_family ils_module_checks[] = {
    {"ils", ils_status_check, false}};

const struct services_module ils_module = {
    SERVICES_METHODS(ils_module_methods), SERVICES_HOOKS(ils_module_hooks),
    SERVICES_CHECKS(ils_module_checks),   .open = ils_service_open,
    .close = ils_service_close,           .free = ils_service_free,
};
