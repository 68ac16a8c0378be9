/* SPDX-License-Identifier: Apache-2.0 */
/* One login at an identity provider, with either protocol.
 *
 * Nodes keep no state between the redirect to the provider and its response. The request is
 * encrypted into a cookie, which ties the response to the requesting browser, and lets any node
 * finish the login. The response must name the request's ID, and an ID is accepted once in the
 * cluster (single_use.h), so a response cannot be replayed.
 *
 * Every path ends in exactly one reply, which frees the login.
 *
 * Threads: the web services' loop. */
#pragma once

#include "cluster/services/sso/sso_site.h"
#include "node/web/oauth/oauth_call.h"
#include "proto/auth/sso/login_rule.h"
#include "proto/auth/sso/sso_claims.h"

enum sso_purpose { SSO_FOR_OAUTH, SSO_FOR_CONSOLE, SSO_FOR_TEST, SSO_PURPOSES };

/* Allocated in the request's arena. */
struct sso_login {
    struct oauth_call *call;
    struct sso_site site;
    struct login_rule rule;
    const Admin__IdentityProvider *provider;
    enum sso_purpose purpose;
    const char *id;       /* of the request; NULL until the cookie is read */
    const char *callback; /* the URL that gets the response */
    const char *verifier; /* PKCE, towards an OpenID Connect provider */
    const char *query;    /* the parameters of the request that began the login */
    uint64_t begun_s;     /* when the browser was sent to the provider */
    bool is_forced;       /* the provider must not answer from its own session */
    bool is_logout; /* no login, but a back-channel logout, which uses only the provider */
    struct sso_claims claims;
    struct auth_account account;
    enum login_reason reason; /* of a refusal, if the account is its cause */
    void *state;              /* private to the protocol */
};

/* Returns NULL after replying, if the store cannot be read. */
struct sso_login *sso_login_new(struct oauth_call *call);

/* Sends the browser to the named provider. */
void sso_login_begin(struct sso_login *login, const char *provider, enum sso_purpose purpose,
                     struct span query);

/* For the protocols: the smaller of oauth.login_age_max and the client's max_age, in seconds;
 * UINT64_MAX without either. */
uint64_t sso_login_age_max(const struct sso_login *login);

/* For the protocols: sets the cookie and redirects to the provider's URL. */
void sso_login_redirect(struct sso_login *login, struct span url);

/* For the protocols: restores the login with this ID from the browser's cookie. Returns false
 * after replying. */
bool sso_login_restore(struct sso_login *login, const char *id, bool is_saml);

/* For the protocols: the response is genuine and names claims.user. If the provider has
 * answered from a session that is too old or too weak, the browser returns there once. */
void sso_login_accept(struct sso_login *login);

/* Logs claims.refusal and replies. Only a test login shows it to the browser, because it may
 * reveal how a forged response was processed. shown: the message for the user, or NULL. */
void sso_login_refuse(struct sso_login *login, int status, const char *shown);

/* The waiting test with the nonce in the login's query, or NULL. */
Admin__SsoTest *sso_login_find_test(struct sso_login *login);

/* What the provider has said about the login, for a token. The texts are the login's. */
struct jwt_login sso_login_describe(const struct sso_login *login);
