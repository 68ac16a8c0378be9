/* SPDX-License-Identifier: Apache-2.0 */
#include "node/web/sso/sso_service.h"

#include "base/event/pool.h"
#include "base/sys/metric.h"
#include "base/util/mem.h"
#include "cluster/services/http/http_client.h"
#include "node/web/sso/sso_console.h"
#include "node/web/sso/sso_oidc.h"
#include "node/web/sso/sso_saml.h"
#include "proto/auth/sso/saml_response.h"

enum { SSO_FORM_MAX = 2 * SAML_RESPONSE_SIZE_MAX }; /* allows for the form encoding */

static void sso_serve_metadata(struct httpd_request *request)
{
    const struct sso_login *login = sso_login_new(oauth_call_new(request));
    if (login && login->site.key)
        httpd_reply(request, 200, "application/samlmetadata+xml",
                    span_text(sso_site_metadata(&login->site, login->call->arena)));
    else if (login)
        httpd_reply_text(request, 404, "There is no SAML key yet: presencectl sso metadata");
}

static void sso_serve_test(struct httpd_request *request)
{
    struct sso_login *login = sso_login_new(oauth_call_new(request));
    if (login)
        sso_login_begin(login, oauth_call_parameter(login->call, "provider"), SSO_FOR_TEST,
                        request->message.query);
}

static void sso_refuse_large_form(struct httpd_request *request)
{
    struct sso_login *login = sso_login_new(oauth_call_new(request));
    if (!login)
        return;
    sso_claims_refuse(&login->claims, "The response is larger than 256 KiB");
    sso_login_refuse(login, 413, login->claims.refusal);
}

static void *sso_open(struct web_context *context)
{
    static const char help[] = "Logins at the identity provider, by result.";
    struct sso_service *service = context->sso = mem_zeroed(1, sizeof(*service));
    service->client = http_client_new(context->loop);
    service->accepted = metric_counter("sso_logins_total", help, "result", "accepted");
    service->refused = metric_counter("sso_logins_total", help, "result", "refused");
    return context;
}

static void sso_close(void *state)
{
    struct sso_service *service = ((struct web_context *)state)->sso;
    pool_free(service->pool);
    http_client_free(service->client);
    strbuf_done(&service->discovery.body);
    strbuf_done(&service->keys.body);
    free(service);
}

static const struct httpd_route sso_routes[] = {
    {"POST", SSO_SITE_SAML_PATH, sso_saml_consume, SSO_FORM_MAX,
     .too_large = sso_refuse_large_form},
    {"GET", SSO_SITE_OIDC_PATH, .handle = sso_oidc_callback},
    {"POST", SSO_SITE_LOGOUT_PATH, .handle = sso_oidc_logout},
    {"GET", "/ssosp/ws/config/metadata/sp", .handle = sso_serve_metadata},
    {"GET", SSO_SITE_TEST_PATH, .handle = sso_serve_test},
    {"GET", SSO_SITE_CONSOLE_PATH, .handle = sso_console_begin},
    {"GET", "/ssosp/local/login", .handle = sso_console_recover},
    {0},
};

const struct web_service sso_service_routes = {
    .name = "sso", .routes = sso_routes, .open = sso_open, .close = sso_close};
