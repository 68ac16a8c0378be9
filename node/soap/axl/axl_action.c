/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/axl/axl_action.h"

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/utf8.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/login/login_reason.h"
#include "cluster/services/oauth/oauth_keys.h"
#include "cluster/services/oauth/oauth_sharing.h"
#include "cluster/services/object/object_store.h"
#include "cluster/services/telephony/telephony_person.h"
#include "node/auth/auth_service.h"
#include "node/soap/axl/axl_object.h"
#include "presenced/admin/v1/job.pb-c.h"
#include "proto/rpc/object/kinds_ldap.h"
#include "proto/rpc/object/kinds_telephony.h"
#include "proto/rpc/object/object_value.h"
#include "proto/rpc/rpc_message.h"

static void axl_get_version(struct axl_call *call)
{
    axl_call_begin(call);
    xml_builder_open(&call->out, "componentVersion");
    xml_builder_leaf(&call->out, "version", AXL_CALL_VERSION);
    axl_call_finish(call);
}

/* ---- doAuthenticateUser ----------------------------------------------------------------- */

static void axl_user_checked(const struct auth_result *result, void *arg)
{
    struct axl_call *call = arg;
    const bool is_accepted = result->verdict == AUTH_ACCEPTED;
    const int status = (int)auth_service_http_status(result->verdict);
    if (status == 429 || status == 503) {
        axl_call_refuse(call, status, result->reason);
        return;
    }
    axl_call_begin(call);
    xml_builder_leaf_bool(&call->out, "userAuthenticated", is_accepted);
    xml_builder_leaf_number(&call->out, "code", is_accepted ? 0 : 1);
    xml_builder_leaf_number(&call->out, "daysToExpiry", 0); /* passwords do not expire */
    axl_call_finish(call);
}

static void axl_authenticate_user(struct axl_call *call)
{
    const char *user = axl_call_require(call, "userid");
    if (!user)
        return;
    if (axl_call_child_text(call->arguments, "pin")[0]) {
        (void)axl_call_fail(call, AXL_INVALID_VALUE, "users have no PIN; send a password");
        return;
    }
    const struct auth_request request = {
        .method = AUTH_PASSWORD,
        .name = span_text(user),
        .secret = span_text(axl_call_child_text(call->arguments, "password")),
        .peer = &call->request->peer,
        .protocol = LOGIN_EVENT_AXL};
    (void)auth_service_check(call->context->auth, &request, axl_user_checked, call);
}

/* ---- LDAP sync -------------------------------------------------------------------------- */

static void axl_sync_started(struct axl_call *call, const void *job)
{
    (void)job;
    axl_call_finish_text(call, "Sync initiated successfully");
}

static void axl_sync_cancelled(struct axl_call *call, const void *job)
{
    (void)job;
    axl_call_finish_text(call, "Sync cancelled successfully");
}

static void axl_do_ldap_sync(struct axl_call *call)
{
    const char *target = axl_call_target(call, "name");
    if (!target)
        return;
    const int start =
        object_value_boolean(span_text(axl_call_child_text(call->arguments, "sync")));
    if (start < 0) {
        (void)axl_call_fail(call, AXL_INVALID_VALUE, "sync must be true or false");
        return;
    }
    void *request = rpc_message_new(call->arena, start ? &admin__ldap_sync_request__descriptor
                                                       : &admin__object_request__descriptor);
    *object_value_name(request) = arena_text(call->arena, span_text(target));
    axl_call_ask(call, "LdapService", start ? "Sync" : "CancelSync", request,
                 &admin__job__descriptor, start ? axl_sync_started : axl_sync_cancelled);
}

static void axl_got_sync_status(struct axl_call *call, const void *reply)
{
    static const char *const sentences[][2] = {
        {"never", "Sync is not performed yet"},
        {"queued", "Sync is currently under process"},
        {"running", "Sync is currently under process"},
        {"succeeded", "Sync is performed successfully"},
        {"cancelled", "Sync is cancelled"},
    };
    const Admin__LdapSyncStatus *status = reply;
    CLEANUP(strbuf_done) struct strbuf text = {0};
    for (size_t i = 0; i < COUNT_OF(sentences); i++)
        if (strcmp(status->state, sentences[i][0]) == 0)
            strbuf_add_text(&text, sentences[i][1]);
    if (text.size == 0)
        strbuf_printf(&text, "Sync failed: %s",
                      status->job && status->job->message[0] ? status->job->message
                                                             : status->state);
    axl_call_finish_text(call, text.data);
}

static void axl_get_sync_status(struct axl_call *call)
{
    Admin__ObjectRequest request = ADMIN__OBJECT_REQUEST__INIT;
    const char *target = axl_call_target(call, "name");
    if (!target)
        return;
    request.name = arena_text(call->arena, span_text(target));
    axl_call_ask(call, "LdapService", "GetSyncStatus", &request,
                 &admin__ldap_sync_status__descriptor, axl_got_sync_status);
}

