/* SPDX-License-Identifier: Apache-2.0 */
/* Classifies a message: whether it is archived, queued or transient, which resources get carbon
 * copies, and whether it should wake an inactive client.
 *
 * The type decides first (error, groupchat and headline are never stored), then the sender's
 * hints (XEP-0334), then the content. Carbons follow urn:xmpp:carbons:rules:0 (XEP-0280,
 * 6.1). */
#pragma once

#include "proto/xmpp/core/stanza.h"

enum message_class_kind {
    MESSAGE_CLASS_PASS,  /* transient: not stored */
    MESSAGE_CLASS_QUEUE, /* stored until delivered; not archived */
    MESSAGE_CLASS_KEEP,  /* archived, and queued until delivered */
};

struct message_class {
    enum message_class_kind kind;
    bool is_private;         /* the sender wants no carbons (XEP-0280, 9; no-copy) */
    bool is_carbon_sent;     /* copies to the sender's other resources */
    bool is_carbon_received; /* copies to the recipient's other resources */
    bool is_lone_state;      /* a chat state and nothing else that matters (XEP-0085) */
    bool is_event;           /* a PubSub or PEP notification without a body */
    bool is_lone_event;      /* the same without any other content */
    bool is_receipt;         /* only a receipt (XEP-0184) or a chat marker (XEP-0333) */
    bool has_no_content;     /* see message_class_has_content() */
};

void message_class_of(const struct stanza *message, struct message_class *ret_class);

/* Whether a message has anything besides chat states, receipts, markers, hints, IDs and an
 * error condition. Unknown elements count as content. */
bool message_class_has_content(const struct xml_node *message);

/* The kind under the setting archive.receipts. Clients put a store hint into every receipt, so
 * the setting overrides the hint. */
enum message_class_kind message_class_stored(const struct message_class *c,
                                             bool keeps_receipts);

/* Whether a message or an IQ proposes, offers or accepts audio or video (XEP-0167, XEP-0353,
 * XEP-0482). A Jingle file transfer does not. */
bool message_class_starts_call(const struct xml_node *stanza);

/* Whether a stanza offers, accepts or carries a file transfer between two clients. */
bool message_class_is_transfer(const struct xml_node *stanza);
