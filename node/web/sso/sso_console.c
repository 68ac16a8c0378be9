/* SPDX-License-Identifier: Apache-2.0 */
#include "node/web/sso/sso_console.h"

#include <strings.h>

#include "base/util/cleanup.h"
#include "cluster/services/config/node_config.h"
#include "node/auth/single_use.h"

enum { CONSOLE_CHALLENGE_SIZE = 43 };

/* A code grants an administrator's session, so it is sent only to this cluster's consoles. */
static bool console_is_known(const struct sso_login *login, const char *origin)
{
    CLEANUP(strbuf_done) struct strbuf port = {0};
    const Admin__SingleSignOn *settings = login->site.settings;
    const struct span host = sso_site_host(origin);
    for (size_t i = 0; i < settings->n_console_urls; i++)
        if (strcasecmp(settings->console_urls[i], origin) == 0)
            return true;
    strbuf_printf(&port, ":%u", (unsigned)login->call->web->node->listeners.admin.port);
    return host.size > 0 && strcmp(host.ptr + host.size, port.data) == 0 &&
           (sso_site_find_host(&login->site, host) || span_is(host, "localhost") ||
            span_is(host, "127.0.0.1") || span_is(host, "[::1]"));
}

/* Returns false after replying. */
static bool console_check_request(struct sso_login *login)
{
    const char *origin = oauth_call_parameter(login->call, "console");
    struct sso_claims *claims = &login->claims;
    if (!login->site.settings->provider[0] || !login->site.settings->console)
        sso_claims_refuse(claims, "The console does not use single sign-on: presencectl sso "
                                  "update --provider NAME --console");
    else if (!console_is_known(login, origin))
        sso_claims_refuse(claims,
                          "\"%.200s\" is not a console of this cluster. An administrator can "
                          "add it: presencectl sso update --console-url URL",
                          origin);
    else if (strlen(oauth_call_parameter(login->call, "code_challenge")) !=
             CONSOLE_CHALLENGE_SIZE)
        sso_claims_refuse(claims, "An S256 code_challenge is required");
    else
        return true;
    sso_login_refuse(login, 400, claims->refusal);
    return false;
}

void sso_console_begin(struct httpd_request *request)
{
    struct sso_login *login = sso_login_new(oauth_call_new(request));
    if (login && console_check_request(login))
        sso_login_begin(login, login->site.settings->provider, SSO_FOR_CONSOLE,
                        request->message.query);
}

void sso_console_finish(struct sso_login *login)
{
    CLEANUP(strbuf_wipe) struct strbuf location = {0};
    struct oauth_call *call = login->call;
    if (!console_check_request(login))
        return;
    struct jwt_claims claims = auth_token_new_claims(&login->account, call->arena);
    claims.login = sso_login_describe(login);
    claims.code_challenge = oauth_call_parameter(call, "code_challenge");
    const char *code =
        auth_token_issue(auth_service_keyring(call->web->auth), JWT_TOKEN_CONSOLE_CODE, &claims,
                         SINGLE_USE_LIFETIME_S, call->arena);
    if (!code) {
        sso_claims_refuse(&login->claims, "the cluster has no token keys");
        sso_login_refuse(login, 503, NULL);
        return;
    }
    strbuf_printf(&location, "%s/#sso=%s", oauth_call_parameter(call, "console"), code);
    httpd_add_header(call->http, "location", strbuf_span(&location));
    httpd_reply(call->http, 302, NULL, SPAN(""));
}

void sso_console_recover(struct httpd_request *request)
{
    CLEANUP(strbuf_done) struct strbuf location = {0};
    const struct web_context *web = request->context;
    const struct span host = sso_site_host(oauth_call_url(request, ""));
    strbuf_printf(&location, "https://%.*s:%u/#recovery", SPAN_ARG(host),
                  (unsigned)web->node->listeners.admin.port);
    httpd_add_header(request, "location", strbuf_span(&location));
    httpd_reply(request, 302, NULL, SPAN(""));
}
