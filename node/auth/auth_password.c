/* SPDX-License-Identifier: Apache-2.0 */
/* Password checks of the authentication service: throttle, cache, then PBKDF2 on the pool or an
 * LDAP bind. An unknown name is checked against a fake verifier, so it takes the same time. */
#include "base/event/loop.h"
#include "base/event/pool.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/credential/credential_policy.h"
#include "cluster/services/grant/grant_revocation.h"
#include "cluster/services/ils/ils_directory.h"
#include "node/auth/auth_device.h"
#include "node/auth/auth_penalty.h"
#include "node/auth/auth_state.h"
#include "node/auth/fake_verifier.h"
#include "node/auth/verifier_upgrade.h"
#include "proto/auth/device_secret.h"
#include "replication/replica.h"

enum { PASSWORD_DELAY_MAX_MS = 5000 }; /* a request that would wait longer is refused */

struct password_job {
    struct pool_job job;
    struct auth_service *service;
    uint64_t number; /* identifies the check */
    struct scram_verifier verifier;
    struct strbuf password;
    bool is_right;
};

static struct plain_cache *password_cache(const struct auth_check *check)
{
    return check->token.account.uses_ldap ? check->service->ldap_cache
                                          : check->service->local_cache;
}

/* Finishes the check of an unknown name if ILS knows it at another telephony cluster. It has
 * counted as a failure, which limits such questions as those to UDS are limited. */
static bool password_refer_by_ils(struct auth_check *check)
{
    struct ils_home home;
    if (check->request.method != AUTH_PASSWORD || check->request.is_address ||
        !ils_directory_find(replica_view(check->service->shared->replica),
                            ILS_DIRECTORY_USER_ID | ILS_DIRECTORY_MAIL, check->request.name,
                            &check->arena, &home))
        return false;
    auth_service_finish(check, AUTH_REFUSED, LOGIN_REASON_NOT_HOME,
                        arena_printf(&check->arena, "The user's home cluster is at %s",
                                     home.node->client_host));
    return true;
}

/* What the policy says of a user's own or directory password. */
static enum login_reason password_policy(const struct auth_check *check, const char *account)
{
    struct credential_policy_use use = auth_service_use(check);

    use.account = account;
    return check->request.method == AUTH_PASSWORD
               ? credential_policy_check(replica_view(check->service->shared->replica), use)
                     .reason
               : LOGIN_REASON_NONE;
}

/* The text is the same for all names, so it does not reveal the recovery accounts. */
static const char *password_failure_text(const struct auth_check *check)
{
    switch (password_policy(check, "")) {
    case LOGIN_REASON_SSO_ONLY:
        return "The user name or password is wrong, or the account must use single sign-on";
    case LOGIN_REASON_NOT_ALLOWED:
        return "The user name or password is wrong, or the account has no password from "
               "outside";
    default:
        return "The user name or password is wrong";
    }
}

static void password_finish(struct auth_check *check, bool is_right)
{
    struct auth_service *s = check->service;
    if (check->request.peer)
        (is_right ? auth_penalty_succeeded : auth_penalty_failed)(
            s->shared->penalty, check->key, &check->peer, loop_now_ms(s->loop));
    if (!check->has_account && password_refer_by_ils(check))
        return;
    const struct auth_account *account = check->has_account ? &check->token.account : NULL;
    const enum login_reason reason =
        account && check->failure ? check->failure : auth_account_password_failure(account, 0);
    auth_service_finish(check, is_right ? AUTH_ACCEPTED : AUTH_REFUSED,
                        is_right ? LOGIN_REASON_NONE : reason,
                        is_right ? "" : password_failure_text(check));
}

static void password_checked(struct auth_check *check, bool is_right)
{
    if (is_right)
        plain_cache_put(password_cache(check), check->key, check->cache_index,
                        check->request.secret, loop_now_ms(check->service->loop));
    password_finish(check, is_right);
}

static void password_job_free(struct message *message)
{
    struct password_job *job = CONTAINER_OF(message, struct password_job, job.done);
    strbuf_wipe(&job->password);
    scram_verifier_wipe(&job->verifier);
    free(job);
}

static void password_job_done(struct message *message, void *owner)
{
    struct password_job *job = CONTAINER_OF(message, struct password_job, job.done);
    struct auth_check *check =
        hashmap_find(&job->service->checks, span_of(&job->number, sizeof(job->number)));
    (void)owner;
    if (check && job->is_right && check->request.method == AUTH_PASSWORD)
        verifier_upgrade_start(job->service, &check->token.account, check->request.secret);
    if (check)
        password_checked(check, job->is_right);
    password_job_free(message);
}

static void password_job_work(struct pool_job *pool_job)
{
    struct password_job *job = CONTAINER_OF(pool_job, struct password_job, job);
    job->is_right = scram_verifier_matches(&job->verifier, strbuf_span(&job->password));
}

static void password_hash(struct auth_check *check)
{
    struct auth_service *s = check->service;
    const struct scram_verifier *stored = auth_account_verifier(&check->token.account, 0);
    struct password_job *job = mem_zeroed(1, sizeof(*job));
    *job = (struct password_job){
        .job = {.done = {.deliver = password_job_done, .discard = password_job_free},
                .work = password_job_work,
                .home = s->loop},
        .service = s,
        .number = check->number};
    strbuf_add(&job->password, check->request.secret);
    const int rc = fake_verifier_make(replica_view(s->shared->replica), check->key,
                                      SCRAM_VERIFIER_SHA_256, &job->verifier);
    if (stored)
        job->verifier = *stored;
    if (rc == 0 && pool_submit(s->shared->pool, &job->job) == 0)
        return;
    password_job_free(&job->job.done);
    auth_service_finish(check, AUTH_UNAVAILABLE, LOGIN_REASON_UNAVAILABLE,
                        "The server cannot check passwords now");
}

