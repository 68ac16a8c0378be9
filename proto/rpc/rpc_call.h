/* SPDX-License-Identifier: Apache-2.0 */
/* Server side of one gRPC call on one HTTP/2 exchange.
 *
 * rpc_call_begin() validates the request, finds the method, checks the caller's role, unpacks
 * the message and calls the handler. The handler owns the call and must end it exactly once,
 * even if the client has gone or the deadline has passed; it is then notified and its answer is
 * dropped.
 *
 * Single-threaded, no I/O, no clock. */
#pragma once

#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/util/arena.h"
#include "proto/http/httpmsg.h"
#include "proto/rpc/rpc_frame.h"
#include "proto/rpc/rpc_status.h"
#include "proto/rpc/rpc_table.h"

enum { RPC_CALL_NAME_SIZE = 128 };

struct rpc_caller {
    enum rpc_role role;
    char name[RPC_CALL_NAME_SIZE]; /* for the log: "uid 0", "CN=ops" */
    char address[48];              /* its IP address; "" if it has none */
    char refusal[160];             /* why what it presented gives no role; or "" */
    char session[24];              /* the host's: names its login session; or "" */
    uint64_t node_id;              /* where nodes of a cluster call; else 0 */
    void *line;                    /* the host's: the call's connection */
};

/* The server; borrowed as long as calls are open. */
struct rpc_host {
    const struct rpc_table *table;
    void *context; /* the handlers' */
    /* Around each call that reaches a handler; may be NULL. ended() is the last use. */
    void (*began)(struct rpc_call *call, void *arg);
    void (*ended)(struct rpc_call *call, enum rpc_status status, void *arg);
    /* The caller lacks the method's role, so no handler runs. May be NULL. */
    void (*refused)(const struct rpc_method *method, const struct rpc_caller *caller,
                    enum rpc_status status, const char *message, void *arg);
    /* Returns true to delay a call before its handler runs; rpc_call_continue() then resumes
     * it. Not called for client streams. May be NULL. */
    bool (*holds)(struct rpc_call *call, void *arg);
    void *arg;
};

/* Handlers read it; only arena, user and gone are theirs. */
struct rpc_call {
    const struct rpc_host *host;
    const struct rpc_method *method;
    struct rpc_caller caller;
    struct http_exchange *exchange;  /* NULL: the client is gone */
    uint64_t timeout_ms;             /* requested by the client; 0: none */
    enum rpc_status status;          /* answered with */
    const char *failure;             /* during ended(): the sentence, or NULL */
    struct arena arena;              /* dies with the call */
    const ProtobufCMessage *request; /* in it; NULL for a client's stream */
    void *user;                      /* the handler's */
    void *host_data;                 /* the host's */
    struct rpc_frame_reader reader;  /* of a client's stream */
    bool is_reading, is_over;        /* ended while reading: freed afterwards */
    /* Set by long-running handlers; called when the client is gone. */
    void (*gone)(struct rpc_call *call);
};

/* Serves an exchange: the answer may be there when this returns, the call freed. */
void rpc_call_begin(const struct rpc_host *host, const struct rpc_caller *caller,
                    struct http_exchange *x);

/* Resumes a call that the host delayed. */
void rpc_call_continue(struct rpc_call *call);

/* From httpmsg_events.opened: starts a client-streaming call and returns true. For other calls
 * it returns false, and rpc_call_begin() follows when the request is complete. */
bool rpc_call_open(const struct rpc_host *host, const struct rpc_caller *caller,
                   struct http_exchange *x);

/* From httpmsg_events.received. */
void rpc_call_received(struct http_exchange *x, struct span bytes);

/* From httpmsg_events.cancelled. An exchange that is no call is left alone. */
void rpc_call_cancelled(struct http_exchange *x);

/* The deadline has passed: the client is answered now; the handler goes on. */
void rpc_call_expire(struct rpc_call *call);

/* Streaming methods: sends one message. */
void rpc_call_send(struct rpc_call *call, const ProtobufCMessage *message);

/* Ends with OK; a unary call with its answer, a stream with NULL. Frees the call. */
void rpc_call_finish(struct rpc_call *call, const ProtobufCMessage *message);

/* Ends with a failure: one sentence, and the next step for the caller (or NULL), which
 * travels as `presenced-hint`. Frees the call. */
void rpc_call_fail(struct rpc_call *call, enum rpc_status status, const char *hint,
                   const char *format, ...) __attribute__((format(printf, 4, 5)));

/* A grpc-timeout in milliseconds (at least 1), or 0 for one that is not well-formed. */
uint64_t rpc_call_timeout_parse(struct span text);
