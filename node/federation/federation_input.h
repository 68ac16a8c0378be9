/* SPDX-License-Identifier: Apache-2.0 */
/* Turns a stanza from another server into an item for the inbox, or answers it.
 *
 * Threads: the service's worker. */
#pragma once

#include "node/federation/federation_inbox.h"
#include "node/im/core/packet.h"
#include "node/peering/peering_context.h"
#include "proto/auth/address.h"
#include "proto/xmpp/core/stanza.h"

/* A stanza in jabber:client. Its stream has proved the sender's domain, and the recipient's
 * domain is ours. Its addresses are prepared. */
struct federation_input {
    struct federation_context *context;
    struct federation_inbox *inbox;
    struct peering_context_relayed
        *relayed; /* from a peer or component: gets the item instead of the inbox */
    struct arena *arena;
    struct stanza stanza;
    struct address from, to;
    struct federation_inbox_origin origin; /* the caller sets only its stream */
    bool is_component;
};

void federation_input_take(struct federation_input *in);

/* Replies with an error, unless the stanza is itself a reply or an error. */
void federation_input_refuse(const struct federation_input *in,
                             enum stanza_error_condition condition);

/* The same with a text, which may be NULL. */
void federation_input_explain(const struct federation_input *in,
                              enum stanza_error_condition condition, const char *text);

/* Whether the stanza goes through the log of its recipient's cluster. */
bool federation_input_is_durable(const struct federation_input *in);

/* Identifies a message for duplicate detection. Returns 0 for stanzas that must not be dropped:
 * room history repeats at each join, and an error at each attempt to send a message. A stanza
 * that is not queued is delivered in any case, and its digest prevents only a second record. */
uint64_t federation_input_digest(const struct stanza *s, bool is_queued);

/* Passes on a copy of the item that the stanza has become. */
void federation_input_add(const struct federation_input *in, Peering__Item *item,
                          enum federation_inbox_class class);

/* For federation_room_input.c. All results are in the arena. */
char *federation_input_text(const struct federation_input *in, struct span text);
/* The children of an element. */
ProtobufCBinaryData federation_input_content(const struct federation_input *in,
                                             const struct xml_node *node);
/* The message or IQ, with the flags and the class of `traits`. */
Peering__Stanza federation_input_stanza(const struct federation_input *in,
                                        struct packet traits);
/* Answers an IQ with an empty result. */
void federation_input_acknowledge(const struct federation_input *in);
