/* SPDX-License-Identifier: Apache-2.0 */
/* One user's back-end subscriptions to a presence gateway: one for the user, or one for each
 * directory number. What the gateway notifies becomes publications of the user. */
#pragma once

#include "node/sip/core/sip_context.h"
#include "proto/rpc/object/kinds_phone.h"

struct gateway_backend;

/* What the subscriptions to one gateway share. It outlives them. */
struct gateway_backend_shared {
    struct sip_context *context;
    const Admin__PresenceGateway *gateway;
    struct span next_hop;
    struct metric *active_count;
    /* Why the last subscription failed, unless it concerned only its user; "" after a success.
     */
    char error[160];
    bool has_news; /* set when error changes, and at the first result */
    bool has_result;
};

/* targets: the user parts to subscribe to, each followed by a NUL. */
struct gateway_backend *gateway_backend_open(struct gateway_backend_shared *shared,
                                             const char *address, struct span targets);

/* withdraws: whether the user's state from the gateway is removed too. */
void gateway_backend_free(struct gateway_backend *backend, bool withdraws);

bool gateway_backend_has_targets(const struct gateway_backend *backend, struct span targets);

/* Subscribes again where the gateway refused, or with is_all everywhere. */
void gateway_backend_retry(struct gateway_backend *backend, bool is_all);
