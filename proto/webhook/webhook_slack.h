/* SPDX-License-Identifier: Apache-2.0 */
/* Slack's messages as plain text: `text`, `blocks` and `attachments`.
 *
 * A link becomes "LABEL (URL)", so that no label hides its target. Mentions become text, and
 * alert nobody. Emphasis such as *bold* stays as it is. Pure. */
#pragma once

#include <jansson.h>

#include "base/util/strbuf.h"

/* Appends whole lines. Returns the number of parts that it could not show. `text` is the
 * fallback of blocks: it is added if they have such a part, or no text. */
size_t webhook_slack_text(const json_t *message, struct strbuf *out);
