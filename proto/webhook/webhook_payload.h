/* SPDX-License-Identifier: Apache-2.0 */
/* The text of a request to an incoming webhook.
 *
 * The body (webhook_body.h) has Slack's format (webhook_slack.h), Alertmanager's or Grafana's
 * (webhook_alerts.h), or only a title and a message. The text has the whole post, or says how
 * much is missing. Pure; threads: any. */
#pragma once

#include "base/util/strbuf.h"

enum {
    WEBHOOK_PAYLOAD_SIZE_MAX = 8 << 20, /* bytes of a body */
    WEBHOOK_PAYLOAD_TEXT_MAX = 10000,   /* bytes of its text */
};

/* Writes UTF-8 without NUL to the empty buffer. Returns true with the message's text, or false
 * with the reason why the body has none. A reason never quotes the body. */
bool webhook_payload_text(struct span body, struct span content_type, struct strbuf *out);
