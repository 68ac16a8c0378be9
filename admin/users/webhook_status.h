/* SPDX-License-Identifier: Apache-2.0 */
/* The replicated status of a webhook: its last success and its last refusal at any node.
 *
 * A node writes its outcomes at intervals, so the number of log entries does not grow with the
 * number of posts. Threads: any. */
#pragma once

#include "base/util/arena.h"
#include "proto/rpc/object/kinds_webhook.h"

struct statedb_view;

enum {
    WEBHOOK_STATUS_CHANGE_MS = 5000, /* for another state or reason */
    WEBHOOK_STATUS_TIME_MS = 60000,  /* if only a time is newer */
};

/* Never NULL. A status that is not stored has version 0. */
Admin__WebhookStatus *webhook_status_read(const struct statedb_view *view, const char *uuid,
                                          struct arena *arena);

/* Whether the last post was refused. */
bool webhook_status_is_refusing(const Admin__WebhookStatus *status);

/* Takes the newer outcomes into status, which borrows the reason. Returns 0 if there were none,
 * or else the interval that the write must keep from the node's previous one. */
uint64_t webhook_status_merge(Admin__WebhookStatus *status,
                              const Admin__WebhookStatus *outcomes);
