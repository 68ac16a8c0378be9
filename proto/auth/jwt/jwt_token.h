/* SPDX-License-Identifier: Apache-2.0 */
/* Tokens: claims (RFC 7519) that are signed (RFC 7515), encrypted (RFC 7516) or both.
 *
 *     access token     RS256 JWS of {"private": JWE}; the JWE is dir with A128CBC-HS256
 *     refresh token    RS256 JWS of the claims
 *     all other types  the JWE alone; only the issuing cluster has the key
 *
 * Any other algorithm is refused before a key is used. The claim "ctyp" holds the type, so a
 * token of one type is never accepted as another. With the claim "lim", the type ends in
 * "+lim", so that a release that would ignore the limit refuses the token.
 *
 * Pure: keys and time are passed in. */
#pragma once

#include <stdint.h>

#include "base/util/arena.h"
#include "proto/auth/jwt/jwt_key.h"

#define JWT_LOGIN_PASSWORD "pwd" /* the amr of the password page */

enum { JWT_TOKEN_SIZE_MAX = 8192 };

enum jwt_token_type {
    JWT_TOKEN_ACCESS,
    JWT_TOKEN_REFRESH,
    JWT_TOKEN_CODE,         /* OAuth authorization code */
    JWT_TOKEN_SESSION,      /* EPASSoap session key of an end user */
    JWT_TOKEN_APP_SESSION,  /* the same for an application user */
    JWT_TOKEN_ONE_TIME,     /* one-time password for CISCO-VTG-TOKEN */
    JWT_TOKEN_SSO_REQUEST,  /* a login in progress at an identity provider */
    JWT_TOKEN_CONSOLE_CODE, /* proves such a login to the console */
};

/* How the user logged in. Every token that comes from that login has a copy. */
struct jwt_login {
    /* auth_time: the interactive login, at the identity provider or at the password page. It is
     * earlier than auth_ms if the provider had a session. 0: unknown. */
    uint64_t time_s;
    uint64_t is_time_assumed; /* auth_assumed: the provider gave none; it answered at time_s */
    const char *acr;          /* of OpenID Connect, or SAML's AuthnContextClassRef */
    const char *amr;          /* methods (RFC 8176), separated by spaces */
    const char *session;      /* sid: a hash of the provider's sid */
    const char *subject;      /* psub: a hash of the provider's sub */
};

/* Texts are UTF-8. NULL, "" and 0 are not written; after parsing, an absent text is "". */
struct jwt_claims {
    const char *issuer;         /* iss; always the issuer of the key, so ignored when writing */
    const char *subject;        /* sub: IM address at the issuer, or application user */
    const char *user_id;        /* uid */
    const char *directory_uri;  /* uri */
    const char *account_id;     /* aid: the user's lasting ID at the issuer */
    const char *ldap_id;        /* lid: objectGUID or entryUUID of a synced user */
    const char *client_id;      /* ccid */
    const char *id;             /* tid: shared by a code and the tokens that come from it */
    const char *parent_id;      /* pid: tid of the session or token used to obtain this one */
    const char *origin_id;      /* oid: pid of that one */
    const char *source_key;     /* skid: the key that signed the access token it comes from */
    const char *source_cluster; /* src: UUID of the telephony cluster entry with that key */
    const char *application;    /* app: application user who logged this user in */
    const char *provider;       /* idp: the identity provider at which the user logged in */
    const char *scope;
    const char *limit; /* lim: it opens only these scopes (oauth_scope.h); "": all */
    const char *redirect_uri;
    const char *code_challenge;
    const char *query;          /* of the request that a single sign-on login continues */
    uint64_t issued_s;          /* iat */
    uint64_t expires_s;         /* exp */
    uint64_t login_ms;          /* auth_ms: when the user authenticated */
    uint64_t credentials_index; /* cred: version of the subject's credentials then */
    uint64_t application_index; /* app_cred: the same for the application user */
    uint64_t issued_ms;         /* iat_ms: of an access token */
    uint64_t generation;        /* gen: of a refresh token that has replaced another */
    struct jwt_login login;
};

/* Appends a token. A key that the type does not need may be NULL. Returns 0, ERR_TOO_BIG, or
 * ERR_INVALID if a key is unsuitable or a claim is not UTF-8. */
int jwt_token_write(enum jwt_token_type type, const struct jwt_claims *claims,
                    const struct jwt_key *signing, const struct jwt_key *encryption,
                    struct strbuf *out);

struct jwt_token_reader {
    /* Returns the key with this ID, or NULL. The key is borrowed until the next call. */
    const struct jwt_key *(*find_key)(const char *id, void *arg);
    void *arg;
    uint64_t now_s;
    struct arena *arena; /* receives the texts of the claims */
};

/* Verifies a token of the given type. Returns 0; ERR_TIMEOUT if it is genuine but expired (the
 * claims are filled in); ERR_NOT_FOUND if a key is unknown; or ERR_INVALID. */
int jwt_token_parse(struct span token, enum jwt_token_type type,
                    const struct jwt_token_reader *reader, struct jwt_claims *ret_claims);

/* Whether the text has the three parts of a JWS: an access or refresh token. */
bool jwt_token_is_signed(struct span token);

/* Whether a PKCE code verifier matches an S256 code challenge (RFC 7636, 4.6). */
bool jwt_token_matches_challenge(struct span verifier, struct span challenge);
