/* SPDX-License-Identifier: Apache-2.0 */
/* One RPC from a joining node to a cluster member. The caller has no certificate and
 * authenticates the cluster by the CA fingerprint in the join token; nothing is sent before
 * that check.
 *
 * Threads: the loop's own thread only. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/event/loop.h"
#include "base/net/tls_pem.h"
#include "cluster/link/node_call.h"

/* Borrowed for join_call_start() only. */
struct join_call_config {
    struct loop *loop;
    const char *const *addresses; /* of one node; at most DIAL_ADDRESSES_MAX */
    size_t address_count;
    uint16_t port;
    uint8_t fingerprint[TLS_PEM_FINGERPRINT_SIZE];
    const struct tls_pem
        *pem;         /* instead, a former member's credentials or the PSK; may be NULL */
    const char *path; /* static text */
    const ProtobufCMessage *request;
    uint32_t deadline_ms; /* for the answer, once the node is reached */
};

struct join_call; /* opaque */

/* done is called exactly once, never synchronously; a failure before the node answers is
 * UNAVAILABLE. The call is valid until then. Returns 0, or ERR_INVALID for no or too many
 * addresses. */
int join_call_start(const struct join_call_config *config, node_call_done_fn done, void *arg,
                    struct join_call **ret_call);

/* Cancels the call; done follows in a later loop iteration. */
void join_call_cancel(struct join_call *j);
