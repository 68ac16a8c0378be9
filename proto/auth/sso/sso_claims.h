/* SPDX-License-Identifier: Apache-2.0 */
/* An identity provider's claims about a login, independent of the protocol, or the reason why
 * the login was refused. Pure. */
#pragma once

#include <stdbool.h>

#include "base/util/span.h"

enum { SSO_CLAIMS_USER_MAX = 1023 };

/* Initialize to zero. All texts are UTF-8. */
struct sso_claims {
    char user[SSO_CLAIMS_USER_MAX + 1]; /* the value of the configured attribute */
    char attributes[2048];              /* "name=value" lines for a test login; cut if long */
    char refusal[512];                  /* "": none */
};

/* Sets the refusal and returns false. */
bool sso_claims_refuse(struct sso_claims *claims, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Adds a line to the attributes. */
void sso_claims_note(struct sso_claims *claims, struct span name, struct span value);

/* Takes the value as the user. Refuses one that is empty or too long, and a second one that
 * differs. */
bool sso_claims_set_user(struct sso_claims *claims, const char *attribute, struct span value);

/* An https URL of at most 2,048 printable ASCII characters, without a fragment. */
bool sso_claims_is_https_url(struct span url);
