/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/telephony/telephony_module.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/ils/ils_directory.h"
#include "cluster/services/oauth/oauth_keys.h"
#include "cluster/services/oauth/oauth_sharing.h"
#include "cluster/services/object/object_edit.h"
#include "cluster/services/object/object_rpc.h"
#include "cluster/services/telephony/phone/phone_remote_trunk.h"
#include "cluster/services/telephony/phone/phone_setup.h"
#include "cluster/services/telephony/service_profile.h"
#include "cluster/services/telephony/telephony_audit.h"
#include "cluster/services/telephony/telephony_check.h"
#include "cluster/services/telephony/telephony_learned.h"
#include "cluster/services/telephony/telephony_probe.h"
#include "cluster/services/telephony/telephony_remote.h"
#include "cluster/services/telephony/telephony_sync.h"
#include "presenced/admin/v1/object.pb-c.h"
#include "presenced/admin/v1/telephony.rpc.h"
#include "proto/rpc/object/kinds_oauth.h"
#include "replication/read/read.h"
#include "replication/replica.h"

/* ---- Telephony clusters ----------------------------------------------------------------- */

/* Whether the next sync of a hub would bring the entry back. */
static bool telephony_has_hub(const struct object_edit *edit,
                              const Admin__TelephonyCluster *cluster)
{
    return cluster->learned_from[0] && cluster->key_count > 0 &&
           telephony_learned_hub(edit->view, cluster, edit->arena);
}

/* A change makes a learned entry an ordinary one, by default with the CA of its hub. */
static bool telephony_prepare_cluster(struct object_edit *edit)
{
    Admin__TelephonyCluster *cluster = edit->object;
    const Admin__TelephonyCluster *former = edit->former;

    if (!former || !former->learned_from[0])
        return true;
    const Admin__TelephonyCluster *hub = telephony_learned_hub(edit->view, former, edit->arena);
    if (hub && !cluster->ca_certificate[0])
        cluster->ca_certificate = hub->ca_certificate;
    return (cluster->axl_user[0] && cluster->axl_password[0]) ||
           object_value_fail(
               &edit->error, RPC_STATUS_INVALID_ARGUMENT,
               "add --axl-user NAME --axl-password-stdin for an AXL account of that cluster",
               "%s is required, because %s is only learned from the ILS hub %s",
               cluster->axl_user[0] ? "axl_password" : "axl_user", former->name,
               former->learned_from);
}

static bool telephony_stage_cluster(struct object_edit *edit)
{
    Admin__TelephonyCluster *cluster = edit->object;
    const Admin__TelephonyCluster *former = edit->former;
    if (!phone_setup_check_order(edit))
        return false;
    if (!cluster && telephony_has_hub(edit, former))
        return object_value_fail(&edit->error, RPC_STATUS_FAILED_PRECONDITION,
                                 "take it out of the ILS network, or remove the hub here",
                                 "%s is learned from the ILS hub %s", former->name,
                                 former->learned_from);
    if (!cluster) {
        (void)object_edit_put(edit);
        if (!phone_setup_stage_removal(edit))
            return false;
        (void)telephony_learned_stage(edit->view, former, NULL, edit->batch);
        const int rc = oauth_keys_stage_drop(edit->view, span_text(former->uuid), edit->batch);
        return rc >= 0 || object_value_fail(&edit->error, rpc_status_of_err(rc), NULL,
                                            "the store cannot be read: %s", err_name(rc));
    }
    if (edit->node && edit->node->kind != NODE_CONFIG_CENTRAL)
        return object_value_fail(&edit->error, RPC_STATUS_FAILED_PRECONDITION,
                                 "run the command on a node of the central cluster",
                                 "only a central cluster can have telephony clusters");
    if (strchr(cluster->axl_user, ':'))
        return object_value_fail(&edit->error, RPC_STATUS_INVALID_ARGUMENT, NULL,
                                 "axl_user cannot contain a colon");
    if (cluster->ca_certificate[0] && !strstr(cluster->ca_certificate, "BEGIN CERTIFICATE"))
        return object_value_fail(&edit->error, RPC_STATUS_INVALID_ARGUMENT, NULL,
                                 "ca_certificate holds no PEM certificate");
    if (strstr(cluster->ca_certificate, "PRIVATE KEY"))
        return object_value_fail(&edit->error, RPC_STATUS_INVALID_ARGUMENT,
                                 "give the certificate alone",
                                 "ca_certificate holds a private key");
    cluster->learned_from = arena_text(edit->arena, SPAN("")); /* it has credentials now */
    if (cluster->uds_tokens)
        cluster->key_count = 0;
    if (former && strcmp(former->address, cluster->address) != 0) { /* maybe another cluster */
        cluster->n_servers = 0;
        cluster->public_url = arena_text(edit->arena, SPAN(""));
    }
    cluster->status = arena_text(
        edit->arena, span_text(telephony_remote_status_name(TELEPHONY_REMOTE_UNSUPPORTED)));
    cluster->reason = arena_text(edit->arena, SPAN("the first sync has not finished"));
    const bool has_phone_presence = cluster->phone_presence;
    cluster->phone_presence = false; /* not stored, but telephony_committed() needs it */
    (void)object_edit_put(edit);
    cluster->phone_presence = has_phone_presence;
    const int rc = former && cluster->uds_tokens
                       ? oauth_keys_stage_drop(edit->view, span_text(former->uuid), edit->batch)
                       : 0;
    if (rc < 0)
        return object_value_fail(&edit->error, rpc_status_of_err(rc), NULL,
                                 "the store cannot be read: %s", err_name(rc));
    return !has_phone_presence || phone_setup_stage(edit);
}

