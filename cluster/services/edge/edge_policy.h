/* SPDX-License-Identifier: Apache-2.0 */
/* Applies the remote access configuration to a client: which proxies are trusted to report its
 * address, whether it is outside the network, and how it may then authenticate.
 *
 * The result is stored in the flags of the client's address (proxy_header.h), so authentication
 * code needs only the address that it already has for throttling.
 *
 * Threads: any, with a view of that thread. */
#pragma once

#include "base/net/proxy_header.h"
#include "base/util/arena.h"
#include "presenced/admin/v1/sso.pb-c.h"

struct http_msg;
struct statedb_view;

enum edge_flag {
    EDGE_OUTSIDE = 1,     /* through an edge proxy */
    EDGE_FORWARDS = 2,    /* from a proxy whose forwarding header is trusted */
    EDGE_DISABLED = 4,    /* this and the next four: only together with EDGE_OUTSIDE */
    EDGE_NO_PASSWORD = 8, /* on UDS, SOAP and XMPP */
    EDGE_NO_FORM = 16,    /* no password at the OAuth authorization endpoint */
    EDGE_NO_TOKEN = 32,   /* no OAuth at all */
    EDGE_NO_REFRESH = 64,
    EDGE_PUBLIC = 128, /* a request for the public URL; a connection to its listener */
};

static inline bool edge_policy_has(const struct sockaddr_storage *peer, enum edge_flag flag)
{
    return peer && (proxy_header_flags(peer) & flag);
}

/* Never NULL; remote access is disabled if the store cannot be read. */
const Admin__RemoteAccess *edge_policy_read(const struct statedb_view *view,
                                            struct arena *arena);

/* Sets the flags of a new connection. Returns whether a PROXY header must follow. If the store
 * cannot be read, the connection counts as from outside, with remote access disabled. */
bool edge_policy_accept(const struct statedb_view *view, bool is_http,
                        struct sockaddr_storage *peer);

/* Logs why a proxy's connection ended before its header did (proxy_reader.h). */
void edge_policy_log_failure(int rc, const struct sockaddr_storage *proxy);

/* Call for each HTTP request: takes the address from a trusted forwarding header, and
 * updates the flags. peer must be a copy of the connection's address, unless this is its last
 * request. A request with a path prefix counts as outside, whatever its source. */
void edge_policy_apply(const struct statedb_view *view, const struct http_msg *request,
                       bool has_prefix, struct sockaddr_storage *peer);

/* Call after edge_policy_apply() on the listeners that serve the public URL. If the request
 * names that URL, sets EDGE_PUBLIC and returns it, in the request's arena; otherwise NULL. */
const char *edge_policy_mark_public(const struct statedb_view *view, struct http_msg *request,
                                    struct sockaddr_storage *peer);

#define EDGE_POLICY_HEALTH_PATH "/readyz"
#define EDGE_POLICY_GUEST_PATH  "/chat/guest/"
#define EDGE_POLICY_RAFT_PATH   "/readyz/raft"
#define EDGE_POLICY_OTHER_HOST_TEXT                                                            \
    "This port serves only the host of the setting web.public_url"

/* Whether those listeners pass a request to the web services: the health check and guests'
 * links for any host, and at the public URL what a browser's login needs. */
bool edge_policy_is_public_service(const struct sockaddr_storage *peer, struct span path);

/* Whether the path is that of a load balancer's check. */
bool edge_policy_is_health_check(struct span path);
