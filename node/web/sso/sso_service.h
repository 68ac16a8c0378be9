/* SPDX-License-Identifier: Apache-2.0 */
/* The single sign-on endpoints of port 8443, and the state that their logins share.
 *
 * Threads: the web services' loop. */
#pragma once

#include "base/util/strbuf.h"
#include "node/web/web_context.h"

enum {
    SSO_SERVICE_THREADS = 2,       /* also the limit on presenced-saml processes */
    SSO_SERVICE_WAITING_MAX = 256, /* responses to verify, and requests to a provider */
};

/* A document of the OpenID Connect provider that was used last. */
struct sso_document {
    struct strbuf body;
    uint64_t provider_version; /* the log index of its last change */
    uint64_t until_ms;
};

struct sso_service {
    struct pool *pool; /* waits for presenced-saml; NULL until the first response */
    struct http_client *client;
    size_t fetch_count;
    struct sso_document discovery, keys;
    uint64_t next_refetch_ms; /* of the keys, for a logout token */
    struct metric *accepted, *refused;
};

/* Sets web_context.sso when it opens. */
extern const struct web_service sso_service_routes;
