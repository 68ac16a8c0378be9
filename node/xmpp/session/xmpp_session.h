/* SPDX-License-Identifier: Apache-2.0 */
/* XMPP session: the front end of a client stream, on its user's worker.
 *
 * As the upper end of a stream channel it answers bind and resume, parses the client's stanzas,
 * answers requests to the server or the account, passes the rest to the IM core, and renders
 * the core's output (node/im/core/frontend.h). It also handles stream management (XEP-0198) and
 * client state indication (XEP-0352).
 *
 * Threads: xmpp_session_start() on the connection's loop; the rest on the user's worker. */
#pragma once

#include <stdint.h>
#include <sys/socket.h>

#include "base/util/span.h"
#include "node/xmpp/core/xmpp_login.h"

struct admin_server;
struct auth_penalty;
struct im;
struct stream_channel;
struct pool;
struct upload_config;
struct xmpp_metrics;

/* The authenticated client. Borrowed for the call. */
struct xmpp_session_client {
    struct span user;     /* normalized bare JID */
    uint64_t login_index; /* for read_is_login_outdated() */
    bool is_sso;          /* logged in by single sign-on */
    struct xmpp_login login;
    struct sockaddr_storage peer;
    struct auth_penalty *penalty;        /* throttles wrong passwords; outlives the front end */
    struct span lang;                    /* xml:lang of the stream, or SPAN_NONE */
    struct span address;                 /* of the client: "192.0.2.1:50000" */
    struct span tls;                     /* "TLSv1.3" */
    const char *transport;               /* static; see frontend.h */
    struct span failover_target;         /* failover target as host:port, or empty */
    const struct xmpp_metrics *metrics;  /* outlives the front end */
    struct pool *pool;                   /* for new passwords; outlives the front end */
    struct admin_server *admin;          /* outlives it too; NULL: no admin commands */
    const struct upload_config *uploads; /* outlives it too; may be NULL */
};

/* Creates the front end on the user's worker and joins it to the channel. Returns 0, or
 * ERR_FULL or ERR_CLOSED, in which case the caller still owns the channel. */
int xmpp_session_start(struct im *im, struct stream_channel *channel,
                       const struct xmpp_session_client *client);
