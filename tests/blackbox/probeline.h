/* SPDX-License-Identifier: Apache-2.0 */
/* Probe line: a connection to the admin socket of one node, made again whenever it ends.
 *
 * A socket is reached from every network namespace, so clients stay with a node that is cut off
 * from all others. Own thread of the loop only. */
#pragma once

#include "base/event/wheel.h"
#include "cluster/link/http_io.h"
#include "proto/rpc/rpc_client.h"

struct loop;

enum { PROBELINE_AGAIN_MS = 50 };

struct probeline {
    struct loop *loop;
    const char *path; /* borrowed */
    struct http_io endpoint;
    struct h2_client *http; /* NULL: there is no connection */
    struct wheel_timer again;
    bool is_closing;
};

/* From now on it tries. The loop does not end before probeline_close(). */
void probeline_open(struct probeline *p, struct loop *loop, const char *path);

/* Calls method, "Put", of the probe service; events as in rpc_client.h. NULL: not now. */
struct rpc_client *probeline_call(struct probeline *p, const char *method, uint32_t timeout_ms,
                                  const ProtobufCMessage *request,
                                  const struct rpc_client_events *events, void *arg);

/* Ends the connection, and with it all calls, on a later turn. */
void probeline_close(struct probeline *p);
