/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/im/sip_bounce.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "node/im/core/im.h"
#include "node/im/hub/hub_send.h"
#include "proto/sip/body/message_body.h"
#include "proto/sip/sip_error_map.h"

struct sip_bounce {
    struct im_hub *hub;
    struct packet *notice;
    sip_bounce_done_fn done; /* NULL: cancelled */
    void *arg;
};

static void bounce_sent(void *arg, int rc, const char *reason)
{
    struct sip_bounce *bounce = arg;
    (void)reason;
    if (rc == ERR_NOT_FOUND && bounce->done) {
        hub_send_message(bounce->hub, bounce->notice, bounce_sent, bounce);
        return;
    }
    if (bounce->done)
        bounce->done(bounce->arg, rc >= 0 || rc == ERR_DENIED);
    packet_unref(bounce->notice);
    free(bounce);
}

static struct packet *bounce_notice(const struct packet *message, struct span user,
                                    unsigned status)
{
    CLEANUP(strbuf_done) struct strbuf payload = {0}, text = {0}, id = {0};
    strbuf_printf(&text, "Your message was not delivered: %s (SIP %u).",
                  sip_error_map_condition(status), status);
    strbuf_add(&id, SPAN(MESSAGE_BODY_NOTICE));
    strbuf_add(&id, message->id);
    stanza_payload_write_message(&(struct stanza_payload_message){.text = strbuf_span(&text)},
                                 &payload);
    return packet_new(&(struct packet){.kind = PACKET_CHAT,
                                       .class = PACKET_QUEUE,
                                       .from = user,
                                       .to = im_bare(message->from),
                                       .id = strbuf_span(&id),
                                       .body = strbuf_span(&payload)});
}

struct sip_bounce *sip_bounce_send(struct im_hub *hub, const struct packet *message,
                                   struct span user, unsigned status, sip_bounce_done_fn done,
                                   void *arg)
{
    CLEANUP(strbuf_done) struct strbuf payload = {0};
    if (span_has_prefix(message->id, SPAN(MESSAGE_BODY_NOTICE)))
        return NULL;
    struct sip_bounce *bounce = mem_zeroed(1, sizeof(*bounce));
    *bounce = (struct sip_bounce){hub, bounce_notice(message, user, status), done, arg};
    stanza_payload_write_error(sip_error_map_condition(status), &payload);
    const struct packet error = {.kind = PACKET_FAULT,
                                 .class = PACKET_PASS,
                                 .has_no_content = true,
                                 .from = user,
                                 .to = message->from,
                                 .id = message->id,
                                 .body = strbuf_span(&payload)};
    /* Nobody can tell whether the remote resource that sent a delayed message still exists. */
    const bool is_recent = im_resource(message->from).size > 0 && message->stamp_us == 0;
    hub_send_message(hub, is_recent ? &error : bounce->notice, bounce_sent, bounce);
    return bounce;
}

void sip_bounce_cancel(struct sip_bounce *bounce)
{
    if (bounce)
        bounce->done = NULL;
}
