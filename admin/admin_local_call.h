/* SPDX-License-Identifier: Apache-2.0 */
/* In-process admin API call, for a user authenticated by another front end, such as an
 * administrator's XMPP client. It uses the same method table, roles, limits and logging as an
 * external call, without a connection.
 *
 * Threads: prepared, submitted and answered on its originating loop (`home`); executed on the
 * admin loop. */
#pragma once

#include "base/event/loop.h"
#include "proto/rpc/rpc_call.h"

struct admin_server;
struct audit_trail_event;
struct sockaddr_storage;

struct admin_local_call {
    struct message message; /* used by the callee */
    struct loop *home;      /* the originating loop, which gets the answer */
    const char *path;       /* static: "/presenced.admin.v1.UserService/Get" */
    struct rpc_caller caller;
    struct http_exchange exchange; /* used by the callee */
    /* Exactly one of these is called, once, and takes ownership: answered() on home, or
     * dropped() on any thread if home has ended. */
    void (*answered)(struct admin_local_call *q, void *owner);
    void (*dropped)(struct admin_local_call *q);
    /* The response. */
    enum rpc_status status;
    struct strbuf text;  /* when not OK: the error text */
    struct strbuf frame; /* when OK: the length-prefixed message */
};

/* Sets the method and request of an otherwise initialized call, or reuses an answered one. */
void admin_local_call_fill(struct admin_local_call *q, const char *path,
                           const ProtobufCMessage *request);

/* The same with a packed request. path is borrowed until the answer. */
void admin_local_call_fill_packed(struct admin_local_call *q, const char *path,
                                  struct span request);

/* Submits the call. Returns 0 and takes ownership, or ERR_FULL or ERR_CLOSED. */
int admin_local_call_ask(struct admin_local_call *q, struct admin_server *server);

/* Unpacks the response into the arena; NULL if there is none. */
const void *admin_local_call_take(const struct admin_local_call *q,
                                  const ProtobufCMessageDescriptor *type, struct arena *arena);

/* Frees its members. */
void admin_local_call_done(struct admin_local_call *q);

/* Sets the IP address that the audit trail records for a caller. */
void admin_local_call_set_address(struct rpc_caller *caller,
                                  const struct sockaddr_storage *peer);

/* Adds a copy of an event to the audit trail, from any loop. `recorded`, which may be NULL,
 * returns to that loop when the request may be answered. */
void admin_local_call_record(struct admin_server *server, const struct audit_trail_event *event,
                             struct message *recorded);
