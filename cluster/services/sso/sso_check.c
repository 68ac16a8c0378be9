/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/sso/sso_check.h"

#include <inttypes.h>

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_index.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/http/http_client.h"
#include "cluster/services/oauth/oauth_keys.h"
#include "cluster/services/object/outbound_proxy.h"
#include "cluster/services/sso/saml_verifier.h"
#include "cluster/services/sso/sso_module.h"
#include "proto/auth/sso/oidc_provider.h"
#include "proto/auth/sso/saml_metadata.h"
#include "replication/replica.h"

enum { SSO_CHECK_WARN_DAYS = 30, SSO_CHECK_DAY_S = 86400, SSO_CHECK_WAIT_MS = 5000 };

struct sso_checker {
    struct http_client *client; /* NULL once closed */
};

struct sso_probe {
    struct check_report *check;
    struct arena arena;
    const Admin__IdentityProvider *provider;
};

Admin__SsoTest *sso_check_read_test(const struct statedb_view *view,
                                    const Admin__IdentityProvider *provider,
                                    struct arena *arena)
{
    Admin__SsoTest *test = NULL;
    if (OBJECT_READ(view, kinds_sso_test, span_text(provider->uuid), arena, &test) != 1)
        return NULL;
    if (strcmp(test->state, "waiting") == 0 &&
        wallclock_us() > test->started_us + SSO_SITE_LOGIN_S * UINT64_C(1000000))
        test->state = arena_text(arena, SPAN("expired"));
    return test;
}

const char *sso_check_test_state(const struct statedb_view *view,
                                 const Admin__IdentityProvider *provider, struct arena *arena)
{
    const Admin__SsoTest *test = sso_check_read_test(view, provider, arena);
    if (!test)
        return "never";
    return sso_site_is_test_current(test, provider) ? test->state : "outdated";
}

/* NULL while single sign-on is off. */
static const Admin__IdentityProvider *sso_check_provider(const struct statedb_view *view,
                                                         struct arena *arena)
{
    const char *name = sso_site_settings(view, arena)->provider;
    Admin__IdentityProvider *provider = NULL;
    return name[0] &&
                   OBJECT_READ(view, kinds_sso_provider, span_text(name), arena, &provider) == 1
               ? provider
               : NULL;
}

static void sso_check_logout(struct check_report *c, const char *provider, bool is_sent)
{
    struct cluster_settings settings;

    cluster_settings_get(&settings, replica_view(c->services->replica));
    const bool is_bounded = settings.oauth_login_age_max_ms > 0;
    check_report_add(c, "sso.logout",
                     is_sent || is_bounded || !settings.oauth_enabled ? CHECK_REPORT_PASS
                                                                      : CHECK_REPORT_WARN,
                     "presencectl setting set oauth.login_age_max 12h",
                     is_sent ? "%s can send a logout while its own session lasts; %s"
                             : "a logout at %s cannot reach this cluster; %s",
                     provider,
                     is_bounded ? "oauth.login_age_max bounds a login's age"
                                : "a login lasts as long as its refresh token");
}

static void sso_check_saml(struct check_report *c, const Admin__IdentityProvider *provider,
                           struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    struct saml_metadata metadata;
    (void)saml_metadata_parse(span_text(provider->metadata), arena, &metadata);
    const int64_t left_s = metadata.expires_s - (int64_t)(wallclock_us() / 1000000);
    if (!saml_verifier_find(&path))
        check_report_add(c, "sso.program", CHECK_REPORT_FAIL, "install the package again",
                         "presenced-saml is missing on this node, so SAML logins fail");
    check_report_add(
        c, "sso.certificate",
        left_s / SSO_CHECK_DAY_S < SSO_CHECK_WARN_DAYS ? CHECK_REPORT_WARN : CHECK_REPORT_PASS,
        "import the new metadata: presencectl idp update NAME --metadata-file FILE",
        left_s < 0 ? "the signing certificate of %s expired %" PRId64 " days ago"
                   : "the signing certificate of %s expires in %" PRId64 " days",
        provider->name, (left_s < 0 ? -left_s : left_s) / SSO_CHECK_DAY_S);
}

static void sso_check_options(struct check_report *c, const Admin__IdentityProvider *provider)
{
    if (sso_site_lacks_key_transport(provider))
        check_report_add(c, "sso.key_transport", CHECK_REPORT_WARN,
                         "presencectl idp update NAME --key-transport rsa-oaep, then idp test "
                         "NAME; --key-transport any keeps rsa-1_5",
                         "%s accepts the key transport rsa-1_5, which is open to padding "
                         "oracle attacks",
                         provider->name);
    if (sso_site_lacks_email_rule(provider))
        check_report_add(c, "sso.unverified_email", CHECK_REPORT_WARN,
                         "presencectl idp update NAME --unverified-email refuse, then idp test "
                         "NAME; or trust, if only administrators can set mail addresses there",
                         "%s selects users by an email claim that nobody may have verified",
                         provider->name);
}

