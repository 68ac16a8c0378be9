/* SPDX-License-Identifier: Apache-2.0 */
#include "node/web/sso/sso_saml.h"

#include "base/event/pool.h"
#include "base/sys/monoclock.h"
#include "base/util/base64.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "cluster/services/sso/saml_refresh.h"
#include "cluster/services/sso/saml_verifier.h"
#include "node/web/sso/sso_service.h"
#include "proto/auth/sso/saml_metadata.h"
#include "proto/auth/sso/saml_request.h"
#include "proto/auth/sso/saml_response.h"

/* Allocated in the request's arena. The pool's thread owns the login until the job returns. */
struct saml_job {
    struct pool_job job;
    struct sso_login *login;
    struct saml_verifier_input input;
    struct saml_response_terms terms;
    int rc;
};

/* Returns false after replying. */
static bool saml_load_provider(struct sso_login *login, struct saml_metadata *ret_metadata)
{
    const char *error = saml_metadata_parse(span_text(login->provider->metadata),
                                            login->call->arena, ret_metadata);
    if (!error && login->site.key)
        return true;
    if (!login->provider->metadata[0])
        error = "the provider's metadata has not been fetched: presencectl check sso";
    sso_claims_refuse(&login->claims, "%s",
                      error ? error : "there is no SAML key: presencectl sso metadata");
    sso_login_refuse(login, 503, NULL);
    return false;
}

void sso_saml_begin(struct sso_login *login)
{
    CLEANUP(strbuf_done) struct strbuf url = {0};
    struct saml_metadata metadata;
    if (!saml_load_provider(login, &metadata))
        return;
    const struct saml_request request = {.id = login->id,
                                         .entity_id = login->site.entity_id,
                                         .login_url = metadata.login_url,
                                         .consumer_url = login->callback,
                                         .key = login->site.key->key,
                                         .contexts = login->rule.acr,
                                         .is_forced = login->is_forced,
                                         .now_s = (int64_t)(wallclock_us() / 1000000)};
    if (saml_request_write_url(&request, &url) == 0) {
        sso_login_redirect(login, strbuf_span(&url));
        return;
    }
    sso_claims_refuse(&login->claims,
                      "the SAML key is damaged: presencectl sso metadata --renew");
    sso_login_refuse(login, 503, NULL);
}

static int saml_judge_response(struct saml_job *job, struct sso_claims *claims)
{
    CLEANUP(strbuf_wipe) struct strbuf response = {0}, output = {0};
    const struct span text = span_text(job->input.response);
    if (text.size > SAML_RESPONSE_SIZE_MAX || base64_decode(&response, text) < 0) {
        sso_claims_refuse(claims, "SAMLResponse is not base64 of at most 256 KiB");
        return ERR_DENIED;
    }
    if (!saml_response_inspect(strbuf_span(&response), &job->terms, claims))
        return ERR_DENIED;
    const int rc = saml_verifier_run(&job->input, &output);
    if (rc == ERR_DENIED)
        saml_refresh_request();
    if (rc < 0) {
        sso_claims_refuse(claims, "%s", strbuf_span(&output).ptr);
        return rc;
    }
    job->terms.now_s = (int64_t)(wallclock_us() / 1000000);
    job->terms.clock_s = (int64_t)(monoclock_system_us() / 1000000);
    return saml_response_read_assertion(strbuf_span(&output), &job->terms, claims) ? 0
                                                                                   : ERR_DENIED;
}

static void saml_work(struct pool_job *base)
{
    struct saml_job *job = CONTAINER_OF(base, struct saml_job, job);
    job->rc = saml_judge_response(job, &job->login->claims);
}

static void saml_worked(struct message *message, void *owner)
{
    const struct saml_job *job = CONTAINER_OF(message, struct saml_job, job.done);
    (void)owner;
    if (job->rc == 0)
        sso_login_accept(job->login);
    else
        sso_login_refuse(job->login, job->rc == ERR_DENIED ? 403 : 503, NULL);
}

static void saml_discarded(struct message *message)
{
    (void)message; /* unreachable: the pool and the loop outlast every open request */
}

void sso_saml_consume(struct httpd_request *request)
{
    struct oauth_call *call = oauth_call_new(request);
    struct sso_service *service = call->web->sso;
    struct sso_login *login = sso_login_new(call);
    struct saml_metadata metadata;
    if (!login || !sso_login_restore(login, oauth_call_parameter(call, "RelayState"), true) ||
        !saml_load_provider(login, &metadata))
        return;
    const struct span response = span_text(oauth_call_parameter(call, "SAMLResponse"));
    struct saml_job *job = arena_zeroed(call->arena, sizeof(*job));
    *job = (struct saml_job){
        .job = {.done = {.deliver = saml_worked, .discard = saml_discarded},
                .work = saml_work,
                .home = call->web->loop},
        .login = login,
        .input = {sso_site_metadata(&login->site, call->arena), login->site.key->key,
                  saml_metadata_write_provider(&metadata, call->arena),
                  saml_metadata_compact(response, call->arena).ptr,
                  login->provider->key_transport},
        .terms = {.issuer = metadata.entity_id,
                  .audience = login->site.entity_id,
                  .consumer_url = login->callback,
                  .request_id = login->id,
                  .attribute = sso_site_attribute(login->provider),
                  .skew_s = login->site.settings->clock_skew_seconds}};
    if ((service->pool ||
         pool_new(SSO_SERVICE_THREADS, SSO_SERVICE_WAITING_MAX, &service->pool) == 0) &&
        pool_submit(service->pool, &job->job) == 0)
        return;
    sso_claims_refuse(&login->claims, "too many responses wait for verification");
    sso_login_refuse(login, 503, NULL);
}
