/* SPDX-License-Identifier: Apache-2.0 */
/* One connection to the admin server, from an administrator, a health probe or a metrics
 * scraper: its byte stream, HTTP state and caller identity (see admin_server.h).
 *
 * Threads: the admin loop only. */
#pragma once

#include <stddef.h>
#include <sys/socket.h>
#include <sys/types.h>

#include "admin/access/access_trust.h"
#include "base/util/list.h"
#include "base/util/strbuf.h"

struct services_context;
struct admin_conn;
struct listener;
struct loop;
struct rpc_host;
struct tls_context;

/* Context shared by all connections; owned by the server. */
struct admin_conn_home {
    struct loop *loop;
    struct services_context *services;
    const struct rpc_host *host;
    struct tls_context *tls;
    struct access_trust trust;
    struct listener *tcp, *local;
    gid_t group;      /* its members are admins on the socket; (gid_t)-1: none */
    bool is_loopback; /* the TLS listener is on loopback, so /metrics is open */
    bool is_closing;
    struct strbuf openapi; /* built on the first request */
    LIST_HEAD(, admin_conn) conns;
    size_t count;
    void (*ended)(void *arg); /* a connection has closed */
    void *arg;
};

/* Callbacks for listener_open() and listener_open_unix(). arg is the admin_conn_home. */
void admin_conn_accepted_tcp(int fd, const struct sockaddr_storage *peer, void *arg);
void admin_conn_accepted_local(int fd, const struct sockaddr_storage *peer, void *arg);

/* Assigns the socket file to the group `presenced`, if it exists. Returns its id, or (gid_t)-1.
 * Main thread, at start. */
gid_t admin_conn_share(const char *socket_path);

/* Closes all connections. Open calls lose their client. */
void admin_conn_end_all(struct admin_conn_home *home);