/* ---- Key sync --------------------------------------------------------------------------- */

static void axl_write_servers(struct axl_call *call, char *const *servers, size_t count,
                              const char *public_url)
{
    for (size_t i = 0; i < count; i++)
        xml_builder_leaf(&call->out, "server", servers[i]);
    xml_builder_leaf(&call->out, "publicUrl", public_url);
}

static void axl_got_token_keys(struct axl_call *call, const void *reply)
{
    const Admin__TokenKeyExport *export = reply;
    axl_call_begin(call);
    xml_builder_leaf(&call->out, "clusterId", export->cluster_id);
    xml_builder_leaf(&call->out, "clusterKind", export->cluster_kind);
    xml_builder_leaf(&call->out, "version", export->version);
    xml_builder_leaf_number(&call->out, "time", wallclock_us() / 1000000);
    xml_builder_leaf_number(&call->out, "keyCount", export->key_count);
    xml_builder_leaf(&call->out, "keys", export->keys);
    xml_builder_leaf_number(&call->out, "revocationIndex", export->revocation_index);
    xml_builder_leaf_bool(&call->out, "writable", *(const bool *)call->state);
    xml_builder_leaf(&call->out, "ilsRole", export->ils_role);
    axl_write_servers(call, export->servers, export->n_servers, export->public_url);
    for (size_t i = 0; i < export->n_ils_clusters; i++) {
        const Admin__IlsKeyExport *one = export->ils_clusters[i];
        xml_builder_open(&call->out, "ilsCluster");
        xml_builder_leaf(&call->out, "clusterId", one->cluster_id);
        xml_builder_leaf(&call->out, "role", one->role);
        xml_builder_leaf(&call->out, "address", one->address);
        xml_builder_leaf_number(&call->out, "port", one->port);
        xml_builder_leaf(&call->out, "version", one->version);
        xml_builder_leaf(&call->out, "keys", one->keys);
        xml_builder_leaf_number(&call->out, "revocationIndex", one->revocation_index);
        xml_builder_leaf(&call->out, "reason", one->reason);
        axl_write_servers(call, one->servers, one->n_servers, one->public_url);
        xml_builder_close(&call->out);
    }
    axl_call_finish(call);
}

/* The keys decrypt tokens but cannot sign them, so read-only AXL access is enough, and a
 * central cluster need not store a password that can change this one. */
static void axl_get_token_keys(struct axl_call *call)
{
    const Admin__ExportTokenKeysRequest request = ADMIN__EXPORT_TOKEN_KEYS_REQUEST__INIT;
    bool *is_writable = arena_zeroed(call->arena, sizeof(bool));
    *is_writable = call->inquiry.caller.role == RPC_ROLE_ADMIN;
    call->state = is_writable;
    call->inquiry.caller.role = RPC_ROLE_ADMIN;
    axl_call_ask(call, "TelephonyClusterService", "ExportTokenKeys", &request,
                 &admin__token_key_export__descriptor, axl_got_token_keys);
}

static void axl_got_revocations(struct axl_call *call, const void *reply)
{
    const Admin__RevocationExport *export = reply;
    axl_call_begin(call);
    xml_builder_leaf(&call->out, "revocations", export->revocations);
    xml_builder_leaf(&call->out, "next", export->next);
    axl_call_finish(call);
}

/* Read-only AXL access is enough, as for the keys. Without a number in `since` it returns all.
 */
static void axl_get_revocations(struct axl_call *call)
{
    Admin__ExportRevocationsRequest request = ADMIN__EXPORT_REVOCATIONS_REQUEST__INIT;
    request.cluster_id = UNCONST(axl_call_child_text(call->arguments, "clusterId"));
    request.after = UNCONST(axl_call_child_text(call->arguments, "after"));
    if (decimal_u64(span_text(axl_call_child_text(call->arguments, "since")), &request.since) <
        0)
        request.since = 0;
    call->inquiry.caller.role = RPC_ROLE_ADMIN;
    axl_call_ask(call, "TelephonyClusterService", "ExportRevocations", &request,
                 &admin__revocation_export__descriptor, axl_got_revocations);
}

static void axl_central_profile_stored(struct axl_call *call, const void *object)
{
    (void)object;
    axl_call_finish_text(call, "true");
}

/* Makes the stored profile equal to the given one; without a server there is none. */
static void axl_set_central_profile(struct axl_call *call)
{
    const struct object_kind *kind = &kinds_telephony_central_profile;
    struct axl_input in = {.call = call, .object = rpc_message_new(call->arena, kind->type)};
    const char *name = axl_call_require(call, "name");
    void *stored = NULL;
    if (!name || !axl_entity_set(&in, "name", "name", name))
        return;
    for (const struct xml_node *server = xml_node_child(call->arguments, "server", NULL);
         server; server = xml_node_next(server, "server", NULL))
        if (!axl_entity_set(&in, "server", "servers", axl_call_text(server)))
            return;
    const bool is_empty = object_value_is_empty(in.object, "servers");
    const int rc =
        object_store_read(axl_call_view(call), kind, span_text(name), call->arena, &stored);
    if (rc < 0)
        axl_call_fail_store(call, rc);
    else if (rc == 1 ? object_value_equal(stored, in.object, "servers") : is_empty)
        axl_central_profile_stored(call, stored);
    else if (is_empty)
        axl_object_ask(call, kind, "Delete", name, axl_central_profile_stored);
    else
        axl_object_save(&in, kind, rc == 1 ? name : NULL, axl_central_profile_stored);
}

