/* SPDX-License-Identifier: Apache-2.0 */
#include "node/web/uds/uds_user.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/credential/credential_policy.h"
#include "cluster/services/directory/directory_home.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/ldap/ldap_auth.h"
#include "cluster/services/telephony/service_profile.h"
#include "node/web/uds/profile_file.h"
#include "presenced/admin/v1/directory.rpc.h"
#include "proto/http/http_params.h"
#include "proto/rpc/rpc_typed.h"
#include "proto/xml/xml_document.h"

/* A user has no phones here, so these lists are empty. */
static const char *const uds_phone_lists[] = {
    "devices", "extensions", "remoteDestinations", "speedDials", "subscribedServices", NULL};

/* The fields that a local user may change, as pairs of element and field. */
static const char *const uds_editable[][2] = {{"displayName", "display_name"},
                                              {"homeNumber", "home_number"},
                                              {"mobileNumber", "mobile_number"},
                                              {"pager", "pager_number"}};
enum { UDS_UUID_SIZE = 36, UDS_EDITABLE = COUNT_OF(uds_editable) };

static bool uds_is_sso_only(const struct uds_call *call, const Admin__EndUser *user)
{
    const struct credential_policy_use use = {CREDENTIAL_PASSWORD, .account = user->address};
    return credential_policy_check(call->view, use).reason == LOGIN_REASON_SSO_ONLY;
}

static struct span uds_boolean(bool value)
{
    return value ? SPAN("true") : SPAN("false");
}

static int uds_caller_by_uuid(struct uds_call *call, struct span uuid,
                              Admin__EndUser **ret_user)
{
    const int rc =
        directory_user_by_address(call->view, span_text(call->login), call->arena, ret_user);
    if (rc != 1)
        return rc;
    return strlen((*ret_user)->uuid) == uuid.size &&
           strncasecmp((*ret_user)->uuid, uuid.ptr, uuid.size) == 0;
}

/* The user that the path names, who must be the caller. NULL after failing the call. */
static Admin__EndUser *uds_path_user(struct uds_call *call, struct span *ret_subresource)
{
    const struct span path = span_from(call->request->rest, sizeof("user/") - 1);
    const size_t slash = span_index(path, '/');
    const struct span id = http_params_decode(span_first(path, slash), call->arena);
    struct directory_home home;
    int rc = directory_home_find(call->view, id, call->arena, &home);
    Admin__EndUser *user = home.user;
    if (rc == 0 && id.size > 0)
        rc = uds_caller_by_uuid(call, id, &user);
    /* Whether a uuid is somebody else's is not worth a lookup. */
    const bool is_uuid = id.size == UDS_UUID_SIZE && span_index(id, '-') == 8;
    *ret_subresource = span_from(path, slash + 1);
    if (rc < 0)
        uds_call_fail_store(call);
    else if (rc == 0 && !is_uuid)
        uds_call_fail(call, 404, "there is no such user");
    else if (rc == 0 || !user || strcmp(user->address, call->login) != 0)
        uds_call_fail(call, 403, "users can access only their own data");
    else
        return user;
    return NULL;
}

/* ---- Reading ---------------------------------------------------------------------------- */

static void uds_write_link(struct uds_call *call, const Admin__EndUser *user, const char *name)
{
    xml_builder_open(&call->out, name);
    xml_builder_attr(&call->out, "uri", uds_call_user_url(call, user, name));
    xml_builder_close(&call->out);
}

