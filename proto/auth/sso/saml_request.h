/* SPDX-License-Identifier: Apache-2.0 */
/* The service provider's key, and the AuthnRequest that it signs for the HTTP-Redirect binding
 * (OASIS saml-bindings-2.0-os, 3.4). Threads: any; the time is passed in. */
#pragma once

#include "base/util/strbuf.h"

/* Appends a new RSA key as PEM, and its self-signed certificate for 20 years as DER in base64.
 * Takes a few hundred milliseconds. Aborts without memory or randomness. */
void saml_request_make_key(int64_t now_s, struct strbuf *ret_key,
                           struct strbuf *ret_certificate);

struct saml_request {
    const char *id;           /* an XML name; also sent as RelayState */
    const char *entity_id;    /* of the service provider */
    const char *login_url;    /* of the identity provider */
    const char *consumer_url; /* where the provider sends the response */
    const char *key;          /* PEM */
    const char *contexts;     /* the acceptable classes, separated by spaces; NULL or "": any */
    bool is_forced;           /* ForceAuthn */
    int64_t now_s;
};

/* Appends the URL to send the browser to. Returns 0, or ERR_INVALID if the key is damaged. */
int saml_request_write_url(const struct saml_request *request, struct strbuf *out);
