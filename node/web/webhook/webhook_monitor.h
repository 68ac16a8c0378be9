/* SPDX-License-Identifier: Apache-2.0 */
/* Tracks the posts to each webhook at this node: their rate, and their last outcomes.
 *
 * The outcomes are merged into the webhook's replicated status as webhook_status.h paces it. A
 * node that stops loses those that it has not written.
 *
 * Posts beyond the rate are counted. The destination gets the count when they have paused for
 * 5 s, or a minute after the first of them, and at most once a minute.
 *
 * Threads: the loop of the web services. */
#pragma once

#include "node/web/web_context.h"
#include "proto/rpc/object/kinds_webhook.h"

struct webhook_monitor;

struct webhook_monitor *webhook_monitor_new(const struct web_context *web);
void webhook_monitor_free(struct webhook_monitor *monitor);

/* Takes a post from the webhook's allowance. Returns 0, or the ms until one is allowed. */
uint64_t webhook_monitor_charge(struct webhook_monitor *monitor, const Admin__Webhook *hook);

/* Records the HTTP status of a post, and logs some of the refusals. reason: of a refusal. */
void webhook_monitor_record(struct webhook_monitor *monitor, const Admin__Webhook *hook,
                            int status, const char *reason);