static void uds_write_account(struct uds_call *call, const Admin__EndUser *user)
{
    struct xml_builder *out = &call->out;
    xml_builder_open(out, "accountType");
    xml_builder_attr(out, "useLdapAuth",
                     uds_boolean(ldap_auth_is_enabled(call->view, user->ldap_directory)));
    if (uds_is_sso_only(call, user))
        xml_builder_attr(&call->out, "ssoOnly", SPAN("true"));
    xml_builder_text(out, user->ldap_directory[0] ? SPAN("ldap") : SPAN("local"));
    xml_builder_close(out);
    xml_builder_open(out, "homeCluster");
    xml_builder_attr(out, "enableCalendarPresence", uds_boolean(user->calendar_presence));
    xml_builder_attr(out, "enableImAndPresence", uds_boolean(user->im_enabled));
    xml_builder_text(out, uds_boolean(user->home_cluster));
    xml_builder_close(out);
    xml_builder_open(out, "enableDoNotDisturb");
    xml_builder_attr(out, "appliesToAllDevices", SPAN("true"));
    xml_builder_text(out, SPAN("false"));
    xml_builder_close(out);
}

static void uds_reply_with_user(struct uds_call *call, const Admin__EndUser *user)
{
    const struct node_config *node = call->context->node;
    CLEANUP(strbuf_done) struct strbuf url = {0};
    Admin__ServiceProfile *profile = NULL;
    struct service_profile_servers servers;
    if (service_profile_of(call->view, user, call->arena, &profile) < 0 ||
        service_profile_im_servers(call->view, profile, node->kind == NODE_CONFIG_CENTRAL,
                                   call->arena, &servers) < 0) {
        uds_call_fail_store(call);
        return;
    }
    uds_call_begin(call, "user");
    uds_call_write_user(&call->out, user);
    uds_write_account(call, user);
    xml_builder_leaf_number(&call->out, "remoteDestinationLimit", 4); /* Cisco's default */
    xml_builder_open(&call->out, "imAndPresence");
    if (servers.count > 0)
        xml_builder_leaf(&call->out, "server", servers.at[0].host);
    xml_builder_close(&call->out);
    xml_builder_open(&call->out, "serviceProfile");
    if ((profile || servers.count > 0) && profile_file_url(&url, node, call->request, profile))
        xml_builder_leaf(&call->out, "uri", url.data);
    xml_builder_close(&call->out);
    uds_write_link(call, user, "credentials");
    for (const char *const *list = uds_phone_lists; *list; list++)
        uds_write_link(call, user, *list);
    uds_call_finish(call);
}

static bool uds_can_change_password(const struct uds_call *call, const Admin__EndUser *user)
{
    return user->home_cluster && !ldap_auth_is_enabled(call->view, user->ldap_directory) &&
           !uds_is_sso_only(call, user);
}

static void uds_reply_with_credentials(struct uds_call *call, const Admin__EndUser *user)
{
    uds_call_begin(call, "credentials");
    xml_builder_open(&call->out, "password");
    xml_builder_attr(&call->out, "editable", uds_boolean(uds_can_change_password(call, user)));
    uds_call_finish(call);
}

void uds_user_get(struct uds_call *call)
{
    struct span subresource;
    const Admin__EndUser *user = uds_path_user(call, &subresource);
    const char *const *list = uds_phone_lists;
    if (!user)
        return;
    while (*list && !span_is(subresource, *list))
        list++;
    if (subresource.size == 0) {
        uds_reply_with_user(call, user);
    } else if (span_is(subresource, "credentials")) {
        uds_reply_with_credentials(call, user);
    } else if (*list) {
        uds_call_begin(call, *list);
        uds_call_finish(call);
    } else {
        uds_call_fail(call, 404, "there is no such resource");
    }
}

void uds_user_policy(struct uds_call *call)
{
    Admin__EndUser *user = NULL;
    if (directory_user_by_address(call->view, span_text(call->login), call->arena, &user) !=
        1) {
        uds_call_fail_store(call);
        return;
    }
    uds_call_begin(call, "userPolicy");
    xml_builder_leaf_bool(&call->out, "canChangePassword", uds_can_change_password(call, user));
    xml_builder_leaf_bool(&call->out, "canEditProfile",
                          user->home_cluster && !user->ldap_directory[0]);
    uds_call_finish(call);
}

/* ---- Changing --------------------------------------------------------------------------- */