/* A call that is answered after a sync; in its arena. */
struct telephony_call {
    struct rpc_call *call;
    struct object_edit edit;
    bool is_saved; /* the call has changed the cluster, so it succeeds in any case */
    bool has_phone_presence;
};

static void telephony_trunk_set_up(bool is_working, const char *outcome, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf notice = {0};
    struct telephony_call *c = arg;
    strbuf_printf(&notice, "%s; %s", c->edit.notice, outcome);
    if (is_working)
        c->edit.notice = arena_text(c->edit.arena, strbuf_span(&notice));
    else
        c->call->warning = RPC_EFFECT(c->call, FAILURE, outcome,
                                      "the change is saved, but phone presence does not work");
    object_rpc_reply(c->call, &c->edit);
}

static void telephony_synced(const struct object_error *error, void *arg)
{
    struct telephony_call *c = arg;
    struct object_edit *edit = &c->edit;
    const Admin__TelephonyCluster *asked = edit->object, *now = NULL;
    CLEANUP(strbuf_done) struct strbuf notice = {0};
    if (error && !c->is_saved) {
        object_rpc_fail(c->call, error);
        return;
    }
    if (error)
        strbuf_add_text(&notice, error->text);
    else if (object_store_read(edit->view, edit->kind, span_text(asked->name), edit->arena,
                               &now) == 1)
        strbuf_printf(&notice, "%s%s%s", now->status, now->reason[0] ? ": " : "", now->reason);
    edit->notice = arena_text(edit->arena, strbuf_span(&notice));
    if (c->has_phone_presence)
        phone_remote_trunk_set_up(c->call, asked, telephony_trunk_set_up, c);
    else
        object_rpc_reply(c->call, edit);
}

static void telephony_sync_and_reply(struct rpc_call *call, const char *name,
                                     const Admin__TelephonyCluster *saved)
{
    Admin__TelephonyCluster *cluster = OBJECT_RPC_READ(call, kinds_telephony_cluster, name);
    if (!cluster)
        return;
    struct services_context *services = services_context_of(call);
    struct telephony_call *c = arena_zeroed(&call->arena, sizeof(*c));
    *c = (struct telephony_call){.call = call,
                                 .edit = {.view = replica_view(services->replica),
                                          .arena = &call->arena,
                                          .kind = &kinds_telephony_cluster,
                                          .object = cluster},
                                 .is_saved = saved != NULL,
                                 .has_phone_presence = saved && saved->phone_presence};
    telephony_sync_run(services, cluster->uuid, telephony_synced, c);
}

static void telephony_committed(struct rpc_call *call, const struct object_edit *edit)
{
    if (edit->object)
        telephony_sync_and_reply(call, *object_value_name(edit->object), edit->object);
    else
        object_rpc_reply(call, edit);
}

static void telephony_handle_sync(struct rpc_call *call, const Admin__ObjectRequest *request)
{
    telephony_sync_and_reply(call, *object_value_name(request), NULL);
}

static void telephony_export_keys(struct rpc_call *call,
                                  const Admin__ExportTokenKeysRequest *request)
{
    const struct services_context *services = services_context_of(call);
    const struct statedb_view *view = replica_view(services->replica);
    Admin__TokenKeyExport answer = ADMIN__TOKEN_KEY_EXPORT__INIT;
    CLEANUP(strbuf_wipe) struct strbuf keys = {0};
    struct cluster_settings settings;
    (void)request;
    if (!services_context_has_directory(call))
        return;
    int rc = cluster_settings_load(&settings, view);
    if (rc == 0)
        rc = oauth_keys_export(view, &keys);
    if (rc < 0) {
        rpc_call_fail(call, RPC_STATUS_UNAVAILABLE, NULL, "the keys cannot be read: %s",
                      err_name(rc));
        return;
    }
    answer.cluster_id = settings.cluster_id;
    answer.cluster_kind = rpc_call_text(call, node_config_kind_name(services->node));
    answer.version = rpc_call_text(call, services->version);
    answer.key_count = (uint32_t)rc;
    answer.keys = keys.data;
    answer.revocation_index = object_store_version(view, &kinds_oauth_revocation);
    telephony_learned_export(view, &answer, &call->arena);
    rpc_call_finish(call, &answer.base);
}

