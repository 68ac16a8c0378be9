/* SPDX-License-Identifier: Apache-2.0 */
#include "node/web/oauth/oauth_routes.h"

#include "base/util/cleanup.h"
#include "cluster/services/edge/edge_policy.h"
#include "cluster/services/oauth/oauth_keys.h"
#include "cluster/services/oauth/oauth_scope.h"
#include "node/web/oauth/oauth_authorize.h"
#include "node/web/oauth/oauth_call.h"
#include "node/web/oauth/oauth_grant.h"
#include "node/web/oauth/oauth_revoke.h"
#include "proto/xml/xml_builder.h"

/* RFC 8414. */
static void oauth_serve_metadata(struct httpd_request *request)
{
    struct oauth_call *call = oauth_call_new(request);
    if (!oauth_keys_is_enabled(call->view)) {
        oauth_call_fail(call, 404, "not_found",
                        "OAuth is disabled: presencectl setting set oauth.enabled true");
        return;
    }
    json_t *methods = json_pack("[s,s,s]", "none", "client_secret_basic", "client_secret_post");
    oauth_call_reply(
        call, 200,
        json_pack("{s:s,s:s,s:s,s:s,s:[s],s:[s],s:[s,s],s:[s],s:[s,s,s,s],s:O,s:o,s:b}",
                  "issuer", oauth_call_url(call->http, ""), "authorization_endpoint",
                  oauth_call_url(call->http, OAUTH_CALL_AUTHORIZE_PATH), "token_endpoint",
                  oauth_call_url(call->http, OAUTH_CALL_TOKEN_PATH), "revocation_endpoint",
                  oauth_call_url(call->http, OAUTH_CALL_REVOKE_PATH),
                  "response_types_supported", "code", "response_modes_supported", "query",
                  "grant_types_supported", "authorization_code", "refresh_token",
                  "code_challenge_methods_supported", "S256", "scopes_supported",
                  OAUTH_SCOPE_ALL, "xmpp", "soap", "uds",
                  "token_endpoint_auth_methods_supported", methods,
                  "revocation_endpoint_auth_methods_supported", methods,
                  "authorization_response_iss_parameter_supported", 1));
}

/* Reports to Cisco clients whether tokens are accepted, and where this cluster issues them. No
 * white space may separate the elements. */
static void oauth_serve_single_sign_on(struct httpd_request *request)
{
    struct oauth_call *call = oauth_call_new(request);
    CLEANUP(xml_builder_done) struct xml_builder b = {0};
    const bool is_issuer = oauth_keys_is_enabled(call->view);
    const bool is_enabled = (is_issuer || oauth_keys_has_sources(call->view)) &&
                            !edge_policy_has(&request->peer, EDGE_NO_TOKEN);
    xml_builder_declaration(&b);
    xml_builder_open(&b, "SSOResult");
    xml_builder_open(&b, "Response");
    xml_builder_open(&b, "SingleSignOn");
    xml_builder_attr(&b, "version", SPAN(WEB_CONTEXT_API_VERSION));
    xml_builder_open(&b, "Status");
    xml_builder_attr(&b, "enabled", is_enabled ? SPAN("true") : SPAN("false"));
    xml_builder_close(&b);
    if (is_enabled && is_issuer)
        xml_builder_leaf(&b, "Uri", oauth_call_url(call->http, OAUTH_CALL_AUTHORIZE_PATH));
    httpd_reply(request, 200, "application/xml", xml_builder_finish(&b));
}

static const struct httpd_route oauth_routes[] = {
    {"GET", "/.well-known/oauth-authorization-server", .handle = oauth_serve_metadata},
    {"GET", OAUTH_CALL_AUTHORIZE_PATH, .handle = oauth_authorize_handle},
    {"POST", OAUTH_CALL_AUTHORIZE_PATH, .handle = oauth_authorize_handle},
    {"POST", OAUTH_CALL_TOKEN_PATH, .handle = oauth_grant_handle},
    {"POST", OAUTH_CALL_REVOKE_PATH, .handle = oauth_revoke_token},
    {"GET", "/ssosp/token/revoke", .handle = oauth_revoke_user},
    {"POST", "/ssosp/token/revoke", .handle = oauth_revoke_user},
    {"GET", "/ssosp/ws/public/singleSignOn", .handle = oauth_serve_single_sign_on},
    {0},
};

const struct web_service oauth_routes_service = {
    .name = "oauth", .routes = oauth_routes, .is_central_only = false};
