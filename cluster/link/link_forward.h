/* SPDX-License-Identifier: Apache-2.0 */
/* Carries admin API calls between nodes (forward.proto). This layer does not decode them.
 *
 * Threads: stated per function. */
#pragma once

#include "base/event/loop.h"
#include "presenced/link/v1/forward.pb-c.h"
#include "proto/rpc/rpc_call.h"

#define LINK_FORWARD_PATH "/presenced.link.v1.ForwardService/Call"

struct links;

/* Runs on the cluster thread, and ends the call there, now or later. */
typedef void (*link_forward_serve_fn)(struct rpc_call *call, const Link__ForwardedCall *request,
                                      void *arg);

/* Part of the cluster. */
struct link_forward {
    struct loop *loop;
    struct links *const *links; /* *links is NULL while the port is closed */
    struct message attach;
    link_forward_serve_fn serve;
    void *arg;
    bool has_server; /* the cluster thread may read serve and arg */
};

/* One outgoing call. Embed it and fill in the first group of fields. */
struct link_forward_call {
    struct message message; /* in use until answered() */
    struct loop *home;      /* must run until answered() */
    uint64_t to;
    const Link__ForwardedCall *request; /* borrowed until answered() */
    uint32_t deadline_ms;
    void (*answered)(struct link_forward_call *call); /* once, on home */

    struct link_forward *forward;
    enum rpc_status status;
    struct strbuf answer; /* a packed ForwardedAnswer, or the error text; the sender frees it */
};

/* Any thread. */
void link_forward_send(struct link_forward *f, struct link_forward_call *call);

/* Sets who serves incoming calls, which fail as UNAVAILABLE until then. Call it once, from any
 * thread. arg is borrowed until the cluster thread has ended. */
void link_forward_set_server(struct link_forward *f, link_forward_serve_fn serve, void *arg);

/* The handler of LINK_FORWARD_PATH (link_context.h). */
void link_forward_handle(struct rpc_call *call, const ProtobufCMessage *request);
