/* SPDX-License-Identifier: Apache-2.0 */
/* Host metadata for discovering WebSocket and BOSH endpoints (XEP-0156), as XRD (RFC 6415) or
 * JSON. Pure. */
#pragma once

#include "base/util/strbuf.h"

#define HOST_META_WEBSOCKET "urn:xmpp:alt-connections:websocket"
#define HOST_META_BOSH      "urn:xmpp:alt-connections:xbosh"

struct host_meta_link {
    const char *kind; /* one of the above */
    struct span uri;  /* from host_meta_uri() */
};

/* Appends SCHEME://HOST:PORT/PATH. The host may contain any character of a prepared domain;
 * those that a URI does not allow are percent-encoded (RFC 3986, 3.2.2). */
void host_meta_uri(struct strbuf *out, const char *scheme, struct span host, unsigned port,
                   const char *path);

void host_meta_xrd(struct strbuf *out, const struct host_meta_link *links, size_t count);
void host_meta_json(struct strbuf *out, const struct host_meta_link *links, size_t count);
