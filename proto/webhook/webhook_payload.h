/* SPDX-License-Identifier: Apache-2.0 */
/* The text of a request to an incoming webhook.
 *
 * The body is the JSON of Slack's incoming webhooks (text, blocks and attachments) or of
 * Alertmanager's webhook_configs (alerts). Other fields, and fields of another type, are
 * ignored. Slack's links and three entities become plain text; no other markup is interpreted.
 * Pure. */
#pragma once

#include "base/util/strbuf.h"

enum {
    WEBHOOK_PAYLOAD_SIZE_MAX = 256 << 10, /* bytes of a body */
    WEBHOOK_PAYLOAD_TEXT_MAX = 10000,     /* bytes; a longer text is cut, and ends with "..." */
};

/* Writes UTF-8 without NUL to the empty buffer. Returns NULL, or why the body has no message.
 */
const char *webhook_payload_text(struct span body, struct strbuf *out);
