/* SPDX-License-Identifier: Apache-2.0 */
/* The inbound gRPC connections of one port: TLS, HTTP/2, a deadline each, and a list from which
 * the oldest can be evicted. Requests go to an rpc_host. The server keeps its listener, and
 * decides who a caller is and which limits apply.
 *
 * Threads: the list's loop only. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/event/loop.h"
#include "base/util/list.h"
#include "cluster/link/http_io.h"
#include "proto/rpc/rpc_call.h"

/* A member of the server's own connection struct, which caller.line points to. */
struct rpc_conn {
    struct rpc_conn_list *list;
    LIST_ENTRY(rpc_conn) entry;
    struct http_io io;
    struct rpc_caller caller;
    struct wheel_timer deadline;
};

struct rpc_conn_type {
    size_t size, offset; /* of the server's connection struct, and of the rpc_conn in it */
    /* The TLS handshake is complete. Sets the caller's role and identity, and returns the most
     * bytes that a request body may have. */
    size_t (*identify)(struct rpc_conn *c);
    void (*received)(struct rpc_conn *c); /* bytes have arrived and are parsed next */
    /* The deadline has passed: sets a new one, or aborts. */
    void (*expired)(struct rpc_conn *c);
    /* The calls are cancelled and c has left the list. It is freed afterwards. */
    void (*closed)(struct rpc_conn *c, int rc);
};

/* Lives until its last connection has closed. The pointers are borrowed. */
struct rpc_conn_list {
    const struct rpc_conn_type *type;
    struct loop *loop;
    const struct rpc_host *host;
    void *server;               /* for the callbacks */
    LIST_HEAD(, rpc_conn) open; /* the newest first */
};

/* Takes the socket, and adds a zeroed connection whose deadline is timeout_ms from now. Returns
 * 0, or the error of bytestream_open(); closed() is then not called. */
int rpc_conn_accept(struct rpc_conn_list *list, int fd, uint64_t timeout_ms,
                    struct rpc_conn **ret_conn);

/* Starts the handshake. If that fails or tls is NULL, aborts the connection and returns false.
 */
bool rpc_conn_start_tls(struct rpc_conn *c, struct tls_context *tls);

void rpc_conn_set_deadline(struct rpc_conn *c, uint64_t timeout_ms);

/* Of the open connections that count against the same limit as c, keeps the newest max. */
void rpc_conn_limit(const struct rpc_conn *c, size_t max,
                    bool (*counts)(const struct rpc_conn *other, const struct rpc_conn *c));

/* closed() follows after the current callback, so a walk of the list may continue. */
void rpc_conn_abort(struct rpc_conn *c);
void rpc_conn_abort_all(const struct rpc_conn_list *list);

bool rpc_conn_is_closing(const struct rpc_conn *c);