/* ---- getUserLogins, for the user's page on a central cluster ---------------------------- */

static void axl_got_person(struct axl_call *call, const void *reply)
{
    const Admin__PersonDetails *person = reply;
    const bool lacks_oauth =
        person->login->can_log_in && !oauth_keys_is_enabled(axl_call_view(call));
    axl_call_begin(call);
    xml_builder_leaf(&call->out, "state",
                     lacks_oauth ? login_reason_row(LOGIN_REASON_NOT_ALLOWED)->code
                                 : person->login->state);
    xml_builder_leaf(&call->out, "text",
                     lacks_oauth ? "Cannot get a token: OAuth is off." : person->login->text);
    for (size_t i = 0; person->history && i < person->history->n_events; i++) {
        const Admin__LoginEvent *event = person->history->events[i];
        xml_builder_open(&call->out, "login");
        xml_builder_leaf_number(&call->out, "time", event->time_us);
        xml_builder_leaf_number(&call->out, "first", event->first_us);
        xml_builder_leaf_number(&call->out, "count", event->count);
        xml_builder_leaf(&call->out, "name", utf8_printable(event->name, call->arena));
        xml_builder_leaf(&call->out, "protocol", event->protocol);
        xml_builder_leaf(&call->out, "mechanism", event->mechanism);
        xml_builder_leaf(&call->out, "address", event->address);
        xml_builder_leaf(&call->out, "node", event->node);
        xml_builder_leaf(&call->out, "reason", event->reason);
        xml_builder_close(&call->out);
    }
    axl_call_finish(call);
}

/* Read-only AXL access is enough, as for the keys. A central cluster does not answer, so that
 * no two clusters can ask each other. */
static void axl_get_user_logins(struct axl_call *call)
{
    Admin__GetPersonRequest request = ADMIN__GET_PERSON_REQUEST__INIT;
    const struct oauth_sharing_user named = {
        axl_call_require(call, "userid"), axl_call_child_text(call->arguments, "directoryUri"),
        axl_call_child_text(call->arguments, "ldapId")};
    const struct statedb_view *view = axl_call_view(call);
    Admin__EndUser *user = NULL;
    if (!named.user_id)
        return;
    int rc = oauth_sharing_find_user(view, &named, call->arena, &user);
    if (rc == 0) { /* the tokens of a local user are matched by name */
        const struct oauth_sharing_user names = {named.user_id, named.directory_uri, ""};
        rc = oauth_sharing_find_user(view, &names, call->arena, &user);
        rc = rc == 1 && user->ldap_id[0] ? 0 : rc;
    }
    if (call->context->node->kind != NODE_CONFIG_TELEPHONY) {
        (void)axl_call_fail(call, AXL_UNKNOWN_REQUEST,
                            "only a telephony cluster has this operation");
    } else if (rc < 0) {
        axl_call_fail_store(call, rc);
    } else if (rc == 1) {
        const struct span with_logins =
            span_text(axl_call_child_text(call->arguments, "withLogins"));
        call->inquiry.caller.role =
            object_value_boolean(with_logins) == 1 ? RPC_ROLE_HELPDESK : RPC_ROLE_VIEWER;
        request.user = user->address;
        axl_call_ask(call, "PersonService", "Get", &request, &admin__person_details__descriptor,
                     axl_got_person);
    } else if (directory_user_by_id(view, span_text(named.user_id), call->arena, &user) == 1) {
        axl_call_begin(call);
        xml_builder_leaf(&call->out, "state", TELEPHONY_PERSON_OTHER);
        xml_builder_leaf(&call->out, "text",
                         "Another person has this user ID there, or one of the clusters needs "
                         "an LDAP sync.");
        axl_call_finish(call);
    } else {
        (void)axl_call_fail(call, AXL_NOT_FOUND,
                            "Item not valid: The specified User was not found");
    }
}

const struct axl_operation axl_action_operations[] = {
    {"getCCMVersion", axl_get_version},
    {"doAuthenticateUser", axl_authenticate_user},
    {"doLdapSync", axl_do_ldap_sync},
    {"getLdapSyncStatus", axl_get_sync_status},
    {"getRevocations", axl_get_revocations},
    {"getTokenKeys", axl_get_token_keys},
    {"getUserLogins", axl_get_user_logins},
    {"setCentralProfile", axl_set_central_profile},
    {0},
};