static void sso_check_recovery(struct check_report *c, const struct statedb_view *view,
                               struct arena *arena)
{
    struct directory_index_query admins = {.without = DIRECTORY_INDEX_REMOTE |
                                                      DIRECTORY_INDEX_DISABLED,
                                           .without_roles = ~(1U << RPC_ROLE_ADMIN),
                                           .max = SIZE_MAX};
    struct directory_index_result found;

    directory_terms_want_all(admins.clauses, arena);
    if (directory_index_search(view, &admins, arena, &found) < 0)
        return;
    for (size_t i = 0; i < found.count; i++)
        if (sso_site_is_recovery_user(view, found.addresses[i]))
            return;
    check_report_add(c, "sso.recovery", CHECK_REPORT_WARN,
                     "presencectl user add USER; presencectl user role USER admin",
                     "no admin has a local password for the recovery login");
}

void sso_check_run(struct check_report *c)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    const struct statedb_view *view = replica_view(c->services->replica);
    const Admin__SingleSignOn *settings = sso_site_settings(view, &arena);
    const Admin__IdentityProvider *provider = sso_check_provider(view, &arena);
    OBJECT_EACH (kinds_sso_provider, each, view, NULL)
        sso_check_options(c, each);
    if (!provider)
        return;
    const char *state = sso_check_test_state(view, provider, &arena);
    check_report_add(
        c, "sso.test", strcmp(state, "passed") == 0 ? CHECK_REPORT_PASS : CHECK_REPORT_WARN,
        "presencectl idp test NAME", "the last test login at %s: %s", provider->name, state);
    if (sso_site_is_saml(provider))
        sso_check_logout(c, provider->name, false);
    if (provider->metadata[0])
        sso_check_saml(c, provider, &arena);
    if (!settings->console && !oauth_keys_is_enabled(view))
        check_report_add(c, "sso.oauth", CHECK_REPORT_WARN,
                         "presencectl setting set oauth.enabled true",
                         "OAuth is disabled, so no client uses single sign-on");
    if (settings->console && settings->recovery_login)
        sso_check_recovery(c, view, &arena);
}

/* ---- OpenID Connect discovery ----------------------------------------------------------- */

static void sso_check_discovered(const struct http_client_response *response, void *arg)
{
    struct sso_probe *probe = arg;
    struct sso_claims claims = {0};
    struct oidc_provider endpoints = {0};
    if (response->outcome != HTTP_CLIENT_ANSWERED)
        sso_claims_refuse(&claims, "%s", response->error);
    else if (response->status != 200)
        sso_claims_refuse(&claims, "discovery answers HTTP %d", response->status);
    else
        (void)oidc_provider_parse(response->body, probe->provider->issuer, &probe->arena,
                                  &endpoints, &claims);
    check_report_add(probe->check, "sso.discovery",
                     claims.refusal[0] ? CHECK_REPORT_FAIL : CHECK_REPORT_PASS,
                     "see the issuer and the CA certificate in presencectl idp show", "%s: %s",
                     probe->provider->issuer,
                     claims.refusal[0] ? claims.refusal : "discovery works");
    if (!claims.refusal[0])
        sso_check_logout(probe->check, probe->provider->name,
                         endpoints.has_back_channel_logout);
    check_report_release(probe->check);
    arena_wipe(&probe->arena);
    free(probe);
}

void sso_check_discovery(struct check_report *c)
{
    const struct services_context *services = c->services;
    const struct sso_checker *checker = services_module_state(services, &sso_module);
    struct sso_probe *probe = mem_zeroed(1, sizeof(*probe));
    probe->check = c;
    probe->provider = sso_check_provider(replica_view(services->replica), &probe->arena);
    if (!checker->client || !probe->provider || sso_site_is_saml(probe->provider)) {
        arena_wipe(&probe->arena);
        free(probe);
        return;
    }
    const struct http_client_request request = {
        .url = oidc_provider_discovery_url(probe->provider->issuer, &probe->arena),
        .ca = span_text(probe->provider->ca_certificate),
        .proxy = outbound_proxy_read(replica_view(services->replica), &probe->arena),
        .is_lookup = true,
        .timeout_ms = SSO_CHECK_WAIT_MS,
        .response_max = OIDC_PROVIDER_DOCUMENT_MAX};
    check_report_hold(c);
    http_client_send(checker->client, &request, sso_check_discovered, probe);
}

void *sso_check_open(struct services_context *services)
{
    struct sso_checker *checker = mem_zeroed(1, sizeof(*checker));
    checker->client = http_client_new(services->loop);
    return checker;
}

void sso_check_close(void *state)
{
    struct sso_checker *checker = state;
    http_client_free(STEAL(checker->client));
}
