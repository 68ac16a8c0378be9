/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/object/kinds_webhook.h"

static const struct object_field webhook_fields[] = {
    {"name", "The sender that readers see, followed by (webhook).", .max = 40,
     .section = "Target"},
    {"room", "The room that gets its messages. Give one of room, user and team.",
     .flags = OBJECT_COLUMN},
    {"user", "The user who gets its messages.", .flags = OBJECT_COLUMN | OBJECT_INDEXED},
    {"team", "The team whose members get its messages.", .flags = OBJECT_COLUMN},
    {"enabled", "Whether it accepts messages.", .flags = OBJECT_COLUMN, .fallback = "true",
     .section = "Advanced"},
    {"per_minute", "The requests that each node accepts in a minute.", .min = 1, .max = 6000,
     .fallback = "60"},
    {"replace_url", "Makes a new secret URL. The old one stops working.",
     .flags = OBJECT_INPUT_ONLY},
    {"url", "The secret URL. It is shown only when it is made.", .flags = OBJECT_READ_ONLY,
     .max = 1024},
    {"verifier", "The hash of the URL's secret.",
     .flags = OBJECT_SECRET | OBJECT_READ_ONLY | OBJECT_UNIQUE},
    {"bound_at",
     "Its room's identity, or the log index at which it got its destination; empty: its "
     "version.",
     .flags = OBJECT_SECRET | OBJECT_READ_ONLY},
    {"status", "ok, unused, disabled, refusing (its last post), or destination lost.",
     .flags = OBJECT_READ_ONLY | OBJECT_COLUMN, .section = "Status"},
    {"last_success_us", "When a post was last stored. It can be a minute behind.",
     .flags = OBJECT_READ_ONLY | OBJECT_TIME | OBJECT_COLUMN, .option = "last-success"},
    {"last_refusal_us", "When a post was last refused. It can be a minute behind.",
     .flags = OBJECT_READ_ONLY | OBJECT_TIME, .option = "last-refusal"},
    {"refusal_reason", "The HTTP status and the reason of that refusal.",
     .flags = OBJECT_READ_ONLY},
};

const struct object_kind kinds_webhook = {
    .id = 250,
    .noun = "webhook",
    .title = "webhook",
    OBJECT_MESSAGES(kinds_webhook, Webhook, webhook),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_ADMIN,
    OBJECT_FIELDS(webhook_fields),
    .clusters = OBJECT_ON_CENTRAL,
};

const struct object_kind kinds_webhook_status = {
    .id = 251,
    .title = "webhook status",
    OBJECT_TYPE(kinds_webhook_status, admin__webhook_status),
};

static const struct object_kind *const webhook_kinds[] = {&kinds_webhook,
                                                          &kinds_webhook_status};

const struct object_kind_table kinds_webhook_table = OBJECT_KINDS(webhook_kinds);
