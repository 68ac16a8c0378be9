/* SPDX-License-Identifier: Apache-2.0 */
/* Sends a text to a webhook's destination, by a call of MessageService/Send.
 *
 * Threads: the loop of the web services. */
#pragma once

#include "admin/admin_local_call.h"
#include "node/web/web_context.h"
#include "proto/rpc/object/kinds_webhook.h"

/* q: has its callbacks, and is otherwise zeroed but for the caller's address. q->answered() may
 * run inside this call. A lost destination gives NOT_FOUND. */
void webhook_send(const struct web_context *web, const Admin__Webhook *hook, const char *text,
                  struct admin_local_call *q);

/* The HTTP status for an answered call: 200, 409, 410, or 503 if the sender should repeat it.
 */
int webhook_send_status(const struct admin_local_call *q);