static void uds_updated(struct admin_local_call *q, void *owner)
{
    struct uds_call *call = CONTAINER_OF(q, struct uds_call, inquiry);
    (void)owner;
    if (q->status == RPC_STATUS_OK)
        uds_user_get(call);
    else
        uds_call_fail(call, q->status == RPC_STATUS_INVALID_ARGUMENT ? 400 : 503,
                      strbuf_span(&q->text).ptr);
}

/* The loop stops only after the last request was replied to. */
static void uds_update_dropped(struct admin_local_call *q)
{
    (void)q;
    abort();
}

static void uds_update(struct uds_call *call, Admin__EndUserRequest *request)
{
    struct admin_local_call *q = &call->inquiry;
    q->home = call->context->loop;
    q->answered = uds_updated;
    q->dropped = uds_update_dropped;
    /* The fields are fixed above and the user is the caller, who may hold any role. */
    q->caller.role = RPC_ROLE_ADMIN;
    admin_local_call_set_address(&q->caller, &call->request->peer);
    (void)snprintf(q->caller.name, sizeof(q->caller.name), "UDS user %s", call->login);
    admin_local_call_fill(q, RPC_PATH(EndUserService_Update),
                          RPC_REQUEST(EndUserService_Update, request));
    if (admin_local_call_ask(q, call->context->admin) < 0)
        uds_call_fail(call, 503, "the node is busy or stopping; try again");
}

static void uds_take_field(struct uds_call *call, Admin__EndUserRequest *request,
                           const struct xml_node *element, const char *field)
{
    if (!element)
        return;
    *(char **)object_value_at(request->object, field) =
        arena_text(call->arena, xml_node_text(element, call->arena));
    request->fields[request->n_fields++] = arena_text(call->arena, span_text(field));
}

/* Why the user may not make this change, or NULL. */
static const char *uds_refusal(struct uds_call *call, const Admin__EndUser *user,
                               bool is_password)
{
    const struct span header = http_msg_find(&call->request->message, "authorization");
    if (!user->home_cluster)
        return "this is not the user's home cluster";
    if (is_password ? ldap_auth_is_enabled(call->view, user->ldap_directory)
                    : user->ldap_directory[0] != '\0')
        return "this is managed in the LDAP directory";
    if (is_password &&
        http_params_authorization_parse(header, call->arena).scheme != HTTP_PARAMS_BASIC)
        return "a change of password needs the current password, not a token";
    return NULL;
}

void uds_user_put(struct uds_call *call)
{
    Admin__EndUserRequest request = ADMIN__END_USER_REQUEST__INIT;
    Admin__EndUser change = ADMIN__END_USER__INIT;
    char *fields[UDS_EDITABLE];
    struct xml_node *root = NULL;
    struct span subresource;
    const Admin__EndUser *user = uds_path_user(call, &subresource);
    if (!user)
        return;
    const bool is_password = span_is(subresource, "credentials");
    const char *error = !is_password && subresource.size > 0
                            ? "this resource cannot be changed"
                            : uds_refusal(call, user, is_password);
    if (error) {
        uds_call_fail(call, 403, error);
        return;
    }
    if (xml_document_parse(strbuf_span(&call->request->message.body), call->arena, &root,
                           &error) < 0) {
        uds_call_fail(call, 400, error);
        return;
    }
    request.name = user->address;
    request.object = &change;
    request.fields = fields;
    if (is_password)
        uds_take_field(call, &request, xml_node_child(root, "password", NULL), "password");
    for (size_t i = 0; !is_password && i < UDS_EDITABLE; i++)
        uds_take_field(call, &request, xml_node_child(root, uds_editable[i][0], NULL),
                       uds_editable[i][1]);
    if (is_password && !change.password[0])
        uds_call_fail(call, 400, "password is missing or empty");
    else if (request.n_fields == 0)
        uds_call_fail(call, 400,
                      "only displayName, homeNumber, mobileNumber and pager can be changed");
    else
        uds_update(call, &request);
}
