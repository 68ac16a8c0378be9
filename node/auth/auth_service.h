/* SPDX-License-Identifier: Apache-2.0 */
/* Authentication service: checks passwords and tokens for SASL, HTTP and SOAP.
 *
 * An end user's password is checked by an LDAP bind when the user was synced from a directory
 * and LDAP authentication is on, else against the stored verifier. Tokens are verified locally
 * with the replicated keys, so they need neither a quorum nor the directory.
 *
 * credential_policy.h decides which credentials a front end may accept.
 *
 * Failed passwords are throttled by one table per node (auth_penalty.h), whichever interface
 * they come through. Empty passwords and disabled users are always refused. The outcome
 * is reported as a login event if the request names a protocol.
 *
 * Threads: one service per loop; call everything on that loop. The callback never runs inside
 * auth_service_check(). */
#pragma once

#include <stdint.h>
#include <sys/socket.h>

#include "base/util/span.h"
#include "cluster/services/login/login_event.h"

struct services_context;
struct auth_account;
struct auth_check;
struct auth_keyring;
struct auth_service;
struct credentials;
struct directory_home;
struct jwt_claims;
struct ldap_auth;
struct loop;
struct single_use;

enum {
    AUTH_SERVICE_SECRET_MAX = 8192,     /* bytes of a password or token */
    AUTH_SERVICE_LDAP_CACHE_MS = 60000, /* how long a successful bind is remembered */
};

enum auth_method {
    AUTH_PASSWORD,    /* name and password of an end user */
    AUTH_BEARER,      /* an OAuth access token */
    AUTH_ONE_TIME,    /* a one-time password from EPASSoap */
    AUTH_APPLICATION, /* name and password of an application user */
    AUTH_CLIENT,      /* ID and secret of an OAuth client */
};

struct auth_request { /* copied by auth_service_check() */
    enum auth_method method;
    /* User ID, directory URI, mail or IM address. Optional with a token; if given, it must name
     * the token's user. */
    struct span name;
    struct span secret;                       /* password or token */
    const struct sockaddr_storage *peer;      /* NULL: the caller does the throttling */
    bool needs_im;                            /* refuse users who are not enabled for IM */
    const struct sockaddr_storage *xmpp_peer; /* set for XMPP, whose peer is NULL; borrowed */
    bool is_address; /* name is a prepared bare IM address; try no other interpretation */
    bool hides_home; /* only a genuine token leads to the home of the name */
    /* With AUTH_ONE_TIME: secret is the code of a console login, and name its PKCE verifier. */
    bool is_console_code;
    bool is_oauth_login; /* the password was given to the authorization endpoint */
    enum login_event_protocol protocol;
    bool defers_success; /* the caller makes further checks, and then reports result->event */
};

enum auth_verdict {
    AUTH_ACCEPTED,
    AUTH_REFUSED,     /* wrong password, unknown user, invalid or revoked token: HTTP 401 */
    AUTH_EXPIRED,     /* a genuine token past its lifetime: HTTP 401 */
    AUTH_DISABLED,    /* correct secret, but disabled or not enabled for IM: HTTP 401 */
    AUTH_THROTTLED,   /* too many failures from this address: HTTP 429 */
    AUTH_UNAVAILABLE, /* the directory or the store did not answer: HTTP 503 */
};

struct auth_result { /* borrowed for the callback */
    enum auth_verdict verdict;
    const char *reason; /* may be shown to the client; constant unless it names a home */
    /* If accepted: the end user's bare IM address, or the application user's name. */
    const char *user;
    uint64_t credentials_index;         /* of an end user; changes with the password */
    const struct auth_account *account; /* if accepted (auth_account.h) */
    const struct jwt_claims *claims;    /* of an accepted token, else NULL */
    uint64_t device_password;           /* the ID of an accepted one, else 0 */
    /* Set if the user must log in at a peer. The verdict is then AUTH_REFUSED, or
     * AUTH_UNAVAILABLE while that peer is unreachable. */
    const struct directory_home *home;
    struct login_event event; /* with the reason that the client must not learn */
};

typedef void (*auth_service_done_fn)(const struct auth_result *result, void *arg);

/* On the loop, or before it runs. Both arguments are borrowed. */
struct auth_service *auth_service_new(struct credentials *credentials, struct loop *loop);

/* Lets the service request a key sync when it meets an unknown key. Borrowed. */
void auth_service_set_services(struct auth_service *service, struct services_context *services);

/* For the endpoints that issue and redeem tokens on this loop (auth_token.h, single_use.h). */
struct auth_keyring *auth_service_keyring(struct auth_service *service);
struct single_use *auth_service_single_use(struct auth_service *service);
struct ldap_auth *auth_service_ldap(struct auth_service *service);

/* After the loop has ended. NULL is allowed. */
void auth_service_free(struct auth_service *service);

/* Starts a check. done is called exactly once, unless the check is cancelled first. The handle
 * is invalid from the start of that call. */
struct auth_check *auth_service_check(struct auth_service *service,
                                      const struct auth_request *request,
                                      auth_service_done_fn done, void *arg);

/* The same for the value of an HTTP Authorization header. request->method selects the kind of
 * Basic credentials: AUTH_PASSWORD also accepts Bearer, AUTH_APPLICATION does not. The
 * request's name and secret are ignored. A missing or malformed header is AUTH_REFUSED. */
struct auth_check *auth_service_check_header(struct auth_service *service,
                                             const struct auth_request *request,
                                             struct span authorization,
                                             auth_service_done_fn done, void *arg);

/* NULL is allowed. */
void auth_service_cancel(struct auth_check *check);

/* 200, 401, 429 or 503. */
static inline unsigned auth_service_http_status(enum auth_verdict verdict)
{
    if (verdict == AUTH_ACCEPTED)
        return 200;
    if (verdict == AUTH_THROTTLED)
        return 429;
    return verdict == AUTH_UNAVAILABLE ? 503 : 401;
}
