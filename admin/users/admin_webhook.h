/* SPDX-License-Identifier: Apache-2.0 */
/* The rules of incoming webhooks (webhook.proto). Only the hash of a URL's secret is stored.
 * node/web/webhook serves the URLs. */
#pragma once

#include "cluster/services/core/services_module.h"
#include "proto/rpc/object/kinds_webhook.h"

struct arena;
struct statedb_view;

extern const struct services_module admin_webhook_module;

/* The webhook with this secret. Returns as object_store_find() does. Threads: any. */
int admin_webhook_find(const struct statedb_view *view, struct span secret, struct arena *arena,
                       Admin__Webhook **ret_webhook);

/* Whether a request's path has the secret of a webhook. Threads: any. */
bool admin_webhook_is_path(const struct statedb_view *view, struct span path);

/* Whether the room or the team that the webhook was given still exists; a namesake does not
 * count. Sets `team` to its present name. Any thread. */
bool admin_webhook_follow(const struct statedb_view *view, Admin__Webhook *hook,
                          struct arena *arena);