static void password_bound(enum ldap_auth_result result, void *arg)
{
    struct auth_check *check = arg;
    check->bind = NULL;
    if (result == LDAP_AUTH_EXPIRED) /* the reason of the failure; no sync has seen it yet */
        check->token.account.blocker = LOGIN_REASON_LDAP_EXPIRED;
    if (result == LDAP_AUTH_ACCEPTED || result == LDAP_AUTH_REJECTED ||
        result == LDAP_AUTH_EXPIRED)
        password_checked(check, result == LDAP_AUTH_ACCEPTED);
    else
        auth_service_finish(check, AUTH_UNAVAILABLE, LOGIN_REASON_LDAP_UNAVAILABLE,
                            "The LDAP directory is not available");
}

uint64_t auth_password_cache_index(const struct auth_check *check)
{
    const uint64_t revoked =
        grant_revocation_index(replica_view(check->service->shared->replica), check->key);
    return MAX(check->token.account.credentials_index, revoked);
}

static void password_verify_device(struct auth_check *check)
{
    check->failure = LOGIN_REASON_DEVICE_PASSWORD;
    if (auth_device_match(replica_view(check->service->shared->replica), &check->token.account,
                          check->request.secret, &check->device_password) < 0)
        auth_service_finish(check, AUTH_UNAVAILABLE, LOGIN_REASON_UNAVAILABLE,
                            "The store cannot be read");
    else
        password_finish(check, check->device_password != 0);
}

static void password_verify(struct wheel_timer *timer, void *arg)
{
    struct auth_check *check = arg;
    struct auth_service *s = check->service;
    struct auth_account *account = &check->token.account;
    (void)timer;
    if (auth_service_refer_home(check, check->request.name))
        return;
    if (check->request.method == AUTH_PASSWORD &&
        device_secret_has_prefix(check->request.secret)) {
        password_verify_device(check);
        return;
    }
    check->failure = password_policy(check, account->name);
    if (check->failure) { /* it fails like an unknown name, and takes as long */
        account->verifier_kinds = 0;
        password_hash(check);
        return;
    }
    /* A local password can only change with its credentials index. */
    check->cache_index =
        account->uses_ldap ? auth_password_cache_index(check) : account->credentials_index;
    /* Tokens outlast the cache, so they need a bind of their own. */
    if (check->has_account && !(account->uses_ldap && check->request.is_oauth_login) &&
        plain_cache_has(password_cache(check), check->key, check->cache_index,
                        check->request.secret, loop_now_ms(s->loop)))
        password_finish(check, true);
    else if (account->uses_ldap)
        check->bind =
            ldap_auth_check(s->shared->ldap, s->loop, replica_view(s->shared->replica),
                            &account->directory, check->request.secret, password_bound, check);
    else
        password_hash(check);
}

/* All names of one user share the key, and so one throttle. */
int auth_password_find_account(struct auth_check *check)
{
    const struct auth_request *request = &check->request;
    enum auth_account_key key = request->is_address ? AUTH_ACCOUNT_ADDRESS : AUTH_ACCOUNT_LOGIN;
    struct strbuf text = {0};
    /* No IM address contains a colon before its '@'. */
    if (request->method == AUTH_APPLICATION || request->method == AUTH_CLIENT) {
        key = request->method == AUTH_CLIENT ? AUTH_ACCOUNT_CLIENT : AUTH_ACCOUNT_APPLICATION;
        strbuf_add_text(&text, request->method == AUTH_CLIENT ? "client:" : "application:");
    }
    const int rc = auth_account_find(replica_view(check->service->shared->replica), key,
                                     request->name, &check->arena, &check->token.account);
    check->has_account = rc == 1;
    strbuf_add(&text, rc == 1 ? span_text(check->token.account.name) : request->name);
    check->key = arena_copy(&check->arena, strbuf_span(&text));
    strbuf_done(&text);
    return rc;
}

static int password_throttle(struct auth_check *check, uint64_t *ret_delay_ms)
{
    const struct credentials *shared = check->service->shared;
    struct cluster_settings settings;
    cluster_settings_get(&settings, replica_view(shared->replica));
    (void)auth_penalty_trust_list(shared->penalty, span_text(settings.auth_trusted_networks));
    return auth_penalty_ask_within(shared->penalty, check->key, &check->peer,
                                   loop_now_ms(check->service->loop), PASSWORD_DELAY_MAX_MS,
                                   ret_delay_ms);
}

void auth_password_begin(struct auth_check *check)
{
    auth_password_begin_with(check, password_verify);
}

void auth_password_begin_with(struct auth_check *check,
                              void (*verify)(struct wheel_timer *timer, void *check))
{
    struct loop *loop = check->service->loop;
    uint64_t delay_ms = 0;
    check->timer.expired = verify;
    if (auth_password_find_account(check) < 0)
        auth_service_finish(check, AUTH_UNAVAILABLE, LOGIN_REASON_UNAVAILABLE,
                            "The store cannot be read");
    else if (check->request.peer && password_throttle(check, &delay_ms) < 0)
        auth_service_finish(check, AUTH_THROTTLED, LOGIN_REASON_THROTTLED,
                            "Too many failed logins; try again later");
    else if (delay_ms > 0)
        loop_timer_after(loop, &check->timer, delay_ms);
    else
        verify(&check->timer, check);
}
