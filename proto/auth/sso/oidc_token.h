/* SPDX-License-Identifier: Apache-2.0 */
/* Validates an ID token (OpenID Connect Core 1.0, 3.1.3.7) and a UserInfo response (5.3.2).
 *
 * Only RSA and ECDSA signatures by a key of the provider's JWK set are accepted. Keys and URLs
 * in the token's own header are ignored. Pure. */
#pragma once

#include <stdint.h>

#include "base/util/arena.h"
#include "proto/auth/sso/sso_claims.h"

enum { OIDC_TOKEN_SIZE_MAX = 65536 };

struct oidc_token_terms {
    const char *issuer, *client_id, *nonce;
    const char *claim; /* the claim that identifies the user */
    int64_t now_s, skew_s;
};

/* Returns 0 and the subject, in the arena; claims->user stays empty if the token lacks the
 * claim. Otherwise sets claims->refusal and returns ERR_NOT_FOUND if no key of the set verifies
 * the signature, so that a newer set may help, or else ERR_INVALID. */
int oidc_token_verify(struct span token, struct span key_set,
                      const struct oidc_token_terms *terms, struct arena *arena,
                      const char **ret_subject, struct sso_claims *claims);

/* Sets claims->user, or returns false with claims->refusal set. */
bool oidc_token_read_userinfo(struct span document, const char *subject, const char *claim,
                              struct sso_claims *claims);
