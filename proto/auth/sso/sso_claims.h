/* SPDX-License-Identifier: Apache-2.0 */
/* An identity provider's claims about a login, independent of the protocol, or the reason why
 * the login was refused. Pure. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

enum {
    SSO_CLAIMS_USER_MAX = 1023,
    SSO_CLAIMS_CONTEXT_MAX = 255, /* bytes of the acr, and of all amr together */
    SSO_CLAIMS_ID_SIZE = 33,
};

/* Initialize to zero. All texts are UTF-8. */
struct sso_claims {
    char user[SSO_CLAIMS_USER_MAX + 1];   /* the value of the configured attribute */
    char attributes[2048];                /* "name=value" lines for a test login; cut if long */
    char refusal[512];                    /* "": none */
    int64_t auth_time_s;                  /* when the user authenticated; 0: not stated */
    char acr[SSO_CLAIMS_CONTEXT_MAX + 1]; /* or SAML's AuthnContextClassRef */
    char amr[SSO_CLAIMS_CONTEXT_MAX + 1]; /* separated by spaces */
    /* OpenID Connect's sid and sub, from sso_claims_make_id(); "": not stated. */
    char session[SSO_CLAIMS_ID_SIZE], subject[SSO_CLAIMS_ID_SIZE];
};

/* Sets the refusal and returns false. */
bool sso_claims_refuse(struct sso_claims *claims, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Adds a line to the attributes. */
void sso_claims_note(struct sso_claims *claims, struct span name, struct span value);

/* Takes the value as the user. Refuses one that is empty or too long, and a second one that
 * differs. */
bool sso_claims_set_user(struct sso_claims *claims, const char *attribute, struct span value);

/* These ignore a value that is too long, and a method that contains a space. */
void sso_claims_set_acr(struct sso_claims *claims, struct span value);
void sso_claims_add_amr(struct sso_claims *claims, struct span value);

/* A hash in hexadecimal that stands for a claim's value at one issuer; "" for an empty value.
 */
void sso_claims_make_id(const char *issuer, const char *claim, const char *value,
                        char ret_id[SSO_CLAIMS_ID_SIZE]);

/* An https URL of at most 2,048 printable ASCII characters, without a fragment. */
bool sso_claims_is_https_url(struct span url);