/* Returns 0, ERR_NOT_FOUND for an unknown cluster, ERR_INVALID or a store error. */
static int telephony_write_revocations(struct rpc_call *call,
                                       const Admin__ExportRevocationsRequest *request,
                                       struct strbuf *cursor, struct strbuf *out)
{
    const struct statedb_view *view = services_context_view(call);
    if (!request->cluster_id[0])
        return oauth_sharing_export_part(view, request->since, cursor, out);
    const struct ils_network network = ils_store_read(view, &call->arena);
    const Peering__IlsCluster *row = ils_store_find(&network, request->cluster_id);
    return row ? ils_directory_revocations(view, row, request->since, cursor, out)
               : ERR_NOT_FOUND;
}

static void telephony_export_revocations(struct rpc_call *call,
                                         const Admin__ExportRevocationsRequest *request)
{
    Admin__RevocationExport answer = ADMIN__REVOCATION_EXPORT__INIT;
    CLEANUP(strbuf_done) struct strbuf cursor = {0}, document = {0};
    if (!services_context_has_directory(call))
        return;
    strbuf_add_text(&cursor, request->after);
    strbuf_add_text(&document, "{\"revocations\":[");
    const int rc = telephony_write_revocations(call, request, &cursor, &document);
    strbuf_add_text(&document, "]}");
    answer.revocations = document.data;
    answer.next = arena_text(&call->arena, strbuf_span(&cursor));
    if (rc == ERR_NOT_FOUND)
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, NULL, "the ILS network has no cluster %.200s",
                      request->cluster_id);
    else if (rc == ERR_INVALID)
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "`after` is not from an earlier part");
    else if (rc < 0)
        rpc_call_fail(call, RPC_STATUS_UNAVAILABLE, NULL, "the revocations cannot be read: %s",
                      err_name(rc));
    else
        rpc_call_finish(call, &answer.base);
}

/* ---- Descriptions of redundancy groups -------------------------------------------------- */

static void telephony_described(struct rpc_call *call, const Store__Result *result)
{
    if (result->outcome == STORE__RESULT__OUTCOME__STALE)
        object_rpc_fail_stale(call, &kinds_telephony_group_description,
                              *object_value_name(call->request));
    else
        rpc_call_finish(call, call->request);
}

static void telephony_describe_group(struct rpc_call *call,
                                     const Admin__GroupDescription *request)
{
    const struct object_kind *kind = &kinds_telephony_group_description;
    const struct statedb_view *view = replica_view(services_context_of(call)->replica);
    Admin__GroupDescription note = ADMIN__GROUP_DESCRIPTION__INIT;
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    READ_OWNED Store__GroupRow *group = NULL;
    void *stored = NULL;
    if (!services_context_has_directory(call))
        return;
    if (!request->description[0]) {
        if (object_store_read(view, kind, span_text(request->name), &call->arena, &stored) !=
            1) {
            rpc_call_finish(call, &request->base);
            return;
        }
        (void)object_batch_delete(&batch, kind, span_text(request->name));
    } else if (strlen(request->description) > OBJECT_TEXT_MAX) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "description is longer than %d bytes", OBJECT_TEXT_MAX);
        return;
    } else if (strlen(request->name) > OBJECT_TEXT_MAX ||
               read_group(view, request->name, &group) != 1) {
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "presencectl group list",
                      "there is no group %.128s", request->name);
        return;
    } else {
        note.name = request->name;
        note.description = request->description;
        (void)object_batch_put(&batch, kind, &note, OBJECT_BATCH_PUT);
    }
    batch.ops[0]->expected_version = request->version;
    services_propose(call, object_batch_command(&batch), telephony_described);
}

/* ---- The module ------------------------------------------------------------------------- */

static const struct rpc_method telephony_methods[] = {
    ADMIN_METHOD(TelephonyClusterService_Test, ADMIN, telephony_probe_test),
    ADMIN_METHOD(TelephonyClusterService_Sync, OPERATOR, telephony_handle_sync),
    /* Called every minute, so only failures are logged. Consistent, because the caller drops
     * the keys that the answer lacks. */
    ADMIN_METHOD_WITH(TelephonyClusterService_ExportTokenKeys, ADMIN, telephony_export_keys,
                      .is_consistent = true, .is_piece = true),
    ADMIN_METHOD_WITH(TelephonyClusterService_ExportRevocations, ADMIN,
                      telephony_export_revocations, .is_consistent = true, .is_piece = true),
    ADMIN_METHOD(GroupDescriptionService_Set, OPERATOR, telephony_describe_group),
};

static const struct object_hooks telephony_hooks[] = {
    {&kinds_telephony_service, .stage = service_profile_stage_service},
    {&kinds_telephony_profile, .stage = service_profile_stage},
    {&kinds_telephony_jabber_config, .stage = service_profile_stage_jabber_config},
    {&kinds_telephony_cluster, .prepare = telephony_prepare_cluster,
     .stage = telephony_stage_cluster, .committed = telephony_committed},
};

static const struct check_report_family telephony_checks[] = {
    {"ports", telephony_check_listeners, true},
    {"telephony", telephony_audit_clusters, true},
    {"telephony", telephony_check_users, false},
};

const struct services_module telephony_module = {
    SERVICES_METHODS(telephony_methods), SERVICES_HOOKS(telephony_hooks),
    SERVICES_CHECKS(telephony_checks),   .open = telephony_sync_open,
    .close = telephony_sync_close,       .free = telephony_sync_free,
};
