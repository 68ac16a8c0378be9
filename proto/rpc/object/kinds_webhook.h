/* SPDX-License-Identifier: Apache-2.0 */
/* The kind for incoming webhooks (webhook.proto). */
#pragma once

#include "presenced/admin/v1/webhook.pb-c.h"
#include "proto/rpc/object/object_kind.h"

#define KINDS_WEBHOOK_PATH "/hooks/" /* the secret follows */

OBJECT_KIND_DECLARE(kinds_webhook, Admin__Webhook);
OBJECT_KIND_DECLARE(kinds_webhook_status, Admin__WebhookStatus);
extern const struct object_kind_table kinds_webhook_table;
