/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/webhook/webhook_payload.h"

#include "base/util/cleanup.h"
#include "proto/webhook/webhook_alerts.h"
#include "proto/webhook/webhook_body.h"
#include "proto/webhook/webhook_slack.h"
#include "proto/webhook/webhook_text.h"

bool webhook_payload_text(struct span body, struct span content_type, struct strbuf *out)
{
    CLEANUP(strbuf_done) struct strbuf text = {0}, missing = {0};
    json_t *root = webhook_body_load(body, content_type, out);

    if (!root)
        return false;
    webhook_text_add_value(&text, json_object_get(root, "title"));
    webhook_text_line(&text, "");
    webhook_text_add_value(&text, json_object_get(root, "message"));
    webhook_text_line(&text, "");
    const size_t unknown_count = webhook_slack_text(root, &text);
    if (unknown_count > 0)
        strbuf_printf(&missing, "\n[%zu %s of this post cannot be shown]", unknown_count,
                      unknown_count == 1 ? "part" : "parts");
    const size_t max = WEBHOOK_PAYLOAD_TEXT_MAX - missing.size;
    if (json_array_size(json_object_get(root, "alerts")) > 0)
        webhook_alerts_text(root, strbuf_span(&text), max, out);
    else
        webhook_text_add_within(out, strbuf_span(&text), max);
    json_decref(root);
    webhook_text_trim(out);
    if (out->size == 0) {
        strbuf_add_text(out, unknown_count
                                 ? "no part of the body can be shown; add the field text"
                                 : "the body has no text, blocks, attachments or alerts");
        return false;
    }
    strbuf_add(out, strbuf_span(&missing));
    return true;
}
