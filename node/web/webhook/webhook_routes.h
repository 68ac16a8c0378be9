/* SPDX-License-Identifier: Apache-2.0 */
/* Serves the URLs of incoming webhooks (admin_webhook.h). A request becomes a call of
 * MessageService/Send, and is answered once the message is stored.
 *
 * Threads: the loop of the web services. */
#pragma once

#include "node/web/web_context.h"

extern const struct web_service webhook_routes_service;
