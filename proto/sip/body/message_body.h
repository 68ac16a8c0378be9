/* SPDX-License-Identifier: Apache-2.0 */
/* The body of a MESSAGE as the content of a chat message, and back: plain text, HTML, typing
 * indications, and notifications (imdn.h), each also inside CPIM. Pure. */
#pragma once

#include "proto/presence/stanza_payload.h"
#include "proto/sip/body/cpim.h"
#include "proto/sip/body/imdn.h"
#include "proto/sip/body/iscomposing.h"

#define MESSAGE_BODY_ACCEPT                                                                    \
    "text/plain, text/html, " CPIM_TYPE ", " IMDN_TYPE ", " ISCOMPOSING_TYPE

/* An XMPP error cannot reach a sender without a session, so that sender gets a notice as text.
 * Its id is this prefix and the id of the message. */
#define MESSAGE_BODY_NOTICE "undelivered/"

/* It borrows the body and the arena. All may be empty: a notification without an equivalent. */
struct message_body {
    struct stanza_payload_message content;
    struct span id;  /* for the chat message; empty: any */
    bool knows_cpim; /* the sender uses CPIM or IMDN */
};

/* content_type has its parameters. Returns 0, or 400 or 415 and the cause. */
unsigned message_body_read(struct span content_type, struct span body, struct arena *arena,
                           struct message_body *ret_body, const char **ret_cause);

struct message_body_envelope {
    struct span from, to; /* URIs */
    struct span id;       /* of the chat message */
    uint64_t salt;        /* see imdn_id_encode() */
    uint64_t stamp_us;
    bool accepts_cpim, needs_cpim; /* needs: also for text that asks for no notification */
};

/* Appends the body and returns its type, or SPAN_NONE if there is nothing for this client. */
struct span message_body_write(const struct stanza_payload_message *content,
                               const struct message_body_envelope *envelope,
                               struct strbuf *out);
