/* SPDX-License-Identifier: Apache-2.0 */
/* Validates an ID token (OpenID Connect Core 1.0, 3.1.3.7) and a UserInfo response (5.3.2), and
 * a logout token (OpenID Connect Back-Channel Logout 1.0, 2.6).
 *
 * Only RSA and ECDSA signatures by a key of the provider's JWK set are accepted. Keys and URLs
 * in the token's own header are ignored. Pure. */
#pragma once

#include <stdint.h>

#include "base/util/arena.h"
#include "proto/auth/sso/sso_claims.h"

enum { OIDC_TOKEN_SIZE_MAX = 65536, OIDC_TOKEN_LOGOUT_AGE_MAX_S = 600 };

/* When the claim email may select a user. The signals are email_verified and Entra ID's
 * xms_edov. */
enum oidc_token_email {
    OIDC_TOKEN_EMAIL_VERIFIED, /* the ID token or UserInfo says true, and neither says false */
    OIDC_TOKEN_EMAIL_NOT_DENIED, /* unless email_verified beside it is false */
    OIDC_TOKEN_EMAIL_TRUSTED,    /* always */
};

struct oidc_token_terms {
    const char *issuer, *client_id, *nonce;
    const char *claim; /* the claim that identifies the user */
    int64_t now_s, skew_s;
    int64_t clock_s; /* the system clock, which may be right if it is later than now_s */
    enum oidc_token_email email;
    char *const *domains; /* if there are any, the ID token's hd must be one of them */
    size_t domain_count;
};

/* What the ID token leaves for oidc_token_finish(). */
struct oidc_token_identity {
    const char *subject; /* in the arena */
    bool is_email_verified;
    bool is_sufficient;  /* the login can succeed without UserInfo */
    bool wants_userinfo; /* it is not sufficient, or UserInfo could contradict it */
};

/* Returns 0 and the identity. Otherwise sets claims->refusal and returns ERR_NOT_FOUND if no
 * key of the set verifies the signature, so that a newer set may help, or else ERR_INVALID. */
int oidc_token_verify(struct span token, struct span key_set,
                      const struct oidc_token_terms *terms, struct arena *arena,
                      struct oidc_token_identity *ret_identity, struct sso_claims *claims);

/* Decides the login, with the claims that oidc_token_verify() left. userinfo is SPAN_NONE if
 * there is none. Returns true with claims->user set, or false with claims->refusal set. */
bool oidc_token_finish(struct span userinfo, const struct oidc_token_terms *terms,
                       const struct oidc_token_identity *identity, struct sso_claims *claims);

struct oidc_token_logout {
    char id[SSO_CLAIMS_ID_SIZE]; /* of its jti, which the caller must accept only once */
    uint64_t keep_until_s;       /* from then on, its age alone refuses the token */
};

/* Returns like oidc_token_verify(). Sets claims->session, claims->subject or both. Of the
 * terms, it needs only the issuer, the client ID and the times. */
int oidc_token_verify_logout(struct span token, struct span key_set,
                             const struct oidc_token_terms *terms,
                             struct oidc_token_logout *ret_logout, struct sso_claims *claims);
